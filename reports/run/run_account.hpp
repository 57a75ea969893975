// RunAccount: who led when, what each fault did, when requests went unanswered, and how long service took to return.
//
// It is a function of the history alone. Every sentence, row, picture and total takes its figures from here, so they
// agree with each other, and `report` gives the same ones for a stored run. The allowances that keep a limit from raising
// false alarms are elsewhere (workloads/service), and never change a figure. Pure; nearly linear in the history.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "faults.hpp"
#include "history/notes/faults/leaders.hpp"
#include "request_waits.hpp"

namespace faultline::reports {

// An unusually long wait for reads or for writes; see request_waits.hpp.
struct Outage : RequestWait {
  bool of_reads = false;

  // No fault that began after the outage is named. See outage_causes.hpp.
  std::optional<std::size_t> fault = {};  // the index of its cause in RunAccount::faults, if the evidence shows one
  std::string cause = {};                 // "the leader n1 was cut off", "n1 was restarted"
  bool follows_end = false;               // it began after the end of that fault, or of one that may be its cause
  // With a cause, the other faults in force: "n3 was down". Without one, all that preceded it: "n3 was restarted".
  std::string others = {};
  bool has_election = false;  // set only if it has no cause

  // "2.1 s", "at least 2.1 s"
  [[nodiscard]] std::string length() const;
  // "No write succeeded for 2.1 s after the leader n1 was cut off."
  [[nodiscard]] std::string sentence() const;
};

struct FaultAccount {
  FaultBand band;
  Instant from = no_time;
  Instant to = no_time;                     // no_time: it was in force until the end, or the history has no times
  std::optional<Outage> write_outage = {};  // the longest that it has caused
  bool has_changed_leader = false;          // a new leader was seen while it was in force
  // It hit the leader, and another node took over while it was in force. No limit need have applied.
  bool has_failed_over = false;
  // From the fault to the success of a write that was sent after it. It is absent if the clients had not been writing.
  std::optional<Duration> failover = {};
};

// The time from the end of the last fault in force to the success of a write that was sent afterwards, or to the end of
// an outage that followed the healing.
struct Recovery {
  Instant healed{};
  std::optional<Duration> took = {};  // absent if the next fault came first, or if the clients had stopped writing
  bool is_cut_short = false;          // The next fault, or the end of the workload, came in the middle of that outage.
};

struct RunAccount {
  std::vector<Leadership> leaders;   // a kill ends the leadership of its victim
  std::vector<FaultAccount> faults;  // in the order of fault_bands()
  std::vector<Outage> outages;       // the longest first
  RequestWait longest_write_wait;    // however short it was
  std::vector<Recovery> recoveries;
  // How long the last healing took, if the cluster was out when it began. The clients send nothing meanwhile.
  Duration unserved_healing{};

  [[nodiscard]] std::size_t leader_changes() const { return leaders.empty() ? 0 : leaders.size() - 1; }
  // The longest that overlaps that time, or null.
  [[nodiscard]] const Outage* write_outage_during(Instant from, Duration length) const;
};

RunAccount run_account(const History& history);

// The outages of the writes through each node that had any, the longest first.
std::map<std::string, std::vector<Outage>> outages_by_node(const History& history);

}  // namespace faultline::reports
