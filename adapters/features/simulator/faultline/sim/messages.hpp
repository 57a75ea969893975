// Typed messages and records: a struct with a list of its fields becomes bytes, and text for traces. Plain values, for any thread.
//
//   struct Prepare { Ballot ballot; std::vector<Entry> log; FL_MESSAGE(Prepare, ballot, log) };
//
// Fields may be integers, enumerations, strings, Values, times, other messages, and pairs, optionals, vectors and maps of these.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <faultline/time.hpp>
#include <faultline/value.hpp>

#define FL_MESSAGE(Name, ...)                                                 \
  static constexpr std::string_view kind = #Name, field_names = #__VA_ARGS__; \
  void fields(::faultline::sim::Wire& wire) { wire(__VA_ARGS__); }

namespace faultline::sim {

// Walks over fields, in one of three ways. Only reading changes them.
class Wire {
 public:
  enum Way : std::uint8_t { writing, reading, printing };
  explicit Wire(Way way, std::string_view bytes = {}) : way_(way), in_(bytes) {}

  template <class... Fields>
  void operator()(Fields&... fields) {
    (field(fields), ...);
  }
  std::string take() { return std::move(out_); }

 private:
  std::uint64_t number(std::uint64_t value, bool is_printed = true);
  void print(std::string_view word);
  void field(std::string& text);
  void field(Value& value);
  void field(Instant& time);

  template <class T>
  void field(T& its) {
    if constexpr (std::is_integral_v<T> || std::is_enum_v<T>) {
      if (const std::uint64_t value = number(static_cast<std::uint64_t>(its)); way_ == reading)
        its = static_cast<T>(value);
    } else {
      print("("), its.fields(*this), print(")");
    }
  }
  template <class A, class B>
  void field(std::pair<A, B>& pair) {
    print("("), field(const_cast<std::remove_const_t<A>&>(pair.first)), field(pair.second), print(")");
  }
  template <class T>
  void field(std::optional<T>& maybe) {
    number(maybe.has_value(), false) == 0 ? print("nil") : field(maybe ? *maybe : maybe.emplace());
  }
  template <class T>
  void field(std::vector<T>& items) {
    if (const std::uint64_t count = number(items.size(), false); way_ == reading) items.resize(count);
    each(items);
  }
  template <class K, class V>
  void field(std::map<K, V>& items) {
    const std::uint64_t count = number(items.size(), false);
    if (way_ != reading) return each(items);
    for (std::pair<K, V> item; items.size() < count; items.insert(items.end(), std::exchange(item, {}))) field(item);
  }
  void each(auto& items) {
    print("[");
    for (auto& item : items) field(item);
    print("]");
  }

  Way way_;
  std::string_view in_;
  std::string out_;
};

template <class T>
std::string encode(const T& message, Wire::Way way = Wire::writing) {
  Wire wire(way);
  wire(const_cast<T&>(message));
  return wire.take();
}

// REQUIRES: bytes of encode(), undamaged.
template <class T>
T decode(std::string_view bytes) {
  T message{};
  Wire wire(Wire::reading, bytes);
  wire(message);
  return message;
}

// With their length and a CRC-32.
std::string seal(std::string_view bytes);
// Takes one off the front. Nothing: it is damaged or cut short.
std::optional<std::string_view> unseal(std::string_view& sealed);

// Texts as they are, and anything else as traces print it.
template <class... Parts>
std::string text_of(const Parts&... parts) {
  const auto one = []<class T>(const T& part) {
    if constexpr (std::is_convertible_v<const T&, std::string_view>) {
      return std::string(part);
    } else {
      return encode(part, Wire::printing);
    }
  };
  std::string text;
  return ((text += one(parts)), ...);
}

}  // namespace faultline::sim
