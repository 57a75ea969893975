// Tables with a header: CSV with commas, semicolons or bars, and TSV. Private to history/.
//
// A quoted cell may hold separators, line breaks and doubled quotes. Titles and empty rows may stand above the header,
// which is the row whose cells name what a history needs.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <faultline/formats.hpp>

#include "read/bytes/complaint.hpp"
#include "read/bytes/input.hpp"
#include "read/mapping/mapping.hpp"

namespace faultline {

struct Cell {
  std::string_view text;  // without its quotes and the blanks around it
  bool quoted = false;
  bool doubled = false;  // quotes in it are written twice
  std::size_t at = 0;    // from the start of the row

  [[nodiscard]] bool empty() const { return text.empty(); }
  [[nodiscard]] std::string plain() const;  // the text as it is meant
};

struct Header {
  char separator = ',';
  std::vector<std::string> names;
  std::size_t row = 0;  // rows before it
  // Of the column that says "invoke" in the rows below, if the table holds events, not operations.
  std::optional<std::size_t> type_column;
  bool is_missing = false;  // the first row holds data, and the columns are named 1, 2, …
};
// The header that `head`, the start of a file, has; nullopt if it looks like no table.
std::optional<Header> find_header(std::string_view head, const mapped::Mapping& given);

class TableReader {
 public:
  static constexpr std::size_t max_columns = 4096;

  TableReader(ChunkReader& input, char separator) : input_(input), separator_(separator) {}

  struct Row {
    std::span<const Cell> cells;  // valid until the next call
    std::uint32_t line = 0;       // where it begins; 0: there are no more
    bool complete = true;         // ended by a newline
    // Nothing but empty cells.
    [[nodiscard]] bool blank() const;
  };
  Result<Row> next();
  // A complaint about the row that next() gave last; its offset counts from the row's start.
  [[nodiscard]] Error error(const Complaint& complaint) const;

 private:
  ChunkReader& input_;
  char separator_;
  std::vector<Cell> cells_;
  std::size_t row_size_ = 0;
  std::uint64_t row_lines_ = 0;
  std::uint64_t line_ = 1;
};

}  // namespace faultline
