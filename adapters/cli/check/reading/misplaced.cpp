#include "misplaced.hpp"

#include <algorithm>
#include <set>
#include <unordered_set>

#include "history/base/phrases.hpp"
#include "history/read/mapping/vocabulary.hpp"

namespace faultline::cli {
namespace {

// The different values in each column. The empty path has those that were read.
using ValuesByPath = std::map<std::string, std::unordered_set<Value>>;

bool stores_argument(std::string_view f) { return mapped::is_listed(" put write append enqueue push cas ", f); }

// Go writes 0 and "" for a field that does not apply.
bool is_datum(const Value& value) { return !mapped::is_blank(value) && value != Value(0) && !value.is_boolean(); }

bool is_wrapper_or_status(const Value& value) {
  return value.is_map() || value.is_pair() || mapped::usual_outcome(value);
}

// The two columns that share the most values.
std::optional<Places> best_places(const ValuesByPath& arguments, const ValuesByPath& results, std::size_t writes) {
  const bool may_move_arguments = std::ranges::all_of(arguments.at(""), is_wrapper_or_status);
  const bool may_move_results = std::ranges::all_of(results.at(""), is_wrapper_or_status) || results.at("").size() == 1;
  std::optional<Places> best;
  std::pair<bool, std::ptrdiff_t> best_rank;
  for (const auto& written : arguments) {
    for (const auto& [path, seen] : results) {
      if ((!written.first.empty() && !may_move_arguments) || (!path.empty() && !may_move_results)) continue;
      const auto shared = std::ranges::count_if(seen, [&](const Value& v) { return written.second.contains(v); });
      // Any field that reads and writes have in common, such as a key, agrees with itself, but its values repeat.
      if (path == written.first && 2 * written.second.size() <= writes) continue;
      const std::pair rank(path != written.first, shared);
      if (shared == 0 || rank <= best_rank) continue;
      best_rank = rank;
      best = Places{written.first, path};
    }
  }
  return best;
}

// Maps that are written and read with the same members are data, even if their values differ.
bool have_same_members(const Value& a, const Value& b) {
  return a.is_map() && b.is_map() &&
         std::ranges::equal(a.as_map(), b.as_map(), {}, &Value::Entry::first, &Value::Entry::first);
}

}  // namespace

std::vector<std::string> Places::entries(const FileFields& unread) const {
  std::vector<std::string> all, parts = key;
  if (unread.history().keys().size() > 1) parts.push_back(unread.path_of(mapped::Role::key, ""));
  if (!key.empty()) all.push_back("key=" + mapped::quoted_word(join(parts, "+")));
  if (!argument.empty()) all.push_back("value=" + mapped::quoted_word(argument));
  if (!result.empty()) all.push_back("result=" + mapped::quoted_word(result));
  return all;
}

Value Places::key_of(const FileFields& unread, OperationIndex operation) const {
  std::vector<Value> parts;
  parts.reserve(key.size() + 1);
  for (const std::string& path : key) parts.push_back(unread.columns().at(path).at(operation));
  const Value& known = unread.history().key(unread.history().invoked(operation));
  if (parts.empty() || !known.is_null()) parts.push_back(known);
  return parts.size() == 1 ? parts[0] : mapped::joined_key(parts);
}

Value Places::value_of(const FileFields& unread, OperationIndex operation) const {
  const History& history = unread.history();
  const std::string& f = function_of(history, operation);
  const bool reads = mapped::may_find_nothing(f);
  if (reads && history.outcome(operation) != Outcome::ok) return {};
  if (const std::string& path = reads ? result : argument; !path.empty())
    return unread.columns().at(path).at(operation);
  const EventIndex invoked = history.invoked(operation), completed = history.completed(operation);
  Value value = history.copy_of_value(reads ? completed : invoked);
  // An event may name its argument only when it completes.
  if (value.is_null() && !unread.layout().is_mapped && completed != none) value = history.copy_of_value(completed);
  if (f != "cas") return value;
  return value.is_pair() ? value.as_list()[1] : Value();
}

std::optional<Places> misplaced_values(const FileFields& unread) {
  const History& history = unread.history();
  ValuesByPath arguments{{"", {}}}, results{{"", {}}};
  std::set<std::string> with_values;  // names of operations
  bool reads_writes = false;
  std::size_t writes = 0;
  Value last_written;
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    const std::string& f = function_of(history, o);
    const bool reads = mapped::may_find_nothing(f);
    if ((!reads && !stores_argument(f)) || (reads_writes && with_values.contains(f))) continue;
    if (!reads && f != "cas") ++writes;
    const Value value = Places().value_of(unread, o);
    if (!mapped::is_blank(value)) with_values.insert(f);
    if (!is_datum(value)) continue;
    reads_writes |=
        (reads ? arguments : results)[""].contains(value) || (reads && have_same_members(value, last_written));
    if (!reads) last_written = value;
    // The argument of a read may be its key.
    if (!reads || value != history.key(history.invoked(o))) (reads ? results : arguments)[""].insert(value);
  }
  // Sums and concatenations are results that no single operation wrote.
  const bool composes = arguments[""].empty() || with_values.contains("append");
  bool is_missing = false;
  for (const auto& [path, column] : unread.columns()) {
    const bool may_be_result = composes || column.cells.size() < history.operation_count();
    for (const auto& [o, origin, value] : column.cells) {
      if (!is_datum(value) || origin == FieldCell::Origin::assumed || origin == FieldCell::Origin::answer) continue;
      const std::string& f = function_of(history, o);
      const bool reads = mapped::may_find_nothing(f) && history.outcome(o) == Outcome::ok && column.is_answered;
      is_missing |= !with_values.contains(f) && (reads ? may_be_result : stores_argument(f));
      // A cas has two values, and reads return both.
      if (!reads_writes && f != "cas" && (reads || stores_argument(f)))
        (reads ? results : arguments)[path].insert(value);
    }
  }
  if (auto best = best_places(arguments, results, writes); best && !reads_writes) return best;
  return is_missing ? std::optional(Places()) : std::nullopt;
}

std::vector<Places> possible_keys(const FileFields& unread) {
  constexpr std::size_t most_joined = 40;
  const History& history = unread.history();
  const bool is_settled = history.keys().size() > 1 || unread.layout().mapping.tells(mapped::Role::key);
  if (is_settled && unread.path_of(mapped::Role::key, "").empty()) return {};
  std::vector<Places> keys;
  for (const auto& [path, column] : unread.columns()) {
    std::unordered_set<Value> values;
    bool fits = std::ranges::count(column.cells, FieldCell::Origin::wrapped, &FieldCell::origin) == 0;
    for (OperationIndex o = 0; fits && o < history.operation_count(); ++o) {
      const Value& value = *values.insert(column.at(o)).first;
      fits = !mapped::is_blank(value) && !value.is_boolean() && !value.is_real();
    }
    if (fits && values.size() > 1 && values.size() < history.operation_count()) keys.push_back({.key = {path}});
  }
  const std::size_t fields = keys.size(), most_parts = is_settled ? 2 : 3;
  for (std::size_t i = 0; i < keys.size() && keys[i].key.size() < most_parts; ++i) {
    for (std::size_t field = 0; field < fields && keys.size() < fields + most_joined; ++field) {
      Places longer = keys[i];
      longer.key.push_back(keys[field].key[0]);
      if (longer.key.back() > keys[i].key.back()) keys.push_back(std::move(longer));
    }
  }
  return keys;
}

}  // namespace faultline::cli
