#include "record_columns.hpp"

#include <faultline/text.hpp>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace faultline {

namespace {

struct Names {
  Column kind;
  std::string_view field;  // in --fields
  std::string_view means;
  std::string_view certain;  // each between blanks
  std::string_view perhaps;  // only if nothing certain is there
};

constexpr std::array<Names, column_kinds> names_of{{
    {Column::f, "f", "the operation's name",
     " f fn func function op operation method action command cmd verb optype operationtype opname ",
     " type name kind request "},
    {Column::call, "call", "the time of the call",
     " call calltime callat callts called calledat start starttime startat startts timestart tstart started startedat "
     "begin begintime beginat began invoke invoketime invoked invokedat invocation invocationtime ",
     " sent sentat senttime requested requestedat requesttime issued issuedat "},
    {Column::returned, "return", "the time of the return",
     " return returntime returnat returnts returnedat end endtime endat endts timeend tend ended endedat finish "
     "finishtime finished finishedat complete completetime completed completedat completion completiontime ",
     " response responsetime responseat responded respondedat received receivedat stop stoptime stopped stoppedat "
     "returned "},
    {Column::status, "type", "the outcome", " status outcome ok success succeeded successful ", " type state "},
    {Column::process, "process", "the client",
     " client clientid clientname process processid pid proc thread threadid tid worker workerid session sessionid "
     "connection connectionid goroutine ",
     " user actor "},
    {Column::key, "key", "the key", " key k keyname register object ", " item variable account resource "},
    {Column::value, "value", "the argument",
     " value val v arg args argument arguments input in param params parameter parameters newvalue written ",
     " new request data payload element "},
    {Column::expected, "", "the expected value of a cas", " expected expectedvalue expect oldvalue old compare ", " "},
    {Column::result, "result", "the result",
     " result res results output out ret retval returnvalue resultvalue outputvalue readvalue answer observed ",
     " response reply returned "},
    {Column::error, "error", "the error", " error err errormessage exception ", " message reason "},
}};

const Names& names_for(Column kind) {
  return *std::find_if(names_of.begin(), names_of.end(), [&](const Names& names) { return names.kind == kind; });
}

bool holds(std::string_view names, std::string_view name) {
  return !name.empty() && names.find(" " + std::string(name) + " ") != std::string_view::npos;
}

bool is_letter(char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z'); }
bool is_capital(char c) { return c >= 'A' && c <= 'Z'; }

// In lower case without what separates its words: "Start (ms)" is "startms".
std::string plain(std::string_view name) {
  std::string out;
  for (const char c : name) {
    if (is_letter(c) || (c >= '0' && c <= '9') || static_cast<unsigned char>(c) >= 0x80)
      out += is_capital(c) ? static_cast<char>(c - 'A' + 'a') : c;
  }
  return out;
}

struct Unit {
  std::size_t name_size = 0;  // of the name without it
  std::int64_t nanoseconds = 0;
};

// The unit that the last word of a name tells: "start_ms", "Start (ms)", "startMs".
std::optional<Unit> unit_of(std::string_view name) {
  constexpr std::array<std::pair<std::string_view, std::int64_t>, 4> units{
      {{" s sec secs second seconds ", 1'000'000'000},
       {" ms msec millis millisecond milliseconds ", 1'000'000},
       {" us usec micros microsecond microseconds ", 1'000},
       {" ns nsec nanos nanosecond nanoseconds ", 1}}};
  std::size_t end = name.size();
  while (end > 0 && !is_letter(name[end - 1])) --end;
  std::size_t start = end;
  while (start > 0 && is_letter(name[start - 1])) {
    --start;
    const bool new_word = is_capital(name[start]) && (start == 0 || !is_capital(name[start - 1]));
    if (new_word && start > 0) break;
  }
  if (start == 0) return std::nullopt;
  const std::string word = plain(name.substr(start, end - start));
  for (const auto& [spellings, nanoseconds] : units) {
    if (holds(spellings, word)) return Unit{start, nanoseconds};
  }
  return std::nullopt;
}

struct Known {
  Column kind = Column::other;
  bool certain = false;
};

bool is_time(Column kind) { return kind == Column::call || kind == Column::returned; }

// What a name means, were it only for `wanted`.
Known known_as(std::string_view name, const Names& wanted) {
  const std::string word = plain(name);
  if (holds(wanted.certain, word)) return {wanted.kind, true};
  if (is_time(wanted.kind)) {
    const auto unit = unit_of(name);
    if (unit && holds(wanted.certain, plain(name.substr(0, unit->name_size)))) return {wanted.kind, true};
    if (unit && holds(wanted.perhaps, plain(name.substr(0, unit->name_size)))) return {wanted.kind, false};
  }
  return holds(wanted.perhaps, word) ? Known{wanted.kind, false} : Known{};
}

// The column that somebody named for a field; size() if none.
std::size_t given_column(std::span<const std::string> names, const Names& wanted, std::span<const FieldName> given) {
  for (const FieldName& name : given) {
    if (name.field != wanted.field) continue;
    const auto same = std::find(names.begin(), names.end(), name.name);
    if (same != names.end()) return static_cast<std::size_t>(same - names.begin());
    const auto alike = std::find_if(names.begin(), names.end(),
                                    [&](const std::string& other) { return plain(other) == plain(name.name); });
    if (alike != names.end()) return static_cast<std::size_t>(alike - names.begin());
  }
  return names.size();
}

std::string shown(std::span<const std::string> names) {
  constexpr std::size_t most = 12;
  const std::size_t count = std::min(names.size(), most);
  std::string out;
  for (std::size_t i = 0; i < count; ++i)
    out += fmt::format("{}{}", i == 0 ? "" : ", ", escape_controls(clip(names[i], 40)));
  return names.size() > most ? fmt::format("{} and {} more", out, names.size() - most) : out;
}

Complaint two_fit(const Names& wanted, std::span<const std::string> fitting) {
  const std::string choice =
      wanted.field.empty() ? std::string("rename one of them")
                           : fmt::format("say which one: --fields {}={}", wanted.field, escape_controls(fitting[0]));
  return {0, fmt::format("expected one column for {}, found {}", wanted.means, shown(fitting)), choice};
}

}  // namespace

std::string_view field_of_column(Column kind) { return kind == Column::other ? "" : names_for(kind).field; }

std::variant<RecordColumns, Complaint> RecordColumns::make(std::vector<std::string> names,
                                                           std::span<const FieldName> given, bool operations) {
  RecordColumns made;
  made.names_ = std::move(names);
  made.kinds_.assign(made.names_.size(), Column::other);
  for (const Names& wanted : names_of) {  // what somebody said
    const std::size_t column = given_column(made.names_, wanted, given);
    if (column < made.names_.size()) made.kinds_[column] = wanted.kind;
  }
  if (auto absent = made.absent(given)) return std::move(*absent);
  for (const bool certain : {true, false}) {
    for (const Names& wanted : names_of) {
      if (made.has(wanted.kind)) continue;
      std::vector<std::string> fitting;
      std::size_t column = 0;
      for (std::size_t i = 0; i < made.names_.size(); ++i) {
        const Known known = known_as(made.names_[i], wanted);
        if (made.kinds_[i] != Column::other || known.kind != wanted.kind || known.certain != certain) continue;
        fitting.push_back(made.names_[i]);
        column = i;
      }
      if (fitting.size() > 1 && certain) return two_fit(wanted, fitting);
      if (fitting.size() == 1) made.kinds_[column] = wanted.kind;
    }
  }
  for (std::size_t i = 0; i < made.names_.size(); ++i) {
    if (!is_time(made.kinds_[i])) continue;
    const auto unit = unit_of(made.names_[i]);
    if (!unit) continue;
    if (made.unit_ && *made.unit_ != unit->nanoseconds) {
      return Complaint{0, fmt::format("expected calls and returns in one unit of time, found {}", shown(made.names_)),
                       "write both times in the same unit"};
    }
    made.unit_ = unit->nanoseconds;
  }
  if (!operations) return made;
  std::vector<Column> missing;
  for (const Column needed : {Column::call, Column::returned}) {
    if (!made.has(needed)) missing.push_back(needed);
  }
  // What was done may stand within what was asked.
  if (!made.has(Column::f) && (!made.has(Column::value) || !missing.empty())) missing.push_back(Column::f);
  if (!missing.empty()) return made.missing(missing);
  return made;
}

// A name that somebody gave to a field, and that no column has.
std::optional<Complaint> RecordColumns::absent(std::span<const FieldName> given) const {
  for (const FieldName& name : given) {
    const auto wanted =
        std::find_if(names_of.begin(), names_of.end(), [&](const Names& names) { return names.field == name.field; });
    if (wanted == names_of.end() || has(wanted->kind)) continue;
    return Complaint{0,
                     fmt::format("expected the column {} that --fields names for {}, found only {}",
                                 escape_controls(name.name), wanted->means, shown(names_)),
                     "correct the name in --fields"};
  }
  return std::nullopt;
}

bool RecordColumns::has(Column kind) const { return std::find(kinds_.begin(), kinds_.end(), kind) != kinds_.end(); }

Column RecordColumns::of(std::string_view name) const {
  for (std::size_t i = 0; i < names_.size(); ++i) {
    if (names_[i] == name) return kinds_[i];
  }
  for (const Names& wanted : names_of) {
    if (!has(wanted.kind) && known_as(name, wanted).certain) return wanted.kind;
  }
  return Column::other;
}

Complaint RecordColumns::missing(std::span<const Column> kinds) const {
  std::string wanted;
  std::string fields;
  for (const Column kind : kinds) {
    const Names& names = names_for(kind);
    wanted += fmt::format("{}{}", wanted.empty() ? "" : " and ", names.means);
    fields += fmt::format("{}{}=COLUMN", fields.empty() ? "" : ",", names.field);
  }
  return {0, fmt::format("expected a column for {}, found only {}", wanted, shown(names_)),
          fmt::format("name it: --fields {}", fields)};
}

std::size_t count_known_columns(std::span<const std::string> names, std::span<const FieldName> given) {
  std::size_t known = 0;
  for (const std::string& name : names) {
    known += std::any_of(names_of.begin(), names_of.end(),
                         [&](const Names& wanted) { return known_as(name, wanted).kind != Column::other; }) ||
             std::any_of(given.begin(), given.end(), [&](const FieldName& field) { return field.name == name; });
  }
  return known;
}

bool describes_operations(std::span<const std::string> names, std::span<const FieldName> given) {
  const auto any = [&](Column kind) {
    const Names& wanted = names_for(kind);
    return given_column(names, wanted, given) < names.size() ||
           std::any_of(
               names.begin(), names.end(), [&](const std::string& name) { return known_as(name, wanted).certain; });
  };
  return any(Column::call) && (any(Column::f) || any(Column::value) || any(Column::returned));
}

}  // namespace faultline
