// The parts of a Value that may be of any kind, and maps with one entry changed. Pure; not installed.
#pragma once

#include <faultline/value.hpp>

#include <span>
#include <string>

namespace faultline {

inline bool is_word(const Value& value) { return value.is_string() || value.is_keyword(); }

// A word without its quotes or colon, and any other value as to_string() writes it.
inline std::string bare_text(const Value& value) {
  return is_word(value) ? std::string(value.as_text()) : value.to_string();
}

// These return nothing for a value of another kind.
inline std::span<const Value> items_in(const Value& value) {
  return value.is_list() ? value.as_list() : std::span<const Value>();
}
inline std::span<const Value::Entry> entries_in(const Value& value) {
  return value.is_map() ? value.as_map() : std::span<const Value::Entry>();
}

// Adds the entry, or replaces the one of that name. A value that is no map counts as an empty one.
inline Value with_entry(const Value& map, std::string_view name, Value value) {
  std::vector<Value::Entry> entries(entries_in(map).begin(), entries_in(map).end());
  entries.emplace_back(name, std::move(value));
  return Value::map(std::move(entries));
}

// A value that is no map stays as it is.
inline Value without_entry(const Value& map, std::string_view name) {
  if (!map.is_map()) return map;
  std::vector<Value::Entry> entries(map.as_map().begin(), map.as_map().end());
  std::erase_if(entries, [key = Value(name)](const Value::Entry& entry) { return entry.first == key; });
  return Value::map(std::move(entries));
}

// Whether `list`, which has a space on either side of each word, holds the word.
inline bool is_listed(std::string_view list, std::string_view word) {
  if (word.empty()) return false;
  for (std::size_t at = list.find(word, 1); at != std::string_view::npos; at = list.find(word, at + 1)) {
    if (list[at - 1] == ' ' && list.substr(at + word.size()).starts_with(' ')) return true;
  }
  return false;
}

}  // namespace faultline
