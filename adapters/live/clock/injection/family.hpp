// TracedFamily: a daemon and its descendants under ptrace, with one table of clocks. See ClockTracer for what it is good for.
//
// One thread, the tracer, makes all calls that are not const. When that thread ends, the kernel kills what it traces.
#pragma once

#include <signal.h>
#include <sys/types.h>

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "patch.hpp"
#include "timers.hpp"
#include "waits.hpp"

namespace faultline::live::clock {

// Waits until a thread that the calling one traces has stopped or ended, and reaps nothing. Returns 0 or an errno.
int await_traced_event(siginfo_t& event);

class TracedFamily {
 public:
  explicit TracedFamily(pid_t daemon) : daemon_(daemon) {}

  // Traces the daemon, which has not executed its program yet.
  Result<void> trace_before_exec();
  // Patches a running process and traces it, unless it is traced already. An error: it is not patched.
  Result<void> add_running(pid_t pid);
  void note_unreached(pid_t pid, const Error& error);
  // Lets the thread of an event from await_traced_event() continue.
  void handle(const siginfo_t& event);

  Result<void> set(const ClockChange& change);
  void set_right();

  [[nodiscard]] bool has_executed() const { return has_executed_; }
  [[nodiscard]] bool has_daemon_ended() const { return has_daemon_ended_; }
  [[nodiscard]] bool has_patched_process() const;
  [[nodiscard]] const Table& table() const { return table_; }
  [[nodiscard]] ClockReads reads() const;
  [[nodiscard]] const std::vector<std::string>& unreached() const { return unreached_; }
  [[nodiscard]] const std::string& unadjusted_waits() const { return unadjusted_waits_; }

 private:
  // A call whose return the tracer awaits.
  struct PendingCall {
    AbsoluteWait wait;
    SystemCall original;        // as the thread made it
    std::uint64_t changes = 0;  // of the clocks, when the call began
  };
  struct Thread {
    std::shared_ptr<Pages> pages;  // null also while its parent has not reported its creation
    bool is_patched = true;
    bool has_own_program = false;  // so it inherits nothing from its parent
    bool has_stopped = false;      // since it was created
    bool may_wait = false;         // it has begun an absolute wait since the last change of the clocks
    pid_t process = 0;             // 0: not looked up yet
    std::optional<PendingCall> call;
  };

  Result<pid_t> seize_and_stop(pid_t pid, const std::shared_ptr<Pages>& pages);
  Result<void> filter_running(const Site& site, const std::shared_ptr<Pages>& pages);
  void handle_pending_events();
  void handle_end(pid_t tid);
  void handle_creation(pid_t parent);
  void handle_exec(pid_t pid);
  void patch_anew(pid_t pid);
  Result<void> patch_new_program(Borrowed& borrowed, Thread& thread);
  Result<void> adjust_wait(pid_t tid, Thread& thread);
  void finish_call(pid_t tid, Thread& thread);
  std::shared_ptr<Pages> share(PagesView view);
  void follow_change(const Table& next);
  void note_unadjusted(pid_t tid, const Result<void>& outcome);
  static pid_t process_of(pid_t tid, Thread& thread);

  const pid_t daemon_;
  Table table_;
  std::uint64_t changes_ = 0;
  std::map<pid_t, Thread> threads_;
  std::vector<std::shared_ptr<Pages>> all_pages_;
  ClockReads reads_of_ended_;
  Timerfds timerfds_;
  bool lacks_filter_ = false;  // the daemon gets it at its first exec, and all others inherit it
  bool has_executed_ = false, has_daemon_ended_ = false;
  std::vector<std::string> unreached_;
  std::string unadjusted_waits_;
};

}  // namespace faultline::live::clock
