#include "line_breaks.hpp"

#include <algorithm>

#include "reports/words.hpp"

namespace faultline::cli {
namespace {

std::size_t visible_columns(std::string_view text) {
  std::size_t count = 0;
  for (std::size_t colour = text.find('\x1b'); colour != text.npos; colour = text.find('\x1b')) {
    count += reports::columns(text.substr(0, colour));
    text.remove_prefix(std::min(text.find('m', colour), text.size() - 1) + 1);
  }
  return count + reports::columns(text);
}

std::string_view without_indent(std::string_view line) {
  return line.substr(std::min(line.find_first_not_of(' '), line.size()));
}

bool is_for_copying(std::string_view line, std::string_view program) {
  line = without_indent(line);
  const std::string_view first_word = line.substr(0, line.find(' '));
  const std::string_view rest = without_indent(line.substr(first_word.size()));
  const bool is_data =
      line.starts_with('{') || line.starts_with('[') || line.starts_with('"') || rest.starts_with("= ");
  if (is_data) return true;
  const auto is_command = [program](std::string_view text) {
    return text.starts_with(std::string(program) + " ") || text.starts_with("faultline ");
  };
  const std::size_t label = line.find(':');
  const std::size_t after_label = label == line.npos ? line.npos : line.find(' ', label);
  return is_command(line) || (after_label != line.npos && is_command(without_indent(line.substr(after_label))));
}

// Two spaces separate the columns of a row.
std::size_t hanging_indent(std::string_view line, std::size_t width) {
  std::size_t indent = line.size() - without_indent(line).size();
  // A line that begins with a mark continues under its text.
  for (const std::string_view mark : {"– ", "✓ ", "✗ ", "? ", "- "}) {
    if (line.substr(indent).starts_with(mark) && line.find("  ", indent) == line.npos)
      return std::min(indent + 2, width / 2);
  }
  if (indent == 0) return 0;
  for (std::size_t gap = line.find("  ", indent); gap != line.npos; gap = line.find("  ", gap + 1)) {
    const std::size_t column = visible_columns(line.substr(0, gap + 2));
    if (column > width / 2) break;
    indent = column;
  }
  return std::min(indent, width / 2);
}

std::string broken_line(std::string_view line, std::size_t width) {
  const std::size_t indent = hanging_indent(line, width);
  std::string text;
  std::size_t column = 0;
  while (!line.empty()) {
    const std::size_t spaces = line.size() - without_indent(line).size();
    const std::string_view word = line.substr(spaces, line.find(' ', spaces) - spaces);
    const std::size_t length = visible_columns(word);
    const bool fits = column + spaces + length <= width || column <= indent || word.empty();
    text += fits ? std::string(spaces, ' ') : "\n" + std::string(indent, ' ');
    text += word;
    column = (fits ? column + spaces : indent) + length;
    line.remove_prefix(spaces + word.size());
  }
  return text;
}

}  // namespace

std::string break_between_words(std::string_view text, std::size_t width, std::string_view program) {
  std::string broken;
  while (!text.empty()) {
    const std::string_view line = text.substr(0, text.find('\n'));
    const bool stays = line.size() <= width || is_for_copying(line, program);
    broken += stays ? std::string(line) : broken_line(line, width);
    text.remove_prefix(line.size());
    if (text.empty()) break;
    broken += '\n';
    text.remove_prefix(1);
  }
  return broken;
}

}  // namespace faultline::cli
