// Queues and stacks that hold so many elements at most. An insertion that succeeded found room; one that was answered
// with false or "full" (Call::failed) found none; an open one that finds none changes nothing.
#include <faultline/assert.hpp>
#include <faultline/rng.hpp>

#include <algorithm>
#include <type_traits>

#include "plain.hpp"
#include "words.hpp"

namespace faultline {

using models::shown;

namespace {

bool inserts(const Call& call) { return call.f == "enqueue" || call.f == "push"; }

std::string refusal(const Call& call, std::uint64_t capacity, const std::string& state) {
  const std::string_view container = call.f == "push" ? "stack" : "queue";
  if (call.failed)
    return fmt::format("was refused, but the {} has room for {} and holds {}", container, capacity, state);
  return fmt::format("succeeded, but the {} is full: {}", container, state);
}

template <class M>
struct Bounded {
  using State = typename M::State;

  M queue;
  std::uint64_t capacity;

  static std::span<const FunctionSpec> functions() { return M::functions(); }
  [[nodiscard]] AnyModel unbounded() const { return queue; }
  [[nodiscard]] State init() const { return queue.init(); }
  [[nodiscard]] std::optional<State> step(const State& state, const Call& call) const {
    if (!inserts(call)) return queue.step(state, call);
    const bool full = state.size() >= capacity;
    if (call.failed) return full ? std::optional(state) : std::nullopt;
    if (full) return call.result_known ? std::nullopt : std::optional(state);
    return queue.step(state, call);
  }
  [[nodiscard]] bool equal(const State& a, const State& b) const { return a == b; }
  [[nodiscard]] std::uint64_t hash(const State& state) const { return queue.hash(state); }
  [[nodiscard]] std::size_t weight(const State& state) const { return queue.weight(state); }
  [[nodiscard]] bool observer(const Call& call) const { return call.failed || queue.observer(call); }
  [[nodiscard]] bool commute(const Call& a, const Call& b) const { return observer(a) && observer(b); }
  [[nodiscard]] std::string describe(const State& state) const { return queue.describe(state); }
  [[nodiscard]] std::string explain(const State& state, const Call& call) const {
    if (step(state, call)) return {};
    return inserts(call) ? refusal(call, capacity, describe(state)) : queue.explain(state, call);
  }
};

// An open dequeue makes room, but nobody knows of whom. So the state is every content that is possible, each once.
struct BoundedBag {
  using State = std::vector<Bag>;  // by hash

  Bag initial;
  std::uint64_t capacity;

  static std::span<const FunctionSpec> functions() { return UnorderedQueue::functions(); }
  [[nodiscard]] AnyModel unbounded() const { return UnorderedQueue{.initial = initial}; }
  [[nodiscard]] State init() const { return {initial}; }
  [[nodiscard]] std::optional<State> step(const State& state, const Call& call) const {
    State next;
    for (const Bag& bag : state) follow(bag, call, next);
    if (next.empty()) return std::nullopt;
    std::sort(next.begin(), next.end(), [](const Bag& a, const Bag& b) { return a.hash() < b.hash(); });
    next.erase(std::unique(next.begin(), next.end()), next.end());
    return next;
  }
  void follow(const Bag& bag, const Call& call, State& next) const {
    if (inserts(call)) {
      const bool full = bag.size() >= capacity;
      if (!call.failed && !full) next.push_back(bag.with(call.input));
      if (full && (call.failed || !call.result_known)) next.push_back(bag);
    } else if (models::inspects(call)) {
      const bool is_next = bag.count(call.output) > 0 || (call.output.is_null() && bag.size() == 0);
      if (!call.result_known || (call.f == "size" ? call.output == Value(bag.size()) : is_next)) next.push_back(bag);
    } else if (!call.result_known) {
      for (const Value& value : bag.sorted()) next.push_back(bag.without(value));
      if (bag.size() == 0) next.push_back(bag);
    } else if (bag.count(call.output) > 0) {
      next.push_back(bag.without(call.output));
    } else if (call.output.is_null() && bag.size() == 0) {
      next.push_back(bag);
    }
  }
  [[nodiscard]] bool equal(const State& a, const State& b) const { return a == b; }
  [[nodiscard]] std::uint64_t hash(const State& state) const {
    std::uint64_t hash = state.size();
    for (const Bag& bag : state) hash = mix64(hash + bag.hash());
    return hash;
  }
  [[nodiscard]] std::size_t weight(const State& state) const {
    return state.size() * (sizeof(Bag) + (state.empty() ? 0 : state.front().weight()));
  }
  [[nodiscard]] bool observer(const Call& call) const { return call.failed || models::inspects(call); }
  [[nodiscard]] std::string describe(const State& state) const {
    const std::string first = shown(state.front().sorted(), '{', '}');
    return state.size() == 1 ? first : fmt::format("{} or one of {} others", first, state.size() - 1);
  }
  [[nodiscard]] std::string explain(const State& state, const Call& call) const {
    if (step(state, call)) return {};
    if (inserts(call)) return refusal(call, capacity, describe(state));
    if (call.f == "size") return models::wrong_size(call, describe(state));
    if (call.output.is_null()) return fmt::format("found nothing, but the queue is {}", describe(state));
    return fmt::format("returned {}, but the queue is {}", shown(call.output), describe(state));
  }
};

}  // namespace

PlainModel make_bounded(const AnyModel& queue, std::uint64_t capacity) {
  return with_concrete(queue, [&](const auto& concrete) -> PlainModel {
    using M = std::decay_t<decltype(concrete)>;
    if constexpr (std::is_same_v<M, UnorderedQueue>) {
      return plain(M::name, BoundedBag{concrete.initial, capacity});
    } else if constexpr (std::is_same_v<M, FifoQueue> || std::is_same_v<M, Stack> || std::is_same_v<M, PriorityQueue>) {
      M with_nil = concrete;
      with_nil.holds_nil = true;
      return plain(M::name, Bounded<M>{with_nil, capacity});
    } else {
      FL_ASSERT(false && "only queues and stacks have a capacity");
    }
  });
}

}  // namespace faultline
