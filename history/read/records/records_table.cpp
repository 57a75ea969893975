// Tables with a header: one row for each operation, or for each event.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <faultline/text.hpp>
#include <map>
#include <tuple>

#include "cells.hpp"
#include "read/mapping/vocabulary.hpp"
#include "record_readers.hpp"

namespace faultline {

namespace {

// The rows below a header.
class Rows {
 public:
  Rows(ChunkReader& input, const Header& header)
      : table_(input, header.separator),
        cells_(header.separator),
        names_(header.is_missing ? std::vector<std::string>() : header.names),
        columns_(header.names.size()) {}

  // Past the header, so that its complaints are about that row.
  Result<void> skip(const Header& header) {
    for (std::size_t row = 0; row <= header.row && !header.is_missing; ++row) {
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
      if (row.blank() || repeats_header(row)) continue;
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
  // Tables that were joined with cat have one header each, perhaps after a byte-order mark.
  [[nodiscard]] bool repeats_header(const TableReader::Row& row) const {
    return std::ranges::equal(row.cells, names_, [](const Cell& cell, const std::string& name) {
      return cell.text == name || (cell.text.starts_with("\xef\xbb\xbf") && cell.text.substr(3) == name);
    });
  }

  TableReader table_;
  CellReader cells_;
  std::vector<std::string> names_;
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

// Turns the cells of a row into named fields. Times and names are read by rules of their own.
class TableFields {
 public:
  TableFields(const Header& header, const mapped::Mapping& mapping) {
    for (const std::string& name : header.names) {
      const auto is_its_entry = [&](const mapped::Entry& entry) { return is_field(entry.role) && entry.path == name; };
      const auto entry = std::ranges::find_if(mapping.entries, is_its_entry);
      roles_.push_back(entry == mapping.entries.end() ? mapped::Role::ignore : entry->role);
      fields_.emplace_back(name.empty() ? fmt::format("column {}", roles_.size()) : name, Value());
    }
  }

  // The result is valid until the next call.
  const std::vector<Value::Entry>& of(const TableReader::Row& row, CellReader& cells) {
    for (std::size_t i = 0; i < fields_.size(); ++i)
      fields_[i].second = i < row.cells.size() ? value_of(row.cells[i], roles_[i], cells) : Value();
    return fields_;
  }
  // The number of columns if none has the role.
  [[nodiscard]] std::size_t column_of(mapped::Role role) const {
    return static_cast<std::size_t>(std::ranges::find(roles_, role) - roles_.begin());
  }

 private:
  static Value value_of(const Cell& cell, mapped::Role role, CellReader& cells) {
    using mapped::Role;
    if (role == Role::call || role == Role::returned || role == Role::time) return CellReader::time(cell);
    if (role == Role::f && !cell.empty()) return cell.plain().substr(cell.text.starts_with(':') ? 1 : 0);
    return cells.value(cell);
  }

  std::vector<mapped::Role> roles_;
  std::vector<Value::Entry> fields_;
};

// A program spells one number in one way. So if operations of one name have both 1.1 and 1.10 in a column, these are
// different texts, which would be read as the same key or value.
class Spellings {
 public:
  explicit Spellings(const TableFields& fields)
      : name_column_(fields.column_of(mapped::Role::f)),
        type_column_(fields.column_of(mapped::Role::type)),
        columns_{fields.column_of(mapped::Role::key), fields.column_of(mapped::Role::value)} {}

  std::optional<Error> look(const Rows& rows, const TableReader::Row& row, mapped::Members members) {
    const std::size_t size = std::min(row.cells.size(), members.size());
    const auto text_at = [&](std::size_t column) { return std::string(column < size ? row.cells[column].text : ""); };
    for (const std::size_t column : columns_) {
      if (column >= size || !members[column].second.is_real()) continue;
      const std::string text = text_at(column);
      const std::string& first =
          first_
              .try_emplace({members[column].second.as_real(), column, text_at(name_column_) + text_at(type_column_)},
                           text)
              .first->second;
      if (first == text) continue;
      return rows.error(
          column,
          {0, fmt::format("expected one spelling of each number, found {} and {}", clip(first, 40), clip(text, 40)),
           "if they differ, quote the keys and values but not the other cells; otherwise write them alike"});
    }
    return std::nullopt;
  }

 private:
  std::size_t name_column_, type_column_;
  std::array<std::size_t, 2> columns_;
  std::map<std::tuple<double, std::size_t, std::string>, std::string> first_;
};

// The first rows as maps, which show the columns that hold nested fields. What is wrong is reported when it is read.
std::vector<Value> sample_rows(std::string_view head, const Header& header) {
  constexpr std::size_t most_rows = 200;
  auto text = DecodedSource::open(ByteSource::memory(head, "sample"));
  if (!text) return {};
  ChunkReader input(std::move(text).value());
  Rows rows(input, header);
  if (!rows.skip(header)) return {};
  TableFields fields(header, {});
  std::vector<Value> sample;
  while (sample.size() < most_rows) {
    const auto next = rows.next();
    if (!next || next.value().line == 0) break;
    sample.push_back(Value::map(fields.of(next.value(), rows.cells())));
  }
  return sample;
}

Result<void> read_operations(Rows& rows, const Header& header, std::span<const Value> sample, Recorder& recorder,
                             std::string_view file) {
  mapped::Mapper& mapper = recorder.map_records();
  mapped::ColumnGuess guess(mapper.mapping());
  if (auto complaint = guess.of_records(header.names, sample)) {
    if (mapper.mapping().find(mapped::Role::returned) == nullptr)
      complaint->remedy += "; if each row is a call or a return, name their words instead: invoke=WORD,ok=WORD";
    return rows.error(0, std::move(*complaint));
  }
  TableFields fields(header, mapper.mapping());
  const std::size_t call_column = fields.column_of(mapped::Role::call);
  Thousands thousands;
  Spellings spellings(fields);
  Records records;
  for (;;) {
    auto next = rows.next();
    if (!next) return next.error();
    const TableReader::Row row = next.value();
    if (row.line == 0) break;
    if (header.separator == ';' && call_column < row.cells.size()) thousands.look(row.cells[call_column], row.line);
    const mapped::Members members = fields.of(row, rows.cells());
    if (auto doubt = spellings.look(rows, row, members)) return std::move(*doubt);
    guess.extend(members);
    if (auto complaint = records.add(mapper, members, row.line)) {
      const bool is_named = mapped::is_word(mapper.field(mapped::Role::f));
      return rows.error(fields.column_of(is_named ? mapped::Role::type : mapped::Role::f), std::move(*complaint));
    }
  }
  if (auto doubt = thousands.doubt(file)) return std::move(*doubt);
  return write_records_to(recorder, records, guess.unit(), file);
}

Result<void> read_events(Rows& rows, const Header& header, Recorder& recorder) {
  mapped::Mapping mapping = recorder.mapping();
  const std::size_t type_column = header.type_column.value_or(header.names.size());
  if (!mapping.tells(mapped::Role::type) && type_column < header.names.size())
    mapping.entries.push_back({.role = mapped::Role::type, .path = header.names[type_column]});
  if (auto complaint = mapped::ColumnGuess(mapping).of_events(header.names))
    return rows.error(0, std::move(*complaint));
  TableFields fields(header, mapping);
  Spellings spellings(fields);
  recorder.map_events(std::move(mapping));
  for (;;) {
    auto next = rows.next();
    if (!next) return next.error();
    if (next.value().line == 0) return {};
    RawEvent raw;
    raw.event.line = next.value().line;
    const std::vector<Value::Entry>& members = fields.of(next.value(), rows.cells());
    if (auto doubt = spellings.look(rows, next.value(), members)) return std::move(*doubt);
    raw.fields = Value::map(members);
    if (auto complaint = recorder.add(std::move(raw))) return rows.error(0, std::move(*complaint));
  }
}

}  // namespace

Result<void> read_table(ChunkReader& input, Recorder& recorder, const Header& header) {
  input.clean_as(Quoting::table);
  const std::vector<Value> sample = sample_rows(input.window(), header);
  Rows rows(input, header);
  if (header.is_missing && recorder.mapping().entries.empty()) {
    return rows.error(
        0, {0, "expected a header that names the columns, found data",
            "add one, or name them by their positions, as in --fields call=1,return=2,process=3,f=4,key=5,value=6"});
  }
  if (auto skipped = rows.skip(header); !skipped) return skipped;
  const bool has_events = header.type_column || recorder.mapping().tells(mapped::Role::invoke);
  auto read =
      has_events ? read_events(rows, header, recorder) : read_operations(rows, header, sample, recorder, input.name());
  if (read && rows.unfinished()) {
    recorder.remark("no-final-newline",
                    "the last line does not end with a newline; if the file was cut short, so may be its value");
  }
  return read;
}

}  // namespace faultline
