// Concurrent objects with one small race each, which a template argument turns on, and their stress tests.
#pragma once

#include <array>
#include <atomic>
#include <mutex>
#include <optional>
#include <set>
#include <string_view>
#include <thread>

#include <faultline/stress.hpp>

namespace faultline::planted {

// The race: a load and a store instead of fetch_add.
template <bool has_race>
AssertionOutcome counter(const StressOptions& options) {
  const auto fetch_add = [](std::atomic<long>& total, int amount) {
    if (!has_race) return total.fetch_add(amount);
    const long before = total;
    total = before + amount;
    return before;
  };
  return run_stress_test(
      "counter-with-total", [] { return std::atomic<long>(0); }, {{"fetch_add", fetch_add}}, options);
}

struct SemaphoreModel {
  using State = int;
  [[nodiscard]] State init() const { return 1; }
  [[nodiscard]] std::optional<State> step(State free, const Call& call) const {
    if (call.f == "give_back") return free + 1;
    if (call.result_known && call.output != (free > 0)) return std::nullopt;
    return std::max(free - 1, 0);
  }
  [[nodiscard]] bool equal(State a, State b) const { return a == b; }
};

// The race: a test and a decrement instead of a compare-and-swap.
template <bool has_race>
AssertionOutcome semaphore(const StressOptions& options) {
  const auto try_take = [](std::atomic<int>& free) {
    int seen = free;
    if (has_race && seen > 0) --free;
    while (!has_race && seen > 0 && !free.compare_exchange_weak(seen, seen - 1)) continue;
    return seen > 0;
  };
  return run_stress_test(
      SemaphoreModel{}, [] { return std::atomic<int>(1); },
      {{"try_take", try_take}, {"give_back", [](std::atomic<int>& free) { ++free; }}}, options);
}

// The race: it unlocks between the look-up and the insertion.
template <bool has_race>
AssertionOutcome set(const StressOptions& options) {
  struct Locked {
    std::mutex mutex;
    std::set<int> elements;
  };
  const auto add = [](Locked& locked, int element) {
    std::unique_lock lock(locked.mutex);
    if (locked.elements.contains(element)) return false;
    if (has_race) {
      lock.unlock();
      lock.lock();
    }
    locked.elements.insert(element);
    return true;
  };
  const auto remove = [](Locked& locked, int element) {
    const std::lock_guard lock(locked.mutex);
    return locked.elements.erase(element);
  };
  return run_stress_test("set", [] { return Locked(); }, {{"add", add}, {"remove", remove}}, options);
}

// A queue for one producer and one consumer. The race: it publishes a slot before it fills it.
template <bool has_race>
AssertionOutcome ring(const StressOptions& options) {
  struct Ring {
    std::array<std::atomic<int>, 32> slots{};
    std::atomic<std::size_t> head{0}, tail{0};
  };
  const auto push = [](Ring& queue, int item) {
    const std::size_t slot = has_race ? queue.tail++ : queue.tail.load();
    queue.slots.at(slot) = item;
    if (!has_race) ++queue.tail;
  };
  const auto pop = [](Ring& queue) {
    return queue.head == queue.tail ? std::nullopt : std::optional(queue.slots.at(queue.head++).load());
  };
  return run_stress_test("fifo-queue", [] { return Ring(); }, {{"push", push, 0}, {"pop", pop, 1}}, options);
}

// A queue for one consumer. The race: while a push has claimed its slot but not filled it, pop says that there is
// nothing, although later pushes have returned.
template <bool has_race>
AssertionOutcome slots(const StressOptions& options) {
  struct Slots {
    std::array<std::atomic<int>, 64> items{};
    alignas(64) std::atomic<std::size_t> claimed{0};
    alignas(64) std::size_t taken = 0;
  };
  const auto push = [](Slots& queue, int item) {
    queue.items.at(queue.claimed++).store(item, std::memory_order_release);
  };
  const auto pop = [](Slots& queue) {
    const std::atomic<int>& slot = queue.items.at(queue.taken);
    if (queue.taken == queue.claimed) return std::optional<int>();
    while (!has_race && slot == 0) std::this_thread::yield();
    const int item = slot;
    if (item != 0) ++queue.taken;
    return item == 0 ? std::nullopt : std::optional(item);
  };
  return run_stress_test("fifo-queue", [] { return Slots(); }, {{"push", push}, {"pop", pop, 0}}, options);
}

// A stack of reused nodes. The race is ABA: its heads have no tags.
template <bool has_race>
class NodeStack {
 public:
  NodeStack() {
    for (std::uint32_t node = 1; node < nodes_.size(); ++node) link(spare_, node);
  }
  void push(int item) {
    const std::uint32_t node = unlink(spare_);
    nodes_.at(node).item = item;
    link(top_, node);
  }
  std::optional<int> pop() {
    const std::uint32_t node = unlink(top_);
    if (node == 0) return std::nullopt;
    const int item = nodes_.at(node).item;
    link(spare_, node);
    return item;
  }

 private:
  using Head = std::atomic<std::uint32_t>;  // a tag, and the node in the lowest byte
  struct Node {
    std::atomic<int> item;
    std::atomic<std::uint32_t> next;
  };
  static std::uint32_t head_after(std::uint32_t head, std::uint32_t node) {
    return has_race ? node : (head / 256 + 1) * 256 + node;
  }
  void link(Head& head, std::uint32_t node) {
    std::uint32_t seen = head;
    do {
      nodes_.at(node).next = seen % 256;
    } while (!head.compare_exchange_weak(seen, head_after(seen, node)));
  }
  std::uint32_t unlink(Head& head) {
    std::uint32_t seen = head;
    while (seen % 256 != 0 && !head.compare_exchange_weak(seen, head_after(seen, nodes_.at(seen % 256).next))) continue;
    return seen % 256;
  }

  std::array<Node, 32> nodes_{};
  Head top_{0}, spare_{0};
};

template <bool has_race>
AssertionOutcome stack(const StressOptions& options) {
  using Stack = NodeStack<has_race>;
  return run_stress_test("stack", [] { return Stack(); }, {{"push", &Stack::push}, {"pop", &Stack::pop}}, options);
}

struct Subject {
  std::string_view name;
  AssertionOutcome (*with_race)(const StressOptions&);
  AssertionOutcome (*correct)(const StressOptions&);
};

inline constexpr std::array subjects{
    Subject{"a counter that loads and stores", counter<true>, counter<false>},
    Subject{"a semaphore that tests and decrements", semaphore<true>, semaphore<false>},
    Subject{"a set that looks up and then adds", set<true>, set<false>},
    Subject{"a queue that publishes a slot early", ring<true>, ring<false>},
    Subject{"a queue that is empty while a push is half done", slots<true>, slots<false>},
    Subject{"ABA in a stack", stack<true>, stack<false>},
};

}  // namespace faultline::planted
