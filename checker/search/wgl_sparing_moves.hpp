// SparingMoves: the moves of the WGL search (wgl.cpp) for a model of one's own, whose steps may be costly.
//
// It takes the place of ReducedMoves (wgl_moves.hpp), and asks the model as seldom as it can:
//
//   - It asks about a move when the move is chosen, and not when it is listed.
//   - It tries a move last if the Guide advises against it.
//   - At first it leaves out open operations that have long had no effect. That can lose a legal order, so a search
//     that gets stuck restarts with all of them.
//
// Of the three reductions in ReducedMoves it keeps only the one for equal operations, because nothing is known to
// commute with a change of such a model. One search owns it, and the arguments of the constructor must outlive it.
// REQUIRES: no call is a removal.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "guide.hpp"
#include "wgl_linearization.hpp"
#include "wgl_moves.hpp"

namespace faultline::search::wgl {

template <class Mask>
class SparingMoves : public MoveStack {
 public:
  SparingMoves(Linearization<Mask>& linearization, const CallTable& /*calls*/, Space& space)
      : linearization_(linearization), window_(linearization.window()), guide_(linearization.items(), space) {
    if (window_.open_classes().size() > few_open_classes) idle_tries_.resize(window_.open_classes().size());
  }

  // Pushes the moves of a new choice. REQUIRES: the next event completes an operation that is not placed.
  void push_candidates() {
    const std::uint32_t first = size();
    for (const std::uint32_t c : linearization_.unplaced_open_classes()) {
      if (is_idle(c)) {
        has_left_out_ = true;
      } else {
        push(Move::Kind::open, c);
      }
    }
    const std::uint32_t first_in_flight = size();
    linearization_.unplaced_mutators().for_each([&](std::size_t slot) {
      if (!linearization_.waits_for_twin(slot)) push(Move::Kind::in_flight, static_cast<std::uint32_t>(slot));
    });
    sort_by_promise(linearization_, first, first_in_flight);
  }

  // Takes the next move of the latest choice, whose moves begin at `first_move`. Returns nullopt if that move turns out
  // to be useless, or is postponed. REQUIRES: the choice has a move left.
  std::optional<Move> choose(std::uint32_t first_move) {
    std::optional<Move> move = pop();
    if (move->is_untried) move = try_move(move->kind, move->index);
    if (!move) return std::nullopt;
    const bool has_alternative = size() > first_move;
    if (has_alternative && !move->is_postponed && is_unlikely(*move)) {
      move->is_postponed = true;
      stack_.insert(stack_.begin() + first_move, *move);
      return std::nullopt;
    }
    return move;
  }

  // A search that has left out a move proves nothing when it is exhausted, and may be stalling for lack of that move.
  [[nodiscard]] bool needs_restart(bool is_exhausted) const {
    return has_left_out_ && (is_exhausted || linearization_.steps_without_progress() > patience);
  }
  // No move is left out from now on, so the search restarts once at most.
  void restart() {
    stack_.clear();
    idle_tries_.clear();
    has_left_out_ = false;
  }

  [[nodiscard]] std::uint64_t bytes() const { return MoveStack::bytes() + guide_.bytes(); }

 private:
  // With no more open classes than this, none is left out.
  static constexpr std::size_t few_open_classes = 16;
  // An open class is left out after this many tries in a row in which it changed nothing.
  static constexpr std::uint8_t most_idle_tries = 12;
  // The search counts as stuck after this many steps in which it has reached no later completion.
  static constexpr std::uint64_t patience = 10'000;

  void push(Move::Kind kind, std::uint32_t index) {
    // If an observer completes, the moves are sorted by the states that they lead to, so the model must be asked now.
    if (!window_.observers().test(window_.slot())) {
      stack_.push_back({.kind = kind, .index = index, .is_untried = true});
    } else if (const std::optional<Move> move = try_move(kind, index)) {
      stack_.push_back(*move);
    }
  }

  // Returns nullopt if the model refuses the operation, or if an open operation would change nothing.
  std::optional<Move> try_move(Move::Kind kind, std::uint32_t index) {
    const bool is_open = kind == Move::Kind::open;
    const StateId next = linearization_.try_call(is_open ? window_.open_classes()[index].call : window_[index].call);
    const bool is_useless = next == refused || (is_open && next == linearization_.state());
    if (is_open) count_try(index, is_useless);
    if (is_useless) return std::nullopt;
    return Move{.kind = kind, .index = index, .next = next};
  }

  void count_try(std::uint32_t open_class, bool was_useless) {
    if (idle_tries_.empty()) return;
    std::uint8_t& tries = idle_tries_[open_class];
    if (!was_useless) {
      tries = 0;
    } else if (tries < most_idle_tries) {
      ++tries;
    }
  }

  [[nodiscard]] bool is_idle(std::uint32_t open_class) const {
    return !idle_tries_.empty() && idle_tries_[open_class] == most_idle_tries;
  }

  bool is_unlikely(const Move& move) {
    if (!guide_.has_advice()) return false;
    waiting_.clear();
    linearization_.unplaced_observers().for_each([&](std::size_t slot) { waiting_.push_back(window_[slot].item); });
    return guide_.is_unlikely(linearization_.state(), move.next, waiting_, window_.invoked());
  }

  Linearization<Mask>& linearization_;
  const Window<Mask>& window_;
  Guide guide_;
  std::vector<std::uint32_t> waiting_;    // It is a member only so that `is_unlikely` need not allocate.
  std::vector<std::uint8_t> idle_tries_;  // It has an entry for each open class, or none if no class may be left out.
  bool has_left_out_ = false;
};

}  // namespace faultline::search::wgl
