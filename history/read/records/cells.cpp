#include "cells.hpp"

#include <algorithm>
#include <array>
#include <charconv>

#include "read/bytes/input.hpp"
#include "read/jepsen/edn.hpp"

namespace faultline {

namespace {

bool is_one_of(std::string_view text, std::string_view words) {
  if (text.size() > 5) return false;
  std::string word = " ";
  for (const char c : text) word += c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  return words.find(word + " ") != std::string_view::npos;
}

// Symbols and tags are words that only look like EDN.
bool is_plain(const Value& value) {
  if (value.is_tagged()) return false;
  if (value.is_list()) return std::all_of(value.as_list().begin(), value.as_list().end(), is_plain);
  if (!value.is_map()) return true;
  return std::all_of(value.as_map().begin(), value.as_map().end(),
                     [](const Value::Entry& entry) { return is_plain(entry.first) && is_plain(entry.second); });
}

}  // namespace

void CellReader::begin(const TableReader::Row& row) {
  all_quoted_ =
      std::all_of(row.cells.begin(), row.cells.end(), [](const Cell& cell) { return cell.quoted || cell.empty(); });
}

std::optional<Value> CellReader::number(std::string_view text) const {
  const char first = text.front();
  if ((first < '0' || first > '9') && first != '-') return std::nullopt;
  if (auto number = json_number(text)) return number;
  const std::size_t comma = text.find(',');
  if (separator_ == ',' || comma == std::string_view::npos) return std::nullopt;
  std::string pointed(text);
  pointed[comma] = '.';
  return json_number(pointed);
}

std::optional<Value> CellReader::structure(const Cell& cell) {
  if (cell.text.front() != '[' && cell.text.front() != '{' && cell.text.front() != '(') return std::nullopt;
  padded_ = cell.plain();
  const std::size_t size = padded_.size();
  padded_.append(ChunkReader::padding, '\0');
  const std::string_view text = std::string_view(padded_).substr(0, size);
  auto json = json_.value(text);
  if (Value* value = std::get_if<Value>(&json)) return std::move(*value);
  EdnParser parser(text);
  auto value = parser.value();
  const bool whole = value && parser.skip_blanks() && parser.ended();
  return whole && is_plain(*value) ? value : std::nullopt;
}

Value CellReader::value(const Cell& cell) {
  const bool means_text = cell.quoted && !all_quoted_;
  if (cell.empty()) return means_text ? Value("") : Value();
  if (auto value = structure(cell)) return std::move(*value);
  if (!means_text) {
    if (auto value = number(cell.text)) return std::move(*value);
    if (is_one_of(cell.text, " nil null none ")) return {};
    if (is_one_of(cell.text, " true ")) return true;
    if (is_one_of(cell.text, " false ")) return false;
  }
  return cell.doubled ? Value(cell.plain()) : Value(cell.text);
}

Value CellReader::time(const Cell& cell) {
  if (cell.empty() || is_one_of(cell.text, " nil null none ")) return {};
  std::int64_t number = 0;
  const char* end = cell.text.data() + cell.text.size();
  const auto [stop, error] = std::from_chars(cell.text.data(), end, number);
  if (error == std::errc{} && stop == end) return number;
  if (cell.text.find_first_not_of("0123456789.+-eE") == std::string_view::npos &&
      cell.text.find_first_of("eE") != std::string_view::npos) {
    if (auto real = json_number(cell.text)) return std::move(*real);  // 1.5E+02, as spreadsheets shorten numbers
  }
  return cell.text;
}

}  // namespace faultline
