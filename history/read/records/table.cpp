#include "table.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "read/bytes/ascii.hpp"
#include "record_columns.hpp"

namespace faultline {

namespace {

struct RowEnd {
  enum class Kind { complete, last, unfinished, unclosed } kind = Kind::unfinished;
  std::size_t size = 0;  // with the newline
};

// The end of a quoted cell that begins at `from`, behind its closing quote; npos if it is not closed.
std::size_t past_quotes(std::string_view text, std::size_t from, bool& doubled) {
  std::size_t at = text.find('"', from + 1);
  while (at != std::string_view::npos && at + 1 < text.size() && text[at + 1] == '"') {
    doubled = true;
    at = text.find('"', at + 2);
  }
  return at == std::string_view::npos ? at : at + 1;
}

// Cuts one row from the front of `text`. `last`: no more text follows.
RowEnd cut_row(std::string_view text, char separator, bool last, std::vector<Cell>& cells) {
  cells.clear();
  for (std::size_t at = 0;;) {
    std::size_t start = at;
    while (start < text.size() && (text[start] == ' ' || (text[start] == '\t' && separator != '\t'))) ++start;
    Cell cell{.at = start};
    std::size_t end = start;
    if (start < text.size() && text[start] == '"') {
      end = past_quotes(text, start, cell.doubled);
      if (end == std::string_view::npos) return {last ? RowEnd::Kind::unclosed : RowEnd::Kind::unfinished, 0};
      if (end == text.size() && !last) return {};
      cell.quoted = true;
      cell.text = text.substr(start + 1, end - start - 2);
    }
    const std::size_t content = end;
    while (end < text.size() && text[end] != separator && text[end] != '\n') ++end;
    if (end == text.size() && !last) return {};
    // What stands behind a closing quote makes it an ordinary character.
    if (!cell.quoted || !ascii::without_blanks(text.substr(content, end - content)).empty()) {
      cell = {.text = ascii::without_blanks(text.substr(start, end - start)), .at = start};
    }
    if (cells.size() <= TableReader::max_columns) cells.push_back(cell);  // one more tells that there are too many
    if (end == text.size()) return {RowEnd::Kind::last, end};
    at = end + 1;
    if (text[end] == '\n') return {RowEnd::Kind::complete, at};
  }
}

bool says_invoke(std::string_view text, const mapped::Mapping& given) {
  for (const mapped::Entry& entry : given.entries) {
    if (entry.role == mapped::Role::invoke && entry.word == text) return true;
  }
  constexpr std::array<std::string_view, 4> spellings{"invoke", ":invoke", "Invoke", "INVOKE"};
  return std::find(spellings.begin(), spellings.end(), text) != spellings.end();
}

std::vector<std::string> names_in(std::span<const Cell> cells) {
  std::vector<std::string> names;
  for (const Cell& cell : cells) names.push_back(cell.plain());
  while (!names.empty() && names.back().empty()) names.pop_back();
  return names;
}

struct Candidate {
  Header header;
  std::size_t known = 0;
};

// Names of columns are no numbers or keywords, as data are.
bool may_be_header(std::span<const std::string> names) {
  return std::none_of(names.begin(), names.end(), [](const std::string& name) {
    return !name.empty() && (name.front() == ':' || name.find_first_not_of("0123456789.,-") == std::string::npos);
  });
}

// The row that names most of what is needed, if cells end with `separator`.
std::optional<Candidate> best_row(std::string_view head, char separator, const mapped::Mapping& given) {
  constexpr std::size_t most_rows = 40;  // that stand above a header
  std::optional<Candidate> best;
  std::vector<Cell> cells;
  std::string_view rest = head;
  for (std::size_t row = 0; row < most_rows && !rest.empty(); ++row) {
    const RowEnd end = cut_row(rest, separator, true, cells);
    if (end.kind == RowEnd::Kind::unclosed) break;
    rest.remove_prefix(end.size);
    if (cells.size() > TableReader::max_columns) break;
    const std::vector<std::string> names = names_in(cells);
    if (names.size() < 2) continue;
    const std::size_t known = may_be_header(names) ? count_known_columns(names, given) : 0;
    if (!best || known > best->known) best = Candidate{{separator, names, row, {}}, known};
    for (std::size_t i = 0; i < cells.size(); ++i) {
      if (best->header.row < row && says_invoke(cells[i].text, given)) best->header.type_column = i;
    }
  }
  return best;
}

std::string_view without_blank_rows(std::string_view text, char separator) {
  std::vector<Cell> cells;
  while (!text.empty()) {
    const RowEnd end = cut_row(text, separator, true, cells);
    if (end.kind == RowEnd::Kind::unclosed || !std::ranges::all_of(cells, &Cell::empty)) break;
    text.remove_prefix(end.size);
  }
  return text;
}

// Whether the first rows have as many cells each, at least three: a table of unknown columns.
bool is_even(std::string_view head, char separator) {
  std::vector<Cell> cells;
  std::size_t columns = 0;
  for (int row = 0; row < 3 && !head.empty(); ++row) {
    const RowEnd end = cut_row(head, separator, true, cells);
    if (end.kind == RowEnd::Kind::unclosed || cells.size() < 3) return false;
    if (row > 0 && cells.size() != columns) return false;
    columns = cells.size();
    head = without_blank_rows(head.substr(end.size), separator);
  }
  return columns >= 3;
}

}  // namespace

std::string Cell::plain() const {
  std::string out(text);
  if (!doubled) return out;
  std::size_t kept = 0;
  for (std::size_t i = 0; i < out.size(); ++i) {
    if (out[i] == '"' && i + 1 < out.size() && out[i + 1] == '"') ++i;
    out[kept++] = out[i];
  }
  out.resize(kept);
  return out;
}

std::optional<Header> find_header(std::string_view head, const mapped::Mapping& given) {
  constexpr std::array separators{'\t', ';', ',', '|'};
  const auto is_position = [](const mapped::Entry& entry) {
    return is_field(entry.role) && !entry.path.empty() &&
           entry.path.find_first_not_of("0123456789") == std::string::npos;
  };
  const bool names_positions = std::ranges::any_of(given.entries, is_position);
  std::optional<Candidate> best;
  for (const char separator : separators) {
    auto candidate = best_row(head, separator, given);
    if (candidate && (!best || candidate->known > best->known)) best = std::move(candidate);
  }
  if (best && best->known >= 2 && !names_positions) return std::move(best->header);
  for (const char separator : separators) {
    const std::string_view rows = without_blank_rows(head, separator);
    if (!is_even(rows, separator)) continue;
    const auto skipped = static_cast<std::size_t>(std::ranges::count(head.substr(0, head.size() - rows.size()), '\n'));
    std::vector<Cell> cells;
    cut_row(rows, separator, true, cells);
    if (may_be_header(names_in(cells)) && !names_positions) return Header{separator, names_in(cells), skipped, {}};
    Header numbered{.separator = separator, .names = {}, .type_column = {}, .is_missing = true};
    for (const Cell& cell : cells) {
      if (says_invoke(cell.text, given)) numbered.type_column = numbered.names.size();
      numbered.names.push_back(std::to_string(numbered.names.size() + 1));
    }
    return numbered;
  }
  return std::nullopt;
}

bool TableReader::Row::blank() const {
  return std::all_of(cells.begin(), cells.end(), [](const Cell& cell) { return cell.empty(); });
}

Result<TableReader::Row> TableReader::next() {
  input_.consume(std::exchange(row_size_, 0));
  line_ += std::exchange(row_lines_, 0);
  for (;;) {
    const std::string_view window = input_.window();
    const RowEnd end = cut_row(window, separator_, input_.at_end(), cells_);
    if (end.kind == RowEnd::Kind::complete || end.kind == RowEnd::Kind::last) {
      row_size_ = end.size;
      const std::string_view row = window.substr(0, end.size);
      row_lines_ = static_cast<std::uint64_t>(std::count(row.begin(), row.end(), '\n'));
      if (cells_.size() > max_columns) {
        return error(
            {0, fmt::format("expected at most {} columns, found more", max_columns), "a history needs about ten"});
      }
      if (row.empty()) return Row{};
      if (const auto complaint = bad_utf8(row)) return error(*complaint);
      return Row{cells_, static_cast<std::uint32_t>(line_), end.kind == RowEnd::Kind::complete};
    }
    if (end.kind == RowEnd::Kind::unclosed) {
      return error({cells_.empty() ? 0 : cells_.back().at,
                    "expected a quote that closes the cell, found the end of the file", "is the file cut short?"});
    }
    auto more = input_.more();
    if (!more) return more.error();
    if (!more.value() && !input_.at_end()) {
      return error({0, fmt::format("expected a row of at most {} MiB, found a longer one", max_event_bytes >> 20),
                    "is a quote never closed?"});
    }
  }
}

Error TableReader::error(const Complaint& complaint) const {
  return located(place_in(input_.name(), input_.window(), complaint.offset, line_), complaint);
}

}  // namespace faultline
