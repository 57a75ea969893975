// What the host and the guest's first process agree on. The kernel's working directory has:
//
//   init         a link to this program
//   mounts/ROLE  a link to a directory that the guest sees at a fixed path
//   io/          the only directory that both write; /dev/io in the guest
#pragma once

#include <array>
#include <filesystem>
#include <string>

#include "adapters/run/results/stored_run.hpp"

namespace faultline::deterministic {

inline constexpr const char *init_argument = "guest-init", *harness_role = "harness";

// In io/.
inline constexpr const char* plan_file = "plan.json";  // {"mounts":[ROLE,…],"command":[…],"PATH":TEXT}
inline constexpr const char* console_file = "console.log";
inline constexpr const char* progress_file = "progress.json";
inline constexpr const char* ended_file = "ended";  // the command's wait status, written last
// Copied there from the run directory, in this order.
inline constexpr std::array results{"history.jsonl", "clock.json",     "nodes",
                                    "clients",       "landmarks.json", runner::verdict_file};

// A mounted directory keeps this many of its parents, each under the name `_`, so that paths like ../lib still work.
inline constexpr int mounted_parents = 3;

inline std::filesystem::path mount_point(const std::string& role, int depth = mounted_parents) {
  std::filesystem::path path = std::filesystem::path("/faultline") / role;
  for (; depth > 0; --depth) path /= "_";
  return path;
}

}  // namespace faultline::deterministic
