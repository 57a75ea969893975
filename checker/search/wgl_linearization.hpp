// Linearization: the order that the WGL search (wgl.cpp) has built so far, and the model's state after it.
//
// An *observer* is an operation that cannot change the state, and a *mutator* is any other. An *open* operation has no
// completion, so it may be placed at any time after its invocation, or never. Three reductions are made here, so that
// the search never sees them as choices. frontier.cpp says why they are sound:
//
//   - No mutator is placed until a completion requires it (Lowe's just-in-time linearization).
//   - An observer is placed as soon as the state fits its result.
//   - A state is rejected if a later result rules it out (lookahead pruning, sight.hpp).
//
// One search owns it, and the arguments of the constructor must outlive it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <span>
#include <utility>
#include <vector>

#include <faultline/space.hpp>

#include "removals.hpp"
#include "sight.hpp"
#include "transitions.hpp"
#include "uses.hpp"
#include "wgl_budget.hpp"
#include "window.hpp"

namespace faultline::search::wgl {

// The placed operations and the model's state, which together decide what can still follow. All operations that
// completed before `position` are placed, so the set needs a bit only for those in flight, not for the whole history.
template <class Mask>
struct Configuration {
  std::uint32_t position = none;  // The number of events that the search has passed.
  StateId state = refused;
  UseId uses = 0;  // It names the counts of placed open operations, by class (uses.hpp).
  Mask placed;     // The slots of the placed operations in flight.
  friend bool operator==(const Configuration&, const Configuration&) = default;
};

// One way to extend a linearization: it places `removals` open removals (removals.hpp), and then one operation.
struct Move {
  enum class Kind : std::uint8_t {
    in_flight,      // The operation is the mutator in the slot `index`.
    open,           // The operation is the next one of the open class `index`.
    removals_only,  // The removals make way for an observer, which is then placed like any other.
  };
  Kind kind;
  std::uint32_t index = none;
  StateId next = refused;  // The state after the move.
  std::uint32_t removals = 0;
  bool is_untried = false;    // SparingMoves has not asked the model yet, so `next` is not known.
  bool is_postponed = false;  // SparingMoves has already put it behind the other moves of its choice.
};

template <class Mask>
class Linearization {
 public:
  Linearization(const Items& items, const CallTable& calls, Space& space, const Budget& limits, SearchBudget& budget)
      : items_(items),
        calls_(calls),
        space_(space),
        budget_(budget),
        window_(items, calls, space, limits),
        transitions_(space, calls, items.size()),
        can_look_ahead_(space.foresees()),
        removal_class_(find_removal_class()),
        current_(initial()) {}

  // Passes events until the history ends, or until the next one completes an operation that is not placed.
  void run_to_unplaced_completion() {
    for (; !window_.at_end(); window_.forward()) {
      budget_.count_step();
      const std::uint32_t item = window_.item();
      if (window_.completes()) {
        if (!current_.placed.test(window_.slot())) return stop_at_completion(item);
        current_.placed.clear(window_.slot());
      } else if (!window_.opens() && space_.observer(items_[item].call) && fits(current_.state, calls_.of(item))) {
        place(window_.slot(), item);
      }
    }
  }

  // REQUIRES: the move was made for the current configuration, and the model accepts it.
  void apply(const Move& move) {
    current_.state = move.next;
    for (std::uint32_t i = 0; i < move.removals; ++i) place_open(removal_class_);
    if (move.kind == Move::Kind::open) place_open(move.index);
    if (move.kind == Move::Kind::in_flight) place(move.index, window_[move.index].item);
    unplaced_observers().for_each([&](std::size_t slot) {
      if (fits(current_.state, window_[slot].call)) place(slot, window_[slot].item);
    });
  }

  // Returns false if a later result rules the state out. Otherwise it may replace the state by an equivalent one.
  [[nodiscard]] bool look_ahead() {
    if (!can_look_ahead_) return true;
    const StateId state = foresight_.look(window_, space_, uses_, current_.placed, current_.state, current_.uses);
    if (state == refused) return false;
    current_.state = state;
    return true;
  }

  // REQUIRES: the linearization had this configuration when its order had this size.
  void rewind(const Configuration<Mask>& earlier, std::uint32_t order_size) {
    if (order_.size() > longest_order_.size()) {
      longest_order_.resize(common_size_);
      longest_order_.insert(longest_order_.end(), order_.begin() + common_size_, order_.end());
      common_size_ = order_size;
    }
    common_size_ = std::min(common_size_, order_size);
    while (window_.position() > earlier.position) window_.back();
    order_.resize(order_size);
    current_ = earlier;
  }
  void rewind_to_start() { rewind(initial(), 0); }

  [[nodiscard]] bool is_complete() const { return window_.at_end(); }
  [[nodiscard]] const Configuration<Mask>& configuration() const { return current_; }
  [[nodiscard]] std::uint32_t order_size() const { return static_cast<std::uint32_t>(order_.size()); }

  // The generators of moves ask the following questions, none of which changes the configuration.

