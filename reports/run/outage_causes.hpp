// OutageCauses finds the fault behind an outage, but only where the recorded roles, terms and times single one out.
// Otherwise it lists what preceded the outage, and blames nothing. Pure.
#pragma once

#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "run_account.hpp"

namespace faultline::reports {

class OutageCauses {
 public:
  // REQUIRES: the account has its leaders and faults, and outlives this.
  OutageCauses(const History& history, const RunAccount& account);

  [[nodiscard]] Outage explain(const RequestWait& wait, bool of_reads) const;

 private:
  // A node whose term had run ahead of the leader's, and the fault that had made it so.
  struct Deposer {
    std::string node;
    std::size_t fault = 0;
  };

  [[nodiscard]] const Leadership* leader_before(Instant time) const;
  [[nodiscard]] bool has_election(const Outage& outage) const;
  [[nodiscard]] Instant first_seen_beyond(const std::string& node, std::int64_t term) const;
  [[nodiscard]] std::optional<Deposer> deposer_in(const Outage& outage) const;

  std::span<const FaultAccount> faults_;
  std::span<const Leadership> leaders_;
  // For each node, when it was first seen in each term that was its highest so far.
  std::map<std::string, std::map<std::int64_t, Instant>> terms_;
};

}  // namespace faultline::reports
