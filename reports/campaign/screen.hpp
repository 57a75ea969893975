// Fits the result of a suite, hunt or campaign to one screen by leaving whole lines out. Pure.
//
// Nothing here breaks or cuts a line. The console wraps lines on a terminal, and a log file gets them whole.
#pragma once

#include <faultline/report.hpp>

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace faultline::reports {

inline constexpr std::size_t screen_columns = 100, screen_rows = 30;

// A statement with its mark, such as "–" and "6 tests do not apply: …". The text is escaped, and has no line break.
struct MarkedLine {
  std::string_view glyph;
  std::string text;
  std::size_t items = 1;  // how many tests or checks it stands for
};

// The rows that the text takes once its lines are wrapped between words.
std::size_t rows_on_screen(std::string_view text);
// The rows that the text leaves free, but at least `least`.
std::size_t rows_beside(std::string_view text, std::size_t least);

std::string painted_mark(std::string_view glyph, const TerminalStyle& style);
// As many of the lines as fit into the rows, and then one that counts the rest. A verbose style gets all.
std::string lines_within(const std::vector<MarkedLine>& lines, std::size_t rows, const TerminalStyle& style);
std::string lines_for_markdown(const std::vector<MarkedLine>& lines);
// "1 ✗ TITLE", with the lines indented below it. The number 0 is left out.
std::string numbered_block(std::size_t number, const MarkedLine& title, const std::vector<std::string>& lines,
                           const TerminalStyle& style);
// The parts that are not empty, with an empty line between them, in the style's character set.
std::string screen_of(std::vector<std::string> parts, const TerminalStyle& style);

}  // namespace faultline::reports
