// The counterexample of an anomaly as a history of its own.
#include <faultline/assert.hpp>

#include <algorithm>
#include <set>

#include "checker/explain.hpp"
#include "models/set_answers.hpp"
#include "set_elements.hpp"
#include "txn/excerpt.hpp"

namespace faultline {
namespace {

const std::string& f_of(const History& history, OperationIndex o) {
  return history.functions()[history.operation_function(o)];
}

bool is_write(const History& history, OperationIndex o) {
  return f_of(history, o) == "write" || f_of(history, o) == "put";
}

// What an ok operation was about: the invocation says it, or else the completion.
Value argument_of(const History& history, OperationIndex operation) {
  const Operation known = history.operation(operation);
  return known.is_ok() && known.input.is_null() ? known.output : known.input;
}

// The sources from before the core's start that can stand in front of it: a cas only behind a write of what it expects.
std::vector<OperationIndex> earlier_sources(const History& history, const Anomaly& anomaly) {
  std::vector<OperationIndex> earlier;
  std::set<Value> stored;
  for (const OperationIndex source : anomaly.sources) {
    const bool is_earlier = anomaly.since != none && history.outcome(source) == Outcome::ok &&
                            history.completed(source) < history.invoked(anomaly.since);
    const Value argument = argument_of(history, source);
    const bool is_cas = f_of(history, source) == "cas" && argument.is_pair();
    if (!is_earlier || (is_cas && !stored.contains(argument.as_list()[0]))) continue;
    stored.insert(is_cas ? argument.as_list()[1] : argument);
    earlier.push_back(source);
  }
  return earlier;
}

// The context operations that returned the value that they replaced. They were checked as a cas from that value, which an
// `info` would not say.
std::vector<OperationIndex> relaxed_swaps(const History& history, const Anomaly& anomaly) {
  std::set<Value> written;
  std::vector<OperationIndex> writes;
  for (const auto* operations : {&anomaly.core, &anomaly.context}) {
    for (const OperationIndex o : *operations) {
      if (f_of(history, o) != "swap" && !is_write(history, o)) continue;
      written.insert(history.operation(o).input);
      if (history.outcome(o) == Outcome::ok) writes.push_back(o);
    }
  }
  const bool do_writes_swap = std::ranges::any_of(writes, [&](OperationIndex o) {
    const Operation write = history.operation(o);
    return is_write(history, o) && !write.output.is_null() && write.output != write.input &&
           written.contains(write.output);
  });
  std::erase_if(writes, [&](OperationIndex o) {
    return std::ranges::binary_search(anomaly.core, o) || (is_write(history, o) && !do_writes_swap);
  });
  return writes;
}

// The last write of what a swap returned, if it came before the core's start; else none.
OperationIndex earlier_write(const History& history, const Anomaly& anomaly, OperationIndex swap) {
  for (OperationIndex o = anomaly.since; o != none && o-- > 0;) {
    if (is_write(history, o) && history.outcome(o) == Outcome::ok &&
        history.operation_key_id(o) == history.operation_key_id(swap) &&
        history.completed(o) < history.invoked(anomaly.since) &&
        argument_of(history, o) == history.value(history.completed(swap)))
      return o;
  }
  return none;
}

// The answers of a set count only in a history that shows what they mean. This is empty if the core can do without them.
SetAnswers needed_answers(const History& history, const Anomaly& anomaly) {
  const auto changes = [&](OperationIndex o) { return f_of(history, o) == "add" || f_of(history, o) == "remove"; };
  if (std::ranges::none_of(anomaly.core, changes)) return {};
  const SetAnswers answers(history);
  const auto is_denied = [&](OperationIndex o) { return answers.of(o) == Value(false); };
  const bool are_needed = std::ranges::all_of(anomaly.core, changes) || std::ranges::any_of(anomaly.core, is_denied);
  return are_needed ? answers : SetAnswers();
}

enum class Part : std::uint8_t { absent, as_it_was, relaxed };

History history_of(const History& history, const Anomaly& anomaly, const std::vector<Part>& parts,
                   const SetAnswers& answers) {
  History minimal;
  for (EventIndex i = 0; i < history.size(); ++i) {
    const OperationIndex operation = history.operation_of(i);
    if (operation == none || parts[operation] == Part::absent) continue;
    Event event = history.event(i);
    if (parts[operation] == Part::relaxed && event.type != EventType::invoke) {
      event.type = EventType::info;
      event.value = {};
    }
    if (event.type == EventType::invoke && parts[operation] == Part::relaxed)
      event.value = argument_of(history, operation);
    if (anomaly.elements && event.type == EventType::ok && event.f == "read")
      event.value = only_elements(event.value, *anomaly.elements);
    if (event.type == EventType::ok && !answers.of(operation).is_null()) event.value = answers.of(operation);
    FL_ASSERT(minimal.append(std::move(event)).ok());
  }
  return minimal;
}

}  // namespace

History minimal_history(const History& history, const Anomaly& anomaly) {
  if (!anomaly.excerpt.empty()) return txn::history_of(anomaly.excerpt);
  if (!anomaly.level.empty() || anomaly.revisions) return history;
  std::vector<Part> parts(history.operation_count(), Part::absent);
  for (const OperationIndex operation : earlier_sources(history, anomaly)) parts[operation] = Part::as_it_was;
  for (const OperationIndex operation : anomaly.core) parts[operation] = Part::as_it_was;
  for (const OperationIndex operation : anomaly.context) parts[operation] = Part::relaxed;
  const OperationIndex other = anomaly.contradicted;
  if (other != none && parts[other] == Part::absent && history.outcome(other) == Outcome::fail)
    parts[other] = Part::as_it_was;
  for (const OperationIndex swap : relaxed_swaps(history, anomaly)) {
    parts[swap] = Part::as_it_was;
    if (const OperationIndex write = earlier_write(history, anomaly, swap); write != none)
      parts[write] = Part::as_it_was;
  }
  const SetAnswers answers = needed_answers(history, anomaly);
  History minimal = history_of(history, anomaly, parts, answers);
  if (!answers.exist() || has_set_answers(minimal)) return minimal;
  for (const OperationIndex operation : answers.evidence()) parts[operation] = Part::as_it_was;
  return history_of(history, anomaly, parts, answers);
}

}  // namespace faultline
