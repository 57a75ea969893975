// Refuting a register by prices, where it has too many open operations to try every choice among them.
//
// Give each class of open operations a price. A legal order uses an open operation at most once, and after its
// invocation. So at no time has it paid more than the open operations invoked so far cost together. A frontier that
// obeys only this one limit explores a superset of the legal orders, and its death is a proof, whatever the prices are.
// Of configurations that differ only in the open operations that they have used, it keeps the cheapest, where the exact
// frontier has to keep all. In integer programming this is called a surrogate relaxation.
//
// With a price of 1 for the operations that store one value, and none for the others, it counts how often that value
// must have been stored. Prices are integers, so nothing is rounded within a proof.
//
// The same prices guide a beam search: a frontier that counts every class exactly, and keeps only a few of the cheapest
// configurations. Its survival is a legal order, and its death proves nothing.
#pragma once

#include <map>
#include <optional>
#include <variant>

#include "register/frontier_run.hpp"

namespace faultline::registers {

// A class that is not listed is free. REQUIRES: all open operations together cost less than 2^31.
using PriceList = std::map<OpenClass, std::uint32_t>;

struct Refutation {
  PriceList prices;
  std::uint32_t since = none;  // The position of the write at which it begins (certificate.hpp), or none.
  EventIndex died_at = none;
};

// The bounding frontier on the operations from the write `since` to the event `until`. Either may be none.
class PricedPass {
 public:
  PricedPass(const RegisterProblem& problem, const PriceList& prices, std::uint32_t since, EventIndex until);

  FrontierState run(Meter& meter, std::uint64_t steps);

  // Whether it has taken more than `effort` steps for each event so far, as it does where many changes overlap.
  [[nodiscard]] bool exceeds(std::uint64_t effort) const;
  // The event that it has reached; when it died, the completion that no configuration survived.
  [[nodiscard]] EventIndex reached() const;
  [[nodiscard]] const Timeline& timeline() const { return timeline_; }
  // The moves of the cheapest configuration, and the position of the timeline that they lead to.
  [[nodiscard]] std::vector<Move> moves() const;
  [[nodiscard]] std::size_t position() const;
  [[nodiscard]] std::uint64_t bytes() const;

 private:
  using AnyRun = std::variant<FrontierRun<Mask<1>>, FrontierRun<WideMask>>;
  static AnyRun run_on(const Timeline& timeline, const PriceList& prices);

  const RegisterProblem part_;
  const Timeline timeline_;
  AnyRun run_;
  std::uint64_t steps_ = 0;
};

// The position of the acknowledged write that began last among those that completed before the event, or none.
std::uint32_t write_before(const RegisterProblem& problem, EventIndex event);

// A price of 1 for every change that stores the value.
PriceList prices_of_value(const RegisterProblem& problem, ValueId value);

// Prices name their classes by the position of an operation, for those who number values differently.
std::vector<ItemPrice> by_example(const RegisterProblem& problem, const PriceList& prices);
PriceList by_class(const RegisterProblem& problem, std::span<const ItemPrice> prices);

// A refutation that is easier to follow and to verify, as far as the meter allows: over a shorter part of the history,
// and with a price for only one value if that is enough.
Refutation simplified(const RegisterProblem& problem, Refutation refutation, Meter& meter);

}  // namespace faultline::registers
