// A queue returns its elements in the order in which they came. So the search places each enqueue together with the dequeue
// that takes its element, however far apart the two are, and a configuration is a set of enqueues and a set of dequeues.
//
// Every operation takes effect as early as it can, which leaves the most room for the others:
//   - an enqueue at its invocation, but not before the previous enqueue, or a dequeue that found the queue empty;
//   - a dequeue at its invocation, but not before the previous dequeue, or its enqueue.
// A configuration is dead if one of those times is past the completion of an operation of that kind that is still to come.
// Once all dequeues are placed, the other enqueues follow in any order that respects real time.
#include <algorithm>
#include <ranges>

#include "container_search.hpp"
#include "placed_sets.hpp"

namespace faultline {
namespace {

std::vector<std::uint32_t> positions_of(const Items& items, std::string_view f) {
  std::vector<std::uint32_t> positions;
  for (std::uint32_t i = 0; i < items.size(); ++i) {
    if (items[i].call.f == f) positions.push_back(i);
  }
  return positions;
}

class QueueSearch {
 public:
  QueueSearch(const Items& items, const Budget& budget)
      : items_(items),
        limits_(items, budget, "queue-search"),
        enqueues_(items, positions_of(items, "enqueue")),
        dequeues_(items, positions_of(items, "dequeue")) {}

  std::optional<SearchResult> run() {
    visit({});
    while (!pending_.empty()) {
      const std::uint64_t own_bytes = configurations_.size() * (sizeof(Configuration) + 48);
      if (!limits_.allow_step(own_bytes + enqueues_.bytes() + dequeues_.bytes())) return limits_.given_up();
      const std::uint32_t current = pending_.back();
      pending_.pop_back();
      if (dequeues_[configurations_[current].dequeued].deadline == none) return limits_.valid(order_to(current));
      expand(current);
    }
    return limits_.invalid(std::max(enqueues_.horizon(), dequeues_.horizon()), most_placed_);
  }

 private:
  struct Configuration {
    PlacedSets::Id enqueued = PlacedSets::empty, dequeued = PlacedSets::empty;
    EventIndex enqueue_time = 0;  // No later enqueue takes effect before this event.
    std::uint32_t placed = 0;     // completed operations
    // The step that led here. It has no enqueue if the dequeue found nothing.
    std::uint32_t parent = none, enqueue = none, dequeue = none;
  };

  [[nodiscard]] EventIndex dequeue_time(const Configuration& at) const {
    return std::max(at.enqueue_time, dequeues_[at.dequeued].latest_invocation);
  }

  // The most urgent step is visited last, and so expanded first.
  void expand(std::uint32_t current) {
    const Configuration from = configurations_[current];
    for (const std::uint32_t dequeue : dequeues_[from.dequeued].next | std::views::reverse) {
      const Call& call = items_[dequeue].call;
      if (call.result_known && call.output.is_null()) {
        step(current, none, dequeue);
        continue;
      }
      for (const std::uint32_t enqueue : enqueues_[from.enqueued].next | std::views::reverse) {
        // An element that two open operations put in and took out might as well never have existed.
        const bool matches =
            call.result_known ? call.output == items_[enqueue].call.input : items_[enqueue].completed != none;
        if (matches) step(current, enqueue, dequeue);
      }
    }
  }

  void step(std::uint32_t parent, std::uint32_t enqueue, std::uint32_t dequeue) {
    Configuration to = configurations_[parent];
    to.parent = parent;
    to.enqueue = enqueue;
    to.dequeue = dequeue;
    to.dequeued = dequeues_.with(to.dequeued, dequeue);
    if (enqueue != none) to.enqueued = enqueues_.with(to.enqueued, enqueue);
    to.enqueue_time = enqueue == none ? dequeue_time(to) : std::max(to.enqueue_time, items_[enqueue].invoked);
    to.placed += (items_[dequeue].completed != none) + (enqueue != none && items_[enqueue].completed != none);
    const EventIndex last_for_dequeue = std::min(items_[dequeue].completed, dequeues_[to.dequeued].deadline);
    if (to.enqueue_time < enqueues_[to.enqueued].deadline && dequeue_time(to) < last_for_dequeue) visit(to);
  }

  // Of two configurations with the same sets, that with the earlier time can do all that the other can.
  void visit(const Configuration& at) {
    const auto [earliest, is_new] = times_.try_emplace(std::uint64_t{at.enqueued} << 32 | at.dequeued, at.enqueue_time);
    if (!is_new && earliest->second <= at.enqueue_time) return;
    earliest->second = at.enqueue_time;
    most_placed_ = std::max(most_placed_, at.placed);
    pending_.push_back(static_cast<std::uint32_t>(configurations_.size()));
    configurations_.push_back(at);
  }

  // Operations with the same time keep the order of the steps.
  [[nodiscard]] std::vector<std::uint32_t> order_to(std::uint32_t last) const {
    std::vector<std::pair<EventIndex, std::uint32_t>> timed;
    for (const Configuration* at = &configurations_[last]; at->parent != none; at = &configurations_[at->parent]) {
      timed.emplace_back(dequeue_time(*at), at->dequeue);
      if (at->enqueue != none) timed.emplace_back(at->enqueue_time, at->enqueue);
    }
    std::ranges::reverse(timed);
    for (const std::uint32_t enqueue : enqueues_.missing_from(configurations_[last].enqueued))
      timed.emplace_back(std::max(configurations_[last].enqueue_time, items_[enqueue].invoked), enqueue);
    std::ranges::stable_sort(timed, {}, [](const auto& entry) { return entry.first; });
    std::vector<std::uint32_t> order;
    order.reserve(timed.size());
    for (const auto& [time, item] : timed) order.push_back(item);
    return order;
  }

  const Items& items_;
  SearchLimits limits_;
  PlacedSets enqueues_, dequeues_;
  std::vector<Configuration> configurations_;
  std::vector<std::uint32_t> pending_;
  std::unordered_map<std::uint64_t, EventIndex> times_;  // by the two sets; never iterated
  std::uint32_t most_placed_ = 0;
};

}  // namespace

std::optional<SearchResult> search_queue(const Items& items, const Budget& budget) {
  return QueueSearch(items, budget).run();
}

}  // namespace faultline
