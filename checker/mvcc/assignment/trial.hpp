// Trial: runs instructions and makers on a store, and says what a failure depends on. Pure.
#pragma once

#include "constraints.hpp"
#include "makers.hpp"
#include "trial_store.hpp"

namespace faultline::mvcc {

// A part of the state that a failure depends on.
struct KeyReason {
  KeyRange keys;
  bool is_about_version = false;  // Unlike the rest of a key, its version and create revision outlast a put.
  Revision since = no_revision;   // Earlier states matter too, from this revision on.
};

// The failure recurs as long as these keys have the same states, and these makers are used where they are.
struct Obstacle {
  std::vector<KeyReason> keys = {};
  std::vector<MakerId> makers = {};
};

class Trial {
 public:
  Trial(const Log& log, const Constraints& constraints, const Makers& makers)
      : store(log.all.keys.size()),
        uses(makers.all.size()),
        log_(log),
        all_(log.all),
        constraints_(constraints),
        makers_(makers) {}

  // After an obstacle, the store may hold a part of the changes. The caller undoes them.
  // REQUIRES: the instruction is not `open`.
  std::optional<Obstacle> execute(const Instruction& instruction);
  std::optional<Obstacle> make(MakerId maker, Revision revision);
  // The keys that decide which branch a transaction takes.
  [[nodiscard]] Obstacle conditions_of(OperationIndex operation, Revision since = no_revision) const;

  TrialStore store;
  std::vector<std::vector<std::size_t>> uses;  // by maker: the decisions that chose it. The search maintains them.

 private:
  [[nodiscard]] std::optional<Obstacle> check_count(const RequestStep& step) const;
  [[nodiscard]] std::optional<Obstacle> check_refusal(const Instruction& instruction) const;
  [[nodiscard]] bool makes_demanded_puts(std::span<const RequestStep> branch, Revision revision) const;
  [[nodiscard]] bool can_ever_make(OperationIndex operation, bool is_else, Revision revision) const;
  [[nodiscard]] std::vector<KeyId> holders_of(LeaseId lease) const;
  std::optional<Obstacle> put(const Change& change);
  std::optional<Obstacle> erase(const std::vector<KeyId>& keys, Revision revision);
  std::optional<Obstacle> run_request(OperationIndex operation, Revision revision);
  std::optional<Obstacle> run_branch(std::span<const RequestStep> branch, Revision revision);
  std::optional<Obstacle> end_lease(LeaseId lease, Revision revision);

  const Log& log_;
  const Operations& all_;
  const Constraints& constraints_;
  const Makers& makers_;
};

}  // namespace faultline::mvcc
