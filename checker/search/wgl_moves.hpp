// The moves that the WGL search (wgl.cpp) tries at a choice, and the order in which it tries them.
//
// Wing and Gong try every operation in flight. ReducedMoves leaves most of them out, by three reductions that lose no
// legal order:
//
//   - Only operations that can matter for the completion at hand are tried (sight.hpp).
//   - Of two equal operations in flight, the one that completes first is placed first (frontier.cpp).
//   - Open removals from a container are placed only directly before a removal that needs them (removals.hpp).
//
// One search owns its moves, and the arguments of the constructor must outlive them.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <vector>

#include "sight.hpp"
#include "wgl_linearization.hpp"

namespace faultline::search::wgl {

// The untried moves of all choices on the search's path. The next move of the latest choice is on top.
class MoveStack {
 public:
  [[nodiscard]] std::uint32_t size() const { return static_cast<std::uint32_t>(stack_.size()); }
  [[nodiscard]] std::uint64_t bytes() const { return stack_.capacity() * sizeof(Move); }
  [[nodiscard]] std::vector<StateId> next_states() const {
    std::vector<StateId> states;
    for (const Move& move : stack_) {
      if (!move.is_untried) states.push_back(move.next);
    }
    return states;
  }

 protected:
  Move pop() {
    const Move move = stack_.back();
    stack_.pop_back();
    return move;
  }

  // Puts the likeliest move on top, because a valid history then needs little backtracking.
  // REQUIRES: the moves of the latest choice begin at `first`, and those of its mutators in flight are the last ones,
  // from `first_in_flight` on. So open operations, which need not happen at all, are tried last.
  template <class Mask>
  void sort_by_promise(Linearization<Mask>& linearization, std::uint32_t first, std::uint32_t first_in_flight) {
    const Window<Mask>& window = linearization.window();
    std::sort(stack_.begin() + first_in_flight, stack_.end(),
              [&](const Move& a, const Move& b) { return window[a.index].deadline > window[b.index].deadline; });
    if (!window.observers().test(window.slot())) return;
    // The completing operation is an observer, so a move that explains its result at once is the likeliest of all.
    const CallClass observer = window[window.slot()].call;
    std::stable_partition(stack_.begin() + first, stack_.end(),
                          [&](const Move& move) { return !linearization.fits(move.next, observer); });
  }

  std::vector<Move> stack_;
};

template <class Mask>
class ReducedMoves : public MoveStack {
 public:
  ReducedMoves(Linearization<Mask>& linearization, const CallTable& calls, const Space& space)
      : linearization_(linearization), window_(linearization.window()), calls_(calls), space_(space) {}

  // Pushes the moves of a new choice. REQUIRES: the next event completes an operation that is not placed.
  void push_candidates() {
    relevance_.find(window_, calls_, space_);
    const std::uint32_t first = size();
    for (std::uint32_t c = 0; c < window_.open_classes().size(); ++c) push_open(c);
    if (linearization_.has_open_removals()) {
      linearization_.unplaced_observers().for_each([&](std::size_t slot) { push_removals_for_observer(slot); });
    }
    const std::uint32_t first_in_flight = size();
    linearization_.unplaced_mutators().for_each([&](std::size_t slot) { push_mutator(slot); });
    sort_by_promise(linearization_, first, first_in_flight);
  }

  // Takes the next move of the latest choice. The model has accepted each of them already, so there always is one.
  // REQUIRES: that choice has a move left.
  std::optional<Move> choose(std::uint32_t /*first_move*/) { return pop(); }

  // The reductions lose no legal order, so a search that is exhausted has its verdict.
  [[nodiscard]] bool needs_restart(bool /*is_exhausted*/) const { return false; }
  void restart() { stack_.clear(); }

 private:
  void push_open(std::uint32_t open_class) {
    if (!relevance_.open(open_class) || !linearization_.has_unplaced_open(open_class)) return;
    const CallClass call = window_.open_classes()[open_class].call;
    if (calls_.is_removal(call)) return;
    const StateId next = linearization_.try_call(call);
    // An open operation need not happen, so it is not worth placing where it changes nothing.
    if (next == refused || next == linearization_.state()) return;
    stack_.push_back({.kind = Move::Kind::open, .index = open_class, .next = next});
  }

  // A removal that found the container empty is an observer, and open removals may have emptied the container for it.
  void push_removals_for_observer(std::size_t slot) {
    if (!relevance_.slot(slot)) return;
    const Way way = linearization_.removals_before(window_[slot].call);
    if (way.items.empty()) return;
    const auto removals = static_cast<std::uint32_t>(way.items.size());
    stack_.push_back({.kind = Move::Kind::removals_only, .next = way.state, .removals = removals});
  }

  void push_mutator(std::size_t slot) {
    if (!relevance_.slot(slot) || linearization_.waits_for_twin(slot)) return;
    const CallClass call = window_[slot].call;
    Move move{.kind = Move::Kind::in_flight, .index = static_cast<std::uint32_t>(slot)};
    move.next = linearization_.try_call(call);
    if (move.next == refused) {
      const Way way = linearization_.removals_before(call);
      if (way.items.empty()) return;
      move.removals = static_cast<std::uint32_t>(way.items.size());
      move.next = linearization_.after(way.state, call);
    }
    stack_.push_back(move);
  }

  Linearization<Mask>& linearization_;
  const Window<Mask>& window_;
  const CallTable& calls_;
  const Space& space_;
  Relevance<Mask> relevance_;
};

}  // namespace faultline::search::wgl
