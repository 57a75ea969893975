// FaultState follows the notes of a run, and says what the system owes under the faults of the moment. Pure; one thread.
//
// It demands only what every correct Raft does. A majority owes a failover if its nodes hear each other in both
// directions and the others in neither, since a one-way link can keep a useless leader in office. An excuse ends with
// its fault, except where a fault may leave something behind that no note shows.
//
// After a fault, the limit of the next failover starts only once the nodes have had time to recover: for as long again
// as the fault lasted, and at least for that limit. A node that has restarted gets that limit from its first answer,
// but no more than the limit of a recovery in all. A passed audit ends all of these allowances but the first.
//
// A fault gets no allowance for a delay that it cannot explain. One that had no effect leaves none behind, and neither
// does a change of the wall clock. A slight drift only lengthens the limit by its own share.
#pragma once

#include "expectation.hpp"
#include "history/notes/fault_record.hpp"

namespace faultline::service {

// The user's limits.
struct Limits {
  Duration recovery = std::chrono::seconds(30);
  std::optional<Duration> failover = {};
  std::optional<Duration> outage = {};
};

// The limit of a failover that is not promised. A longer one is reported, and is no finding.
inline constexpr Duration notable_outage = std::chrono::seconds(5);

class FaultState {
 public:
  FaultState(NodeNames nodes, const Limits& limits) : nodes_(std::move(nodes)), limits_(limits) {}

  // Each of these three returns whether duty() may have changed.
  bool see_note(const Event& note);
  bool see_process(const std::string& node, bool is_up, Instant now);
  // The node has served a request or answered the status probe, so it has finished starting.
  bool see_answer(const std::string& node, Instant now);
  // All nodes have been seen to be level, and to serve.
  void see_passed_audit();
  // See ServiceWatch::assume_raft().
  void assume_raft(Duration failover_limit);

  [[nodiscard]] Duty duty() const;
  // A node whose files were damaged may refuse to run or to serve.
  [[nodiscard]] const std::set<std::string>& damaged() const { return damaged_; }

 private:
  struct ActiveFault {
    FaultKind kind = FaultKind::other;
    Value asked, decision;
    Instant began;
    Value resolved = {};  // null until its start has completed
    bool has_failed = false, is_stopping = false;
  };
  // How long a node is given after its last fault.
  struct Grace {
    Instant links_until = {}, catch_up_until = {};
    bool is_starting = false;
    bool may_have_stuck_timer = false;  // It was set by a wrong clock, and is stuck until a restart or an audit.
  };

  void see_start(const Event& note, FaultKind kind);
  void see_stop(const Event& note, FaultKind kind);
  void see_healing(const Event& note);
  void see_aftermath(const Value& fault, FaultKind kind, Instant now);
  void grant_grace(const ActiveFault& fault, const Value& report, Instant now);
  void note_restart(const std::string& node, Instant now);
  [[nodiscard]] Duration failover_limit() const { return limits_.failover.value_or(notable_outage); }
  [[nodiscard]] bool is_completed_upgrade(const ActiveFault& fault) const;
  [[nodiscard]] NodeNames untouched_majority() const;
  [[nodiscard]] Duration drift_within(Duration limit) const;

  NodeNames nodes_;
  Limits limits_;
  std::vector<ActiveFault> active_;
  std::set<std::string> down_, damaged_;
  std::map<std::string, Grace> graces_;
  Instant clocks_right_at_ = {};
  bool is_raft_ = false, is_failover_limit_assumed_ = false;
  bool has_finding_ = false;
  bool has_unhealed_fault_ = false;  // until the final healing
  bool may_lack_failover_ = false;   // until an audit has passed
};

}  // namespace faultline::service
