// Breaks the long lines of a result between words, which a terminal would break inside them. Pure.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace faultline::cli {

// A continuation is indented like the last column that begins in the first half of its line. A word that is too long
// stays whole. So does a line that users copy: one with a command of `program`, or a line of TOML or JSON.
std::string break_between_words(std::string_view text, std::size_t width, std::string_view program);

}  // namespace faultline::cli
