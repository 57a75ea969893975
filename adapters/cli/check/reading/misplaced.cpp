#include "misplaced.hpp"

#include <algorithm>
#include <tuple>
#include <unordered_set>

#include "history/base/phrases.hpp"
#include "history/mapping/vocabulary.hpp"

namespace faultline::cli {
namespace {

constexpr std::size_t most_columns = 100;

bool stores_argument(std::string_view f) { return mapped::is_listed(" put write append enqueue push ", f); }

// Go writes 0 and "" for a field that does not apply.
bool is_datum(const Value& value) { return !mapped::is_blank(value) && value != Value(0) && !value.is_boolean(); }

// The values of each field in some operations. The empty path has those that were read.
struct Columns {
  std::map<std::string, std::unordered_set<Value>> by_path{{"", {}}};

  void add(const Fields& fields) {
    for (const auto& [path, value] : fields) {
      if (is_datum(value) && (by_path.size() < most_columns || by_path.contains(path))) by_path[path].insert(value);
    }
  }
  [[nodiscard]] const std::unordered_set<Value>& as_read() const { return by_path.at(""); }
  // What was read is nothing, a wrapper, or a status.
  [[nodiscard]] bool may_be_elsewhere() const {
    return std::ranges::all_of(as_read(), [](const Value& value) {
      return value.is_map() || value.is_pair() || mapped::usual_outcome(value);
    });
  }
};

std::size_t count_shared(const std::unordered_set<Value>& seen, const std::unordered_set<Value>& written) {
  return static_cast<std::size_t>(
      std::ranges::count_if(seen, [&](const Value& value) { return written.contains(value); }));
}

// Maps that are written and read with the same members are data, also where their values differ.
bool have_same_members(const Columns& arguments, const Columns& results) {
  const auto shapes = [](const Columns& columns) {
    std::set<std::vector<Value>> found;
    for (const Value& value : columns.as_read()) {
      std::vector<Value> names;
      for (const auto& member : value.is_map() ? value.as_map() : std::span<const Value::Entry>())
        names.push_back(member.first);
      if (!names.empty()) found.insert(std::move(names));
    }
    return found;
  };
  const auto read = shapes(results);
  return !read.empty() && std::ranges::includes(shapes(arguments), read);
}

Places best_places(const Columns& arguments, const Columns& results, bool has_appends) {
  const bool may_move_arguments = arguments.may_be_elsewhere(),
             may_move_results = results.may_be_elsewhere() || results.as_read().size() == 1;
  Places best;
  std::pair<bool, std::size_t> best_rank;
  for (const auto& [argument, written] : arguments.by_path) {
    if (!argument.empty() && (!may_move_arguments || names_circumstance(argument))) continue;
    for (const auto& [result, seen] : results.by_path) {
      if (!result.empty() && (!may_move_results || names_circumstance(result))) continue;
      if (name_has_part(result, {"want", "expect", "last", "prev"})) continue;  // The test says what it wished for.
      // A number that writes have too, such as an id, equals a written value by chance.
      const auto on_writes = arguments.by_path.find(result);
      const bool counts = !result.empty() && result != argument && on_writes != arguments.by_path.end() &&
                          std::ranges::any_of(on_writes->second, &Value::is_integer);
      const std::size_t shared = count_shared(seen, written);
      if (shared == 0 || (counts && !name_has_part(result, {"val", "res", "out", "ret", "repl"}))) continue;
      if (!has_appends && 2 * shared < seen.size()) continue;
      // Any field that reads and writes share, such as a key, agrees with itself.
      const std::pair rank(argument != result, shared);
      if (rank <= best_rank) continue;
      best_rank = rank;
      best = {.argument = argument, .result = result};
    }
  }
  return best_rank.first || name_has_part(best.argument, {"val"}) ? best : Places{};
}

// The unread fields that every operation has, and whose values repeat. REQUIRES: there is an operation.
std::vector<std::string> repeating_fields(const FileFields& unread, const Places& places) {
  const History& history = unread.history();
  std::map<std::string, std::unordered_set<Value>> columns;
  for (const auto& [path, value] : unread.of(0)) {
    const bool is_in_argument = path.starts_with(unread.path_of(mapped::Role::value, "") + ".");
    const bool is_data = is_in_argument && places.argument.empty() && !name_has_part(path, {"key"});
    if (!names_circumstance(path) && !is_data && columns.size() < most_columns) columns.try_emplace(path);
  }
  for (OperationIndex o = 0; o < history.operation_count() && !columns.empty(); ++o) {
    const Fields fields = unread.of(o);
    std::erase_if(columns, [&](const auto& column) {
      const Value value = field_at(fields, column.first);
      return mapped::is_blank(value) || value.is_boolean() || value.is_real();
    });
    for (auto& [path, values] : columns) values.insert(fields.at(path));
  }
  std::vector<std::string> paths;
  for (const auto& [path, values] : columns) {
    if (values.size() > 1 && values.size() < history.operation_count()) paths.push_back(path);
  }
  return paths;
}

}  // namespace

Operation operation_with(const FileFields& unread, const Places& places, OperationIndex operation) {
  Operation moved = unread.history().operation(operation);
  if (places.key.empty() && !places.moves_values()) return moved;
  const Fields fields = unread.of(operation);
  if (!places.key.empty()) moved.key = key_at(unread, places.key, operation);
  if (mapped::may_find_nothing(moved.f)) {
    if (!places.result.empty()) moved.output = field_at(fields, places.result);
  } else if (fields.contains(places.argument)) {
    const Value& argument = fields.at(places.argument);
    moved.input = moved.input.is_pair() ? Value::list({moved.input.as_list()[0], argument}) : argument;
  }
  return moved;
}

Places places_of_values(const FileFields& unread) {
  const History& history = unread.history();
  Columns arguments, results;
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    const std::string& f = function_of(history, o);
    const bool is_answer = mapped::may_find_nothing(f) && history.outcome(o) == Outcome::ok;
    if (!is_answer && !stores_argument(f) && f != "cas") continue;
    Fields fields = unread.of(o);
    const Value& value = history.value(is_answer ? history.completed(o) : history.invoked(o));
    fields[""] = f == "cas" && value.is_pair() ? value.as_list()[1] : value;
    if ((is_answer ? arguments : results).as_read().contains(fields[""])) return {};
    // The argument of a read may be its key.
    if (is_answer && value == history.key(history.invoked(o))) fields.erase("");
    (is_answer ? results : arguments).add(fields);
  }
  if (have_same_members(arguments, results)) return {};
  return best_places(arguments, results, std::ranges::count(history.functions(), "append") > 0);
}

