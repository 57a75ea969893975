// OptionName: the name by which code looks an option up. A literal that is in no row of the table does not compile:
//
//   settings.given("time-limit");   // fine
//   settings.given("time-limt");    // error, in a call of this_option_is_not_in_the_table()
#pragma once

#include <algorithm>
#include <array>
#include <concepts>
#include <cstddef>
#include <string_view>
#include <type_traits>

namespace faultline::cli {

// The build copies them from the rows of the table.
inline constexpr std::string_view all_option_names[] = {
#include "option_names.inc"
};

// It has no definition. A constant expression cannot call it, and the compiler's error shows its name.
void this_option_is_not_in_the_table();

class OptionName : public std::string_view {
 public:
  template <std::size_t size>
  consteval OptionName(const char (&literal)[size]) : std::string_view(literal) {  // NOLINT: implicit
    if (!std::binary_search(std::begin(all_option_names), std::end(all_option_names), std::string_view(literal)))
      this_option_is_not_in_the_table();
  }
  // A name that comes from a row or a file is not known before the program runs.
  template <std::convertible_to<std::string_view> Text>
    requires(!std::is_array_v<Text>)
  constexpr OptionName(const Text& name) : std::string_view(name) {}  // NOLINT: implicit
};

// Checks the names of a loop: for (const char* name : option_names("seed", "out")) …
template <std::size_t... sizes>
consteval std::array<const char*, sizeof...(sizes)> option_names(const char (&... literals)[sizes]) {
  return {OptionName(literals).data()...};
}

}  // namespace faultline::cli
