// Settling: the operator's waits for a running cluster to serve its clients and to be quiet. They only pace the run; the
// findings come from its checks. see() and cancel() are for the run's thread, and the waits for one other.
#pragma once

#include <atomic>
#include <mutex>

#include "adapters/platform/system.hpp"
#include "deployment_config.hpp"
#include "restarts.hpp"
#include "workloads/recovery.hpp"

namespace faultline::runner {

class Settling {
 public:
  enum class Outcome : std::uint8_t { quiet, unrecovered, restless, crash_loop };

  // The references outlive it. `before` is what the cluster served before the run.
  Settling(const RunConfig& config, live::RunningTarget& target, Availability before);

  void see(const Event& event);
  // Takes one of WriteOnceKeys::take_changes(), in the thread of see().
  void see_write(const NodeName& node, const std::string& error, Instant now);
  // Ends all waits, as an interrupt does.
  void cancel() { is_cancelled_ = true; }

  // Time in which this process was stopped does not count towards the limit.
  bool wait_until(const std::function<bool()>& holds, Duration limit) const;
  bool pause(Duration time) const;
  // Waits until a write has succeeded, and every node has served a client, since the call.
  bool await_service();
  // Waits until the cluster is whole, and no member has failed a request, changed or been elected for `time`.
  Outcome await_quiet(Duration time, Duration limit);
  // Called when a strike has ended. A member that keeps stopping from now on ends await_quiet().
  void count_restarts();
  [[nodiscard]] std::optional<SystemEvent> crash_loop() const;
  // Whether some nodes have gone away and others not, the last of them at most `age` ago.
  [[nodiscard]] bool is_half_rolled(Duration age) const;
  // Returns whether the quiet that await_quiet() has just seen ends within `time`.
  bool await_disturbance(Duration time);
  // Whether every member that has an endpoint serves, and no voter is missing.
  [[nodiscard]] bool is_whole() const;
  // The same after asking the members, which takes a moment. It works also once the clients have stopped.
  [[nodiscard]] bool is_whole_now();
  // A member that does not serve, and why. Without a status, that is a node whose last request got no answer.
  [[nodiscard]] std::optional<std::string> absent_member() const;
  // The members that do not serve, except those that the recovery check will report.
  [[nodiscard]] std::vector<NodeName> unreported_absences() const;
  // Whether the node's last request found no server, as while a member shuts down.
  [[nodiscard]] bool refuses_connections(const NodeName& node) const;
  // The time since a client's write last succeeded.
  [[nodiscard]] Duration since_last_write() const;
  // How long its last wait for service took, if that was in vain.
  [[nodiscard]] Duration waited() const { return waited_; }

 private:
  void see_member(const Event& note);

  const RunConfig& config_;
  live::RunningTarget& target_;
  const std::vector<NodeName> nodes_;
  const bool must_all_serve_;
  const live::ClusterState first_;

  mutable std::mutex mutex_;  // guards the next six lines
  std::set<NodeName> served_, ever_served_, failing_, ever_away_;
  std::map<NodeName, std::string> unanswered_;  // with the error
  std::optional<Restarts> restarts_;
  Stopwatch since_last_went_away_, since_last_write_;
  bool has_written_ = false;
  std::uint64_t term_ = 0;

  std::atomic<bool> is_disturbed_ = false, is_cancelled_ = false;
  std::atomic<Duration> waited_{};
};

}  // namespace faultline::runner
