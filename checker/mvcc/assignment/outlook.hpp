// Outlook: estimates how far a state of one key is from what the next replies show of it. Pure.
//
// The search tries first the makers that lower this distance. It decides only the order, never the verdict.
#pragma once

#include "constraints.hpp"
#include "trial_store.hpp"

namespace faultline::mvcc {

class Outlook {
 public:
  // Looks at the instructions after the `open` one at `position`, of which `revision` is being decided.
  Outlook(const Operations& all, const Constraints& constraints, KeyId key, std::size_t position, Revision revision);

  // 0 if the key needs no further unseen change. The fewer open revisions are left for a change, the more it weighs.
  [[nodiscard]] std::int64_t distance(TrialKey state) const;

 private:
  struct Demand {
    const Instruction* instruction = nullptr;
    std::int64_t chances = 0;  // open revisions before it that may change the key
  };

  [[nodiscard]] bool concerns_key(const Instruction& instruction) const;
  [[nodiscard]] bool settles_key(const Instruction& instruction) const;
  [[nodiscard]] std::int64_t changes_needed(const Instruction& instruction, const TrialKey& state) const;

  const Operations& all_;
  const KeyId key_;
  const Revision revision_;
  std::vector<Demand> demands_;
};

}  // namespace faultline::mvcc
