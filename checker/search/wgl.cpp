// The WGL search: Wing and Gong's backtracking (1993) with Lowe's memo of configurations (2017), for any model.
//
// The search builds one linearization from the left. Where the history reaches the completion of an operation that is
// not placed yet, it chooses an operation to place next, and applies it to the model. If no choice there leads to the
// end of the history, it remembers the configuration as a dead end, and backtracks to the previous choice. The history
// is linearizable if the search reaches its end, and is not if the first choice runs out of moves.
//
// docs/checking/search.md has an example. The parts, with their counterparts in Porcupine's `checkSingle`, are:
//
//   wgl_linearization.hpp   the placed operations and the model's state (`linearized`, `state`, `lift` and `unlift`)
//   wgl_memo.hpp            the configurations that need no second visit (`cache`, but entered on backtracking)
//   `choices_` below        the stack that backtracking pops (`calls`)
//   wgl_moves.hpp           the moves that the model accepts and that are worth trying, where Porcupine calls `Step`
//                           on every operation in flight
//   wgl_sparing_moves.hpp   the same for a model of one's own. Only these postpone a move, or leave one out
//                           and then ask for a restart.
//
// Registers have a WGL search of their own in register/depth_first.hpp, which knows what reads, writes and cas do. This
// one knows a model only as a Space, and gives a second opinion on registers under `--engine generic`. Results call
// both `depth-first`.
#include <memory>
#include <optional>
#include <vector>

#include "engine.hpp"
#include "wgl_budget.hpp"
#include "wgl_linearization.hpp"
#include "wgl_memo.hpp"
#include "wgl_moves.hpp"
#include "wgl_sparing_moves.hpp"

namespace faultline::search {

namespace wgl {

namespace {

// `Mask` is a set of operations in flight (mask.hpp), and `Moves` is ReducedMoves or SparingMoves.
template <class Mask, template <class> class Moves>
class Search final : public Engine {
 public:
  Search(const Items& items, const CallTable& calls, Space& space, const Budget& limits)
      : budget_(limits, [this] { return held_bytes(); }),
        linearization_(items, calls, space, limits, budget_),
        moves_(linearization_, calls, space),
        memo_(budget_) {
    run_to_next_choice();
  }

  // The loop returns after about `steps` steps and can be resumed, because the search takes turns with frontier.cpp.
  Progress advance(std::uint64_t steps) override {
    const std::uint64_t until = budget_.steps() + steps;
    while (budget_.steps() < until && !budget_.is_spent()) {
      if (linearization_.is_complete()) return Progress::valid;
      if (moves_.needs_restart(/*is_exhausted=*/choices_.empty())) {
        restart();
        continue;
      }
      if (choices_.empty()) return Progress::invalid;

      budget_.count_step();
      const Choice& choice = choices_.back();
      if (is_at_dead_end_) backtrack_to(choice);
      if (moves_.size() == choice.first_move) {
        // Every move from this configuration has failed, so the move that led to it has failed too.
        memo_.remember(choice.configuration);
        choices_.pop_back();
        is_at_dead_end_ = true;
      } else if (const std::optional<Move> move = moves_.choose(choice.first_move)) {
        apply(*move);
      }
    }
    return budget_.is_spent() ? Progress::spent : Progress::running;
  }

  [[nodiscard]] std::vector<std::uint32_t> order() const override { return linearization_.best_order(); }
  [[nodiscard]] EventIndex died_at() const override { return linearization_.furthest_obstacle(); }
  [[nodiscard]] std::uint64_t configurations() const override { return configurations_; }
  [[nodiscard]] const Pace& pace() const override { return budget_.pace(); }

 private:
  // A point to backtrack to. Its untried moves lie in `moves_`, from `first_move` up to those of the next choice.
  struct Choice {
    Configuration<Mask> configuration;
    std::uint32_t order_size;
    std::uint32_t first_move;
  };

  // Lookahead finds some dead ends long before the search would reach the result that they contradict.
  void apply(const Move& move) {
    linearization_.apply(move);
    if (!linearization_.look_ahead()) {
      is_at_dead_end_ = true;
      return;
    }
    if (linearization_.holds_too_many_states()) free_unused_states();
    run_to_next_choice();
  }

  // Operations are placed just in time, so there is nothing to choose until one completes that is not placed.
  void run_to_next_choice() {
    linearization_.run_to_unplaced_completion();
    if (linearization_.is_complete()) return;
    ++configurations_;
    if (!linearization_.look_ahead() || memo_.contains(linearization_.configuration())) {
      is_at_dead_end_ = true;
      return;
    }
    choices_.push_back({.configuration = linearization_.configuration(),
                        .order_size = linearization_.order_size(),
                        .first_move = moves_.size()});
    moves_.push_candidates();
    budget_.announce_growth(choices_);
  }

  void backtrack_to(const Choice& choice) {
    linearization_.rewind(choice.configuration, choice.order_size);
    is_at_dead_end_ = false;
  }

  // The memo is cleared too, because a dead end need not be one with the moves that were left out until now.
  void restart() {
    linearization_.rewind_to_start();
    moves_.restart();
    memo_.clear();
    choices_.clear();
    is_at_dead_end_ = false;
    run_to_next_choice();
  }

  // The numbers of the freed states will be given to other states, so the memo must not keep them.
  void free_unused_states() {
    std::vector<StateId> used = moves_.next_states();
    for (const Choice& choice : choices_) used.push_back(choice.configuration.state);
    linearization_.free_states_except(used);
    memo_.clear();
  }

  [[nodiscard]] std::uint64_t held_bytes() const {
    return linearization_.bytes() + moves_.bytes() + memo_.bytes() + choices_.capacity() * sizeof(Choice);
  }

  SearchBudget budget_;
  Linearization<Mask> linearization_;
  Moves<Mask> moves_;
  Memo<Mask> memo_;
  std::vector<Choice> choices_;
  bool is_at_dead_end_ = false;
  std::uint64_t configurations_ = 0;
};

template <template <class> class Moves>
std::unique_ptr<Engine> make_search(const Items& items, const CallTable& calls, Space& space, const Budget& budget,
                                    std::size_t width) {
#ifdef __OPTIMIZE__  // The narrower masks only add speed, so an unoptimised build saves the time to compile them.
  if (width <= 64) return std::make_unique<Search<FixedMask<1>, Moves>>(items, calls, space, budget);
  if (width <= 128) return std::make_unique<Search<FixedMask<2>, Moves>>(items, calls, space, budget);
#endif
  if (width <= 256) return std::make_unique<Search<FixedMask<4>, Moves>>(items, calls, space, budget);
  return std::make_unique<Search<WideMask, Moves>>(items, calls, space, budget);
}

}  // namespace

}  // namespace wgl

std::unique_ptr<Engine> make_wgl(const Items& items, const CallTable& calls, Space& space, const Budget& budget,
                                 std::size_t width) {
  return wgl::make_search<wgl::ReducedMoves>(items, calls, space, budget, width);
}

std::unique_ptr<Engine> make_sparing_wgl(const Items& items, const CallTable& calls, Space& space, const Budget& budget,
                                         std::size_t width) {
  return wgl::make_search<wgl::SparingMoves>(items, calls, space, budget, width);
}

}  // namespace faultline::search
