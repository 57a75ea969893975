// --deterministic: the same run inside user-mode Linux, whose time, chance and scheduling follow from the seed. Main thread only.
#pragma once

#include <filesystem>
#include <map>

#include "console.hpp"

namespace faultline::cli {

// Whether this machine can run the guest.
Result<void> can_be_deterministic();
// Where its kernel is, or will be once it is built.
std::filesystem::path kernel_path();
Result<void> build_kernel_once(Console& console);

// Bad input: what reaches out of the guest, or what its kernel lacks. REQUIRES: settle_target() succeeded.
Result<void> refuse_outside_guest(const Settings& settings);
// Fills the run's folder with all that the guest recorded. Returns, for RunInfo::versions, its `hash` and what that depends on.
// REQUIRES: the kernel is built.
Result<std::map<std::string, std::string>> run_in_guest(Settings settings, const std::filesystem::path& directory,
                                                        Console& console);

// Runs it again, and compares. The exit code.
int replay_exactly(Settings settings, const std::filesystem::path& recorded, Console& console);
// Faults, changes of term and the operations of the first anomaly, as numbered sentences.
std::vector<std::string> story_of_run(const History& history, const Verdict& verdict);

}  // namespace faultline::cli
