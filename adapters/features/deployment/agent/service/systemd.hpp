// What systemd knows about a daemon: its unit, its log and how it ended. Each call is bounded.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include <faultline/live/leftovers.hpp>

#include "wire/daemon_exit.hpp"

namespace faultline::live::agent {

// One start of a service.
struct UnitInvocation {
  std::string unit, id;  // "etcd.service", and its InvocationID
};

// The last part of the process's cgroup, in the unified hierarchy or in systemd's own, if that names a service.
std::string service_of_process(pid_t pid);

// Returns the system service that runs this server and nothing else, or an empty one. A daemon that was started from cron
// or by a container runtime may be in a unit's cgroup too, but stopping that unit would hit other programs.
UnitInvocation invocation_of(pid_t server);

// The active units that systemd stops when this one's process dies, and does not start again (BindsTo).
std::vector<std::string> units_bound_to(const std::string& unit);

// Faults restart a unit more often than its start limit allows.
void reset_start_limit(const std::string& unit);

// Waits a moment for the journal. REQUIRES: the server has ended.
DaemonExit exit_of(const UnitInvocation& invocation);

// A shell command that prints what the unit has logged since that time. Given processes, it prints only their lines, and
// keeps following them.
std::string journal_command(const std::string& unit, std::chrono::system_clock::time_point since,
                            const std::vector<ProcessIdentity>& processes = {});

}  // namespace faultline::live::agent