  [[nodiscard]] const Window<Mask>& window() const { return window_; }
  [[nodiscard]] const Items& items() const { return items_; }
  [[nodiscard]] StateId state() const { return current_.state; }
  [[nodiscard]] Mask unplaced_observers() const { return window_.observers().without(current_.placed); }
  [[nodiscard]] Mask unplaced_mutators() const { return window_.mutators().without(current_.placed); }
  [[nodiscard]] bool has_unplaced_open(std::uint32_t open_class) const {
    return uses_.count(current_.uses, open_class) < window_.open_classes()[open_class].items.size();
  }
  // The classes of which that is true. They change only when an open operation is invoked or placed.
  [[nodiscard]] std::span<const std::uint32_t> unplaced_open_classes() {
    const std::pair now(current_.uses, window_.opened());
    if (std::exchange(unplaced_classes_at_, now) == now) return unplaced_classes_;
    unplaced_classes_.clear();
    // Classes are numbered by their first invocation.
    for (std::uint32_t c = 0; c < window_.open_classes().size() && !window_.open_classes()[c].items.empty(); ++c) {
      if (has_unplaced_open(c)) unplaced_classes_.push_back(c);
    }
    return unplaced_classes_;
  }
  [[nodiscard]] bool has_open_removals() const { return removal_class_ != none; }
  // Returns whether an equal operation in flight completes earlier, and is not placed.
  [[nodiscard]] bool waits_for_twin(std::size_t slot) const {
    return window_.earlier_twins(slot).without(current_.placed).any();
  }
  // Returns the state after the call, or `refused`. It counts as a step of the search.
  [[nodiscard]] StateId try_call(CallClass call) {
    budget_.count_step();
    return transitions_.step(current_.state, call);
  }
  [[nodiscard]] StateId after(StateId state, CallClass call) { return transitions_.step(state, call); }
  [[nodiscard]] bool fits(StateId state, CallClass observer) { return transitions_.holds(state, observer); }
  // Returns the fewest open removals after which the model accepts the call, or none.
  [[nodiscard]] Way removals_before(CallClass call) {
    return make_way(window_, calls_, uses_, current_.state, current_.uses, call, [this](StateId state, CallClass c) {
      budget_.count_step();
      return transitions_.step(state, c);
    });
  }

  // Returns the complete order if there is one, and otherwise the longest that the search has built.
  [[nodiscard]] const std::vector<std::uint32_t>& best_order() const {
    return is_complete() || order_.size() > longest_order_.size() ? order_ : longest_order_;
  }
  // Returns the latest completion that has stopped the search, either when it was reached or by lookahead.
  [[nodiscard]] EventIndex furthest_obstacle() const { return std::max(furthest_completion_, foresight_.horizon()); }
  [[nodiscard]] std::uint64_t steps_without_progress() const { return budget_.steps() - steps_at_furthest_; }

  // The Space keeps every state that was ever reached, so those off the search's path must be freed now and then.
  [[nodiscard]] bool holds_too_many_states() const { return space_.held() >= state_limit_; }
  void free_states_except(std::span<const StateId> used) {
    std::vector<bool> live(space_.ids());
    for (const StateId state : used) live[state] = true;
    live[current_.state] = true;
    space_.keep(live);
    transitions_.forget();
    state_limit_ = least_state_limit + 4 * space_.held();
  }

  [[nodiscard]] std::uint64_t bytes() const {
    const std::uint64_t orders = (order_.capacity() + longest_order_.capacity()) * sizeof(std::uint32_t);
    return orders + uses_.bytes() + window_.bytes() + transitions_.bytes() + space_.bytes();
  }

 private:
  static constexpr std::size_t least_state_limit = 1 << 16;

  Configuration<Mask> initial() { return {.position = 0, .state = space_.initial(), .uses = 0, .placed = Mask()}; }

  // All open removals make the same call, so they form one class at most.
  [[nodiscard]] std::uint32_t find_removal_class() const {
    for (std::uint32_t c = 0; c < window_.open_classes().size(); ++c) {
      if (calls_.is_removal(window_.open_classes()[c].call)) return c;
    }
    return none;
  }

  void stop_at_completion(std::uint32_t item) {
    current_.position = window_.position();
    const EventIndex completion = items_[item].completed;
    if (furthest_completion_ != none && completion <= furthest_completion_) return;
    furthest_completion_ = completion;
    steps_at_furthest_ = budget_.steps();
  }

  void place(std::size_t slot, std::uint32_t item) {
    current_.placed.set(slot);
    order_.push_back(item);
  }

  // Equal open operations are interchangeable, so they are placed in the order of their invocation.
  void place_open(std::uint32_t open_class) {
    order_.push_back(window_.open_classes()[open_class].items[uses_.count(current_.uses, open_class)]);
    current_.uses = uses_.with(current_.uses, open_class);
  }

  const Items& items_;
  const CallTable& calls_;
  Space& space_;
  SearchBudget& budget_;
  Window<Mask> window_;
  Transitions transitions_;
  Uses uses_;
  Foresight<Mask> foresight_;
  const bool can_look_ahead_;
  const std::uint32_t removal_class_;
  Configuration<Mask> current_;
  std::vector<std::uint32_t> order_;
  std::vector<std::uint32_t> longest_order_;
  std::uint32_t common_size_ = 0;  // The two orders begin with at least so many equal items.
  std::vector<std::uint32_t> unplaced_classes_;
  std::pair<UseId, std::uint32_t> unplaced_classes_at_{0, 0};
  EventIndex furthest_completion_ = none;
  std::uint64_t steps_at_furthest_ = 0;
  std::size_t state_limit_ = least_state_limit;
};

}  // namespace faultline::search::wgl
