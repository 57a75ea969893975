// TerminalLoan: puts a command that prompts, such as sudo or ssh, into the terminal's foreground until the loan ends.
#pragma once

#include <fcntl.h>

#include <csignal>

#include "history/base/descriptor.hpp"

namespace faultline::runner {

class TerminalLoan {
 public:
  TerminalLoan() = default;
  TerminalLoan(const TerminalLoan&) = delete;
  TerminalLoan& operator=(const TerminalLoan&) = delete;
  ~TerminalLoan() {
    if (!is_lent_) return;
    ::tcsetpgrp(terminal_.get(), ::getpgrp());
    (void)std::signal(SIGTTOU, SIG_DFL);
  }

  // It is not if this process has no terminal, or is a background job.
  [[nodiscard]] bool is_possible() const { return is_lent_ || ::tcgetpgrp(terminal_.get()) == ::getpgrp(); }

  bool lend_to(pid_t group) {
    if (!is_possible()) return false;
    // Otherwise this process would be stopped when it takes the terminal back.
    (void)std::signal(SIGTTOU, SIG_IGN);
    is_lent_ = true;
    return ::tcsetpgrp(terminal_.get(), group) == 0 && ::kill(-group, SIGCONT) == 0;
  }

 private:
  Descriptor terminal_{::open("/dev/tty", O_RDWR | O_CLOEXEC)};
  bool is_lent_ = false;
};

}  // namespace faultline::runner
