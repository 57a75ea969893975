// FrontierRun: one frontier on its way along a timeline, some steps at a time.
#pragma once

#include <algorithm>

#include "frontier.hpp"

namespace faultline::registers {

enum class FrontierState : std::uint8_t { running, survived, died, stopped };

template <class M>
class FrontierRun {
 public:
  using State = FrontierState;

  FrontierRun(const Timeline& timeline, typename Frontier<M>::Options options)
      : timeline_(timeline),
        is_priced_(options.tariff.kind != Tariff::Kind::by_class),
        frontier_(timeline.problem().initial, timeline.problem().values, std::move(options)),
        demand_(timeline.demand()) {}

  // Goes on for `steps`.
  State run(Meter& meter, std::uint64_t steps) {
    const std::uint64_t until = meter.steps() + steps;
    while (state_ == State::running && meter.steps() < until) {
      if (position_ == timeline_.size()) {
        state_ = State::survived;
      } else if (forward(meter)) {
        ++position_;
      } else {
        state_ = meter.spent() ? State::stopped : State::died;
      }
    }
    return state_;
  }

  // The next event; when it died, the completion nobody survived.
  [[nodiscard]] std::size_t position() const { return position_; }
  [[nodiscard]] std::vector<Move> moves() const {
    if (state_ == State::died || state_ == State::stopped) return frontier_.last_moves();
    const auto& all = frontier_.configurations();
    return frontier_.moves_of(is_priced_ ? *std::ranges::min_element(all, {}, &Configuration<M>::cost) : all[0]);
  }
  [[nodiscard]] std::uint64_t bytes() const { return frontier_.bytes(); }

 private:
  bool forward(Meter& meter) {
    const auto [o, step] = timeline_[position_];
    const RegisterOperation& op = timeline_.operation(o);
    const Slot slot = timeline_.slot(o);
    switch (step) {
      case Timeline::Step::invoke:
        frontier_.invoke(slot, o, op);
        meter.tick(frontier_.configurations().size() / 16);  // if that was the last, the next completion tells
        return true;
      case Timeline::Step::join: {
        const ClassId id = timeline_.class_of(o);
        frontier_.join(slot, id, timeline_.classes()[id]);
        return true;
      }
      case Timeline::Step::complete: break;
    }
    const Time now = timeline_.completed(o);
    demand_.complete(op);
    // Prices depend on the exact counts, so no class stops being counted.
    const Demand* demand = is_priced_ ? nullptr : &demand_;
    return frontier_.complete(
        slot, now, {.noticed = timeline_.noticed_after(op.to, now), .timeline = &timeline_, .demand = demand}, meter);
  }

  const Timeline& timeline_;
  const bool is_priced_;
  Frontier<M> frontier_;
  Demand demand_;
  std::size_t position_ = 0;
  State state_ = State::running;
};

}  // namespace faultline::registers
