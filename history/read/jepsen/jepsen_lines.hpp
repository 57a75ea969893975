// The line formats of Jepsen: its log and its tables. Private to history/.
#pragma once

#include <optional>
#include <string_view>

namespace faultline {

// What stands after the prefix of the loggers that operations are printed with (jepsen.util, since 0.3.12 jepsen.print),
// in a log or a saved console; nullopt for lines of other loggers.
std::optional<std::string_view> jepsen_log_content(std::string_view line);

// What separates the fields of a line of a table: tabs or, where there are none, runs of blanks.
std::string_view table_separators(std::string_view line);

// Does a line begin like an event of a table: process TAB :type TAB?
bool is_tsv_line(std::string_view line);

}  // namespace faultline
