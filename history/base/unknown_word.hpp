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

}  // namespace faultline
