// What happens between a push and the pop of its element does not depend on what lies below that element. So a configuration
// is a set of placed operations and the *frame* of the top element: its value, and the set with which it was pushed. All
// configurations that push into one frame share the search above it, and each continues wherever that frame is popped.
// This is the tabulation of Reps, Horwitz and Sagiv for matching calls and returns.
#include <algorithm>
#include <numeric>
#include <ranges>
#include <unordered_set>

#include "container_search.hpp"
#include "placed_sets.hpp"

namespace faultline {
namespace {

std::vector<std::uint32_t> all_positions(const Items& items) {
  std::vector<std::uint32_t> positions(items.size());
  std::iota(positions.begin(), positions.end(), 0U);
  return positions;
}

class StackSearch {
 public:
  StackSearch(const Items& items, const Budget& budget)
      : items_(items), limits_(items, budget, "stack-search"), sets_(items, all_positions(items)), frames_(1) {}

  std::optional<SearchResult> run() {
    visit({});
    while (!pending_.empty()) {
      const std::uint64_t own_bytes =
          configurations_.size() * (sizeof(Configuration) + 40) + frames_.size() * (sizeof(Frame) + 100) + links_ * 24;
      if (!limits_.allow_step(own_bytes + sets_.bytes())) return limits_.given_up();
      const std::uint32_t current = pending_.back();
      pending_.pop_back();
      const PlacedSets::Set& set = sets_[configurations_[current].placed];
      if (set.deadline == none) return limits_.valid(order_to(current));
      // The most urgent step is visited last, and so expanded first.
      for (const std::uint32_t item : set.next | std::views::reverse) {
        if (items_[item].call.f == "push") {
          push({current, item});
        } else {
          pop({current, item});
        }
      }
    }
    return limits_.invalid(sets_.horizon(), most_placed_);
  }

 private:
  static constexpr std::uint32_t bottom = 0;  // the frame of the empty stack

  struct Step {
    std::uint32_t from = none;  // a configuration
    std::uint32_t item = none;
  };
  struct Frame {
    std::uint32_t element = none;  // an item that pushes its value
    std::vector<Step> pushes = {}, pops = {};
  };
  struct Configuration {
    PlacedSets::Id placed = PlacedSets::empty;
    std::uint32_t frame = bottom;
    std::uint32_t completed = 0;  // of the placed operations
    // How it was reached within its frame: by a push and the pop of that element, by a pop that found nothing, or by neither
    // if it is the first.
    Step push = {}, pop = {};
  };

  [[nodiscard]] Configuration after(Step step) {
    const Configuration& from = configurations_[step.from];
    return {.placed = sets_.with(from.placed, step.item),
            .completed = from.completed + (items_[step.item].completed != none ? 1 : 0)};
  }

  void push(Step step) {
    Configuration first = after(step);
    const auto [known, is_new] =
        frame_numbers_.try_emplace({first.placed, items_[step.item].call.input}, frames_.size());
    if (is_new) frames_.push_back({.element = step.item});
    first.frame = known->second;
    frames_[first.frame].pushes.push_back(step);
    ++links_;
    visit(first);
    for (const Step& pop : frames_[first.frame].pops) continue_below(step, pop);
  }

  void pop(Step step) {
    const Call& call = items_[step.item].call;
    const std::uint32_t number = configurations_[step.from].frame;
    if (number == bottom) {
      if (!call.result_known || !call.output.is_null()) return;
      Configuration next = after(step);
      next.pop = step;
      return visit(next);
    }
    Frame& frame = frames_[number];
    if (call.result_known && call.output != items_[frame.element].call.input) return;
    // Another pop may have left this frame with the same set.
    if (!exits_.insert(std::uint64_t{after(step).placed} << 32 | number).second) return;
    frame.pops.push_back(step);
    links_ += 3;
    for (const Step& push : frame.pushes) continue_below(push, step);
  }

  void continue_below(Step push, Step pop) {
    Configuration next = after(pop);
    next.frame = configurations_[push.from].frame;
    next.push = push;
    next.pop = pop;
    visit(next);
  }

  void visit(const Configuration& at) {
    if (!reached_pairs_.insert(std::uint64_t{at.placed} << 32 | at.frame).second) return;
    most_placed_ = std::max(most_placed_, at.completed);
    pending_.push_back(static_cast<std::uint32_t>(configurations_.size()));
    configurations_.push_back(at);
  }

  // It walks backwards. `popped` has the push of each element whose pop it has passed.
  [[nodiscard]] std::vector<std::uint32_t> order_to(std::uint32_t last) const {
    std::vector<std::uint32_t> order;
    std::vector<Step> popped;
    for (std::uint32_t current = last; current != 0;) {
      const Configuration& at = configurations_[current];
      Step back = at.pop;
      if (at.push.item != none) popped.push_back(at.push);
      if (back.item == none) {
        back = popped.empty() ? frames_[at.frame].pushes.front() : popped.back();
        if (!popped.empty()) popped.pop_back();
      }
      order.push_back(back.item);
      current = back.from;
    }
    std::ranges::reverse(order);
    return order;
  }

  const Items& items_;
  SearchLimits limits_;
  PlacedSets sets_;
  std::vector<Frame> frames_;
  std::map<std::pair<PlacedSets::Id, Value>, std::uint32_t> frame_numbers_;
  std::vector<Configuration> configurations_;
  std::vector<std::uint32_t> pending_;
  std::unordered_set<std::uint64_t> reached_pairs_, exits_;  // each a set and a frame; never iterated
  std::uint64_t links_ = 0;
  std::uint32_t most_placed_ = 0;
};

}  // namespace

std::optional<SearchResult> search_stack(const Items& items, const Budget& budget) {
  return StackSearch(items, budget).run();
}

}  // namespace faultline
