#include "section.hpp"

#include <fmt/format.h>

#include <algorithm>

#include <faultline/live/log_patterns.hpp>
#include <faultline/text.hpp>

#include "pattern.hpp"

namespace faultline::systems {

Allowed with(Allowed some, const Allowed& more) {
  some.insert(some.end(), more.begin(), more.end());
  return some;
}

bool is_plain_name(const std::string& name) {
  return name.find('.') == std::string::npos && placeholders_in("{" + name + "}") == Allowed{name};
}

std::string Section::text_of(const toml::node& node, std::string_view key, const Allowed& allowed) {
  if (node.is_integer()) return std::to_string(**node.as_integer());
  if (!node.is_string()) reading_.complain(node.source(), fmt::format("{}: expected text in quotes", key));
  std::string text = partly_filled(node.value_or(std::string()), reading_.parameters);
  const auto is_allowed = [&allowed](const std::string& name) { return std::ranges::count(allowed, name) > 0; };
  for (const std::string& name : placeholders_in(text)) {
    reading_.placeholders.insert(name);
    // Where the lists of all nodes are known, so are the addresses and directories of each.
    const std::string own = node_in(name).second;
    const bool is_of_node = own == "name" || own == "host" || own == "data" || is_allowed(own + ".port") ||
                            (own.ends_with(".port") && is_allowed(own));
    if (is_allowed(name) || (is_of_node && is_allowed("nodes") && !own.starts_with("contact"))) continue;
    Allowed known = allowed;
    for (const auto& parameter : reading_.parameters) known.push_back(parameter.first);
    reading_.complain(node.source(),
                      fmt::format("{}: unknown placeholder {{{}}}; {}", key, name, instead_of(name, known)));
  }
  return text;
}

std::string Section::text(std::string_view key, const Allowed& allowed, std::string otherwise) {
  const toml::node* node = find(key);
  return node == nullptr ? std::move(otherwise) : text_of(*node, key, allowed);
}

Duration Section::duration(std::string_view key, Duration otherwise) {
  if (find(key) == nullptr) return otherwise;
  const auto parsed = parse_duration(text(key));
  if (parsed && parsed.value() > Duration::zero()) return parsed.value();
  complain(key, fmt::format(R"({}: a duration above zero needs a unit: "60s")", key));
  return otherwise;
}

std::vector<std::string> Section::list(std::string_view key) {
  const toml::node* node = find(key);
  return node == nullptr || node->is_array() ? words(key) : Command{text(key)};
}

Command Section::words_of(const toml::node& node, std::string_view key, const Allowed& allowed) {
  if (!node.is_array() || node.as_array()->empty()) {
    reading_.complain(
        node.source(),
        fmt::format(R"({}: expected a list of words, as in ["a", "b"]; commands are not run by a shell)", key));
    return {};
  }
  Command words;
  for (const toml::node& word : *node.as_array()) words.push_back(text_of(word, key, allowed));
  return words;
}

Command Section::words(std::string_view key, const Allowed& allowed) {
  const toml::node* node = find(key);
  return node == nullptr ? Command() : words_of(*node, key, allowed);
}

std::vector<Command> Section::commands(std::string_view key, const Allowed& allowed) {
  const toml::node* node = find(key);
  if (node == nullptr) return {};
  if (!node->is_array() || !node->is_homogeneous(toml::node_type::array)) return {words_of(*node, key, allowed)};
  std::vector<Command> all;
  for (const toml::node& command : *node->as_array()) all.push_back(words_of(command, key, allowed));
  return all;
}

std::vector<Probe> Section::steps(std::string_view key, const Allowed& allowed,
                                  const std::function<Probe(Section&)>& read) {
  std::vector<Probe> all;
  const auto add = [&](const toml::node& node) {
    Section table(node.as_table(), reading_);
    all.push_back(table ? read(table) : Probe{.run = words_of(node, key, allowed)});
    if (table && !all.back().has_answer())
      reading_.complain(node.source(), fmt::format("{}: a step needs `run`, `http`, `send` or `client`", key));
  };
  const toml::node* node = find(key);
  const toml::array* several = node == nullptr ? nullptr : node->as_array();
  if (several != nullptr && !several->empty() && !several->front().is_value()) {
    std::ranges::for_each(*several, add);
  } else if (node != nullptr) {
    add(*node);
  }
  return all;
}

std::vector<std::string> Section::patterns(std::string_view key, bool may_match_all) {
  const auto check = may_match_all ? live::LinePattern::check : live::LogPatterns::check;
  std::vector<std::string> all;
  const auto add = [&](const toml::node& node) {
    const auto checked =
        node.is_string() ? check(**node.as_string()) : Error::bad_input("a regular expression in quotes is expected");
    checked ? all.push_back(**node.as_string())
            : reading_.complain(node.source(), fmt::format("{}: {}", key, checked.error().message));
  };
  const toml::node* node = find(key);
  if (node != nullptr && !node->is_array()) add(*node);
  if (node != nullptr && node->is_array()) std::ranges::for_each(*node->as_array(), add);
  return all;
}

Texts Section::texts(std::string_view key, const Allowed& allowed) {
  Section inner = section(key);
  Texts all;
  for (const std::string& name : inner.keys()) all[name] = inner.text(name, allowed);
  return all;
}

std::set<unsigned> Section::numbers(std::string_view key, unsigned least, unsigned most) {
  std::set<unsigned> all;
  const auto add = [&](const toml::node& node) {
    const auto number = node.value_exact<std::int64_t>().value_or(-1);
    if (number >= least && number <= most) {
      all.insert(static_cast<unsigned>(number));
    } else {
      reading_.complain(node.source(), fmt::format("{}: expected a number from {} to {}", key, least, most));
    }
  };
  if (const toml::node* node = find(key))
    node->is_array() ? void(std::for_each(node->as_array()->begin(), node->as_array()->end(), add)) : add(*node);
  return all;
}

Value Section::value_of(const toml::node& node, std::string_view key, const Allowed& allowed) {
  if (node.is_integer()) return **node.as_integer();
  if (node.is_boolean()) return **node.as_boolean();
  if (node.is_floating_point()) return **node.as_floating_point();
  if (node.is_array()) {
    return Value::list(*node.as_array(), [&](const toml::node& item) { return value_of(item, key, allowed); });
  }
  if (!node.is_table()) return text_of(node, key, allowed);
  std::vector<Value::Entry> entries;
  for (const auto& [name, item] : *node.as_table()) entries.emplace_back(name.str(), value_of(item, key, allowed));
  return Value::map(std::move(entries));
}

Value Section::value(std::string_view key, const Allowed& allowed) {
  const toml::node* node = find(key);
  return node == nullptr ? Value() : value_of(*node, key, allowed);
}

}  // namespace faultline::systems
