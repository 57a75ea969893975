#include "pattern.hpp"

namespace faultline::systems {
namespace {

template <class Replace>
std::string replaced(std::string_view text, Replace replace) {
  std::string out;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const bool opens = text[at] == '{' && at + 1 < text.size() && text[at + 1] >= 'a' && text[at + 1] <= 'z';
    const std::size_t end =
        opens ? text.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_-.", at + 1) : text.npos;
    if (end == text.npos || text[end] != '}' || text.substr(0, at).ends_with('$')) {
      out += text[at];
      continue;
    }
    const std::string name(text.substr(at + 1, end - at - 1));
    const bool is_doubled = text.substr(0, at).ends_with('{') && text.substr(end).starts_with("}}");
    out += is_doubled ? name : replace(name);
    at = end;
  }
  return out;
}

}  // namespace

std::vector<std::string> placeholders_in(std::string_view text) {
  std::vector<std::string> names;
  replaced(text, [&](const std::string& name) { return names.emplace_back(name); });
  return names;
}

std::string filled(std::string_view text, const Texts& values) {
  return replaced(text, [&](const std::string& name) { return values.contains(name) ? values.at(name) : ""; });
}

Command filled(Command command, const Texts& values) {
  for (std::string& word : command) word = filled(word, values);
  return command;
}

Texts filled(Texts texts, const Texts& values) {
  for (auto& entry : texts) entry.second = filled(entry.second, values);
  return texts;
}

void name_port(Texts& values, const std::string& port, const std::string& host, std::uint16_t number) {
  values[port] = (host.find(':') == host.npos ? host : "[" + host + "]") + ":" + std::to_string(number);
  values[port + ".port"] = std::to_string(number);
}

}  // namespace faultline::systems
