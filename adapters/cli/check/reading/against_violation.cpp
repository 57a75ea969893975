// The readings under which a history that shows a violation may pass.
#include <fmt/format.h>

#include <algorithm>
#include <deque>
#include <map>
#include <set>

#include "check/fields_option.hpp"
#include "checker/cumulative/cumulative.hpp"
#include "checker/explain/recording.hpp"
#include "history/base/phrases.hpp"
#include "history/client_names.hpp"
#include "history/read/mapping/vocabulary.hpp"
#include "history/read/rewriting/independent.hpp"
#include "suggestions.hpp"

namespace faultline::cli {
namespace {

OtherReadings pairs_as_keys(const CheckedFile& file) {
  if (file.asked.model_program.is_given()) return {};
  if (const Remark* mixed = file.remark("mixed-pairs"))
    return {{Error::bad_input(
        mixed->text,
        "for --independent keys, correct that line; pass --fields key=key if the pairs are plain values")}};
  if (file.remark("pairs") == nullptr) return {};
  return {{.question = Error::bad_input(
               "every value is a pair: as plain values they show a violation, as [key value] they show none",
               "pass --independent if they are [key value], or --fields key=key if they are plain values"),
           .history = [&file]() -> std::optional<History> {
             auto split = split_into_keys(file.history);
             auto* by_key = std::get_if<Rewritten>(&split);
             return by_key == nullptr ? std::nullopt : std::optional(std::move(by_key->history));
           }}};
}

// A client whose next call then overlaps its last one goes on as another process.
std::optional<History> with_later_returns(const History& history, Duration delay) {
  Copier copy(history);
  std::deque<Event> delayed;
  std::map<Process, Process> stand_ins;
  std::set<Process> busy;
  const auto complete_next = [&] {
    busy.erase(delayed.front().process);
    copy.add(std::move(delayed.front()));
    delayed.pop_front();
  };
  for (EventIndex i = 0; i < history.size(); ++i) {
    Event event = history.event(i);
    const bool is_call = event.type == EventType::invoke;
    while (is_call && !delayed.empty() && (delayed.front().time < event.time || event.time == no_time)) complete_next();
    Process& process = stand_ins.try_emplace(event.process, event.process).first->second;
    if (is_call && busy.contains(process)) process = copy.new_process();
    event.process = process;
    if (is_call) {
      copy.add(std::move(event));
      continue;
    }
    if (event.time != no_time && event.time < Instant::max() - delay) event.time += delay;
    busy.insert(process);
    delayed.push_back(std::move(event));
  }
  while (!delayed.empty()) complete_next();
  return copy.refusal() ? std::nullopt : std::optional(copy.take());
}

// A call at 1.9 ms that took 1.9 ms is recorded as 1 and 1, and so seems to end before a call at 3 ms.
OtherReadings rounded_times(const CheckedFile& file) {
  const Duration rounding = file.loaded.layout.rounding;
  if (rounding == Duration() || !file.options.consistency.empty()) return {};
  // The order of one client's operations does not depend on the clock.
  const auto is_of_one_client = [&file](const Anomaly& anomaly) {
    std::set<std::string> clients;
    for (const OperationIndex o : anomaly.core) clients.insert(client_text(file.history, file.history.invoked(o)));
    return clients.size() == 1;
  };
  if (file.remark("no-clients") == nullptr && std::ranges::any_of(file.verdict.anomalies, is_of_one_client)) return {};
  return {
      {.question = Error::bad_input("a violation shows only if the times are exact, but the sum of a rounded call and "
                                    "a rounded duration can be up to " +
                                        to_text(rounding + Duration(1)) + " too early",
                                    "record the time of each return, or record calls and durations with more digits"),
       .history = [&file, rounding] { return with_later_returns(file.history, rounding); }}};
}

// The argument of a lock may name the lock or its owner. An owner is one client, until that crashes.
OtherReadings named_locks(const CheckedFile& file) {
  const History& history = file.history;
  if (file.verdict.model != "mutex" || history.keys().size() > 1 || file.loaded.layout.mapping.tells(mapped::Role::key))
    return {};
  std::map<Value, Process> users;
  std::set<Process> crashed;
  bool is_shared = false;
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    const Value& name = history.value(history.invoked(o));
    if (name.is_null()) return {};
    const Process process = history.process(history.invoked(o));
    const Process earlier = std::exchange(users.try_emplace(name, process).first->second, process);
    is_shared |= earlier != process && !crashed.contains(earlier);
    if (history.outcome(o) == Outcome::info) crashed.insert(process);
  }
  const mapped::Entry* source = file.loaded.layout.mapping.find(mapped::Role::value);
  const std::string advice =
      fields_with(file.asked, "key=" + mapped::quoted_word(source == nullptr ? "value" : source->path));
  return {
      {.question = Error::at_line(history.line(history.invoked(0)),
                                  "a violation shows only if all calls are about one lock, but their values differ",
                                  fmt::format("if the value names the lock, pass {}; if there is one lock, pass {}",
                                              advice, fields_with(file.asked, "key=-"))),
       .note = is_shared ? "" : fmt::format("If the value names the lock, pass {}: then the history passes.", advice),
       .history = [&history] {
         return edited(
             history, [](OperationIndex) { return true; },
             [&](OperationIndex o, Event& event) { event.key = history.value(history.invoked(o)); });
       }}};
}

// Beside a fetch_add, an add may return nothing, and its completion repeat its argument.
OtherReadings repeated_amounts(const CheckedFile& file) {
  if (file.verdict.model != counter_with_total_model || file.asked.model() != "auto") return {};
  const auto is_change = [&file](OperationIndex o) {
    return file.history.outcome(o) == Outcome::ok && mapped::is_listed(" add inc dec ", file.f(o));
  };
  std::set<std::string> entries;
  for (OperationIndex o = 0; o < file.history.operation_count(); ++o) {
    if (!is_change(o)) continue;
    if (file.history.value(file.history.completed(o)) != file.history.value(file.history.invoked(o))) return {};
    entries.insert(file.f(o) + ".result=-");
  }
  if (entries.empty()) return {};
  return {{.question = Error::bad_input(
               "a violation shows only if the changes return the new total, but each repeats its argument",
               fmt::format("if they return nothing, pass {}; if they return the total, pass --model counter-with-total",
                           fields_with(file.asked, join({entries.begin(), entries.end()}, ",")))),
           .history = completed_as(file.history, EventType::ok, is_change)}};
}

// Whether a removal returned a list, although no element is one.
bool has_batches(const CheckedFile& file) {
  bool returns_list = false;
  for (OperationIndex o = 0; o < file.history.operation_count(); ++o) {
    if (mapped::is_listed(" enqueue push ", file.f(o)) && file.history.value(file.history.invoked(o)).is_list())
      return false;
    returns_list |= mapped::is_listed(" dequeue pop ", file.f(o)) && file.history.outcome(o) == Outcome::ok &&
                    file.history.value(file.history.completed(o)).is_list();
  }
  return returns_list && !file.asked.model_program.is_given();
}

// If deletes never give another answer, theirs may be a mere acknowledgement.
OtherReadings acknowledged_deletes(const CheckedFile& file) {
  const auto is_delete = [&file](OperationIndex o) {
    return file.f(o) == "delete" && file.history.outcome(o) == Outcome::ok;
  };
  std::set<Value> answers;
  for (OperationIndex o = 0; o < file.history.operation_count() && answers.size() < 2; ++o) {
    if (is_delete(o)) answers.insert(file.history.value(file.history.completed(o)));
  }
  if (answers.size() != 1 || answers.begin()->is_null()) return {};
  return {
      {.note = fmt::format("If a delete answers {} whether or not the key was there, pass {}: then the history passes.",
                           answers.begin()->to_string(), fields_with(file.asked, "delete.result=-")),
       .history = completed_as(file.history, EventType::ok, is_delete)}};
}

// The first results of reads that no operation wrote, and that a recorder might use as a marker.
std::vector<Value> unwritten_words(const CheckedFile& file) {
  constexpr std::size_t most_attempts = 4;
  std::set<Value> written{file.options.initial, Value("")};
  for (OperationIndex o = 0; o < file.history.operation_count(); ++o) {
    if (mapped::may_find_nothing(file.f(o))) continue;
    const Value& argument = file.history.value(file.history.invoked(o));
    written.insert(argument.is_pair() ? argument.as_list()[1] : argument);
  }
  // Appends and sums make results that no single operation wrote.
  const bool composes = std::ranges::count(file.history.functions(), "append") > 0 || file.verdict.model == "counter";
  std::vector<Value> words;
  for (OperationIndex o = 0; o < file.history.operation_count() && words.size() < most_attempts; ++o) {
    if (file.history.outcome(o) != Outcome::ok || !mapped::may_find_nothing(file.f(o))) continue;
    const Value& result = file.history.value(file.history.completed(o));
    const bool is_marker = mapped::is_word(result) || result == Value(-1) || result == Value(false);
    const bool is_short = is_marker && mapped::word_of(result).size() <= 60;
    if (!is_short || (composes && mapped::missing_key_text(result).empty() && !proves_nothing(result))) continue;
    if (written.insert(result).second) words.push_back(result);
  }
  return words;
}

OtherReadings marker_words(const CheckedFile& file) {
  if (file.verdict.model == transactions_model || file.verdict.model == mvcc_model) return {};
  // Knossos takes a read of nil for any value, so its users may mean that.
  const bool may_be_unknown = file.loaded.read.format == Format::jepsen_edn && file.options.nil_read == NilRead::value;
  OtherReadings readings;
  for (const Value& word : unwritten_words(file)) {
    const auto returned_it = [&file, word](OperationIndex o) {
      return file.history.outcome(o) == Outcome::ok && mapped::may_find_nothing(file.f(o)) &&
             file.history.value(file.history.completed(o)) == word;
    };
    const std::string spelt = mapped::quoted_word(mapped::word_of(word));
    if (proves_nothing(word)) {
      readings.push_back(
          {.note = fmt::format(
               "If {} is an error, record it as info, or pass {} with the path of the result: then the history passes.",
               word.to_string(), fields_with(file.asked, "info.PATH=" + spelt)),
           .history = completed_as(file.history, EventType::info, returned_it)});
    }
    const std::string advice = fmt::format("If {} stands for a missing value, pass {}", word.to_string(),
                                           fields_with(file.asked, "absent=" + spelt));
    // Only this word says by itself that it may be no value.
    if (mapped::word_of(word) == "empty") {
      readings.push_back({.question = Error::bad_input(
                              fmt::format("the history passes only if {} is no value", word.to_string()), advice),
                          .history = completed_as(file.history, EventType::ok, returned_it)});
    }
    const char* const if_unknown = may_be_unknown ? " For an unknown value, add --nil-read unknown." : "";
    readings.push_back({.note = fmt::format("{}: then the history passes.{}", advice, if_unknown),
                        .history = completed_as(file.history, EventType::ok, returned_it)});
    if (!mapped::missing_key_text(word).empty()) readings.push_back({.note = fmt::format("{}.{}", advice, if_unknown)});
  }
  return readings;
}

}  // namespace

OtherReadings readings_against_violation(const CheckedFile& file) {
  OtherReadings all;
  for (const auto suggest : {pairs_as_keys, rounded_times, named_locks, repeated_amounts})
    std::ranges::move(suggest(file), std::back_inserter(all));
  if (const Remark* unchecked = file.remark("unchecked-operations"))
    all.push_back({.note = fmt::format("Acknowledged operations without a key ({}) were left out, and may explain it.",
                                       unchecked->count)});
  if (has_batches(file))
    all.push_back({.note = "If a removal returns several elements, record one for each, or a drain whose argument is "
                           "the most that it may take."});
  // A hint needs a few copies of the history.
  if (file.history.operation_count() > std::min<std::uint64_t>(100'000, file.options.memory_limit / 4000)) return all;
  for (const auto suggest : {acknowledged_deletes, marker_words})
    std::ranges::move(suggest(file), std::back_inserter(all));
  return all;
}

}  // namespace faultline::cli
