// --deterministic: the same run inside user-mode Linux, whose time, random numbers and scheduling follow from the seed.
// Main thread only.
#pragma once

#include <filesystem>
#include <map>
#include <string>
#include <vector>

#include <faultline/result.hpp>

#include "adapters/platform/progress.hpp"

namespace faultline::deterministic {

inline constexpr std::string_view usual_path = "/usr/sbin:/usr/bin:/sbin:/bin";

struct GuestRun {
  std::uint64_t seed = 0;
  std::string toml = {};                                     // the configuration that `faultline run` gets in the guest
  std::filesystem::path schedule = {};                       // a file that it names; empty: none
  std::vector<std::string> inputs = {};                      // programs and files that the run depends on
  std::string path{usual_path};                              // the guest's PATH
  std::map<std::string, std::filesystem::path> mounts = {};  // directories by role

  // Mounts the directory of an input at a path that depends only on `role`. Returns the file's path in the guest.
  std::filesystem::path mount(const std::string& role, const std::filesystem::path& file);
};

// Where the guest sees the directory of the running program.
std::filesystem::path harness_in_guest();

// Fills the run directory with all that the guest recorded. Returns, for RunInfo::versions, its `hash` and what that
// depends on. If the guest dies, the directory has its console.
// REQUIRES: the kernel is built.
Result<std::map<std::string, std::string>> run_in_guest(const GuestRun& run, const std::filesystem::path& directory,
                                                        Progress& console);

// The files of a run's hash that are missing in `recorded`, or differ there.
std::vector<std::string> changed_files(const std::filesystem::path& run, const std::filesystem::path& recorded);

// Boots the guest and starts this program in it. REQUIRES: the kernel is built.
Result<void> try_guest();

// A program that runs guests is also their first process, and then calls only guest_main().
bool is_guest_init(int argc, char** argv);
int guest_main();

}  // namespace faultline::deterministic
