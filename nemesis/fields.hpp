// Fields of the files and notes that hunts and episodes write. One that is missing or of another type is empty. Pure.
#pragma once

#include <faultline/value.hpp>

#include <span>
#include <string>

namespace faultline::stored_fields {

inline std::string as_string(const Value& value) { return value.is_string() ? std::string(value.as_text()) : ""; }
inline std::uint64_t as_count(const Value& value) {
  return value.is_integer() ? static_cast<std::uint64_t>(value.as_integer()) : 0;
}
inline double as_seconds(const Value& value) {
  return value.is_real() ? value.as_real() : static_cast<double>(as_count(value));
}
inline std::span<const Value> items_in(const Value& value) {
  return value.is_list() ? value.as_list() : std::span<const Value>();
}
inline std::span<const Value::Entry> entries_in(const Value& value) {
  return value.is_map() ? value.as_map() : std::span<const Value::Entry>();
}

template <class Strings>
Strings strings_in(const Value& value) {
  Strings strings;
  for (const Value& item : items_in(value)) strings.insert(strings.end(), as_string(item));
  return strings;
}

template <class Strings>
Value list_of_strings(const Strings& strings) {
  return Value::list(std::vector<Value>(strings.begin(), strings.end()));
}

inline Value count_value(std::uint64_t count) { return static_cast<std::int64_t>(count); }

}  // namespace faultline::stored_fields
