// How much more memory this process may take, by everybody who limits it: the machine, each control group it is in, and
// the limits of the process itself (`ulimit -v`, `ulimit -d`).
#pragma once

#include <cstdint>
#include <filesystem>
#include <new>
#include <string_view>

namespace faultline::inline platform {

// UINT64_MAX: nothing limits it.
std::uint64_t memory_left();

// What the kernel says is available; UINT64_MAX where it does not say, as on macOS. `root` stands for the root folder, for tests.
std::uint64_t machine_leaves(const std::filesystem::path& root = "/");

// What the control groups of this process leave, of version 1 and 2, each with all groups above it. What they hold of
// files that can be read again counts as free.
std::uint64_t control_groups_leave(const std::filesystem::path& root = "/");

inline constexpr std::string_view out_of_memory = "the process ran out of memory";

// What `work` returns; or, if it is given no more memory and has let go of what it held, what `otherwise` does.
template <class Work, class Otherwise>
auto within_memory(Work work, Otherwise otherwise) -> decltype(work()) {
  try {
    return work();
  } catch (const std::bad_alloc&) {
  }
  return otherwise();
}

}  // namespace faultline::inline platform
