// The fields of stored files and notes. Pure.
//
// A record lists its fields once, in its own namespace, for writing and for reading:
//
//   void list_fields(auto& io, Sweep& sweep) {
//     io("calls", sweep.calls);
//     io.if_set("has_end", sweep.has_end);  // It is written only if it is true.
//   }
//
// A field that is missing or has another type keeps its default, so the files of other versions can be read.
#pragma once

#include <faultline/time.hpp>
#include <faultline/value.hpp>

#include <algorithm>
#include <string>

#include "history/value_parts.hpp"

namespace faultline::stored_fields {

using faultline::entries_in;
using faultline::items_in;

// These return nothing, or zero, for a value of another type.
inline std::string as_string(const Value& value) { return value.is_string() ? std::string(value.as_text()) : ""; }
inline std::int64_t as_number(const Value& value) { return value.is_integer() ? value.as_integer() : 0; }
inline std::uint64_t as_count(const Value& value) { return static_cast<std::uint64_t>(as_number(value)); }
inline double as_seconds(const Value& value) {
  return value.is_real() ? value.as_real() : static_cast<double>(as_count(value));
}
inline bool is_true(const Value& value) { return value == Value(true); }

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

// An enumeration that is stored as one of `words`, or as its number if there are none. `count` is that of its values.
template <class Enum, class Word>
struct StoredEnum {
  Enum& value;
  std::size_t count;
  const Word* words = nullptr;
};

template <class Enum, class Words>
auto as_word(Enum& value, const Words& words) {
  return StoredEnum<Enum, typename Words::value_type>{value, words.size(), words.data()};
}

// The order of its values must never change.
template <class Enum>
auto as_index(Enum& value, Enum last) {
  return StoredEnum<Enum, std::string_view>{value, static_cast<std::size_t>(last) + 1};
}

template <class T>
concept StoredEnumeration = requires(T& field) { field.words; };
template <class T>
concept StoredOptional = requires(T& field) { field.has_value(); };
template <class T>
concept StoredMap = requires { typename T::mapped_type; };
template <class T>
concept StoredList = !std::is_same_v<T, std::string> && requires(T& field) { field.begin(); };

// `Json` is Value, whose maps are sorted, or nlohmann::ordered_json, which keeps the order of the list.
template <class Json = Value>
class FieldWriter {
 public:
  template <class T>
  void operator()(std::string_view name, const T& field) {
    entries_.emplace_back(name, write(field));
  }

  template <class T>
  void if_set(std::string_view name, const T& field) {
    if constexpr (StoredEnumeration<T>) {
      if (static_cast<int>(field.value) != 0) (*this)(name, field);
    } else if constexpr (StoredOptional<T>) {
      if (field) (*this)(name, field);
    } else if constexpr (StoredList<T>) {
      if (!field.empty()) (*this)(name, field);
    } else if (field != T()) {
      (*this)(name, field);
    }
  }

  void if_set(std::string_view name, Instant time) {
    if (time != no_time) (*this)(name, time);
  }

  // Adds the fields that the record lists.
  template <class Record>
  void all(const Record& record) {
    list_fields(*this,
                const_cast<Record&>(record));  // NOLINT(cppcoreguidelines-pro-type-const-cast): It only reads them.
  }

  [[nodiscard]] Json object() const {
    if constexpr (std::is_same_v<Json, Value>) {
      return Value::map({entries_.begin(), entries_.end()});
    } else {
      return typename Json::object_t(entries_.begin(), entries_.end());
    }
  }

