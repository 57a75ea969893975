// Leaving a message out of every send and poll adds no anomaly, and keeps those among the other messages.
#include "log.hpp"

namespace faultline::weak {
namespace {

struct LogFilter {
  const std::string& key;
  const std::set<Value>& messages;

  // Of `steps`, which are the request or its result.
  [[nodiscard]] Value sends(const Value& request, const Value& steps) const {
    std::vector<Value> kept;
    for (std::size_t i = 0; i < request.as_list().size(); ++i) {
      const auto step = request.as_list()[i].as_list();
      if (Log::name_of(step[1]) == key && messages.contains(step[2])) kept.push_back(steps.as_list()[i]);
    }
    return Value::list(std::move(kept));
  }

  [[nodiscard]] Value polls(const Value& steps) const {
    std::vector<Value> kept;
    for (const Value& step : steps.as_list()) {
      if (step.as_list()[1].is_null()) continue;
      for (const auto& [name, pairs] : step.as_list()[1].as_map()) {
        if (Log::name_of(name) != key || pairs.is_null()) continue;
        std::vector<Value> records(pairs.as_list().begin(), pairs.as_list().end());
        std::erase_if(records, [&](const Value& pair) { return !messages.contains(pair.as_list()[1]); });
        if (!records.empty())
          kept.push_back(Value::list({step.as_list()[0], Value::map({{name, Value::list(records)}})}));
      }
    }
    return Value::list(std::move(kept));
  }
};

// Adds an operation to those that decide where its consumer's next poll of the key begins, unless it changes nothing.
void add_log_move(const Log& log, const std::string& key, const Operation& operation,
                  std::vector<OperationIndex>& moves) {
  const auto is_assigned = [](const Operation& move) { return move.f == "assign" && move.is_ok(); };
  if (operation.outcome == Outcome::fail) return;
  if (is_assigned(operation)) {
    if (log.rewinds(operation) || !Log::assigned_keys(operation).contains(key)) moves.clear();
    if (!moves.empty() && is_assigned(log.history->operation(moves.back()))) return;
  }
  moves.push_back(operation.index);
}

}  // namespace

std::vector<Event> log_excerpt(const Log& log, const std::string& key, const std::set<Value>& messages,
                               OperationIndex culprit) {
  const History& history = *log.history;
  const LogFilter filter{key, messages};
  std::map<EventIndex, Event> events;
  const auto keep = [&](const Operation& operation, const Value& request, const Value& result) {
    (events[operation.invoked] = history.event(operation.invoked)).value = request;
    if (operation.completed != none) (events[operation.completed] = history.event(operation.completed)).value = result;
  };
  // By process: what may have moved it since its last poll that was kept.
  std::map<std::int64_t, std::vector<OperationIndex>> moves;
  // By process: the last poll since then that named an offset. A poll that names none continues from there.
  std::map<std::int64_t, Operation> seeks;
  bool has_unanswered_poll = false;
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    const Operation operation = history.operation(o);
    const std::int64_t process = history.process(operation.invoked);
    std::vector<OperationIndex>& its_moves = moves[process];
    if (operation.f == "send") {
      const Value request = filter.sends(operation.input, operation.input);
      const bool has_result = operation.is_ok() && !operation.output.is_null();
      if (!request.as_list().empty())
        keep(operation, request, has_result ? filter.sends(operation.input, operation.output) : request);
    } else if (operation.f != "poll" || !operation.is_ok()) {
      add_log_move(log, key, operation, its_moves);
      const bool is_unanswered_poll = operation.f == "poll" && operation.outcome != Outcome::fail;
      if (o == culprit || (is_unanswered_poll && !std::exchange(has_unanswered_poll, true)))
        keep(operation, operation.input, operation.input);
    } else if (const Value result = filter.polls(operation.output); o == culprit || !result.as_list().empty()) {
      for (const OperationIndex index : std::exchange(its_moves, {})) {
        const Operation move = history.operation(index);
        keep(move, move.input, move.input);
      }
      if (const auto seek = seeks.extract(process); seek && !Log::requested_offsets(operation).contains(key))
        keep(seek.mapped(), seek.mapped().input, Value::list({}));
      keep(operation, operation.input, result);
    } else if (Log::requested_offsets(operation).contains(key)) {
      seeks[process] = operation;
    }
  }
  std::vector<Event> excerpt;
  excerpt.reserve(events.size());
  for (auto& [index, event] : events) {
    // A failed poll that was left out may account for the committed offsets of another assign.
    if (history.operation_of(index) != culprit && !event.extra.get(Log::committed_field).is_null())
      event = event.with(Log::committed_field, {});
    excerpt.push_back(std::move(event));
  }
  return excerpt;
}

}  // namespace faultline::weak
