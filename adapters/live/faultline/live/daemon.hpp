// Daemon: one operating-system process of a system under test: started, paused, resumed, killed, stopped, and seen to be so.
//
// The child leads its own session and process group (the terminal's Ctrl-C never reaches it), appends stdout and stderr to the log
// file, may live in a network namespace, inherits no descriptor, and is killed by the kernel when the harness dies: the thread that
// forks it also waits for it, for as long as it lives, since the death signal fires when the forking *thread* ends. It executes the
// command only after its identity is in the leftovers journal. Signals go to the whole group and under a lock that reaping needs too, so
// they cannot hit a recycled pid; each effect is confirmed in /proc before the call returns. Every call is bounded (10 s).
//
// Thread rules: any thread; a lock inside.
#pragma once

#include <filesystem>
#include <memory>
#include <string>

#include <faultline/live/leftovers.hpp>
#include <faultline/live/machines.hpp>
#include <faultline/time.hpp>

namespace faultline::live {

// The start of a daemon's end() after a fatal signal, and all of it after an exit. Agents send end() as text, so its
// writers and its readers share these.
inline std::string end_by_signal(int number) { return "killed by signal " + std::to_string(number) + " "; }
inline std::string end_with_status(int status) { return "exited with status " + std::to_string(status); }

// The last lines of a file, at most `lines` and 4 KiB, control characters made harmless.
std::string tail_of(const std::filesystem::path& file, std::size_t lines);

// See NodeDaemon::read_log(); at most 256 KiB.
LogChunk lines_from(const std::filesystem::path& file, std::uint64_t offset, bool to_end);

// A daemon with this variable, whose value no other daemon has, may have children that leave its process group. Its signals go to its
// descendants as well, and to whatever has inherited the variable.
inline constexpr const char* family_variable = "FAULTLINE_DAEMON";

class Daemon final : public NodeDaemon {
 public:
  // `leftovers` may be null; otherwise it must outlive the daemon.
  Daemon(DaemonSpec spec, Leftovers* leftovers);
  ~Daemon() override;  // kills and reaps
  Daemon(const Daemon&) = delete;
  Daemon& operator=(const Daemon&) = delete;

  // Starts it once its ports are free. REQUIRES: state() is down. Errors: no such program, port taken, log not writable …
  Result<void> start(const Launch& launch = {}) override;
  // SIGKILL to the group; returns once it is reaped. No effect if down.
  Result<void> kill() override;
  // SIGSTOP to the group; returns once every thread of it is stopped. An error if down.
  Result<void> pause() override;
  // SIGCONT; returns once no thread is stopped. No effect unless paused.
  Result<void> resume() override;
  // SIGSTOP or SIGCONT to the group, without waiting; no effect unless it runs. For a duty cycle: whoever stops it so lets it go on so.
  bool nudge(int signal) override;
  // SIGCONT + SIGTERM, and SIGKILL after the grace; returns once it is reaped. No effect if down.
  Result<void> stop(Duration grace) override;

  [[nodiscard]] State state() const override;
  // The process that runs now, or ran last; pid 0 before the first start.
  [[nodiscard]] ProcessIdentity identity() const override;
  // How the last run ended: "exited with status 1", "killed by signal 9 (Killed)"; empty while it runs.
  [[nodiscard]] std::string end() const override;
  // Whether the last run ended without kill() or stop().
  [[nodiscard]] bool ended_unasked() const override;
  [[nodiscard]] const DaemonSpec& spec() const override;
  // For the next start. REQUIRES: state() is down.
  void set_spec(DaemonSpec spec) override;
  [[nodiscard]] std::string log_tail(std::size_t lines = 10) const override { return tail_of(spec_.log_file, lines); }
  [[nodiscard]] LogChunk read_log(std::uint64_t offset, bool to_end) const override {
    return lines_from(log_file_, offset, to_end);
  }

 private:
  struct Run;
  Result<void> finish_start(const Launch& launch);

  mutable std::mutex mutex_;
  DaemonSpec spec_;
  const std::filesystem::path log_file_ = spec_.log_file;  // read without the lock
  Leftovers* leftovers_;
  std::shared_ptr<Run> run_;
};

}  // namespace faultline::live
