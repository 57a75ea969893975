#include "pattern.hpp"

#include <charconv>

namespace faultline::systems {
namespace {

// `escaped` gets the name of {{name}}, and replaces its inner braces.
template <class Replace, class Escaped = std::identity>
std::string replaced(std::string_view text, Replace replace, Escaped escaped = {}) {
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
    out += is_doubled ? std::string(escaped(name)) : replace(name);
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

Value filled_value(const Value& value, const Texts& values) {
  if (value.is_string()) return filled(value.as_text(), values);
  if (value.is_list()) {
    return Value::list(value.as_list(), [&](const Value& item) { return filled_value(item, values); });
  }
  if (!value.is_map()) return value;
  std::vector<Value::Entry> entries;
  for (const auto& [name, item] : value.as_map()) entries.emplace_back(name, filled_value(item, values));
  return Value::map(std::move(entries));
}

std::string partly_filled(std::string_view text, const Texts& values) {
  const auto braced = [](const std::string& name) { return "{" + name + "}"; };
  const auto doubled = [](const std::string& name) { return "{{" + name + "}}"; };
  const auto value_of = [&](const std::string& name) {
    return values.contains(name) ? replaced(values.at(name), doubled, doubled) : braced(name);
  };
  return replaced(text, value_of, braced);
}

std::pair<std::size_t, std::string> node_in(std::string_view name) {
  if (!name.starts_with('n') || name.starts_with("n0")) return {};
  std::size_t number = 0;
  const auto [end, error] = std::from_chars(name.data() + 1, name.data() + name.size(), number);
  const std::string_view rest = name.substr(static_cast<std::size_t>(end - name.data()));
  if (error != std::errc() || !(rest.empty() || rest.starts_with('.'))) return {};
  return {number, std::string(rest.substr(rest.empty() ? 0 : 1))};
}

void name_port(Texts& values, const std::string& port, const std::string& host, std::uint16_t number) {
  values[port] = (host.find(':') == host.npos ? host : "[" + host + "]") + ":" + std::to_string(number);
  values[port + ".port"] = std::to_string(number);
}

}  // namespace faultline::systems
