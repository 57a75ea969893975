#include "screen.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "history/base/phrases.hpp"
#include "text/escapes.hpp"
#include "words.hpp"

namespace faultline::reports {
namespace {

std::size_t rows_of_line(const std::string& line) {
  constexpr std::size_t hanging_indent = 4;
  std::size_t rows = 1, used = 0;
  for (const std::string& word : split(line, ' ')) {
    const std::size_t width = columns(word);
    if (used + width > screen_columns && used > hanging_indent) {
      ++rows;
      used = hanging_indent;
    }
    rows += width / screen_columns;
    used += width % screen_columns + 1;
  }
  return rows;
}

}  // namespace

std::size_t rows_on_screen(std::string_view text) {
  if (text.ends_with('\n')) text.remove_suffix(1);
  std::size_t rows = 0;
  for (const std::string& line : split(text, '\n')) rows += rows_of_line(line);
  return rows;
}

std::size_t rows_beside(std::string_view text, std::size_t least) {
  return screen_rows - std::min(rows_on_screen(text), screen_rows - least);
}

std::string painted_mark(std::string_view glyph, const TerminalStyle& style) {
  constexpr int red = 31, green = 32, yellow = 33;
  if (!style.colour || glyph == "–") return std::string(glyph);
  int colour = yellow;
  if (glyph == "✗") colour = red;
  if (glyph == "✓") colour = green;
  return fmt::format("\x1b[1;{}m{}\x1b[0m", colour, glyph);
}

std::string lines_within(const std::vector<MarkedLine>& lines, std::size_t rows, const TerminalStyle& style) {
  std::string text;
  std::size_t used = 0, left_out = 0;
  for (const MarkedLine& line : lines) {
    const std::size_t rows_for_rest = &line == &lines.back() ? 0 : 1;
    used += rows_on_screen(fmt::format("{} {}", line.glyph, line.text));
    // The first line says most about the verdict, so it is never left out.
    const bool fits = &line == &lines.front() || used + rows_for_rest <= rows;
    if (style.verbose || (fits && left_out == 0)) {
      text += fmt::format("{} {}\n", painted_mark(line.glyph, style), line.text);
    } else {
      left_out += line.items;
    }
  }
  return left_out == 0 ? text : text + fmt::format("– and {} more; --verbose and the report list them\n", left_out);
}

std::string lines_for_markdown(const std::vector<MarkedLine>& lines) {
  std::string text = lines.empty() ? "" : "\n";
  for (const MarkedLine& line : lines)
    text += fmt::format("- {}\n", prose(line.glyph == "–" ? line.text : fmt::format("{} {}", line.glyph, line.text)));
  return text;
}

std::string numbered_block(std::size_t number, const MarkedLine& title, const std::vector<std::string>& lines,
                           const TerminalStyle& style) {
  std::string text = fmt::format("{} {} {}\n", number == 0 ? " " : std::to_string(number),
                                 painted_mark(title.glyph, style), title.text);
  for (const std::string& line : lines) {
    if (!line.empty()) text += "    " + line + "\n";
  }
  return text;
}

std::string screen_of(std::vector<std::string> parts, const TerminalStyle& style) {
  const std::string text = join_non_empty(std::move(parts), "\n");
  return style.utf8 ? text : to_ascii(text);
}

}  // namespace faultline::reports
