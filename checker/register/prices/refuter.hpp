// Refuter: looks for prices that refute a register (refutation.hpp), in rounds.
//
// A write begins at twice the price of a cas, which needs another value first. If a pass survives, its cheapest
// configuration shows which classes it has overdrawn. These become dearer and the others cheaper, by less with each
// round. A value whose changes were overdrawn together is also tried once alone.
//
// Where many changes overlap, a pass takes too long. It then begins again at a later write, nearer to where the searches
// for an order are stuck.
#pragma once

#include <memory>
#include <set>

#include "refutation.hpp"

namespace faultline::registers {

class Refuter {
 public:
  enum class State : std::uint8_t { running, repriced, refuted, stopped };
  // Each series of rounds allows a pass more effort than the one before.
  static constexpr std::uint32_t rounds_in_series = 12;

  explicit Refuter(const RegisterProblem& problem);

  // Goes on for about `steps`, or to the end of a round. `stuck_at` is the first completion that no known order explains.
  State run(Meter& meter, std::uint64_t steps, EventIndex stuck_at);

  // REQUIRES: refuted.
  [[nodiscard]] const Refutation& refutation() const { return attempt_; }
  // The present prices, for a beam.
  [[nodiscard]] Tariff guiding_tariff(std::span<const OpenClass> classes) const;
  [[nodiscard]] std::uint32_t rounds() const { return rounds_; }
  [[nodiscard]] std::uint64_t bytes() const;

 private:
  [[nodiscard]] double weight(const OpenClass& kind) const;
  [[nodiscard]] PriceList rounded_weights() const;
  bool begin_pass(Meter& meter);
  void begin_later(EventIndex stuck_at);
  void allow_more_effort();
  void reprice();

  const RegisterProblem& problem_;
  // Only proposals: they are rounded to prices before a pass. Their arithmetic gives the same result on every machine.
  std::map<OpenClass, double> weights_;
  std::set<ValueId> tried_alone_;   // in this series
  std::optional<ValueId> suspect_;  // to be tried alone before the round ends
  EventIndex begin_ = 0;            // Passes begin at the last write before this event.
  std::uint64_t effort_;
  std::uint32_t rounds_ = 0;
  Refutation attempt_;
  std::unique_ptr<PricedPass> pass_;
};

// The refutation that one series of rounds finds, if any, before the meter is spent.
std::optional<Refutation> find_refutation(const RegisterProblem& problem, EventIndex stuck_at, Meter& meter);

}  // namespace faultline::registers
