// Supervisor: watches the daemons of a Cluster during a run. It records exits, fatal log lines, assertions and status
// samples as SystemEvents, and restarts what has crashed. Private to adapters/live.
//
// Thread rules: take(), harness_error(), leads(), views(), request_status() and known_leaders() from any thread; everything else under the cluster's lock, which the
// supervisor's own thread takes whenever it is free. Times are those of steady_now().
#pragma once

#include <future>
#include <set>

#include <faultline/system_event.hpp>

#include "cluster/cluster.hpp"
#include "diagnosis/core_dumps.hpp"
#include "diagnosis/equal_stacks.hpp"
#include "log_follower.hpp"
#include "log_watch.hpp"
#include "replicas/replicas.hpp"
#include "status_watch.hpp"

namespace faultline::live {

// Whether a daemon's end or its last words show a segmentation fault, a corrupted heap, or a sanitizer's report.
// A fault within the handler of an abort is none. `stack` is that of the crash, if it is known.
bool is_memory_error(const std::string& end, const LogExcerpt& words, const std::vector<std::string>& stack);

class NodeWait;

class Supervisor {
 public:
  Supervisor(Cluster& cluster, Duration recovery_limit) : cluster_(cluster), recovery_limit_(recovery_limit) {}

  // REQUIRES: the cluster's nodes are made, and none has been started.
  void follow_logs();
  // REQUIRES: all members are ready.
  void begin();
  // Before the daemons are stopped for good.
  void end();

  // Reports the log lines and assertions that decisions on the board wait for.
  void watch_logs(const std::shared_ptr<EventBoard>& board);

  // Records what has happened to the node until now, with the excuses that hold now. The log of a running daemon is
  // searched to its end only at the last look before the verdict, since that may take long.
  void observe(std::size_t node, bool is_last_look = false);
  void before_start(std::size_t node);
  // Tells the daemon that is about to start where its assertions go.
  void direct_assertions(std::size_t node, DaemonSpec& spec);
  // These two make a crash of that daemon leave a stack.
  void ask_for_backtraces(DaemonSpec& spec) const;
  NodeDaemon::Launch with_core_dumps(std::size_t node, NodeDaemon::Launch launch);
  void started(std::size_t node);
  void became_ready(std::size_t node);
  // What the daemon does from now until its next start is no finding: it is being stopped, or leaves the cluster.
  void dismiss(std::size_t node);

  // The node is a member after all: what its daemon does counts again.
  void readmit(std::size_t node) { nodes_[node].is_dismissed = false; }
  // With all faults healed, the node did not come back. `excuse`: empty if that is a finding.
  void record_restart_failure(std::size_t node, std::string how, std::string excuse, bool hangs = false);
  [[nodiscard]] bool is_excused(std::size_t node) const { return !excuse_of(node).empty(); }
  // The system did not take the node in again. Its description may be at fault, so the run is undecided.
  void record_absent_member(std::size_t node, const std::string& refusal);
  // The system refuses both to remove the node and to add it, with these answers.
  void record_frozen_membership(std::size_t node, const std::string& to_removal, const std::string& to_addition);

  // With all faults healed: starts the members that are down and waits until they are ready. Records those that do not
  // come back, and returns those of them that are down. The error is the harness's.
  Result<Indices> bring_back_members();

  // See LocalCluster::await_replicas(). A follower that stays behind, or differs from the leader, is recorded.
  Value await_replicas();
  // How the node's daemon last ended without being asked to. Empty if it never has.
  [[nodiscard]] const std::string& last_end(std::size_t node) const { return nodes_[node].last_exit.what; }
  // By its last status sample.
  [[nodiscard]] std::optional<std::int64_t> progress_of(std::size_t node) const;
  // A leader may use a member change before it is committed. So members may differ until it commits a later entry.
  void note_unconfirmed_change();

  // See Target::check_final_state().
  Result<void> check_final_state(const std::function<bool()>& is_stopping);
  // See Target::examine_stuck_nodes(). Only the first call collects stacks.
  void examine_stuck_nodes(std::vector<SystemEvent> failures, const std::function<bool()>& is_stopping);
  // The files of assertions on other machines are read only then.
  void fetch_assertions();

  // By the last status in its log.
  [[nodiscard]] bool leads(std::size_t node) const { return status_ && status_->leads(node); }
  [[nodiscard]] std::vector<NodeView> views() const { return status_ ? status_->views() : std::vector<NodeView>(); }
  [[nodiscard]] std::vector<NodeName> known_leaders() const;
  void request_status(std::size_t node) {
    if (status_) status_->request(node);
  }
  std::vector<SystemEvent> take();
  // A daemon has ended for a reason that is not the system's: a full disk, a port in use, no memory.
  [[nodiscard]] std::optional<Error> harness_error() const;

 private:
  static constexpr unsigned most_failed_starts = 2;  // in a row
  static constexpr const char* failing_disk_excuse = "its disk was made to fail";

  struct Watched {
    std::unique_ptr<LogFollower> log;
    bool is_dismissed = true, is_ready = false, has_exited = false, has_joined = false;
    unsigned starts = 0, failed_starts = 0, restarts = 0;
    Instant restart_at = no_time;
    Instant started_in_past_at = no_time;   // of this start, if its wall clock was set back then
    std::future<unsigned> readiness = {};   // the start that was seen to be ready; 0: not yet
    std::filesystem::path assertions = {};  // of this start; empty: it has none
    std::uint64_t assertions_read = 0;
    std::unique_ptr<CoreDumps> cores = {};  // null unless it runs on this machine
    std::uint64_t log_start = 0;            // the offset at which the log of its current process begins
    Instant seen_running = {};
    SystemEvent last_exit = {};
    unsigned exits_since_healing = 0;
    bool awaits_restart = false;     // it has logged that it has turned itself off
    bool awaits_right_time = false;  // it has refused to start in the past
  };

