#include "escapes.hpp"

#include <algorithm>
#include <utility>

#include "words.hpp"

namespace faultline::reports {
namespace {

std::size_t longest_backtick_run(std::string_view text) {
  std::size_t longest = 0;
  std::size_t run = 0;
  for (const char c : text) {
    run = c == '`' ? run + 1 : 0;
    longest = std::max(longest, run);
  }
  return longest;
}

}  // namespace

std::string prose(std::string_view text) {
  constexpr std::string_view active = "\\`*_[]<>|~#$&@";
  std::string out;
  for (std::size_t i = 0; i < text.size(); ++i) {
    // A colon before slashes and the dot after www would make a link.
    const bool link = (text[i] == ':' && text.substr(i).starts_with("://")) ||
                      (text[i] == '.' && i >= 3 && text.substr(i - 3, 3) == "www");
    if (link || active.find(text[i]) != std::string_view::npos) out += '\\';
    // Markdown would collapse a run of spaces, and two values may differ in nothing else.
    const bool follows_space = text[i] == ' ' && i > 0 && text[i - 1] == ' ';
    out += follows_space ? "&nbsp;" : text.substr(i, 1);
  }
  return out;
}

std::string code(std::string_view text) {
  if (text.empty()) return {};
  const std::string fence(longest_backtick_run(text) + 1, '`');
  std::string body;
  for (const char c : text) body += c == '|' ? std::string("\\|") : std::string(1, c);
  const bool space = body.front() == '`' || body.back() == '`' || (body.front() == ' ' && body.back() == ' ');
  return fence + (space ? " " + body + " " : body) + fence;
}

std::string block(std::string_view body) {
  const std::string fence(std::max<std::size_t>(3, longest_backtick_run(body) + 1), '`');
  return fence + "\n" + std::string(body) + fence + "\n";
}

std::string xml(std::string_view text) {
  std::string out;
  for (const char c : harmless(text)) {
    switch (c) {
      case '&': out += "&amp;"; break;
      case '<': out += "&lt;"; break;
      case '>': out += "&gt;"; break;
      case '"': out += "&quot;"; break;
      case '\'': out += "&#39;"; break;
      default: out += c;
    }
  }
  return out;
}

std::string workflow_text(std::string_view text, bool is_property) {
  std::string out;
  for (const char c : harmless(text)) {
    switch (c) {
      case '%': out += "%25"; break;
      case '\r': out += "%0D"; break;
      case '\n': out += "%0A"; break;
      case ':': out += is_property ? "%3A" : ":"; break;
      case ',': out += is_property ? "%2C" : ","; break;
      case '[': out += out.ends_with("##") ? "\\u005b" : "["; break;  // "##[" begins a command of the older syntax.
      default: out += c;
    }
  }
  return out;
}

}  // namespace faultline::reports
