// CoreDumps: gets the stack of a local daemon's crash from its core, and removes the core.
//
// A tracer would keep out the clock fault, debuggers and LeakSanitizer, so the daemon's own limit on cores is raised
// instead. That is done only while the kernel would write the core into the node's data directory, which is the run's to
// remove. No setting of the machine changes. One thread at a time.
//
// A daemon's working directory is checked when it becomes ready. One that leaves its data directory later may leave a
// core file behind in its new directory.
#pragma once

#include <sys/types.h>

#include <filesystem>
#include <set>
#include <string>
#include <vector>

#include <faultline/result.hpp>

namespace faultline::live {

// Whether this value of kernel.core_pattern puts a core into the working directory. The error says what would.
Result<void> check_core_pattern(std::string_view pattern);

class CoreDumps {
 public:
  explicit CoreDumps(const std::filesystem::path& data_directory);

  // The daemon serves, so its processes have chosen their working directories. Allows or forbids their cores.
  void became_ready(pid_t pid);
  // The process is about to execute the daemon, and is treated as its predecessor was.
  void launching(pid_t pid);
  // Returns the stack in the newest core, and removes all cores. The error says what would give a stack.
  Result<std::vector<std::string>> take_stack();

 private:
  [[nodiscard]] Result<void> check_directory(const std::filesystem::path& directory) const;
  [[nodiscard]] Result<void> allow(pid_t pid) const;
  [[nodiscard]] std::vector<std::filesystem::path> cores() const;
  void remove_cores() const;

  std::filesystem::path data_directory_;
  std::set<std::filesystem::path> directories_;  // in which its processes work, within the data directory
  Result<void> allowed_ = Error::environment("the daemon had never been ready", "run its command under gdb");
};

}  // namespace faultline::live
