// Queues and stacks.
#include <faultline/assert.hpp>
#include <faultline/models.hpp>
#include <faultline/rng.hpp>

#include "words.hpp"

namespace faultline {

using models::changing;
using models::inspects;
using models::reading;
using models::shown;

namespace {

constexpr FunctionSpec peeking{.f = "peek", .returns = true};
constexpr std::array queue_functions{
    changing("enqueue", Argument::invoked, Shape::anything, Answer::room),
    FunctionSpec{.f = "dequeue", .returns = true},
    FunctionSpec{.f = "push", .argument = Argument::invoked, .answer = Answer::room, .alias_of = "enqueue"},
    FunctionSpec{.f = "pop", .returns = true, .alias_of = "dequeue"},
    peeking,
    models::sizing,
};
constexpr std::array stack_functions{
    changing("push", Argument::invoked, Shape::anything, Answer::room),
    FunctionSpec{.f = "pop", .returns = true},
    peeking,
    models::sizing,
};

bool found_nothing(const Call& call) {
  return (call.f == "dequeue" || call.f == "pop") && call.result_known && call.output.is_null();
}

// REQUIRES: inspects(call).
template <class M>
std::optional<typename M::State> inspected(const M& model, const typename M::State& state, const Call& call) {
  if (!call.result_known) return state;
  const Call removal{.f = "dequeue", .input = {}, .output = call.output, .result_known = true};
  const bool agrees = call.f == "size" ? call.output == Value(state.size()) : model.step(state, removal).has_value();
  return agrees ? std::optional(state) : std::nullopt;
}

}  // namespace

std::span<const FunctionSpec> FifoQueue::functions() { return queue_functions; }

std::span<const FunctionSpec> UnorderedQueue::functions() { return queue_functions; }

std::span<const FunctionSpec> Stack::functions() { return stack_functions; }

std::span<const FunctionSpec> PriorityQueue::functions() { return queue_functions; }

std::optional<Line> FifoQueue::step(const State& state, const Call& call) const {
  if (call.f == "enqueue") return state.pushed(call.input);
  if (inspects(call)) return inspected(*this, state, call);
  const bool empty = state.size() == 0;
  if (call.result_known && call.output != (empty ? Value() : state.front())) return std::nullopt;
  return empty ? state : state.popped();
}

bool FifoQueue::observer(const Call& call) const { return inspects(call) || (!holds_nil && found_nothing(call)); }
std::size_t FifoQueue::weight(const State& state) const { return state.weight(); }

// An element that goes in behind and another that comes out in front do not meet.
bool FifoQueue::commute(const Call& a, const Call& b) const {
  if (a.f == b.f || inspects(a) || inspects(b)) return observer(a) && observer(b);
  const Call& in = a.f == "enqueue" ? a : b;
  const Call& out = a.f == "enqueue" ? b : a;
  return out.result_known && !out.output.is_null() && out.output != in.input;
}
std::string FifoQueue::describe(const State& state) const { return shown(state.items(), '[', ']'); }

std::string FifoQueue::explain(const State& state, const Call& call) const {
  if (step(state, call)) return {};
  if (call.f == "size") return models::wrong_size(call, describe(state));
  if (state.size() == 0) return fmt::format("returned {}, but the queue is empty", shown(call.output));
  if (call.output.is_null()) return fmt::format("found nothing, but the queue is {}", describe(state));
  return fmt::format("returned {}, but {} is the oldest of {}", shown(call.output), shown(state.front()),
                     describe(state));
}

std::optional<UnorderedQueue::State> UnorderedQueue::step(const State& state, const Call& call) const {
  if (call.f == "enqueue") return State{.bag = state.bag.with(call.input), .debts = state.debts};
  // Debts do not say which elements are left. A history with these calls is checked by the exact model of bounded.cpp.
  if (inspects(call)) return state;
  if (!call.result_known) return State{.bag = state.bag, .debts = state.debts + 1};
  // A nil that is there was taken: whatever may follow an empty queue may follow that, too.
  if (call.output.is_null() && state.bag.count(call.output) == 0) {
    if (state.bag.size() > state.debts) return std::nullopt;
    return State{.bag = {}, .debts = state.debts - state.bag.size()};
  }
  if (state.bag.count(call.output) == 0) return std::nullopt;
  return State{.bag = state.bag.without(call.output), .debts = state.debts};
}

std::uint64_t UnorderedQueue::hash(const State& state) const { return mix64(state.bag.hash() + state.debts); }

std::size_t UnorderedQueue::weight(const State& state) const { return state.bag.weight(); }

bool UnorderedQueue::commute(const Call& a, const Call& b) const {
  if (found_nothing(a) || found_nothing(b) || inspects(a) || inspects(b)) return false;
  if (a.f == b.f) return true;
  const Call& in = a.f == "enqueue" ? a : b;
  const Call& out = a.f == "enqueue" ? b : a;
  return !out.result_known || out.output != in.input;
}
std::string UnorderedQueue::describe(const State& state) const {
  const std::string bag = shown(state.bag.sorted(), '{', '}');
  return state.debts == 0 ? bag : fmt::format("{}, minus up to {} taken by indeterminate dequeues", bag, state.debts);
}

std::string UnorderedQueue::explain(const State& state, const Call& call) const {
  if (step(state, call)) return {};
  if (call.output.is_null()) return fmt::format("found nothing, but the queue is {}", describe(state));
  return fmt::format("returned {}, but the queue is {}", shown(call.output), describe(state));
}

// --- stack and priority queue ------------------------------------------------------------------------------

std::optional<Pile> Stack::step(const State& state, const Call& call) const {
  if (call.f == "push") return state.pushed(call.input);
  if (inspects(call)) return inspected(*this, state, call);
  const bool empty = state.size() == 0;
  if (call.result_known && call.output != (empty ? Value() : state.top())) return std::nullopt;
  return empty ? state : state.popped();
}

bool Stack::observer(const Call& call) const { return inspects(call) || (!holds_nil && found_nothing(call)); }
std::size_t Stack::weight(const State& state) const { return state.weight(); }
bool Stack::commute(const Call& a, const Call& b) const { return observer(a) && observer(b); }
std::string Stack::describe(const State& state) const { return shown(state.items(), '[', ']'); }

std::string Stack::explain(const State& state, const Call& call) const {
  if (step(state, call)) return {};
  if (call.f == "size") return models::wrong_size(call, describe(state));
  if (state.size() == 0) return fmt::format("returned {}, but the stack is empty", shown(call.output));
  if (call.output.is_null()) return fmt::format("found nothing, but the stack, top first, is {}", describe(state));
  return fmt::format("returned {}, but {} is on top of the stack {}", shown(call.output), shown(state.top()),
                     describe(state));
}

std::optional<Ranking> PriorityQueue::step(const State& state, const Call& call) const {
  if (call.f == "enqueue") return state.with(call.input);
  if (inspects(call)) return inspected(*this, state, call);
  const bool empty = state.size() == 0;
  if (call.result_known && call.output != (empty ? Value() : first(state))) return std::nullopt;
  return empty ? state : state.without(first(state));
}

const Value& PriorityQueue::first(const State& state) const { return least_first ? state.least() : state.greatest(); }

bool PriorityQueue::observer(const Call& call) const { return inspects(call) || (!holds_nil && found_nothing(call)); }
std::size_t PriorityQueue::weight(const State& state) const { return state.weight(); }

// An element that goes in does not hide a greater one that comes out.
bool PriorityQueue::commute(const Call& a, const Call& b) const {
  if (inspects(a) || inspects(b)) return observer(a) && observer(b);
  if (a.f == b.f) return a.f == "enqueue" || (observer(a) && observer(b));
  const Call& in = a.f == "enqueue" ? a : b;
  const Call& out = a.f == "enqueue" ? b : a;
  if (!out.result_known || out.output.is_null()) return false;
  return least_first ? by_priority(in.input, out.output) > 0 : by_priority(in.input, out.output) < 0;
}

std::string PriorityQueue::describe(const State& state) const {
  std::vector<Value> in_order = state.sorted();
  if (!least_first) std::reverse(in_order.begin(), in_order.end());
  return shown(in_order, '{', '}');
}

std::string PriorityQueue::explain(const State& state, const Call& call) const {
  if (step(state, call)) return {};
  if (call.f == "size") return models::wrong_size(call, describe(state));
  if (state.size() == 0) return fmt::format("returned {}, but the queue is empty", shown(call.output));
  if (call.output.is_null()) return fmt::format("found nothing, but the queue is {}", describe(state));
  return fmt::format("returned {}, but {} is the {} of {}", shown(call.output), shown(first(state)),
                     least_first ? "least" : "greatest", describe(state));
}

}  // namespace faultline
