// Outlook: estimates how far a state of one key is from what the next replies show of it. Pure.
//
// The search tries first the makers that lower this distance. It decides only the order, never the verdict.
#pragma once

#include "constraints.hpp"
#include "trial_store.hpp"

namespace faultline::mvcc {

class Outlook {
 public:
  // Looks at the instructions after `position`, up to one after which the key's earlier states make no difference.
  Outlook(const Log& log, const Constraints& constraints, KeyId key, std::size_t position);

  // It serves the decisions at the positions from begin() to before end().
  [[nodiscard]] std::size_t begin() const { return begin_; }
  [[nodiscard]] std::size_t end() const { return end_; }

  // 0 if the key needs no further unseen change, given its state at `revision` of the `open` instruction at `position`.
  // The fewer open revisions are left for a change, the more it weighs.
  [[nodiscard]] std::int64_t distance(TrialKey state, std::size_t position, Revision revision) const;

 private:
  [[nodiscard]] bool concerns_key(const Instruction& instruction) const;
  [[nodiscard]] bool settles_key(const Instruction& instruction) const;
  [[nodiscard]] std::int64_t changes_needed(const Instruction& instruction, const TrialKey& state) const;

  const Log& log_;
  const Operations& all_;
  const std::vector<Instruction>& instructions_;
  const KeyId key_;
  std::size_t begin_, end_;
  std::vector<std::size_t> demands_;  // the positions of the instructions that concern the key
  std::vector<std::size_t> chances_;  // and of the open revisions that may change it
};

}  // namespace faultline::mvcc
