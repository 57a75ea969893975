// Contest: the engines that can decide one timeline, taking turns on one budget. The first decided answer wins.
//
//   - Depth first: one configuration at a time, every open operation counted. Valid histories are rarely hard for it.
//   - Relaxation: what is in flight is never used up, a superset with a tiny frontier. Death is `invalid`.
//   - Frontier: all configurations. Open operations that joined a class never run dry at first; when it survives with
//     more of a class than there was, that class is counted and it starts again. Death is `invalid` at every stage, for
//     what it explores is a superset; survival within capacities is `valid`.
//   - Beam and prices, in rounds (prices/refutation.hpp). They are for histories whose difficulty is the choice among
//     open operations, so they begin once the relaxation has survived. The beam's survival is `valid`.
//
// Turns double and are measured in steps, so the result is the same on every machine.
#pragma once

#include <memory>
#include <optional>

#include "depth_first.hpp"
#include "frontier_run.hpp"
#include "order.hpp"
#include "prices/refuter.hpp"
#include "relaxed.hpp"
#include "search.hpp"

namespace faultline::registers {

template <class M>
class Contest {
 public:
  Contest(const Timeline& timeline, const Budget& budget, const SearchOptions& options)
      : timeline_(timeline),
        options_(options),
        meter_(budget, [this] { return bytes(); }),
        slice_(20'000 + 16 * timeline.size()) {
    restart_frontier();
  }

  SearchResult run() {
    while (!result_) turn();
    meter_.poll();
    result_->cost = {.configurations = meter_.steps(), .peak_bytes = meter_.peak_bytes()};
    return std::move(*result_);
  }

 private:
  static constexpr std::uint64_t endless = std::numeric_limits<std::uint64_t>::max() / 2;

  void turn() {
    const bool all = options_.engine == RegisterEngine::automatic;
    if (options_.engine != RegisterEngine::frontier) run_depth(all ? slice_ : endless);
    if (!result_ && all) run_relaxed();
    if (!result_ && options_.engine != RegisterEngine::depth_first) run_frontier(all ? slice_ : endless);
    if (!result_ && has_relaxation_survived_ && !timeline_.classes().empty()) run_rounds();
    slice_ *= 2;
  }

  // Each round is a beam, and then an attempt at a refutation, which corrects the prices if it fails.
  void run_rounds() {
    if (!refuter_) {
      refuter_ = std::make_unique<Refuter>(timeline_.problem());
      restart_beam();
    }
    // Where timeouts have held up the exact searches for a turn, the rounds are far likelier to decide.
    const std::uint64_t until = meter_.steps() + 6 * slice_;
    while (!result_ && meter_.steps() < until) {
      if (beam_) {
        run_beam(until - meter_.steps());
      } else {
        run_refuter(until - meter_.steps());
      }
    }
  }

  // A narrow beam is several times as fast, and is often enough.
  static std::size_t beam_width(std::size_t round) {
    constexpr std::size_t most_doublings = 8;
    if (round < 2) return round == 0 ? 4 : 12;
    return std::size_t{24} << std::min(round / Refuter::rounds_in_series, most_doublings);
  }

  void restart_beam() {
    const std::size_t width = beam_width(refuter_->rounds());
    beam_ = std::make_unique<FrontierRun<M>>(
        timeline_,
        typename Frontier<M>::Options{
            .prunings = options_.prunings, .tariff = refuter_->guiding_tariff(timeline_.classes()), .width = width});
  }

  void run_beam(std::uint64_t steps) {
    switch (beam_->run(meter_, steps)) {
      case FrontierState::running: return;
      case FrontierState::survived: return decide_valid("beam", beam_->moves());
      case FrontierState::stopped: return give_up();
      case FrontierState::died: break;
    }
    if (beam_->position() > deepest_beam_.position) deepest_beam_ = {beam_->moves(), beam_->position(), "beam"};
    beam_.reset();
  }

  void run_refuter(std::uint64_t steps) {
    const EventIndex stuck_at = completion_from(std::max(depth_->deepest(), deepest_beam_.position));
    switch (refuter_->run(meter_, steps, stuck_at)) {
      case Refuter::State::running: return;
      case Refuter::State::repriced: return restart_beam();
      case Refuter::State::stopped: return give_up();
      case Refuter::State::refuted: break;
    }
    const Refutation& refutation = refuter_->refutation();
    result_ = refuted_by("prices", refutation.died_at);
    result_->prices = by_example(timeline_.problem(), refutation.prices);
    result_->since = refutation.since;
  }

  void run_frontier(std::uint64_t steps) {
    using State = typename FrontierRun<M>::State;
    switch (frontier_->run(meter_, steps)) {
      case State::running: return;
      case State::died: return decide_invalid("frontier", frontier_->position());
      case State::stopped: return give_up();
      case State::survived: break;
    }
    const std::vector<Move> moves = frontier_->moves();
    const std::vector<ClassId> short_of = overdrawn(timeline_, moves);
    if (short_of.empty()) return decide_valid("frontier", moves);
    for (const ClassId id : short_of) {
      FL_ASSERT(!counted_[id]);
      counted_[id] = true;
    }
    restart_frontier();
  }

