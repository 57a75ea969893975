// Reads a number that is the whole of a text, or its start. Pure; not installed.
#pragma once

#include <charconv>
#include <concepts>
#include <optional>
#include <string_view>

namespace faultline {

// Returns nothing if the text holds anything else, even a space or a plus sign, or if the number does not fit the type.
// An integer may be given a base: parse_number<int>("ff", 16).
template <class Number>
std::optional<Number> parse_number(std::string_view text, std::same_as<int> auto... base) {
  Number number{};
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number, base...);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return number;
}

// The same, but anything may follow the number.
template <class Number>
std::optional<Number> leading_number(std::string_view text, std::same_as<int> auto... base) {
  Number number{};
  if (std::from_chars(text.data(), text.data() + text.size(), number, base...).ec != std::errc()) return std::nullopt;
  return number;
}

}  // namespace faultline
