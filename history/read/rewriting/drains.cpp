#include "drains.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <span>

#include "copier.hpp"
#include "history/client_names.hpp"

namespace faultline {

namespace {

constexpr std::string_view drain = "drain";
constexpr std::string_view step = "drain-step";  // extra field of a drain that stands for one dequeue

Event like(const Event& event, EventType type, std::string_view f, Value value = {}) {
  Event made = event;
  made.type = type;
  made.f = f;
  made.value = std::move(value);
  return made;
}

}  // namespace

bool DrainSteps::concerns(const Event& event, const History& history) const {
  if (event.process < 0) return false;
  if (draining_.contains(event.process)) return true;
  const OperationIndex open = history.open_operation(event.process);
  return open != none && event.f != drain && history.functions()[history.operation_function(open)] == drain;
}

std::vector<Event> DrainSteps::untangle(Event event, const History& history) {
  const OperationIndex open = history.open_operation(event.process);
  const std::string open_f = open == none ? std::string() : history.functions()[history.operation_function(open)];
  Draining& state = draining_[event.process];
  if (event.type == EventType::invoke) return invoke(std::move(event), state, open_f);
  if (event.f != drain) return complete(std::move(event), state, open_f);
  const bool found_nothing = state.found_nothing;
  draining_.erase(event.process);
  if (open == none) return {};  // its last step never returned, and says all there is to say
  if (open_f != drain) {
    const EventType type = event.type == EventType::ok && found_nothing ? EventType::ok
                           : found_nothing                              ? EventType::fail
                                                                        : EventType::info;
    return {like(event, type, open_f)};
  }
  if (event.type == EventType::ok) event.value = Value::keyword("exhausted");
  return {event};
}

// The drain itself takes nothing: where it contains an invocation it is ended without effect, and begun again behind.
std::vector<Event> DrainSteps::invoke(Event event, Draining& state, std::string_view open_f) {
  if (open_f.empty()) return {event};
  if (event.f == drain && open_f == drain) return {};
  const Event ended = like(event, EventType::fail, open_f);
  state.found_nothing = false;
  return {ended, event};
}

std::vector<Event> DrainSteps::complete(Event event, Draining& state, std::string_view open_f) {
  const Event again = like(event, EventType::invoke, drain);
  if (open_f == drain) {  // recorded with the drain's invocation
    if (event.type == EventType::ok) return {like(event, EventType::ok, drain, event.value).with(step, true), again};
    return {like(event, event.type, drain), again};
  }
  if (event.type == EventType::ok) return {event, again};
  if (event.type == EventType::fail && open_f == event.f) {
    state.found_nothing = true;
    return {};
  }
  return {event};
}

namespace {

class Rewriter {
 public:
  Rewriter(const History& history, std::string_view take)
      : history_(history), take_(take), copy_(history), begun_(history.operation_count(), 0) {}

  Rewritten run() {
    count_left_over();
    for (EventIndex i = 0; i < history_.size(); ++i) {
      const OperationIndex o = history_.operation_of(i);
      if (o == none || history_.functions()[history_.function(i)] != drain) {
        copy_.copy(i);
      } else if (history_.outcome(o) != Outcome::fail) {
        history_.invoked(o) == i ? begin(o) : end(o);
      }
    }
    FL_ASSERT(!copy_.refusal());
    if (drains_ == 0) return {copy_.take(), fmt::format("a drain is the {}s recorded while it ran", take_)};
    return {copy_.take(),
            fmt::format("{} as {}s that happened while it ran{}",
                        drains_ == 1 ? "a drain is taken" : fmt::format("{} drains are taken", drains_), take_,
                        emptied_ ? ", and one that found nothing" : ""),
            drains_};
  }

 private:
  // What a drain took, if it says so.
  static std::optional<std::span<const Value>> elements(const Value& answer) {
    if (answer.is_list()) return answer.as_list();
    if (answer.is_tagged() && answer.tag() == "set" && answer.tagged_value().is_list())
      return answer.tagged_value().as_list();
    const bool exhausted =
        (answer.is_keyword() || answer.is_string()) && (answer.as_text() == "exhausted" || answer.as_text() == "empty");
    return exhausted ? std::optional(std::span<const Value>()) : std::nullopt;
  }
  [[nodiscard]] bool is_step(OperationIndex o) const {
    return !history_.extra(history_.completed(o)).get(step).is_null();
  }
  [[nodiscard]] const Value& answer(OperationIndex o) const { return history_.value(history_.completed(o)); }

