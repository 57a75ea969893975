#include "record_columns.hpp"

#include <faultline/text.hpp>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "read/mapping/vocabulary.hpp"

namespace faultline::mapped {

namespace {

struct Names {
  Role role;
  std::string_view means;
  std::string_view certain;  // each between blanks
  std::string_view perhaps;  // only if nothing certain is there
};

constexpr std::array<Names, 11> names_of{{
    {Role::f, "the operation's name",
     " f fn func function op operation method action command cmd verb optype operationtype opname ",
     " type name kind request "},
    {Role::call, "the time of the call",
     " call calltime callat callts called calledat start starttime startat startts timestart tstart started startedat "
     "begin begintime beginat began invoke invoketime invoked invokedat invocation invocationtime ",
     " sent sentat senttime requested requestedat requesttime issued issuedat "},
    {Role::returned, "the time of the return",
     " return returntime returnat returnts returnedat end endtime endat endts timeend tend ended endedat finish "
     "finishtime finished finishedat complete completetime completed completedat completion completiontime ",
     " response responsetime responseat responded respondedat received receivedat stop stoptime stopped stoppedat "
     "returned "},
    {Role::type, "the outcome", " status outcome ok success succeeded successful ", " type state "},
    {Role::process, "the client",
     " client clientid clientname process processid pid proc thread threadid tid worker workerid session sessionid "
     "connection connectionid goroutine ",
     " user actor "},
    {Role::key, "the key", " key k keyname register object ", " item variable account resource "},
    {Role::value, "the argument",
     " value val v arg args argument arguments input in param params parameter parameters newvalue written ",
     " new request data payload element "},
    {Role::expected, "the expected value of a cas", " expected expectedvalue expect oldvalue old compare ", " "},
    {Role::result, "the result",
     " result res results output out ret retval returnvalue resultvalue outputvalue readvalue answer observed ",
     " response reply returned "},
    {Role::error, "the error", " error err errormessage exception ", " message reason "},
    {Role::duration, "the duration", " duration dur latency lat elapsed elapsedtime took rtt ", " "},
}};

const Names& names_for(Role role) { return *std::ranges::find(names_of, role, &Names::role); }

bool is_letter(char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z'); }
bool is_capital(char c) { return c >= 'A' && c <= 'Z'; }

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
  const std::string word = squeezed(name.substr(start, end - start));
  for (const auto& [spellings, nanoseconds] : units) {
    if (is_listed(spellings, word)) return Unit{start, nanoseconds};
  }
  return std::nullopt;
}

enum class Fit : std::uint8_t { no, perhaps, certain };

bool is_time(Role role) { return role == Role::call || role == Role::returned; }

Fit fit_of(std::string_view name, Role role) {
  const Names& wanted = names_for(role);
  const auto unit = is_time(role) || role == Role::duration ? unit_of(name) : std::nullopt;
  const std::string word = squeezed(unit ? name.substr(0, unit->name_size) : name);
  if (is_listed(wanted.certain, word)) return Fit::certain;
  return is_listed(wanted.perhaps, word) ? Fit::perhaps : Fit::no;
}

// Whether the path is that of the column, or leads into it.
bool begins_at(std::string_view path, std::string_view column) {
  return path.starts_with(column) && (path.size() == column.size() || path[column.size()] == '.');
}

// The members of the maps that the records have in a column.
std::vector<Value::Entry> members_in(std::span<const Value> sample, std::string_view column) {
  std::vector<Value::Entry> members;
  for (const Value& record : sample) {
    if (const Value& nested = record.get(column); nested.is_map())
      members.insert(members.end(), nested.as_map().begin(), nested.as_map().end());
  }
  return members;
}

// The name of the first member that fits the role so well and is not nil; empty if there is none.
std::string first_fitting(Members members, Role role, Fit fit) {
  for (const auto& [name, value] : members) {
    if (!value.is_null() && fit_of(word_of(name), role) == fit) return word_of(name);
  }
  return {};
}

std::string listing(std::span<const std::string> names) {
  constexpr std::size_t most = 12;
  const std::size_t count = std::min(names.size(), most);
  std::string out;
  for (std::size_t i = 0; i < count; ++i)
    out += fmt::format("{}{}", i == 0 ? "" : ", ", escape_controls(clip(names[i], 40)));
  return names.size() > most ? fmt::format("{} and {} more", out, names.size() - most) : out;
}

}  // namespace

bool ColumnGuess::is_claimed(std::string_view path) const {
  return std::ranges::any_of(mapping_.entries, [&](const Entry& entry) {
    // The client may be a part of the key, and still the client.
    const bool is_key_part =
        std::ranges::count(key_parts(entry), path) > 0 && fit_of(std::string(path), Role::process) == Fit::no;
    return (entry.path == path || is_key_part) && entry.operation.empty() && !is_outcome(entry.role);
  });
}

void ColumnGuess::add(Role role, const std::string& path, std::string_view operation) {
  const auto overrules = [&](const Entry& entry) {
    const bool is_same_role = entry.role == role || (role == Role::type && entry.role == Role::status);
    return entry.is_given && is_same_role && (entry.operation.empty() || entry.operation == operation);
  };
  if (is_claimed(path) || std::ranges::any_of(mapping_.entries, overrules)) return;
  mapping_.entries.push_back({.role = role, .operation = std::string(operation), .path = path});
}

// The user may spell a column with other capitals and separators than the file does.
std::optional<Complaint> ColumnGuess::resolve_given() {
  const auto has_column = [&](const std::string& path) {
    return std::ranges::any_of(columns_, [&](const std::string& name) { return begins_at(path, name); });
  };
  const auto exists = [&](const Entry& entry) {
    const std::vector<std::string> parts = key_parts(entry);
    return entry.path == no_path || has_column(entry.path) ||
           (!parts.empty() && std::ranges::all_of(parts, has_column));
  };
  for (Entry& entry : mapping_.entries) {
    if (entry.path.empty() || exists(entry)) continue;
    const auto alike = std::ranges::find(columns_, squeezed(entry.path), squeezed);
    if (alike != columns_.end()) entry.path = *alike;
  }
  for (const Names& wanted : names_of) {
    // A run without errors or without a cas may well lack their fields.
    const Entry* first = mapping_.find(wanted.role);
    if (first == nullptr || wanted.role == Role::error || wanted.role == Role::expected) continue;
    const auto provides = [&](const Entry& entry) { return entry.role == wanted.role && exists(entry); };
    if (std::ranges::any_of(mapping_.entries, provides)) continue;
    return Complaint{0,
                     fmt::format("expected the column {} that --fields names for {}, found only {}",
                                 escape_controls(first->path), wanted.means, listing(columns_)),
                     "correct the name in --fields"};
  }
  return std::nullopt;
}

std::optional<Complaint> ColumnGuess::guess_columns(bool of_events) {
  if (auto complaint = resolve_given()) return complaint;
  for (const Fit fit : {Fit::certain, Fit::perhaps}) {
    for (const Names& wanted : names_of) {
      if (mapping_.find(wanted.role) != nullptr || (of_events && is_time(wanted.role))) continue;
      if (wanted.role == Role::duration || (wanted.role == Role::returned && mapping_.tells(Role::duration))) continue;
      std::vector<std::string> fitting;
      for (const std::string& name : columns_) {
        if (fit_of(name, wanted.role) == fit && !is_claimed(name)) fitting.push_back(name);
      }
      if (fitting.size() == 1) add(wanted.role, fitting[0]);
      if (fitting.size() < 2 || fit != Fit::certain) continue;
      const std::string choice = fmt::format("{}={}", name_of(wanted.role), quoted_word(fitting[0]));
      return Complaint{0, fmt::format("expected one column for {}, found {}", wanted.means, listing(fitting)),
                       "say which one: " + mapping_.advice(choice)};
    }
  }
  return std::nullopt;
}

std::optional<Complaint> ColumnGuess::find_unit() {
  unit_ = mapping_.unit(Role::time_unit);
  if (unit_) return std::nullopt;
  for (const Entry& entry : mapping_.entries) {
    const auto unit = is_time(entry.role) ? unit_of(entry.path) : std::nullopt;
    if (!unit) continue;
    if (unit_ && *unit_ != unit->nanoseconds) {
      return Complaint{0, fmt::format("expected calls and returns in one unit of time, found {}", listing(columns_)),
                       "write both times in the same unit"};
    }
    unit_ = unit->nanoseconds;
  }
  return std::nullopt;
}

std::optional<Complaint> ColumnGuess::missing() const {
  std::vector<std::string_view> wanted;
  std::vector<Entry> entries;
  for (const Role role : {Role::call, Role::returned, Role::f}) {
    if (mapping_.find(role) != nullptr || (role == Role::returned && mapping_.find(Role::duration) != nullptr))
      continue;
    wanted.push_back(names_for(role).means);
    entries.push_back({.role = role, .path = "COLUMN"});
  }
  if (wanted.empty()) return std::nullopt;
  std::vector<std::string> paths = columns_;
  for (const std::string& name : guessed_[static_cast<std::size_t>(Place::input)]) paths.push_back(input_ + "." + name);
  return Complaint{
      0, fmt::format("expected a column for {}, found only {}", fmt::join(wanted, " and "), listing(paths)),
      "name it: " + mapping_.advice(spelled(entries)) +
          (std::ranges::count(entries, Role::returned, &Entry::role) > 0 ? "; duration=COLUMN can replace the return"
                                                                         : "")};
}

// The column that holds maps and has the role, or that the role's path leads into; empty if there is none.
std::string ColumnGuess::nested_column(std::span<const Value> sample, Role role) const {
  const Entry* entry = mapping_.find(role);
  if (entry == nullptr) return {};
  for (const std::string& name : columns_) {
    const auto holds_map = [&](const Value& record) { return record.get(name).is_map(); };
    if (begins_at(entry->path, name) && std::ranges::any_of(sample, holds_map)) return name;
  }
  return {};
}

// Whether the maps in the column, such as {"value":1}, only wrap the arguments of a register's operations. They are the
// values themselves if reads return them as they are.
bool ColumnGuess::wraps_arguments(std::span<const Value> sample, const std::string& column) const {
  const Entry* f = mapping_.find(Role::f);
  const Entry* result = mapping_.find(Role::result);
  if (f == nullptr || result == nullptr || mapping_.tells(Role::value) || is_listed(" value val v ", squeezed(column)))
    return false;
  for (const auto& [name, value] : members_in(sample, column)) {
    const std::string word = word_of(name);
    const bool is_known = fit_of(word, Role::value) == Fit::certain || fit_of(word, Role::expected) == Fit::certain ||
                          is_listed(" key from to new ", squeezed(word));
    if (!is_known) return false;
  }
  bool has_other_results = false;
  for (const Value& record : sample) {
    const std::string name = squeezed(word_of(record.get(f->path)));
    if (!is_listed(" get put read write append delete cas ", name)) return false;
    const Value& answer = record.get(result->path);
    const auto wrote_it = [&](const Value& other) { return other.get(column) == answer; };
    if (name == "cas" || (is_read(name) && !answer.is_null() && std::ranges::none_of(sample, wrote_it)))
      has_other_results = true;
  }
  const auto has_one_value = [&](const Value& record) {
    const auto is_value = [](const Value::Entry& member) {
      return fit_of(word_of(member.first), Role::value) == Fit::certain;
    };
    return !record.get(column).is_map() || std::ranges::count_if(record.get(column).as_map(), is_value) <= 1;
  };
  return has_other_results && std::ranges::all_of(sample, has_one_value);
}

// Go programs print an operation as {"input":{"op":"put","key":"x","value":1},"output":{}}. A map may as well be the
// argument itself, so it is opened only if the operation's name or its key has to be inside, or if it is a wrapper.
void ColumnGuess::open_input(std::span<const Value> sample) {
  const std::string around_f = nested_column(sample, Role::f);
  const std::string column = around_f.empty() ? nested_column(sample, Role::value) : around_f;
  if (column.empty()) return;
  const std::vector<Value::Entry> members = members_in(sample, column);
  const std::vector<Value::Entry> results = members_in(sample, nested_column(sample, Role::result));
  const bool lacks_f = mapping_.find(Role::f) == nullptr;
  const bool is_mvcc = std::ranges::count(results, Value("revision"), &Value::Entry::first) > 0;
  const auto is_key = [](const Value::Entry& member) { return squeezed(word_of(member.first)) == "key"; };
  const bool holds_key = mapping_.find(Role::key) == nullptr && !mapping_.tells(Role::value) && !is_mvcc &&
                         std::ranges::count_if(members, is_key) == std::ssize(sample);
  has_map_arguments_ = true;
  if (!lacks_f && around_f.empty() && !holds_key && is_claimed(column) && !wraps_arguments(sample, column)) return;

  input_ = column;
  for (Entry& entry : mapping_.entries) {
    // With value=request,result=reply and no f, the user has named the two maps and not their members.
    const bool names_map = (entry.role == Role::value || entry.role == Role::result) && entry.operation.empty() &&
                           std::ranges::count(columns_, entry.path) > 0;
    if (lacks_f && names_map) entry.is_given = false;
  }
  std::erase_if(mapping_.entries, [&](const Entry& entry) { return !entry.is_given && entry.path == column; });
  for (const auto& [name, value] : members) guess_field(Place::input, name, value);
  const std::string likely_f = first_fitting(members, Role::f, Fit::perhaps);
  if (mapping_.find(Role::f) == nullptr && !likely_f.empty()) add(Role::f, column + "." + likely_f);
  if (mapping_.find(Role::value) == nullptr) add(Role::value, column + ".*");
  const Entry* argument = mapping_.find(Role::value);
  has_map_arguments_ = argument != nullptr && std::ranges::any_of(members, [&](const Value::Entry& member) {
                         return member.second.is_map() && argument->path == column + "." + word_of(member.first);
                       });
}

void ColumnGuess::open_output(std::span<const Value> sample) {
  const Entry* result = mapping_.find(Role::result);
  if (result == nullptr || (has_map_arguments_ && input_.empty())) return;
  std::string column = nested_column(sample, Role::result);
  if (column.empty() && !input_.empty() && !result->is_given) column = result->path;
  if (column.empty() || column == input_ || (result->is_given && result->path == column)) return;
  output_ = column;
  const Mapping unopened = mapping_;
  std::erase_if(mapping_.entries, [&](const Entry& entry) { return !entry.is_given && entry.path == column; });
  const std::vector<Value::Entry> members = members_in(sample, column);
  // Where maps are written, a map that is read is the result itself, unless it wraps another one.
  const auto wraps_map = [](const Value::Entry& member) {
    const std::string name = word_of(member.first);
    return member.second.is_map() && std::max(fit_of(name, Role::value), fit_of(name, Role::result)) == Fit::certain;
  };
  if (std::ranges::any_of(members, wraps_map)) has_map_arguments_ = false;
  for (const auto& [name, value] : members) guess_field(Place::output, name, value);
  const auto leads_inside = [&](const Entry& entry) { return begins_at(entry.path, column); };
  if (input_.empty() && std::ranges::none_of(mapping_.entries, leads_inside)) {
    mapping_ = unopened;
    output_.clear();
  }
  if (mapping_.find(Role::result) == nullptr) add(Role::result, column + ".*");
}

void ColumnGuess::guess_flag(const std::string& path, const std::string& word) {
  // An entry for a missing flag, or for another word, says nothing about true and false.
  const auto decides = [&](const Entry& entry) {
    const bool is_about_booleans = matches(entry.word, Value(true)) || matches(entry.word, Value(false));
    return entry.path == path && (!is_outcome(entry.role) || is_about_booleans);
  };
  if (std::ranges::any_of(mapping_.entries, decides)) return;
  if (is_listed(" unknown indeterminate ambiguous maybe timeout timedout pending ", word)) {
    mapping_.entries.push_back({.role = Role::info, .path = path, .word = "true"});
  } else if (is_listed(" found exists present ", word)) {
    mapping_.entries.push_back({.role = Role::absent, .path = path, .word = "false"});
  } else if (is_listed(" notfound missing absent ", word)) {
    mapping_.entries.push_back({.role = Role::absent, .path = path, .word = "true"});
  } else if (word == "swapped") {
    mapping_.entries.push_back({.role = Role::mismatch, .operation = "cas", .path = path, .word = "false"});
  }
}

void ColumnGuess::guess_field(Place place, const Value& name, const Value& value) {
  // The members of a map may be data, such as accounts, with ever new names.
  constexpr std::size_t most_remembered = 10'000;
  constexpr std::size_t most_entries = 1'000;
  if (!is_word(name) || mapping_.entries.size() > most_entries) return;
  const std::string_view text = name.as_text();
  auto& known = guessed_[static_cast<std::size_t>(place)];
  if (known.contains(text)) return;
  const std::string word = squeezed(text);
  // Nil says nothing about a field, except that a cas may expect it and a read may return it.
  const bool names_from = is_listed(" from arg1 ", word) || is_listed(names_for(Role::expected).certain, word);
  if (value.is_null() && !names_from && place != Place::output) return;
  if (!value.is_null() && known.size() < most_remembered) known.emplace(text);
  const std::string& parent = place == Place::input ? input_ : output_;
  const std::string path = place == Place::top ? std::string(text) : fmt::format("{}.{}", parent, text);
  const auto fits = [&](Role role) { return is_listed(names_for(role).certain, word); };

  const bool may_be_flag = place == Place::top || (place == Place::output && !has_map_arguments_);
  if (may_be_flag && value.is_boolean()) guess_flag(path, word);
  if (place == Place::output) {
    if ((fits(Role::value) || fits(Role::result)) && !has_map_arguments_) add(Role::result, path);
    if (fits(Role::error)) add(Role::error, path);
    // The record may have a status of its own, which only says that an answer came.
    if (fits(Role::type)) add(mapping_.find(Role::type) == nullptr ? Role::type : Role::status, path);
    return;
  }
  if (names_from && !has_pairs_ && mapping_.find(Role::expected) == nullptr) add(Role::expected, path);
  if (!has_pairs_ && is_listed(" to new arg2 swap update ", word)) add(Role::value, path, "cas");
  for (const Role role : {Role::f, Role::key, Role::value}) {
    if (fits(role) && (place == Place::input || mapping_.find(role) == nullptr)) add(role, path);
  }
  for (const Role role : {Role::process, Role::type, Role::result, Role::error}) {
    if (fits(role) && place == Place::top && mapping_.find(role) == nullptr) add(role, path);
  }
}

void ColumnGuess::extend(Members record) {
  for (const auto& [name, value] : record) {
    const bool is_input = !input_.empty() && is_word(name) && name.as_text() == input_;
    const bool is_output = !output_.empty() && is_word(name) && name.as_text() == output_;
    if (!is_input && !is_output) {
      guess_field(Place::top, name, value);
    } else if (value.is_map()) {
      for (const auto& [inner, member] : value.as_map())
        guess_field(is_input ? Place::input : Place::output, inner, member);
    } else if (!value.is_null()) {
      add(is_input ? Role::value : Role::result, word_of(name) + ".*");
    }
  }
}

std::optional<Complaint> ColumnGuess::of_events(std::vector<std::string> names) {
  columns_ = std::move(names);
  for (const std::string& name : columns_) {
    if (is_listed(" time timestamp ts timens timeus timems times at ", squeezed(name))) add(Role::time, name);
  }
  return guess_columns(true);
}

std::optional<Complaint> ColumnGuess::of_records(std::vector<std::string> names, std::span<const Value> sample) {
  columns_ = std::move(names);
  if (auto complaint = guess_columns(false)) return complaint;
  for (const std::string& name : columns_) {
    const bool has_end = mapping_.find(Role::returned) != nullptr || mapping_.find(Role::duration) != nullptr;
    if (!has_end && fit_of(name, Role::duration) == Fit::certain) add(Role::duration, name);
  }
  if (auto complaint = find_unit()) return complaint;
  if (const Entry* argument = mapping_.find(Role::value)) {
    const auto has_pair = [&](const Value& record) { return record.get(argument->path).is_pair(); };
    has_pairs_ = std::ranges::any_of(sample, has_pair);
  }
  open_input(sample);
  open_output(sample);
  return missing();
}

std::optional<std::int64_t> unit_in_name(std::string_view name) {
  const auto unit = unit_of(name);
  return unit ? std::optional(unit->nanoseconds) : std::nullopt;
}

std::size_t count_known_columns(std::span<const std::string> names, const Mapping& given) {
  const auto is_known = [&](const std::string& name) {
    const auto fits = [&](const Names& wanted) { return fit_of(name, wanted.role) != Fit::no; };
    const auto names_it = [&](const Entry& entry) { return !name.empty() && begins_at(entry.path, name); };
    return std::ranges::any_of(names_of, fits) || std::ranges::any_of(given.entries, names_it);
  };
  return static_cast<std::size_t>(std::ranges::count_if(names, is_known));
}

bool describes_operations(std::span<const std::string> names, const Mapping& given) {
  if (given.tells(Role::invoke)) return false;
  const auto any = [&](Role role) {
    const auto fits = [&](const std::string& name) { return fit_of(name, role) == Fit::certain; };
    return given.tells(role) || std::ranges::any_of(names, fits);
  };
  return any(Role::call) && (any(Role::f) || any(Role::value) || any(Role::returned) || any(Role::duration));
}

}  // namespace faultline::mapped
