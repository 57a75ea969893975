// What Docker or Podman on this host knows about a daemon in one of its containers. Each call is bounded.
#pragma once

#include <chrono>
#include <filesystem>
#include <optional>
#include <string>

#include "wire/daemon_exit.hpp"
#include "wire/oom_watch.hpp"

namespace faultline::live::agent {

struct HostContainer {
  std::string runtime;  // "docker" or "podman"
  std::string id, name;
  bool has_restart_policy = false;

  // Shell commands. The first prints the container's log from that time on, and the second its status when it ends.
  [[nodiscard]] std::string log_command(std::chrono::system_clock::time_point since) const;
  [[nodiscard]] std::string exit_command() const;
  // The service that runs the runtime's client for it in the foreground; empty if there is none.
  [[nodiscard]] std::string running_unit() const;
};

std::optional<HostContainer> container_of(pid_t server);

// Waits a moment for the runtime. REQUIRES: the file gets the output of an exit_command(), and the server has ended.
DaemonExit exit_written_to(const std::filesystem::path& file, OomWatch& oom_watch);

}  // namespace faultline::live::agent
