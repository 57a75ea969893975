// A child process, such as a run of a campaign: it may crash, swell or hang, and its parent goes on.
//
// A child has its own process group, so that Ctrl-C reaches it only through the parent, and is told when the parent dies, even of
// kill -9: a live run then ends in order (SIGTERM: its daemons, namespaces and rules go), a simulated one at once. Its stdout and stderr
// are files. One thread, the one that started it, must outlive it.
#pragma once

#include <faultline/result.hpp>
#include <faultline/time.hpp>

#include <sys/types.h>

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "adapters/platform/child_start.hpp"

namespace faultline::inline platform {

struct ChildEnd {
  int exit_code = 0;  // 128 + signal if one ended it
  int signal = 0;     // 0: it ended by itself
};

class Child {
 public:
  static Result<Child> start(const ChildCommand& command);
  Child(Child&& other) noexcept;
  Child& operator=(Child&& other) noexcept;
  Child(const Child&) = delete;
  Child& operator=(const Child&) = delete;
  // A child that still runs is killed and waited for.
  ~Child();

  [[nodiscard]] std::optional<ChildEnd> ended();  // does not wait
  void signal(int number) const;                  // to its whole group
  [[nodiscard]] pid_t pid() const { return pid_; }
  // Whether job control has stopped it since the last call, as it does when a background job prompts for a password.
  [[nodiscard]] bool awaits_terminal() const;
  [[nodiscard]] int watched() const {
    return pidfd_;
  }  // readable when it has ended; -1 if the kernel has no such thing

 private:
  Child(pid_t pid, int pidfd) : pid_(pid), pidfd_(pidfd) {}
  void drop();

  pid_t pid_ = -1;
  int pidfd_ = -1;
};

// Waits until one of them has ended, a signal came or the time is over.
void wait_for_any(const std::vector<const Child*>& children, Duration most);

// The program that runs now.
std::string own_program();

}  // namespace faultline::inline platform