std::vector<std::string> possible_keys(const FileFields& unread, const Places& places) {
  const History& history = unread.history();
  if (history.keys().size() > 1 || history.operation_count() == 0 || unread.layout().mapping.tells(mapped::Role::key))
    return {};
  return repeating_fields(unread, places);
}

std::vector<std::string> possible_joined_keys(const FileFields& unread) {
  constexpr std::size_t most_fields = 6;
  const History& history = unread.history();
  const bool is_settled = history.keys().size() > 1 || unread.layout().mapping.tells(mapped::Role::key);
  const std::string known = is_settled ? unread.path_of(mapped::Role::key, "") : "";
  if (history.operation_count() == 0 || (known.empty() && is_settled)) return {};
  std::vector<std::string> fields = repeating_fields(unread, {});
  std::erase_if(fields, [](const std::string& path) { return path.find('+') != std::string::npos; });
  fields.resize(std::min(fields.size(), most_fields));
  std::vector<std::string> keys;
  for (const std::size_t size : {2U, 3U}) {
    for (unsigned subset = 1; subset < 1U << fields.size(); ++subset) {
      std::vector<std::string> parts;
      for (std::size_t i = 0; i < fields.size(); ++i) {
        if ((subset >> i & 1U) != 0) parts.push_back(fields[i]);
      }
      if (!known.empty()) parts.push_back(known);
      if (parts.size() == size) keys.push_back(join(parts, "+"));
    }
  }
  return keys;
}

Value key_at(const FileFields& unread, const std::string& path, OperationIndex operation) {
  const Fields fields = unread.of(operation);
  if (fields.contains(path)) return fields.at(path);
  std::vector<Value> parts;
  for (const std::string& part : split(path, '+')) {
    const bool is_unread = fields.contains(part);
    parts.push_back(is_unread ? fields.at(part) : unread.history().key(unread.history().invoked(operation)));
    if (!is_unread) break;  // The key that was read comes last, and may have parts of its own.
  }
  return mapped::joined_key(parts);
}

std::set<std::string> possible_arguments(const FileFields& unread) {
  const History& history = unread.history();
  std::map<std::string, Columns> lacking;  // by operation
  std::set<std::string> complete;
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    const std::string& f = function_of(history, o);
    if (complete.contains(f) || !(stores_argument(f) || f == "cas" || mapped::may_find_nothing(f))) continue;
    const Operation operation = history.operation(o);
    const Value& value = mapped::may_find_nothing(f) ? operation.output : operation.input;
    const bool has_it =
        f == "cas" ? value.is_pair() && !mapped::is_blank(value.as_list()[1]) : !mapped::is_blank(value);
    // An event may name its argument only when it completes.
    const bool is_restated = !unread.layout().is_mapped && value.is_null() && !operation.output.is_null();
    if (has_it || is_restated) {
      complete.insert(f);
      lacking.erase(f);
    } else {
      lacking[f].add(unread.of(o));
    }
  }
  if (std::ranges::all_of(lacking, [](const auto& entry) { return mapped::may_find_nothing(entry.first); })) return {};
  std::set<std::string> paths;
  for (const auto& [f, columns] : lacking) {
    for (const auto& [path, values] : columns.by_path) {
      if (!path.empty() && !names_circumstance(path)) paths.insert(path);
    }
  }
  return paths;
}

}  // namespace faultline::cli
