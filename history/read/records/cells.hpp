// CellReader: what the cells of a table mean as values. Private to history/.
//
//   7, -1.5, 1e3, true, FALSE     numbers and booleans; 1,5 too where no comma separates cells
//   nil, null, None, nothing      null
//   [1,2], [1 2], {"a":1}         lists and objects, quoted or not
//   anything else                 text; so is a quoted number, unless its row quotes every cell
#pragma once

#include <string>

#include <faultline/value.hpp>

#include "read/json/json.hpp"
#include "table.hpp"

namespace faultline {

class CellReader {
 public:
  explicit CellReader(char separator) : separator_(separator) {}

  // Must be called for each row before its cells are read.
  void begin(const TableReader::Row& row);
  Value value(const Cell& cell);
  // For Moments: a whole number, or text that is read exactly.
  static Value time(const Cell& cell);

 private:
  std::optional<Value> structure(const Cell& cell);
  std::optional<Value> number(std::string_view text) const;

  char separator_;
  bool all_quoted_ = false;
  JsonReader json_;
  std::string padded_;
};

}  // namespace faultline
