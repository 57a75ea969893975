#include "section.hpp"

#include <fmt/ranges.h>

#include <algorithm>

#include <faultline/live/log_patterns.hpp>
#include <faultline/text.hpp>

#include "pattern.hpp"

namespace faultline::systems {
namespace {

std::string instead_of(std::string_view word, const std::vector<std::string>& known) {
  if (known.empty()) return "there are none here";
  const std::string_view near = nearest(word, std::vector<std::string_view>(known.begin(), known.end()));
  return near.empty() ? fmt::format("known here: {}", fmt::join(known, ", ")) : fmt::format("did you mean '{}'?", near);
}

}  // namespace

Section::~Section() {
  if (table_ == nullptr) return;
  for (const auto& [key, node] : *table_) {
    if (std::ranges::count(asked_, key.str()) == 0)
      complain(key.source(),
               fmt::format("unknown key '{}'; {}", escape_controls(key.str()), instead_of(key.str(), asked_)));
  }
}

const toml::node* Section::find(std::string_view key) {
  if (std::ranges::count(asked_, key) == 0) asked_.emplace_back(key);
  return table_ == nullptr ? nullptr : table_->get(key);
}

std::vector<std::string> Section::keys() const {
  std::vector<std::string> all;
  if (table_ == nullptr) return all;
  for (const auto& [key, node] : *table_) all.emplace_back(key.str());
  return all;
}

void Section::complain(const toml::source_region& at, const std::string& problem) {
  problems_.emplace(std::pair(std::max(at.begin.line, 1U), std::max(at.begin.column, 1U)), problem);
}

void Section::complain(std::string_view key, const std::string& problem) {
  const toml::node* at = find(key) != nullptr ? find(key) : table_;
  complain(at == nullptr ? toml::source_region{} : at->source(), problem);
}

Section Section::section(std::string_view key) {
  const toml::node* node = find(key);
  if (node != nullptr && !node->is_table()) complain(key, fmt::format("{0} is a table: {0} = {{ … }}", key));
  return {node == nullptr ? nullptr : node->as_table(), problems_};
}

std::string Section::text_of(const toml::node& node, std::string_view key, const Allowed& allowed) {
  if (node.is_integer()) return std::to_string(**node.as_integer());
  if (!node.is_string()) complain(node.source(), fmt::format("{}: text in quotes is expected", key));
  std::string text = node.value_or(std::string());
  for (const std::string& name : placeholders_in(text)) {
    if (std::ranges::count(allowed, name) == 0)
      complain(node.source(), fmt::format("{}: unknown placeholder {{{}}}; {}", key, name, instead_of(name, allowed)));
  }
  return text;
}

std::string Section::text(std::string_view key, const Allowed& allowed, std::string otherwise) {
  const toml::node* node = find(key);
  return node == nullptr ? std::move(otherwise) : text_of(*node, key, allowed);
}

bool Section::flag(std::string_view key) {
  const toml::node* node = find(key);
  if (node != nullptr && !node->is_boolean()) complain(key, fmt::format("{} is true or false", key));
  return node != nullptr && node->value_or(false);
}

Command Section::words_of(const toml::node& node, std::string_view key, const Allowed& allowed) {
  if (!node.is_array() || node.as_array()->empty()) {
    complain(node.source(),
             fmt::format(R"({}: a list of words is expected, as ["a", "b"]; no shell takes a text apart)", key));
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

std::vector<std::string> Section::patterns(std::string_view key) {
  std::vector<std::string> all;
  const auto add = [&](const toml::node& node) {
    const auto checked = node.is_string() ? live::LogPatterns::check(**node.as_string())
                                          : Error::bad_input("a regular expression in quotes is expected");
    checked ? all.push_back(**node.as_string())
            : complain(node.source(), fmt::format("{}: {}", key, checked.error().message));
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
    const auto number = node.value_exact<std::int64_t>().value_or(0);
    if (number >= least && number <= most) {
      all.insert(static_cast<unsigned>(number));
    } else {
      complain(node.source(), fmt::format("{}: a number from {} to {} is expected", key, least, most));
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
    std::vector<Value> items;
    for (const toml::node& item : *node.as_array()) items.push_back(value_of(item, key, allowed));
    return Value::list(std::move(items));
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
