// TomlTable: one table of a user's file while it is read. Pure.
//
// What is wrong with a value is noted with its place, and a harmless one is returned, so that all problems are found at
// once. A key that nobody has asked for is a problem when the TomlTable is destroyed.
#pragma once

#include <faultline/result.hpp>
#include <faultline/text.hpp>
#include <faultline/time.hpp>

#include <fmt/ranges.h>

#include <map>

#include "history/base/phrases.hpp"
#include "toml_text.hpp"

namespace faultline {

// "did you mean 'x'?", or the list.
inline std::string instead_of(std::string_view word, const std::vector<std::string>& known) {
  if (known.empty()) return "there are none here";
  const std::string_view near = nearest(word, std::vector<std::string_view>(known.begin(), known.end()));
  return near.empty() ? fmt::format("known here: {}", fmt::join(known, ", ")) : fmt::format("did you mean '{}'?", near);
}

// What the tables of one file share.
struct TomlProblems {
  std::multimap<std::pair<unsigned, unsigned>, std::string> problems;  // by line and column

  // The same problem at the same place is noted once.
  void complain(const toml::source_region& at, const std::string& problem) {
    const std::pair place(std::max(at.begin.line, 1U), std::max(at.begin.column, 1U));
    const auto [first, last] = problems.equal_range(place);
    if (std::none_of(first, last, [&](const auto& known) { return known.second == problem; }))
      problems.emplace(place, problem);
  }

  // Calls `read`, which parses that file and returns a Result. If there are problems, they are returned instead.
  template <class Read>
  auto collect(std::string_view file, const Read& read) -> decltype(read()) {
    try {
      auto result = read();
      if (problems.empty()) return result;
    } catch (const toml::parse_error& error) {
      complain(error.source(), without_escapes(error.description()));
    }
    std::vector<std::string> lines;
    for (const auto& [at, problem] : problems)
      lines.push_back(fmt::format("{}:{}:{}: error: {}", file, at.first, at.second, problem));
    return Error::bad_input(fmt::format("{}", fmt::join(lines, "\n")));
  }
};

class TomlTable {
 public:
  // `table` may be null: it is not there.
  // `prefix`, as "budget.", stands before the name of an unknown key.
  TomlTable(const toml::table* table, TomlProblems& problems, std::string_view prefix = {})
      : table_(table), problems_(problems), prefix_(prefix) {}
  TomlTable(const TomlTable&) = delete;
  TomlTable& operator=(const TomlTable&) = delete;
  ~TomlTable() {
    if (table_ == nullptr) return;
    for (const auto& [key, node] : *table_) {
      if (std::ranges::count(asked_, key.str()) > 0) continue;
      problems_.complain(key.source(), fmt::format("unknown key '{}{}'; {}", prefix_, escape_controls(key.str()),
                                                   instead_of(key.str(), asked_)));
    }
  }

  explicit operator bool() const { return table_ != nullptr; }

  // Null: it is not there.
  const toml::node* find(std::string_view key) {
    if (std::ranges::count(asked_, key) == 0) asked_.emplace_back(key);
    return table_ == nullptr ? nullptr : table_->get(key);
  }

  // In alphabetical order.
  [[nodiscard]] std::vector<std::string> keys() const {
    std::vector<std::string> all;
    if (table_ == nullptr) return all;
    for (const auto& [key, node] : *table_) all.emplace_back(key.str());
    return all;
  }

  // At the key's value, else at the table.
  void complain(std::string_view key, const std::string& problem) {
    const toml::node* at = !key.empty() && find(key) != nullptr ? find(key) : table_;
    problems_.complain(at == nullptr ? toml::source_region{} : at->source(), problem);
  }

  TomlTable table(std::string_view key) { return {table_at(key), problems_}; }

  // No placeholder in it is filled.
  std::string verbatim(std::string_view key, const std::string& otherwise = {}) {
    const toml::node* node = find(key);
    if (node != nullptr && !node->is_string())
      complain(key, fmt::format("{}: expected text in quotes", escape_controls(key)));
    return node == nullptr ? otherwise : node->value_or(otherwise);
  }

  bool flag(std::string_view key, bool otherwise = false) {
    const toml::node* node = find(key);
    if (node != nullptr && !node->is_boolean()) complain(key, fmt::format("{} must be true or false", key));
    return node == nullptr ? otherwise : node->value_or(otherwise);
  }

  Duration duration(std::string_view key, Duration otherwise) {
    if (find(key) == nullptr) return otherwise;
    const auto parsed = parse_duration(find(key)->value_or(std::string()));
    if (!parsed) complain(key, fmt::format(R"({}: a duration needs a unit: "15s", "1m")", key));
    return parsed ? parsed.value() : otherwise;
  }

 protected:
  const toml::table* table_at(std::string_view key) {
    const toml::node* node = find(key);
    if (node != nullptr && !node->is_table())
      complain(key, fmt::format("{0} is a table: {0} = {{ … }}", escape_controls(key)));
    return node == nullptr ? nullptr : node->as_table();
  }

 private:
  const toml::table* table_;
  TomlProblems& problems_;
  std::string prefix_;
  std::vector<std::string> asked_;
};

}  // namespace faultline
