// OomWatch tells whether the kernel has killed a container's process for lack of memory.
//
// A runtime forgets that when it restarts the container, and Podman has no event for it. The kernel's log keeps it. Only root
// can read that, and it says nothing about a container on another machine.
#pragma once

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <string>
#include <string_view>
#include <utility>

#include "history/base/descriptor.hpp"

namespace faultline::live::agent {

class OomWatch {
 public:
  // It watches from now on.
  OomWatch(std::string container_id, pid_t pid)
      : id_(std::move(container_id)),
        killing_("Killed process " + std::to_string(pid) + " "),
        log_(::open("/dev/kmsg", O_RDONLY | O_NONBLOCK | O_CLOEXEC)) {
    if (log_) ::lseek(log_.get(), 0, SEEK_END);
  }

  bool has_seen_kill() {
    std::array<char, 8192> record{};
    while (log_ && !has_seen_kill_) {
      const ssize_t size = ::read(log_.get(), record.data(), record.size());
      if (size < 0 && errno == EPIPE) continue;  // Older records were overwritten.
      if (size <= 0) break;
      const std::string_view line(record.data(), static_cast<std::size_t>(size));
      // The first names the victim's cgroup, but the kernel limits the rate of such lines.
      has_seen_kill_ = (line.contains("oom-kill:") && line.contains(id_)) || line.contains(killing_);
    }
    return has_seen_kill_;
  }

 private:
  std::string id_, killing_;
  Descriptor log_;
  bool has_seen_kill_ = false;
};

}  // namespace faultline::live::agent
