// Tables with a header: one row for each operation, or for each event.
#include <fmt/format.h>

#include <algorithm>

#include "cells.hpp"
#include "json/json.hpp"
#include "readers.hpp"
#include "record_builder.hpp"

namespace faultline {

namespace {

// "Time", "timestamp_ms": an event has one time only.
bool is_time_name(std::string_view name) {
  std::string word = " ";
  for (const char c : name) word += c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  return std::string_view(" time timestamp ts time_ns time_us time_ms time_s at ").find(word + " ") !=
         std::string_view::npos;
}

// A word without the colon of a keyword, and in lower case if asked.
std::string bare_word(std::string word, bool lower) {
  if (word.starts_with(':')) word.erase(0, 1);
  for (char& c : word) c = lower && c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  return word;
}

// The rows below a header.
class Rows {
 public:
  Rows(ChunkReader& input, const Header& header)
      : table_(input, header.separator), cells_(header.separator), columns_(header.names.size()) {}

  // Past the header, so that its complaints are about that row.
  Result<void> skip(const Header& header) {
    for (std::size_t row = 0; row <= header.row; ++row) {
      auto next = table_.next();
      if (!next) return next.error();
    }
    return {};
  }

  // The next row that is not blank; line 0: none.
  Result<TableReader::Row> next() {
    for (;;) {
      auto next = table_.next();
      if (!next || next.value().line == 0) return next;
      const TableReader::Row& row = next.value();
      if (row.blank()) continue;
      for (std::size_t i = columns_; i < row.cells.size(); ++i) {
        if (row.cells[i].empty()) continue;
        row_ = row;
        return error(i, {0, fmt::format("expected {} cells as in the header, found {}", columns_, row.cells.size()),
                         "put quotes around a value that holds the separator"});
      }
      if (!row.complete && row.cells.size() < columns_) {
        row_ = row;
        return error(row.cells.size() - 1,
                     {0,
                      fmt::format("expected {} cells as in the header, found {} and the end of the file", columns_,
                                  row.cells.size()),
                      "the file is cut short: export it again, or remove its last row"});
      }
      unfinished_ = !row.complete;
      cells_.begin(row);
      row_ = row;
      return next;
    }
  }

  [[nodiscard]] CellReader& cells() { return cells_; }
  [[nodiscard]] bool unfinished() const { return unfinished_; }
  [[nodiscard]] Error error(std::size_t cell, Complaint complaint) const {
    complaint.offset = cell < row_.cells.size() ? row_.cells[cell].at : 0;
    return table_.error(complaint);
  }

 private:
  TableReader table_;
  CellReader cells_;
  std::size_t columns_;
  TableReader::Row row_;
  bool unfinished_ = false;
};

// In a table with semicolons, 1.234 may be a thousand. Where all times with a point look like that and others have none,
// nobody can tell.
class Thousands {
 public:
  void look(const Cell& cell, std::uint32_t line) {
    const std::string_view text = cell.text;
    if (text.empty() || text.find_first_not_of("0123456789.") != std::string_view::npos) return;
    const std::size_t point = text.find('.');
    if (point == std::string_view::npos) {
      whole_ = true;
    } else if (point <= 3 && text.size() == point + 4 && text[0] != '0') {
      if (grouped_.empty()) line_ = line;
      if (grouped_.empty()) grouped_ = text;
    } else {
      fraction_ = true;
    }
  }
  [[nodiscard]] std::optional<Error> doubt(std::string_view file) const {
    if (!whole_ || grouped_.empty() || fraction_) return std::nullopt;
    return located({.file = file, .line_number = line_, .line = {}},
                   {0, fmt::format("expected unambiguous numbers as times, found {} beside whole numbers", grouped_),
                    "does the point separate thousands? Export the table without such points, or with commas"});
  }

