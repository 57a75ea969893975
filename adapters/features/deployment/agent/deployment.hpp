// Deployment: a daemon that the user's own commands start and stop, found by its pid file or its command line.
//
// The start command ends once the daemon runs by itself; what it says goes to the log. Pid file and pattern only name candidates. The daemon is
// those that the start command has started or that listen on the node's ports, with their descendants; no other process is ever signalled.
// Without a stop command they get SIGTERM, and SIGKILL after the grace; without a kill command SIGKILL.
//
// A start command may wait for a quorum, as `systemctl start` does for a unit of Type=notify. So once the daemon is there,
// start() leaves the command running and returns: the nodes then start in parallel, and one can restart inside a partition.
//
// A daemon that ends by itself counts as down until start(), even if its supervisor has replaced it at once. If a systemd
// unit runs it, its lines of the journal go to the log, and if it is in a container, the lines of that.
//
// Thread rules: one owner. Every call is bounded: commands by a minute, waiting by 10 s.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <faultline/live/daemon.hpp>

#include "service/container.hpp"
#include "service/shell_command.hpp"
#include "service/systemd.hpp"

namespace faultline::live::agent {

inline constexpr const char* deployment_variable = "FAULTLINE_DEPLOYMENT";

struct DeploymentSpec {
  std::string start, stop, kill;  // for /bin/sh; the last two may be empty
  std::string pid_file, pattern;  // one of them; with neither, the first port names the candidates
  std::vector<Endpoint> ports;
  std::string mark;  // the value of deployment_variable in what `start` starts
};

class Deployment : public NodeDaemon {
 public:
  // The journal outlives it; without one it must not be paused.
  Deployment(DeploymentSpec deployment, DaemonSpec spec, Leftovers* journal);

  // `launch` is not used: the clocks of a daemon that somebody else starts are bent once it runs.
  Result<void> start(const Launch& launch) override;
  Result<void> kill() override;
  Result<void> pause() override;
  Result<void> resume() override;
  bool nudge(int signal) override { return !paused_ && signal_all(signal) == 0; }
  Result<void> stop(Duration grace) override;
  [[nodiscard]] State state() const override;
  [[nodiscard]] ProcessIdentity identity() const override;
  [[nodiscard]] std::string end() const override;
  [[nodiscard]] bool ended_unasked() const override;
  [[nodiscard]] const DaemonSpec& spec() const override { return spec_; }
  void set_spec(DaemonSpec spec) override { spec_ = std::move(spec); }
  [[nodiscard]] std::string log_tail(std::size_t lines) const override { return tail_of(spec_.log_file, lines); }

  // The daemon's processes now, the leader first.
  [[nodiscard]] std::vector<ProcessIdentity> find() const;
  // To be called often. What a supervisor starts while the daemon is to be dead is ended by the stop command, or else frozen until start().
  virtual void hold_down();
  // True while the daemon is starting, and pid file or pattern do not name it yet.
  [[nodiscard]] bool is_unidentified() const;
  // Empty unless a systemd service was seen to run the daemon.
  [[nodiscard]] const std::string& unit() const { return invocation_.unit; }
  // Empty unless it was seen in a container without such a service.
  [[nodiscard]] const std::optional<HostContainer>& container() const { return container_; }
  // Notices which process is the server, and whether it has ended. To be called before state() and end().
  void observe();

 protected:
  // Takes the processes that find() has last returned for a running daemon.
  void adopt();
  // Whether its supervisor was told to end it, or it ended while it was paused.
  [[nodiscard]] bool was_stopped_by_others() const { return unasked_exit_ && unasked_exit_->was_stopped; }

 private:
  [[nodiscard]] std::vector<pid_t> candidates() const;
  [[nodiscard]] bool listens(pid_t pid) const;
  void find_server();
  void follow_container();
  void finish_log();
  Result<void> launch();
  void tell_supervisor() const;
  [[nodiscard]] bool is_alive_now() const;
  Result<void> run(const std::string& command, const char* what) const;
  [[nodiscard]] Error command_error(const char* what, const std::string& why) const;
  Result<void> run_start_command();
  // Signals every process of it; 0 or the last errno.
  int signal_all(int number) const;
  Result<void> wait_until_gone(const std::vector<ProcessIdentity>& all, Duration limit) const;

  DeploymentSpec deployment_;
  DaemonSpec spec_;
  Leftovers* journal_;
  mutable ProcessIdentity leader_;
  bool asked_ = true;  // nothing runs, or it was stopped by us
  bool paused_ = false;
  bool is_killed_ = false;
  bool is_supervised_ = false;                  // it has come back by itself
  mutable std::vector<ProcessIdentity> found_;  // a daemon that shuts down has no ports any more
  std::vector<Leftovers::Id> pauses_;
  std::unique_ptr<ShellCommand> starting_;  // a start command that start() left running
  mutable Instant last_seen_starting_;
  ProcessIdentity server_;  // the process on the node's ports, once it was seen
  UnitInvocation invocation_;
  std::optional<DaemonExit> unasked_exit_;
  std::chrono::system_clock::time_point logged_until_ = std::chrono::system_clock::now();
  std::optional<HostContainer> container_;
  std::unique_ptr<ShellCommand> log_follower_, exit_follower_;
  std::optional<OomWatch> oom_watch_;  // of the container, as long as there is an exit follower
};

}  // namespace faultline::live::agent