  template <class T>
  static Json write(const T& from) {
    if constexpr (std::is_same_v<T, Json>) {
      return from;
    } else if constexpr (StoredEnumeration<T>) {
      const auto index = static_cast<std::size_t>(from.value);
      return from.words == nullptr ? write(index) : write(std::string(from.words[index]));
    } else if constexpr (StoredOptional<T>) {
      return from ? write(*from) : Json();
    } else if constexpr (std::is_same_v<T, Duration>) {
      return write(from.count());
    } else if constexpr (std::is_same_v<T, Instant>) {
      return write(from.time_since_epoch());
    } else if constexpr (std::is_integral_v<T> && !std::is_same_v<T, bool>) {
      return static_cast<std::int64_t>(from);
    } else if constexpr (std::is_arithmetic_v<T> || std::is_same_v<T, std::string>) {
      return from;
    } else if constexpr (StoredList<T> && !StoredMap<T>) {
      std::vector<Json> items;
      items.reserve(from.size());
      for (const auto& item : from) items.push_back(write(item));
      if constexpr (std::is_same_v<Json, Value>)
        return Value::list(std::move(items));
      else
        return items;
    } else {
      FieldWriter io;
      if constexpr (StoredMap<T>) {
        for (const auto& [name, item] : from) io(name, item);
      } else {
        io.all(from);
      }
      return io.object();
    }
  }

 private:
  std::vector<std::pair<std::string, Json>> entries_;
};

// For records that a history or a user's file may have made arbitrarily large.
struct ReadLimits {
  std::size_t most_items = SIZE_MAX;  // of each list
  std::int64_t largest = INT64_MAX;   // of an integer, in either direction
};

// Returns whether the value had the right type.
template <class T>
bool read_field(T& into, const Value& from, const ReadLimits& limits = {});

struct FieldReader {
  const Value& object;
  ReadLimits limits = {};

  void operator()(std::string_view name, auto&& field) const { read_field(field, object.get(name), limits); }
  void if_set(std::string_view name, auto&& field) const { (*this)(name, field); }
};

template <class T>
bool read_field(T& into, const Value& from, const ReadLimits& limits) {
  if constexpr (StoredEnumeration<T>) {
    if (into.words == nullptr && !from.is_integer()) return false;
    std::size_t index = std::min<std::size_t>(as_count(from), into.count - 1);
    if (into.words != nullptr)
      index = static_cast<std::size_t>(std::find(into.words, into.words + into.count, as_string(from)) - into.words);
    if (index < into.count) into.value = static_cast<std::remove_reference_t<decltype(into.value)>>(index);
    return index < into.count;
  } else if constexpr (StoredOptional<T>) {
    if (typename T::value_type value{}; read_field(value, from, limits)) into = std::move(value);
    return into.has_value();
  } else if constexpr (std::is_same_v<T, bool>) {
    if (from.is_boolean()) into = from.as_boolean();
    return from.is_boolean();
  } else if constexpr (std::is_floating_point_v<T>) {
    if (from.is_real() || from.is_integer()) into = as_seconds(from);
    return from.is_real() || from.is_integer();
  } else if constexpr (std::is_same_v<T, Instant>) {
    if (from.is_integer()) into = Instant(Duration(std::clamp(from.as_integer(), -limits.largest, limits.largest)));
    return from.is_integer();
  } else if constexpr (std::is_integral_v<T> || std::is_same_v<T, Duration>) {
    if (from.is_integer()) into = static_cast<T>(std::clamp(from.as_integer(), -limits.largest, limits.largest));
    return from.is_integer();
  } else if constexpr (std::is_same_v<T, std::string>) {
    if (from.is_string()) into = from.as_text();
    return from.is_string();
  } else if constexpr (StoredMap<T>) {
    for (const auto& [name, item] : entries_in(from)) read_field(into[as_string(name)], item, limits);
    return from.is_map();
  } else if constexpr (StoredList<T>) {
    for (const Value& item : items_in(from).first(std::min(items_in(from).size(), limits.most_items))) {
      if (typename T::value_type one{}; read_field(one, item, limits)) into.insert(into.end(), std::move(one));
    }
    return from.is_list();
  } else {
    FieldReader io{from, limits};
    list_fields(io, into);
    return from.is_map();
  }
}

template <class T>
Value stored_value(const T& record) {
  return FieldWriter<>::write(record);
}

template <class T>
T read_stored(const Value& from, const ReadLimits& limits = {}) {
  T record{};
  read_field(record, from, limits);
  return record;
}

}  // namespace faultline::stored_fields