 private:
  bool whole_ = false;
  bool fraction_ = false;
  std::string grouped_;
  std::uint32_t line_ = 0;
};

// What a cell of an operation means, by its column.
Value meaning(CellReader& cells, Column column, const Cell& cell) {
  if (column == Column::call || column == Column::returned) return CellReader::time(cell);
  if (column == Column::f && !cell.empty()) return Value(cell.plain());
  return cells.value(cell);
}

Result<void> read_operations(Rows& rows, const Header& header, const RecordColumns& columns, Records& records,
                             std::string_view file) {
  Thousands thousands;
  RecordBuilder builder(records, columns);
  for (;;) {
    auto next = rows.next();
    if (!next) return next.error();
    const TableReader::Row row = next.value();
    if (row.line == 0) break;
    builder.begin(row.line);
    for (std::size_t i = 0; i < std::min(row.cells.size(), header.names.size()); ++i) {
      const Column column = columns.at(i);
      if (column == Column::call && header.separator == ';') thousands.look(row.cells[i], row.line);
      if (!builder.take(column, header.names[i], meaning(rows.cells(), column, row.cells[i])))
        return rows.error(i, builder.complaint());
    }
    auto record = builder.finish();
    if (!record) return rows.error(0, builder.complaint());
    records.add(std::move(*record));
  }
  if (auto doubt = thousands.doubt(file)) return std::move(*doubt);
  return {};
}

// The fields of an event under their usual names; what the table calls otherwise keeps its name.
std::vector<std::string> names_of_events(const Header& header, const RecordColumns& columns) {
  std::vector<std::string> names;
  for (std::size_t i = 0; i < header.names.size(); ++i) {
    const Column column = columns.at(i);
    const std::string_view field = column == Column::other || column == Column::status || column == Column::expected
                                       ? std::string_view()
                                       : field_of_column(column);
    names.emplace_back(i == header.type_column ? "type" : field.empty() ? header.names[i] : field);
    if (names.back() == "return" || names.back() == "call") names.back() = header.names[i];
    if (is_time_name(names.back())) names.back() = "time";
  }
  return names;
}

// A row as a line of the native format, which is read like any other.
std::string event_line(Rows& rows, const TableReader::Row& row, const std::vector<std::string>& names) {
  std::vector<Value::Entry> fields;
  Value result;
  bool completion = false;
  for (std::size_t i = 0; i < std::min(row.cells.size(), names.size()); ++i) {
    const std::string& name = names[i];
    const Cell& cell = row.cells[i];
    if (name.empty()) continue;
    Value value = name == "time" ? CellReader::time(cell) : rows.cells().value(cell);
    if ((name == "type" || name == "f") && !cell.empty()) value = Value(bare_word(cell.plain(), name == "type"));
    completion = completion || (name == "type" && value != Value("invoke"));
    if (name == "result") {
      result = std::move(value);
    } else if (!value.is_null() || name == "value") {
      fields.emplace_back(name, std::move(value));
    }
  }
  if (completion && !result.is_null()) fields.emplace_back("value", std::move(result));  // the later one wins
  return to_json(Value::map(std::move(fields)));
}

Result<void> read_events(Rows& rows, const std::vector<std::string>& names, Recorder& recorder) {
  JsonReader json;
  for (;;) {
    auto next = rows.next();
    if (!next) return next.error();
    const TableReader::Row row = next.value();
    if (row.line == 0) return {};
    std::string line = event_line(rows, row, names);
    const std::size_t size = line.size();
    line.append(ChunkReader::padding, '\0');
    auto parsed = json.event(std::string_view(line).substr(0, size), row.line);
    // Offsets are those of the line of JSON, which nobody has seen.
    if (Complaint* complaint = std::get_if<Complaint>(&parsed)) return rows.error(0, std::move(*complaint));
    if (auto complaint = recorder.add(std::move(std::get<RawEvent>(parsed))))
      return rows.error(0, std::move(*complaint));
  }
}

}  // namespace

Result<void> read_table(ChunkReader& input, Recorder& recorder, const Header& header,
                        std::span<const FieldName> given) {
  input.clean_as(Quoting::table);
  Rows rows(input, header);
  if (auto skipped = rows.skip(header); !skipped) return skipped;
  auto made = RecordColumns::make(header.names, given, !header.type_column);
  if (const Complaint* complaint = std::get_if<Complaint>(&made)) return rows.error(0, *complaint);
  const RecordColumns& columns = std::get<RecordColumns>(made);
  Records records;
  auto read = header.type_column ? read_events(rows, names_of_events(header, columns), recorder)
                                 : read_operations(rows, header, columns, records, input.name());
  if (!read) return read;
  if (rows.unfinished()) {
    recorder.remark("no-final-newline",
                    "the last line does not end with a newline; if the file was cut short, so may be its value");
  }
  return header.type_column ? Result<void>() : write_records_to(recorder, records, columns.unit(), input.name());
}

}  // namespace faultline
