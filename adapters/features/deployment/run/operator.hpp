// Operator: performs the user's command, actions or faults on a running cluster, and decides when the workload ends.
//
// It strikes only while the run can still pass, and the workload goes on until the cluster is quiet again, so that the
// history has the whole outage. A command or action is a mark on the timeline. No finding ends a command: half an upgrade would be
// worse than a late verdict. It has a thread of its own; all public functions are for the run's thread.
#pragma once

#include <atomic>
#include <condition_variable>
#include <mutex>
#include <thread>

#include "adapters/platform/progress.hpp"
#include "adapters/platform/system.hpp"
#include "commands/action_guard.hpp"
#include "deployment_record.hpp"
#include "faults/host_survey.hpp"
#include "keys/strike_lock.hpp"
#include "settling.hpp"

namespace faultline::runner {

// Each is null if the target cannot support it.
struct SideKeys {
  std::unique_ptr<StrikeLock> lock;
  std::unique_ptr<WriteOnceKeys> written_once;
};

class Operator {
 public:
  // The references outlive it. `before` is what the cluster served before the run. `wake` has the run call take_notes()
  // soon; it is used only before finish() returns.
  Operator(const RunConfig& config, live::RunningTarget& target, const SideKeys& keys, Availability before,
           const std::filesystem::path& directory, std::function<void()> wake);
  ~Operator() { strike_no_more(); }
  Operator(const Operator&) = delete;
  Operator& operator=(const Operator&) = delete;

  // Takes every event of the history.
  void see(const Event& event);
  void see_write(const NodeName& node, const std::string& error, Instant now) { settling_.see_write(node, error, now); }
  // Prints the new output of commands, and returns the new marks and notes of faults.
  std::vector<Event> take_notes(Progress& console);
  // What the agents on the members' hosts have seen; see Target::take_events().
  std::vector<SystemEvent> take_events(Instant now);
  void strike_no_more() { is_ending_ = true; }
  [[nodiscard]] bool is_done() const { return is_done_; }
  // While this holds, a line of progress could overwrite a prompt of the command.
  [[nodiscard]] bool shares_terminal() const { return shares_terminal_; }
  [[nodiscard]] bool has_unfinished_strike() const { return has_unfinished_strike_; }
  // How long its last wait for the cluster took, if that was in vain.
  [[nodiscard]] Duration waited() const { return settling_.waited(); }

  // Waits for a command that still runs, and for an undo.
  OperatorRecord finish(Progress& console);
  // Returns the stall with what the `logs` command shows of its first node. REQUIRES: it has finished.
  [[nodiscard]] std::optional<SystemEvent> with_log(SystemEvent stall) const;

 private:
  using Members = std::vector<live::RunningMember>;

  void work();
  void note_strike();
  void print_lines(Progress& console);
  void mark(const std::string& text);
  void print(std::string line);
  std::optional<ChildEnd> follow(Child& child);
  [[nodiscard]] std::vector<std::string> member_ports() const;
  [[nodiscard]] bool is_ending() const;
  [[nodiscard]] Error degraded(const std::string& reason) const;
  Result<void> await_first_service();
  Result<void> compare_members(const std::string& moment);
  Result<void> check_that_it_can_pass(const std::string& moment);
  Result<void> await_lock();
  Result<void> check_that_it_may_strike();
  bool await_quiet(Duration time, Duration time_left);
  bool await_quiet_after_strike();

  void run_command();
  Result<void> execute_command();
  bool may_cut_now(std::optional<Stopwatch>& overtime);
  void watch_after_command(bool has_succeeded);
  void await_background_processes();

  void run_actions_or_faults();
  Result<void> take_turns();
  bool perform_and_watch(const ClusterAction& action, TestGoal& goal);
  Result<void> await_health();
  Result<void> await_healthy_members();
  Result<void> identify_members();
  Result<void> retry(const std::function<Result<void>()>& attempt);
  [[nodiscard]] Variables variables_for(const live::RunningMember* victim) const;
  Result<void> perform(const ClusterAction& action);
  Result<void> execute_guarded(const GuardedAction& guarded);
  const History& history_so_far();

  // faults/operator_faults.cpp
  Result<void> inject_faults();
  Result<void> open_hosts();
  Result<void> play_rounds();
  Result<FaultRound> prepare_round(std::size_t number);
  void close_hosts();
  void record(Event note);

  const RunConfig& config_;
  live::RunningTarget& target_;
  const SideKeys& keys_;
  const std::filesystem::path directory_;
  const std::function<void()> wake_;
  Settling settling_;
  // These belong to its thread.
  CommandLog log_;
  std::string last_line_;  // of the current command, behind a colon
  pid_t command_group_ = 0;
  Rng rng_;
  Members members_;
  History history_;
  OperatorRecord record_;

  std::mutex mutex_;  // guards the next three lines
  std::vector<Event> unread_, notes_;
  std::vector<std::string> lines_;
  std::unique_ptr<live::remote::MemberHosts> hosts_;  // Its thread sets this once, and reads it without the lock.
  std::condition_variable notes_taken_;

  std::atomic<bool> is_ending_ = false, is_done_ = false, shares_terminal_ = false, has_unfinished_strike_ = false;
  std::atomic<bool> needs_history_, have_clients_stopped_ = false;
  std::jthread thread_;
};

}  // namespace faultline::runner
