#include "record_builder.hpp"
#include "shown.hpp"

#include <faultline/text.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

namespace faultline {

namespace {

bool is_cas(std::string_view f) { return f == "cas" || f.starts_with("compare"); }

}  // namespace

void RecordBuilder::begin(std::uint32_t line) {
  record_ = {.line = line};
  extras_.clear();
  expected_.reset();
}

bool RecordBuilder::refuse(Complaint complaint) {
  complaint_ = std::move(complaint);
  return false;
}

bool RecordBuilder::take(Column column, std::string_view name, const Value& value) {
  switch (column) {
    case Column::process: record_.client = value; break;
    case Column::call: record_.call = value; break;
    case Column::returned: record_.returned = value; break;
    case Column::key: record_.key = value; break;
    case Column::value: record_.value = value; break;
    case Column::expected: expected_ = value; break;
    case Column::result: record_.result = value; break;
    case Column::f: return take_function(value);
    case Column::status: return take_end(value);
    case Column::error:
      if (value != Value(false) && value != Value("")) record_.error = value;
      break;
    case Column::other:
      if (!value.is_null() && !name.empty()) extras_.emplace_back(name, value);
  }
  return true;
}

bool RecordBuilder::take_function(const Value& value) {
  if (value.is_null()) return true;
  if (!value.is_string() && !value.is_keyword()) {
    return refuse({0, fmt::format("expected the name of the operation as text, found {}", shown(value)),
                   "name it, as read, write or cas, instead of numbering it"});
  }
  record_.f = records_.function(value.as_text());
  return true;
}

bool RecordBuilder::take_end(const Value& value) {
  const auto end = Records::end_of(value);
  if (!end) {
    return refuse({0,
                   fmt::format("expected ok, fail, info or timeout as the end of an operation, found {}", shown(value)),
                   "write fail if the operation certainly had no effect, and info if that is unknown"});
  }
  record_.end = *end;
  return true;
}

std::optional<Record> RecordBuilder::finish() {
  record_.answered = columns_.has(Column::result);
  if (record_.f.empty() && record_.value.is_map() && !unfold()) return std::nullopt;
  if (record_.f.empty()) {
    constexpr std::array needed{Column::f};
    refuse(columns_.has(Column::f)
               ? Complaint{0, "expected the name of the operation, found none", "name it, as read, write or cas"}
               : columns_.missing(needed));
    return std::nullopt;
  }
  if (expected_ && is_cas(record_.f) && !record_.value.is_pair()) {
    record_.value = Value::list({*expected_, record_.value});
  }
  if (!extras_.empty()) record_.extra = Value::map(std::move(extras_));
  return std::move(record_);
}

// {"input":{"op":"put","key":"x","value":1},"output":{}}, as Go programs print operations.
bool RecordBuilder::unfold() {
  const Value asked = std::exchange(record_.value, Value());
  std::vector<Value::Entry> rest;
  for (const auto& [name, value] : asked.as_map()) {
    const Column column = name.is_string() ? inner_.of(name.as_text()) : Column::other;
    const bool known =
        column == Column::f || column == Column::key || column == Column::value || column == Column::expected;
    if (known && !take(column, name.as_text(), value)) return false;
    if (!known && !value.is_null()) rest.emplace_back(name, value);
  }
  if (is_cas(record_.f)) take_pair(rest);
  if (record_.value.is_null() && !rest.empty()) {
    record_.value = Value::map(std::move(rest));
  } else {
    extras_.insert(extras_.end(), rest.begin(), rest.end());
  }
  return !record_.result.is_map() || unfold_answer();
}

// An answer whose members are all known is its value; any other stays whole.
bool RecordBuilder::unfold_answer() {
  const Value answer = record_.result;
  Value result;
  std::size_t known = 0;
  for (const auto& [name, value] : answer.as_map()) {
    const Column column = name.is_string() ? inner_.of(name.as_text()) : Column::other;
    if (column == Column::value || column == Column::result) {
      result = value;
    } else if (column != Column::status && column != Column::error) {
      continue;
    } else if (!take(column, {}, value)) {
      return false;
    }
    ++known;
  }
  if (known == answer.as_map().size()) record_.result = result;
  return true;
}

// What a cas expects and sets, under names that only make sense together.
void RecordBuilder::take_pair(std::vector<Value::Entry>& rest) {
  const auto named = [&](std::string_view names) {
    return std::find_if(rest.begin(), rest.end(), [&](const Value::Entry& entry) {
      return entry.first.is_string() &&
             names.find(" " + std::string(entry.first.as_text()) + " ") != std::string_view::npos;
    });
  };
  if (const auto from = named(" from From arg1 Arg1 "); from != rest.end()) {
    expected_ = from->second;
    rest.erase(from);
  }
  const auto to = named(" to To new New arg2 Arg2 swap update ");
  if (to == rest.end() || !record_.value.is_null()) return;
  record_.value = to->second;
  rest.erase(to);
}

}  // namespace faultline
