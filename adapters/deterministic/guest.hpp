// --deterministic: the same run inside user-mode Linux, whose time, chance and scheduling follow from the seed. Main thread only.
#pragma once

#include <filesystem>
#include <map>
#include <string>
#include <vector>

#include <faultline/result.hpp>

#include "adapters/platform/progress.hpp"

namespace faultline::deterministic {

// Whether this machine can run the guest.
Result<void> can_be_deterministic();
// Where its kernel is, or will be once it is built.
std::filesystem::path kernel_path();
Result<void> build_kernel_once(Progress& console);

struct GuestRun {
  std::uint64_t seed = 0;
  std::string toml;                                    // the configuration that `faultline run` gets in the guest
  std::filesystem::path schedule = {};                 // a file that it names; empty: none
  std::vector<std::string> inputs = {};                // programs and files that the run depends on
  std::string path = "/usr/sbin:/usr/bin:/sbin:/bin";  // the guest's PATH
};

// Fills the run's folder with all that the guest recorded. Returns, for RunInfo::versions, its `hash` and what that depends on.
// REQUIRES: the kernel is built.
Result<std::map<std::string, std::string>> run_in_guest(const GuestRun& run, const std::filesystem::path& directory,
                                                        Progress& console);

}  // namespace faultline::deterministic
