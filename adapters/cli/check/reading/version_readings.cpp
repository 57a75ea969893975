// The readings in which the versions of a file count the changes of a key, although the model checks only the values.
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "check/fields_option.hpp"
#include "check/initial_by_key.hpp"
#include "checker/consistency.hpp"
#include "checker/cumulative/cumulative.hpp"
#include "history/read/mapping/vocabulary.hpp"
#include "suggestions.hpp"

namespace faultline::cli {
namespace {

// The option with which only the values are read.
std::string without_versions(const CheckedFile& file, std::string_view field) {
  if (field != "version") return fields_with(file.asked, fmt::format("ignore={}", field));
  if (file.remark("versions") == nullptr) return fields_with(file.asked, "version=-");
  return fields_with(file.asked, file.history.keys().size() > 1 ? "key=value.0,value=value.1.1" : "value=value.1");
}

// Whether a put names the version that it expects or the one that it creates, no two that succeed name the same.
std::optional<Error> version_put_twice(const CheckedFile& file) {
  std::map<std::pair<std::uint32_t, Value>, OperationIndex> writers;
  std::set<Value> versions;
  std::set<std::uint32_t> deleted_keys;  // Their versions may begin anew.
  for (OperationIndex o = 0; o < file.history.operation_count(); ++o) {
    if (file.f(o) == "delete" || file.f(o) == "cad") deleted_keys.insert(file.history.operation_key_id(o));
    const Value& version = file.history.operation_extra(o, "version");
    if (versions.size() < 2 && version.is_integer()) versions.insert(version);
  }
  if (versions.size() < 2) return {};  // A constant is the version of something else, such as the protocol.
  for (OperationIndex o = 0; o < file.history.operation_count(); ++o) {
    const Value& version = file.history.extra(file.history.invoked(o)).get("version");
    const std::uint32_t key = file.history.operation_key_id(o);
    const bool has_written = file.history.outcome(o) == Outcome::ok && (file.f(o) == "put" || file.f(o) == "write");
    if (!has_written || !version.is_integer() || deleted_keys.contains(key)) continue;
    const auto [earlier, is_first] = writers.try_emplace({key, version}, o);
    if (is_first) continue;
    return Error::at_line(
        file.history.line(file.history.invoked(o)),
        fmt::format(
            "this {} and the one in line {} both succeeded with version {}, but the model {} does not check versions",
            file.f(o), file.history.line(file.history.invoked(earlier->second)), version.as_integer(),
            file.verdict.model),
        fmt::format("if a {} needs the current version, pass --model versioned-kv; to check the values alone, pass {}",
                    file.f(o), fields_with(file.asked, "version=-")));
  }
  return {};
}

// ErrVersion and ErrNoKey are the refusals of the model versioned-kv, and the checked model takes them for mere failures.
std::optional<Error> refusal_at_right_version(const CheckedFile& file) {
  for (OperationIndex o = 0; o < file.history.operation_count(); ++o) {
    if (file.history.outcome(o) != Outcome::fail || file.f(o) != "put") continue;
    const EventIndex completed = file.history.completed(o);
    const std::string word = mapped::word_of(file.history.extra(completed).get("error"));
    if (word != mapped::word_of("ErrVersion") && word != mapped::word_of("ErrNoKey")) continue;
    const auto checked = check(file.history, "versioned-kv", file.options);
    if (!checked || checked.value().kind == VerdictKind::valid) return {};
    return Error::at_line(
        file.history.line(completed),
        fmt::format("this put was refused for its version, and the history does not pass if versions count; the model "
                    "{} does not check them",
                    file.verdict.model),
        "if a put needs the current version, pass --model versioned-kv; to check the values alone, pass " +
            fields_with(file.asked, "version=-"));
  }
  return {};
}

Error refuse_shared_version(const CheckedFile& file, EventIndex later, EventIndex earlier, std::int64_t version) {
  return Error::at_line(
      file.history.line(later),
      fmt::format("this answer and the one in line {} give the version {} to two different changes, so an update was "
                  "lost if versions count changes; the model {} does not check versions",
                  file.history.line(earlier), version, file.verdict.model),
      "to check the values alone, pass " + without_versions(file, "version"));
}

// In values such as [version value], a version stands for one change of its key, and so for one value.
std::optional<Error> version_of_two_changes(const CheckedFile& file) {
  struct Sighting {
    Value held;
    EventIndex event = none;
    bool is_changed = false;  // by an acknowledged operation
  };
  if (std::ranges::count(file.history.functions(), "delete") > 0) return {};  // The versions may begin anew.
  std::map<std::pair<std::uint32_t, std::int64_t>, Sighting> seen;
  for (OperationIndex o = 0; o < file.history.operation_count(); ++o) {
    if (file.history.outcome(o) != Outcome::ok) continue;
    const EventIndex completed = file.history.completed(o);
    const Value &version = file.history.extra(completed).get("version"), &value = file.history.value(completed);
    if (!version.is_integer() || value.is_null()) continue;
    const Value held = file.f(o) == "cas" && value.is_pair() ? value.as_list()[1] : value;
    const bool changes = !mapped::is_read(file.f(o));
    Sighting& first =
        seen.try_emplace({file.history.operation_key_id(o), version.as_integer()}, Sighting{held, completed})
            .first->second;
    if (first.held != held || (changes && first.is_changed))
      return refuse_shared_version(file, completed, first.event, version.as_integer());
    if (changes) first = {held, completed, true};
  }
  return {};
}

// The first answer with a lower number in this field than an answer about its key that had arrived before it was asked.
OtherReadings falling_version(const CheckedFile& file, std::string_view field, bool is_strict) {
  struct Answer {
    std::int64_t version = INT64_MIN;
    std::uint32_t line = 0;
  };
  const History& history = file.history;
  std::vector<Answer> highest(history.keys().size());
  std::vector<bool> may_restart(history.keys().size());  // A key that was gone may count anew.
  std::map<OperationIndex, Answer> at_invocation;        // of the operations in flight
  for (EventIndex i = 0; i < history.size(); ++i) {
    const OperationIndex o = history.operation_of(i);
    if (o == none) continue;
    const bool is_call = history.type(i) == EventType::invoke;
    if (is_call && field == "version" &&
        (file.f(o) == "delete" || file.f(o) == "cad" || !history.operation_extra(o, "ttl").is_null()))
      may_restart[history.key_id(i)] = true;
    const Value& version = history.operation_extra(o, field);
    if (history.outcome(o) != Outcome::ok || !version.is_integer()) continue;
    Answer& of_key = highest[history.key_id(i)];
    if (is_call) {
      at_invocation[o] = of_key;
      continue;
    }
    const Answer earlier = at_invocation.extract(o).mapped();
    const bool found_no_key = history.value(i).is_null() && mapped::is_read(file.f(o));
    if (version.as_integer() > of_key.version) of_key = {version.as_integer(), history.line(i)};
    if (version.as_integer() >= earlier.version || found_no_key) continue;
    const std::string fall = fmt::format("goes back from {} (line {}) to {} (line {})", earlier.version, earlier.line,
                                         version.as_integer(), history.line(i));
    // Go fills in a zero where an operation has no version.
    if (!is_strict || file.loaded.is_of_run || may_restart[history.key_id(i)] ||
        (version == Value(0) && !mapped::is_read(file.f(o))))
      return {{.note = fmt::format("the {} in answers, which {}", field, fall)}};
    return {{Error::at_line(
        history.line(i), fmt::format("the {} {}, which is a violation if it counts the changes of a key", field, fall),
        "to check the values alone, pass " + without_versions(file, field))}};
  }
  return {};
}

std::set<std::string_view> version_fields(const History& history) {
  std::set<std::string_view> fields;
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    if (history.outcome(o) != Outcome::ok) continue;
    if (history.extra(history.completed(o)).is_null() && history.extra(history.invoked(o)).is_null()) continue;
    for (const std::string_view field : {"version", "revision", "mod_revision"}) {
      if (history.operation_extra(o, field).is_integer()) fields.insert(field);
    }
  }
  return fields;
}

}  // namespace

OtherReadings readings_of_versions(const CheckedFile& file) {
  const std::string& model = file.verdict.model;
  if (model == mvcc_model || model == transactions_model || file.verdict.engine == properties_engine) return {};
  const bool is_strict = file.options.consistency.empty() || file.options.consistency == consistency_levels[0];
  std::optional<Error> repeated;
  if (is_strict && file.remark("versions") != nullptr) {
    repeated = version_of_two_changes(file);
  } else if (is_strict && is_register_model(model) && !file.loaded.is_of_run) {
    repeated = version_put_twice(file).or_else([&file] { return refusal_at_right_version(file); });
  }
  if (repeated) return {{std::move(*repeated)}};
  OtherReadings all;
  for (const std::string_view field : version_fields(file.history)) {
    if (model != "versioned-kv" || field != "version")
      std::ranges::move(falling_version(file, field, is_strict && !file.asked.model_program.is_given()),
                        std::back_inserter(all));
  }
  std::ranges::stable_partition(all, [](const OtherReading& reading) { return reading.note.empty(); });
  return all;
}

}  // namespace faultline::cli