  // What disk faults have done to a node since it was last healed.
  struct DiskHarm {
    bool was_damaged = false, has_dropped_pages = false;
    std::uint64_t failed_calls = 0, failed_calls_at_healing = 0, failed_calls_at_start = 0;

    [[nodiscard]] bool has_failed_since_healing() const { return failed_calls > failed_calls_at_healing; }
    [[nodiscard]] bool has_failed_in_this_process() const { return failed_calls > failed_calls_at_start; }
  };

  void watch(const std::stop_token& stop);
  void look_after(std::size_t node);
  void record_fatal_lines(std::size_t node, Instant until);
  void stop_if_turned_off(std::size_t node);
  void record_exit(std::size_t node);
  void read_assertions(std::size_t node, bool has_ended);
  void record_assertion(std::size_t node, std::string_view line);  // every line of a log or of assertions; any thread
  void tell_status_watch(std::size_t node);
  void compare_replicas(const std::function<bool()>& is_stopping);
  // The evidence for a property of the replicas.
  void record_agreement(const char* property, std::vector<std::string> nodes, const NodeWait& wait);
  ReplicaComparison::Answers ask_replicas(const Indices& which, bool wants_digest);
  [[nodiscard]] bool is_lag_of_damaged_nodes(const SystemEvent& failure) const;
  [[nodiscard]] Indices replicas_to_await() const;
  [[nodiscard]] bool are_local() const { return cluster_.machines->can(Ability::open_logs, {}).ok(); }
  void record(SystemEvent event);
  void blame_harness(Error error);
  // Not empty: a call of its current process has really failed, or a file of it was damaged.
  [[nodiscard]] std::string excuse_of(std::size_t node) const;
  // The same by what was last noted of the cluster, for the threads of the logs.
  [[nodiscard]] std::string noted_excuse_of(std::size_t node) const;
  [[nodiscard]] DiskHarm harm_to(std::size_t node) const;
  void note_new_process(std::size_t node);
  [[nodiscard]] bool has_failing_disk(std::size_t node) const;
  void note_disk_faults(std::size_t node) const;
  [[nodiscard]] bool is_clock_set_back(std::size_t node) const;
  // Whether a failure now may be its refusal to start at a time before that of its data.
  [[nodiscard]] bool refuses_past(std::size_t node) const;
  // The excuse for an exit or a fatal line. `end` is how the daemon ended, or empty.
  [[nodiscard]] std::string excuse_for(std::size_t node, const std::string& end, const LogExcerpt& words,
                                       const std::vector<std::string>& stack = {}) const;
  [[nodiscard]] std::optional<Error> harness_cause(std::size_t node, const LogExcerpt& words);
  bool is_short_of_memory();
  [[nodiscard]] bool is_joining(std::size_t node) const;
  [[nodiscard]] bool is_dumping(std::size_t node) const;

  [[nodiscard]] std::vector<NodeName> node_names() const;
  [[nodiscard]] SystemEvent with_diagnosis(SystemEvent event, CrashEvidence evidence) const;
  SystemEvent diagnose_exit(std::size_t node, SystemEvent exit);
  SystemEvent with_stall_cause(SystemEvent stall, const std::function<bool()>& is_stopping = {});
  std::string describe_dead_threads(bool includes_earlier_processes, const std::function<bool()>& is_stopping);
  Result<std::vector<std::string>> ask_for_stacks(std::size_t node, const std::function<bool()>& is_stopping);
  std::vector<std::string> stacks_of(std::size_t node, EqualStacks& equal, const std::function<bool()>& is_stopping);

  void count_exit_after_healing(std::size_t node);
  Result<Indices> start_members_that_are_down();
  void record_unready(const Indices& unready, const std::vector<std::string>& answers);

  Cluster& cluster_;
  const Duration recovery_limit_;
  LogWatch log_watch_;  // the log followers call these two
  std::unique_ptr<StatusWatch> status_;
  std::vector<Watched> nodes_;
  std::optional<std::uint64_t> oom_kills_;
  Instant last_oom_kill_ = no_time;
  Instant healthy_until_ = {};  // when the cluster was last seen before its first fault
  Instant healed_at_ = {};
  std::vector<SystemEvent> of_members_;  // found while healing, and recorded by check_final_state()
  bool has_had_fault_ = false, has_examined_ = false;
  bool is_healed_ = false;          // the members were brought back, and no fault has begun since
  bool has_diverged_ = false;       // await_replicas() has recorded a finding
  std::optional<SystemEvent> lag_;  // found by it or by compare_replicas(), and not examined yet
  mutable std::mutex mutex_;        // guards the next four
  std::vector<SystemEvent> events_;
  std::optional<Error> harness_error_;
  std::set<std::tuple<SystemEvent::Kind, std::string, std::string>> seen_assertions_;  // with their name and excuse
  mutable std::vector<DiskHarm> harm_;                                                 // by node
  std::jthread thread_;
};

}  // namespace faultline::live