  // A drain that took as many elements as its argument allows need not have emptied the queue. REQUIRES: it is ok.
  [[nodiscard]] bool is_full(OperationIndex o) const {
    const Value& limit = history_.value(history_.invoked(o));
    const auto taken = elements(answer(o));
    return limit.is_integer() && taken && !taken->empty() && std::ssize(*taken) == limit.as_integer();
  }

  // A drain that does not say what it took may have taken whatever nobody else did, and no more.
  void count_left_over() {
    left_over_.assign(history_.keys().size(), 0);
    for (OperationIndex o = 0; o < history_.operation_count(); ++o) {
      std::int64_t& left = left_over_[history_.operation_key_id(o)];
      const std::string& f = history_.functions()[history_.operation_function(o)];
      const Outcome outcome = history_.outcome(o);
      if (f == "enqueue" || f == "push") left += outcome == Outcome::fail ? 0 : 1;
      if (outcome != Outcome::ok) continue;
      if (f == take_) left -= answer(o).is_null() ? 0 : 1;
      if (f != drain) continue;
      const auto taken = elements(answer(o));
      left -= is_step(o) ? 1 : taken ? static_cast<std::int64_t>(taken->size()) : 0;
    }
  }

  Event event(EventIndex i, Process process, EventType type, Value value) const {
    Event made = history_.event(i);
    made.extra = {};
    made = made.with("process", fmt::format("{}/{}", client_text(history_, i), process));
    if (const Value& node = history_.extra(i).get("node"); !node.is_null()) made = made.with("node", node);
    made.process = process;
    made.type = type;
    made.f = take_;
    made.value = std::move(value);
    return made;
  }

  void begin(OperationIndex o) {
    const bool ok = history_.outcome(o) == Outcome::ok;
    std::size_t dequeues = 0;
    if (ok && is_step(o)) {
      dequeues = 1;
    } else {
      ++drains_;
      const auto taken = ok ? elements(answer(o)) : std::nullopt;
      const std::int64_t unknown = std::max<std::int64_t>(left_over_[history_.operation_key_id(o)], 0);
      dequeues = (taken ? taken->size() : static_cast<std::size_t>(unknown)) + (ok && !is_full(o) ? 1 : 0);
      emptied_ = emptied_ || (ok && !is_full(o));
    }
    for (std::size_t n = 0; n < dequeues; ++n) {
      const Process process = copy_.new_process();
      if (n == 0) begun_[o] = process;
      copy_.add(event(history_.invoked(o), process, EventType::invoke, {}));
    }
  }

  // The first of them found nothing, the others took the elements; those of which nobody knows stay open.
  void end(OperationIndex o) {
    if (history_.outcome(o) != Outcome::ok) return;
    const EventIndex i = history_.completed(o);
    if (is_step(o)) return copy_.add(event(i, begun_[o], EventType::ok, answer(o)));
    Process process = begun_[o];
    if (!is_full(o)) copy_.add(event(i, process++, EventType::ok, {}));
    if (const auto taken = elements(answer(o))) {
      for (const Value& element : *taken) copy_.add(event(i, process++, EventType::ok, element));
    }
  }

  const History& history_;
  std::string_view take_;
  Copier copy_;
  std::vector<Process> begun_;           // by drain: the first client of its dequeues
  std::vector<std::int64_t> left_over_;  // by key: elements that nobody is known to have taken
  std::uint64_t drains_ = 0;
  bool emptied_ = false;
};

}  // namespace

std::optional<Rewritten> without_drains(const History& history) {
  const auto has = [&](std::string_view f) {
    return std::find(history.functions().begin(), history.functions().end(), f) != history.functions().end();
  };
  const bool queue = has("enqueue") || has("dequeue");
  const bool stack = has("push") || has("pop");
  if (!has(drain) || queue == stack) return std::nullopt;
  return Rewriter(history, queue ? "dequeue" : "pop").run();
}

}  // namespace faultline
