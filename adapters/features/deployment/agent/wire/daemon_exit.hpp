// How a daemon has ended that Faultline did not start, as its supervisor reports it.
#pragma once

#include <csignal>
#include <cstring>
#include <string>
#include <vector>

#include <faultline/live/daemon.hpp>

namespace faultline::live::agent {

struct DaemonExit {
  std::string how;           // as NodeDaemon::end(); empty if the supervisor does not say
  bool was_stopped = false;  // from outside, as by `systemctl restart` or a shutdown
};

inline constexpr const char* oom_event = "oom";

// It prints a line with the status whenever the container ends. `podman wait` would miss an exit that a restart follows.
// Docker also prints `oom_event` when the kernel kills one of its processes for lack of memory.
inline std::vector<std::string> exit_events_command(const std::string& runtime, const std::string& container) {
  const std::string own = "--filter=container=" + container;
  if (runtime == "podman") return {runtime, "events", own, "--filter=event=died", "--format={{.ContainerExitCode}}"};
  return {runtime,
          "events",
          own,
          "--filter=event=die",
          "--filter=event=oom",
          R"(--format={{if eq .Action "oom"}}oom{{else}}{{.Actor.Attributes.exitCode}}{{end}})"};
}

// A container runtime gives a fatal signal as 128 and its number. It stops a container with SIGTERM, at which a server
// may exit with 0, and then with SIGKILL.
inline DaemonExit exit_of_container(int status, bool is_out_of_memory) {
  const int signal = status - 128;
  // A container may outlive the kill of a child, and be stopped in order later.
  if (is_out_of_memory && status != 0 && signal != SIGTERM) return {end_by_signal(SIGKILL) + "(out of memory)"};
  if (status == 0 || signal == SIGTERM || signal == SIGKILL)
    return {"was stopped with its container (exit status " + std::to_string(status) + ")", true};
  if (signal > 0 && signal < NSIG) return {end_by_signal(signal) + "(" + ::strsignal(signal) + ")"};
  return {"exited with status " + std::to_string(status)};
}

}  // namespace faultline::live::agent
