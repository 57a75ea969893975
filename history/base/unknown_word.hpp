// The error for a name that is not among the known ones. Pure; not installed.
#pragma once

#include <faultline/result.hpp>
#include <faultline/text.hpp>

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace faultline {

// "unknown shape 'brige'" with the nearest known word, or all of them, as remedy.
inline Error unknown_word(std::string_view what, std::string_view word, std::span<const std::string_view> known) {
  const std::string_view near = nearest(word, known);
  return Error::bad_input(
      fmt::format("unknown {} '{}'", what, escape_controls(clip(word, 80))),
      near.empty() ? fmt::format("known: {}", fmt::join(known, ", ")) : fmt::format("did you mean '{}'?", near));
}

// The row of a table that has this name, or else that error.
template <class Rows, class Row = std::ranges::range_value_t<Rows>>
Result<const Row*> row_named(const Rows& rows, std::string_view what, std::string_view name) {
  std::vector<std::string_view> known;
  for (const Row& row : rows) {
    if (row.name == name) return &row;
    known.push_back(row.name);
  }
  return unknown_word(what, name, known);
}

}  // namespace faultline
