// The guard of an action: a process that performs one action and its undo, and that outlives Faultline.
//
// SIGTERM, which it also gets when Faultline dies, cuts the action short. No signal but SIGKILL keeps it from ending the
// action's processes and then performing the undo. For that one, the undo is also in the journal of leftovers.
#pragma once

#include "adapters/features/deployment/run/actions_file.hpp"
#include "shell.hpp"

namespace faultline::runner {

struct GuardedAction {
  ClusterAction action;
  std::string label;  // "pause on m1"
  Variables variables;
  std::vector<std::string> member_ports;  // see end_all_but_members()
  std::filesystem::path log;
  bool finishes_alone = false;  // the death of Faultline does not cut it short
};

// The exit code of a guard whose action may still be in force: its undo has failed, or it has none and was cut short.
inline constexpr int action_remains_exit = 2;

// The guard exits with 0, or writes to `error_file` what went wrong.
Result<Child> start_action_guard(const GuardedAction& guarded, const std::filesystem::path& error_file);
// The guard still performs the undo. It may be called repeatedly.
void cut_action_short(const Child& guard);

// For main(): performs the guard's work and returns its exit code, if this process was started as one.
std::optional<int> run_as_action_guard(int argc, char** argv);

}  // namespace faultline::runner
