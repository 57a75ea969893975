// RecordColumns: which column of a table, or member of an object, is what of an operation. Private to history/.
//
// Tools name them in many ways ("start_ms", "Invocation", "clientId"); a list of such names knows them whatever their
// capitals and separators. A name that may mean two things ("type", "response") counts only for what no other column
// is. ReadOptions::fields comes first.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <faultline/formats.hpp>

#include "bytes/complaint.hpp"

namespace faultline {

enum class Column : std::uint8_t { process, call, returned, f, key, value, expected, result, status, error, other };
inline constexpr std::size_t column_kinds = static_cast<std::size_t>(Column::other);

class RecordColumns {
 public:
  // The complaint (at offset 0) names the columns found and the --fields that would help.
  // `operations`: not events, so that both times and what was done are needed.
  static std::variant<RecordColumns, Complaint> make(std::vector<std::string> names, std::span<const FieldName> given,
                                                     bool operations = true);

  // What the column of that number is.
  [[nodiscard]] Column at(std::size_t number) const { return number < kinds_.size() ? kinds_[number] : Column::other; }
  // The same by name; one that make() did not see is known if it means one thing alone.
  [[nodiscard]] Column of(std::string_view name) const;
  [[nodiscard]] bool has(Column kind) const;
  // Nanoseconds that a number of a time counts, if the names of the columns tell: start_ms.
  [[nodiscard]] std::optional<std::int64_t> unit() const { return unit_; }
  [[nodiscard]] const std::vector<std::string>& names() const { return names_; }
  // That a column is missing which no history can do without.
  [[nodiscard]] Complaint missing(std::span<const Column> kinds) const;

 private:
  [[nodiscard]] std::optional<Complaint> absent(std::span<const FieldName> given) const;

  std::vector<std::string> names_;
  std::vector<Column> kinds_;
  std::optional<std::int64_t> unit_;
};

// How many of the names tell what they hold.
std::size_t count_known_columns(std::span<const std::string> names, std::span<const FieldName> given);
// Do the names describe whole operations, by when one was called and what was done?
bool describes_operations(std::span<const std::string> names, std::span<const FieldName> given);
// What else `name` could be called in --fields: "call", "return", "f", "type", …; empty if it tells nothing.
std::string_view field_of_column(Column kind);

}  // namespace faultline
