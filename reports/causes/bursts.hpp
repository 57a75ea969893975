// Bursts: the wrong reads that one occurrence of a bug has caused.
//
// Only the first read of a burst shows the cause. The later ones repeat its effect, from whichever node is asked and in
// whatever role that has by then.
#pragma once

#include <optional>

#include "circumstances.hpp"

namespace faultline::reports {

struct Burst {
  std::vector<const WrongRead*> reads;  // the first one shows the cause
  bool is_loss = false;
  std::optional<Circumstance> circumstance = {};

  [[nodiscard]] const WrongRead& first() const { return *reads.front(); }
  // "deposed-leader", "lost-write: amnesia", "failed-write". It is empty if the class is all that is known.
  [[nodiscard]] std::string cause(const History& history) const;
};

// Whether it is a read, and not a `cas` or another write whose answer shows what it found.
bool is_plain_read(const History& history, OperationIndex operation);

// In order of their first reads. REQUIRES: `wrong` is in order of completion, and outlives the result.
std::vector<Burst> bursts_of(const History& history, const Roles& roles, const Losses& losses,
                             const std::vector<WrongRead>& wrong);

}  // namespace faultline::reports
