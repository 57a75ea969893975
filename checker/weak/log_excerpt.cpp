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

}  // namespace

std::vector<Event> log_excerpt(const Log& log, const std::string& key, const std::set<Value>& messages) {
  const History& history = *log.history;
  const LogFilter filter{key, messages};
  std::map<EventIndex, Event> events;
  const auto keep = [&](const Operation& operation, const Value& request, const Value& result) {
    (events[operation.invoked] = history.event(operation.invoked)).value = request;
    if (operation.completed != none) (events[operation.completed] = history.event(operation.completed)).value = result;
  };
  // By process: what may have moved it since its last poll that was kept.
  std::map<std::int64_t, std::vector<OperationIndex>> moves;
  bool has_unanswered_poll = false;
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    const Operation operation = history.operation(o);
    std::vector<OperationIndex>& its_moves = moves[history.process(operation.invoked)];
    if (operation.f == "send") {
      const Value request = filter.sends(operation.input, operation.input);
      const bool has_result = operation.is_ok() && !operation.output.is_null();
      if (!request.as_list().empty())
        keep(operation, request, has_result ? filter.sends(operation.input, operation.output) : request);
    } else if (operation.f != "poll" || !operation.is_ok()) {
      if (operation.f == "assign" && operation.is_ok()) its_moves.clear();
      its_moves.push_back(o);
      if (operation.f == "poll" && !std::exchange(has_unanswered_poll, true)) keep(operation, operation.input, {});
    } else if (const Value result = filter.polls(operation.output); !result.as_list().empty()) {
      for (const OperationIndex index : std::exchange(its_moves, {})) {
        const Operation move = history.operation(index);
        keep(move, move.input, move.input);
      }
      keep(operation, operation.input, result);
    }
  }
  std::vector<Event> excerpt;
  excerpt.reserve(events.size());
  for (auto& entry : events) excerpt.push_back(std::move(entry.second));
  return excerpt;
}

}  // namespace faultline::weak