  // In company it gives up its turn once it has gone back a while, and forgets what it put off long ago.
  void run_depth(std::uint64_t steps) {
    using State = typename DepthFirst<M>::State;
    const bool alone = steps == endless;
    if (!depth_) {
      const std::size_t stack = alone ? std::numeric_limits<std::size_t>::max() : 100'000;
      depth_ = std::make_unique<DepthFirst<M>>(timeline_, options_.prunings, stack);
    }
    switch (depth_->run(meter_, steps, alone ? endless : steps / 16)) {
      case State::running:
      case State::stuck: return;
      case State::valid: return decide_valid("depth-first", depth_->moves());
      case State::invalid: return decide_invalid("depth-first", depth_->deepest());
      case State::stopped: return give_up();
    }
  }

  void run_relaxed() {
    using State = typename RelaxationRun<M>::State;
    if (!relaxed_) relaxed_ = std::make_unique<RelaxationRun<M>>(timeline_);
    switch (relaxed_->run(meter_, slice_)) {
      case State::running: return;
      case State::survived: has_relaxation_survived_ = true; return;
      case State::died: return decide_invalid("frontier", relaxed_->position());
      case State::stopped: return give_up();
    }
  }

  void restart_frontier() {
    counted_.resize(timeline_.classes().size());
    frontier_ = std::make_unique<FrontierRun<M>>(
        timeline_, typename Frontier<M>::Options{.prunings = options_.prunings, .counted = counted_});
  }

  void decide_valid(const char* engine, const std::vector<Move>& moves) {
    extra_bytes_ = moves.capacity() * sizeof(Move);
    auto order = replay(timeline_, moves, timeline_.size(), meter_);
    // A verdict nobody could check is none.
    if (meter_.spent()) return give_up();
    result_ = SearchResult{.kind = VerdictKind::valid, .order = std::move(order), .engine = engine};
  }
  void decide_invalid(const char* engine, std::size_t died_at) {
    FL_ASSERT(died_at < timeline_.size());
    result_ = refuted_by(engine, timeline_.operation(timeline_[died_at].operation).completed);
  }
  [[nodiscard]] SearchResult refuted_by(const char* engine, EventIndex died_at) const {
    const Deepest found = deepest();
    return {.kind = VerdictKind::invalid,
            .order = beginning(found),
            .prefix = completed_before(found.position),
            .died_at = died_at,
            .engine = engine};
  }
  void give_up() {
    const Deepest found = deepest();
    result_ = SearchResult{.kind = VerdictKind::unknown,
                           .order = beginning(found),
                           .prefix = completed_before(found.position),
                           .legal_before = completion_from(found.position),
                           .engine = found.engine,
                           .reason = meter_.reason()};
  }

  struct Deepest {
    std::vector<Move> moves;
    std::size_t position = 0;  // events it explains
    const char* engine = "frontier";
  };
  // A legal beginning, as long as one is known.
  Deepest deepest() const {
    Deepest found;
    if (depth_) found = {depth_->deepest_moves(), depth_->deepest(), "depth-first"};
    if (!depth_ || frontier_->position() > found.position) {
      std::vector<Move> others = frontier_->moves();
      if (overdrawn(timeline_, others).empty()) found = {std::move(others), frontier_->position(), "frontier"};
    }
    if (deepest_beam_.position > found.position) found = deepest_beam_;
    if (beam_ && beam_->position() > found.position) found = {beam_->moves(), beam_->position(), "beam"};
    return found;
  }
  // The first completion at or after a position of the timeline, or none.
  [[nodiscard]] EventIndex completion_from(std::size_t position) const {
    for (; position < timeline_.size(); ++position) {
      const auto [o, step] = timeline_[position];
      if (step == Timeline::Step::complete) return timeline_.operation(o).completed;
    }
    return none;
  }
  // The order of what is told of it, short enough to be made after the budget has ended.
  std::vector<std::uint32_t> beginning(const Deepest& found) const {
    constexpr std::size_t told = 50'000;  // events: a few milliseconds, two megabytes
    const Budget none;
    Meter meter(none, [] { return 0; });
    return replay(timeline_, found.moves, std::min(found.position, told), meter);
  }
  [[nodiscard]] std::size_t completed_before(std::size_t position) const {
    std::size_t completed = 0;
    for (std::size_t i = 0; i < position; ++i) completed += timeline_[i].step == Timeline::Step::complete ? 1 : 0;
    return completed;
  }

  [[nodiscard]] std::uint64_t bytes() const {
    return timeline_.problem().bytes() + timeline_.bytes() + extra_bytes_ + frontier_->bytes() +
           (depth_ ? depth_->bytes() : 0) + (relaxed_ ? relaxed_->bytes() : 0) + (beam_ ? beam_->bytes() : 0) +
           (refuter_ ? refuter_->bytes() : 0) + deepest_beam_.moves.capacity() * sizeof(Move);
  }

  const Timeline& timeline_;
  const SearchOptions& options_;
  Meter meter_;
  std::unique_ptr<FrontierRun<M>> frontier_;
  std::unique_ptr<DepthFirst<M>> depth_;
  std::unique_ptr<RelaxationRun<M>> relaxed_;
  bool has_relaxation_survived_ = false;
  std::unique_ptr<Refuter> refuter_;
  std::unique_ptr<FrontierRun<M>> beam_;  // null while it is the refuter's turn
  Deepest deepest_beam_;                  // of those that died
  std::vector<bool> counted_;             // by class, by the frontier
  std::uint64_t slice_;
  std::uint64_t extra_bytes_ = 0;  // of moves being turned into an order
  std::optional<SearchResult> result_;
};

}  // namespace faultline::registers
