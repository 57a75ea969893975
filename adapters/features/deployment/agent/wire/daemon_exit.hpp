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

// It prints a line with the status whenever the container ends. `podman wait` would miss an exit that a restart follows.
inline std::vector<std::string> exit_events_command(const std::string& runtime, const std::string& container) {
  const bool is_podman = runtime == "podman";
  return {runtime, "events", "--filter=container=" + container,
          is_podman ? "--filter=event=died" : "--filter=event=die",
          is_podman ? "--format={{.ContainerExitCode}}" : "--format={{.Actor.Attributes.exitCode}}"};
}

// A container runtime gives a fatal signal as 128 and its number. It stops a container with SIGTERM, at which a server
// may exit with 0, and then with SIGKILL.
inline DaemonExit exit_of_container(int status, bool is_out_of_memory) {
  const int signal = status - 128;
  if (is_out_of_memory) return {end_by_signal(SIGKILL) + "(out of memory)"};
  if (status == 0 || signal == SIGTERM || signal == SIGKILL)
    return {"was stopped with its container (exit status " + std::to_string(status) + ")", true};
  if (signal > 0 && signal < NSIG) return {end_by_signal(signal) + "(" + ::strsignal(signal) + ")"};
  return {"exited with status " + std::to_string(status)};
}

}  // namespace faultline::live::agent
