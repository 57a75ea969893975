// Secrets, in the forms in which programs print them.
#include <algorithm>

#include <fmt/format.h>

#include "history/base/phrases.hpp"
#include "node_link.hpp"

namespace faultline::live::remote {
namespace {

constexpr std::size_t npos = std::string_view::npos;

bool is_plain(char c) { return std::isalnum(static_cast<unsigned char>(c)) != 0; }

// Where it ends if it begins at `at`. Letters and digits stand as they are, though a line may break between them; any other byte may have become a
// few others.
std::size_t end_of_escaped(std::string_view text, std::size_t at, std::string_view secret) {
  constexpr std::size_t longest_escape = 8;
  while (!secret.empty()) {
    const auto signs = static_cast<std::size_t>(std::ranges::find_if(secret, is_plain) - secret.begin());
    secret.remove_prefix(signs);
    if (signs > 0) {
      const std::string_view word(secret.begin(), std::ranges::find_if_not(secret, is_plain));
      const std::size_t gap = text.substr(at, signs * longest_escape + word.size()).find(word);
      if (gap == npos) return npos;
      at += gap;
      continue;
    }
    at = text.find_first_not_of("\\\r\n\t ", at);
    if (at == npos || text[at++] != secret[0]) return npos;
    secret.remove_prefix(1);
  }
  return at;
}

// `end_of(at)`, where `first` stands.
void hide(std::string& text, std::string_view first, const std::function<std::size_t(std::size_t)>& end_of) {
  std::string shown;
  std::size_t copied = 0;
  for (std::size_t at = 0; (at = text.find(first, at)) != npos;) {
    const std::size_t end = end_of(at);
    if (end != npos) shown.append(text, copied, at - copied).append("***"), copied = end;
    at = std::max(at + 1, copied);
  }
  if (copied > 0) text = shown.append(text, copied);
}

}  // namespace

std::string masked(std::string text, const std::vector<std::string>& secrets) {
  const auto hide_all = [&](std::string_view form) {
    if (form.size() >= 4) hide(text, form, [&](std::size_t at) { return at + form.size(); });
  };
  for (const std::string& secret : secrets) {
    std::string in_url;
    for (const char c : secret)
      in_url += is_plain(c) ? std::string(1, c) : fmt::format("%{:02X}", static_cast<unsigned char>(c));
    hide_all(secret);
    hide_all(in_url);
    for (const bool ascii : {false, true}) {
      const std::string quoted = Json(secret).dump(-1, ' ', ascii, Json::error_handler_t::replace);
      hide_all(quoted.substr(1, quoted.size() - 2));
    }
    if (const std::string_view core(std::ranges::find_if(secret, is_plain), secret.end());
        std::ranges::count_if(secret, is_plain) >= 6)
      hide(text, core.substr(0, 1), [&](std::size_t at) { return end_of_escaped(text, at, core); });
    for (const std::string& line : split(secret, '\n')) hide_all(line);
  }
  return text;
}

}  // namespace faultline::live::remote
