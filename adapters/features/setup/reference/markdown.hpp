// The Markdown tables from which the reference pages are made.
#pragma once

#include <fmt/format.h>

#include <span>
#include <string>
#include <utility>
#include <vector>

#include "adapters/platform/reference_row.hpp"
#include "history/base/phrases.hpp"

namespace faultline::cli {

inline std::string as_code(const std::vector<std::string>& words) {
  return words.empty() ? "" : "`" + join(words, "`, `") + "`";
}

inline std::string table_row(const std::vector<std::string>& cells) {
  std::string row = "|";
  for (const std::string& cell : cells) row += " " + join(split(cell, '|'), "\\|") + " |";
  return row + "\n";
}

inline std::string table_head(const std::vector<std::string>& columns) {
  return "\n" + table_row(columns) + table_row(std::vector<std::string>(columns.size(), "---"));
}

inline std::string reference_row(const ReferenceRow& row) {
  std::vector<std::string> names = split(row.name, ' ');
  for (std::string& name : names) std::erase(name, ',');
  return table_row({as_code(names), std::string(row.meaning)});
}

inline std::string grouped_tables(std::span<const ReferenceRow> rows, const std::string& column) {
  std::string page;
  std::string_view group;
  for (const ReferenceRow& row : rows) {
    if (std::exchange(group, row.group) != row.group)
      page += fmt::format("\n## {}\n{}", row.group, table_head({column, "meaning"}));
    page += reference_row(row);
  }
  return page;
}

}  // namespace faultline::cli
