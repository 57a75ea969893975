#include "family.hpp"

#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <set>
#include <thread>
#include <utility>

#include "adapters/live/clock/seccomp.hpp"
#include "segments.hpp"
#include "table.hpp"
#include "time_namespace.hpp"

namespace faultline::live::clock {
namespace {

constexpr std::uint64_t family_options = PTRACE_O_TRACESYSGOOD | PTRACE_O_TRACECLONE | PTRACE_O_TRACEFORK |
                                         PTRACE_O_TRACEVFORK | PTRACE_O_TRACEEXEC | PTRACE_O_TRACESECCOMP |
                                         PTRACE_O_EXITKILL;
// The children of this process's other threads are theirs to wait for.
constexpr int own_tracees = __WALL | __WNOTHREAD;
constexpr int any_event = WEXITED | WSTOPPED | WNOWAIT | own_tracees;

// The next event of a thread, with si_pid 0 if it has none. Nothing if this thread does not trace it.
std::optional<siginfo_t> peek_event(pid_t tid) {
  siginfo_t event{};
  if (::waitid(P_PID, static_cast<id_t>(tid), &event, any_event | WNOHANG) != 0) return std::nullopt;
  return event;
}

bool has_ended(pid_t tid) {
  const char state = thread_state(tid, tid);
  return state == 'Z' || state == 'X' || state == '?';
}

pid_t thread_in_event(pid_t tid) {
  unsigned long other = 0;
  trace_data(PTRACE_GETEVENTMSG, tid, other);
  return static_cast<pid_t>(other);
}

// A clock that is frozen is assumed to run, because a POSIX timer is not armed again when the clock changes.
std::int64_t deadline_for_kernel(const AbsoluteWait& wait, const Warp& warp, std::int64_t deadline, std::int64_t now) {
  if (wait.kind != AbsoluteWait::Kind::posix_timer || reached_at(warp, deadline, now) != never)
    return true_deadline(warp, deadline, now);
  return now + std::min(deadline - seen_at(warp, now), never - now);
}

// `pages` is null for a thread whose parent has not reported it yet.
std::int64_t namespace_offset(pid_t tid, const Pages* pages, clockid_t clock) {
  if (pages != nullptr) return pages->parameters.namespace_offsets.clocks[clock];
  const auto offsets = namespace_offsets_of(tid);
  return offsets ? offsets.value().clocks[clock] : 0;
}

}  // namespace

int await_traced_event(siginfo_t& event) { return ::waitid(P_ALL, 0, &event, any_event) == 0 ? 0 : errno; }

Result<void> TracedFamily::trace_before_exec() {
  if (trace(PTRACE_SEIZE, daemon_, 0, family_options) != 0) return denied(daemon_, errno);
  threads_[daemon_].is_patched = false;
  lacks_filter_ = true;
  return {};
}

Result<void> TracedFamily::add_running(pid_t pid) {
  handle_pending_events();
  if (peek_event(pid)) return {};
  auto patch = LastingPatch::of_running(pid);
  if (!patch) return patch.error();
  note_unadjusted(pid, filter_running(patch.value().site, share(std::move(patch.value().pages))));
  return {};
}

// A thread that is created unseen would get the filter without a tracer. So the threads are listed until all are
// stopped, or sleep in the kernel. Returns one that can be borrowed, or 0.
Result<pid_t> TracedFamily::seize_and_stop(pid_t pid, const std::shared_ptr<Pages>& pages) {
  const auto until = std::chrono::steady_clock::now() + std::chrono::seconds(5);
  std::set<pid_t> halted;
  pid_t borrowable = 0;
  Error failure = Error::environment("a thread of process " + std::to_string(pid) + " does not stop");
  for (; std::chrono::steady_clock::now() < until; std::this_thread::sleep_for(std::chrono::microseconds(100))) {
    bool is_complete = true;
    for (const pid_t tid : threads_of(pid)) {
      if (halted.contains(tid) || has_ended(tid)) continue;
      is_complete = false;
      if (trace(PTRACE_SEIZE, tid, 0, family_options) != 0 && trace(PTRACE_INTERRUPT, tid) != 0 &&
          !threads_.contains(tid)) {
        failure = denied(pid, EPERM);
        continue;
      }
      threads_.try_emplace(tid,
                           Thread{.pages = pages, .has_stopped = true, .may_wait = true, .process = pid, .call = {}});
      const auto event = peek_event(tid);
      const bool is_stopped = event && event->si_pid != 0 && event->si_code == CLD_TRAPPED;
      if (!is_stopped) trace(PTRACE_INTERRUPT, tid);
      if (is_stopped || thread_state(pid, tid) == 'D') halted.insert(tid);
      if (is_stopped && event->si_status >> 8 == PTRACE_EVENT_STOP) borrowable = tid;
    }
    if (is_complete) return borrowable;
  }
  return failure;
}

Result<void> TracedFamily::filter_running(const Site& site, const std::shared_ptr<Pages>& pages) {
  constexpr int attempts = 100;
  const pid_t pid = site.undo.pid;
  for (int attempt = 0; attempt < attempts && !threads_of(pid).empty(); ++attempt) {
    const auto tid = seize_and_stop(pid, pages);
    if (!tid) return tid.error();
    if (tid.value() == 0) {
      std::this_thread::sleep_for(std::chrono::milliseconds(10));
      handle_pending_events();
      continue;
    }
    auto borrowed = Borrowed::traced(tid.value());
    if (!borrowed) return borrowed.error();
    if (auto known = require_known_filters(tid.value()); !known) return known;
    if (has_pages(site.undo)) return install_wait_filter(borrowed.value(), site, *pages);
    return Error::environment("process " + std::to_string(pid) + " executed another program while it was patched");
  }
  return Error::environment("no thread of process " + std::to_string(pid) + " stops");
}

void TracedFamily::note_unreached(pid_t pid, const Error& error) {
  constexpr std::size_t most = 100;
  if (!has_ended(pid) && unreached_.size() < most) unreached_.push_back(error.message);
}

// A thread that is being killed fails every request, so the failure counts only if the thread outlives it.
void TracedFamily::note_unadjusted(pid_t tid, const Result<void>& outcome) {
  if (outcome || !unadjusted_waits_.empty()) return;
  const auto until = std::chrono::steady_clock::now() + std::chrono::seconds(1);
  while (thread_state(tid, tid) != 't' && !has_ended(tid) && std::chrono::steady_clock::now() < until)
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
  if (!has_ended(tid)) unadjusted_waits_ = outcome.error().message;
}

void TracedFamily::handle_pending_events() {
  constexpr int most = 1000;
  for (int i = 0; i < most && !has_daemon_ended_; ++i) {
    siginfo_t event{};
    if (::waitid(P_ALL, 0, &event, any_event | WNOHANG) != 0 || event.si_pid == 0) return;
    handle(event);
  }
}

void TracedFamily::handle(const siginfo_t& event) {
  const pid_t tid = event.si_pid;
  if (event.si_code != CLD_TRAPPED && event.si_code != CLD_STOPPED) return handle_end(tid);
  const int signal = event.si_status & 0xff;
  Thread& thread = threads_[tid];
  // The pages that such a child inherits have the offsets of its parent's namespace.
  const bool is_first_stop = !std::exchange(thread.has_stopped, true) && event.si_status >> 8 == PTRACE_EVENT_STOP;
  if (is_first_stop && has_left_parents_namespace(tid)) return patch_anew(tid);
  int request = PTRACE_CONT, delivered = 0;
  switch (event.si_status >> 8) {
    case PTRACE_EVENT_EXEC: return handle_exec(tid);
    case PTRACE_EVENT_CLONE:
    case PTRACE_EVENT_FORK:
    case PTRACE_EVENT_VFORK: handle_creation(tid); break;
    case PTRACE_EVENT_SECCOMP:
      note_unadjusted(tid, adjust_wait(tid, thread));
      if (thread.call) request = PTRACE_SYSCALL;
      break;
    case PTRACE_EVENT_STOP:
      // With another signal the process has been stopped, and stays so until SIGCONT.
      if (signal != SIGTRAP) request = PTRACE_LISTEN;
      break;
    default:
      if (signal == (SIGTRAP | 0x80)) {
        finish_call(tid, thread);
      } else {
        delivered = signal;
      }
  }
  trace(request, tid, 0, static_cast<std::uint64_t>(delivered));
}

// The daemon's status is for its owner. That of another process goes on to its parent.
void TracedFamily::handle_end(pid_t tid) {
  threads_.erase(tid);
  if (tid == daemon_) {
    has_daemon_ended_ = true;
    return;
  }
  siginfo_t ended{};
  ::waitid(P_PID, static_cast<id_t>(tid), &ended, WEXITED | WNOHANG | own_tracees);
}

// The child may have run, and even ended, before its parent reports it.
void TracedFamily::handle_creation(pid_t parent) {
  const pid_t tid = thread_in_event(parent);
  if (tid <= 0 || !peek_event(tid)) return;
  Thread& child = threads_[tid];
  if (child.has_own_program) return;
  child.pages = threads_[parent].pages;
  child.is_patched = threads_[parent].is_patched;
}

void TracedFamily::handle_exec(pid_t pid) {
  threads_.erase(thread_in_event(pid));  // The thread that executes a program takes the id of its process.
  patch_anew(pid);
  has_executed_ = true;
}

// REQUIRES: the process has one thread, which is stopped.
void TracedFamily::patch_anew(pid_t pid) {
  Thread& thread = threads_[pid];
  thread = {.pages = {}, .is_patched = false, .has_own_program = true, .has_stopped = true, .process = pid, .call = {}};
  auto borrowed = Borrowed::traced(pid);
  const auto patched = borrowed ? patch_new_program(borrowed.value(), thread) : borrowed.error();
  if (!patched) note_unreached(pid, patched.error());
}

Result<void> TracedFamily::patch_new_program(Borrowed& borrowed, Thread& thread) {
  const pid_t pid = borrowed.tid();
  if (auto known = require_known_filters(pid, pid == daemon_ && lacks_filter_ ? 0 : 1); !known) return known;
  const auto site = inspect(pid);
  if (!site) return site.error();
  auto view = map_pages(borrowed, site.value());
  if (!view) return view.error();
  thread.pages = share(std::move(view).value());
  if (auto put = put_in(pid, site.value().undo); !put) return put;
  thread.is_patched = true;
  if (!lacks_filter_) return {};
  const auto filtered = install_wait_filter(borrowed, site.value(), *thread.pages);
  note_unadjusted(pid, filtered);
  lacks_filter_ = !filtered || pid != daemon_;
  return {};
}

// Also unmaps the pages that no thread uses any longer.
std::shared_ptr<Pages> TracedFamily::share(PagesView view) {
  std::erase_if(all_pages_, [this](const std::shared_ptr<Pages>& pages) {
    if (pages.use_count() > 1) return false;
    reads_of_ended_.wall += reads_in(*pages).wall;
    reads_of_ended_.mono += reads_in(*pages).mono;
    return true;
  });
  publish(*view, table_);
  return all_pages_.emplace_back(std::move(view));
}

Result<void> TracedFamily::adjust_wait(pid_t tid, Thread& thread) {
  auto registers = thread.is_patched ? read_registers(tid) : std::nullopt;
  if (registers && continues_futex_wait(call_of(*registers)))
    registers = replace_call(tid, *registers, SYS_futex) ? read_registers(tid) : std::nullopt;
  if (!registers) return {};
  const SystemCall call = call_of(*registers);
  const auto wait = wait_of(tid, call);
  if (!wait) return {};
  const auto deadline = read_deadline(tid, call, *wait);
  if (!deadline) return deadline.error();
  // The thread's deadlines are in the time of its namespace, and all that follows is in the harness's.
  const std::int64_t offset = namespace_offset(tid, thread.pages.get(), wait->clock);
  std::int64_t asked = 0;
  if (!deadline.value() || __builtin_sub_overflow(*deadline.value(), offset, &asked)) return {};
  const std::int64_t now = read_clock(wait->clock);
  std::int64_t armed = deadline_for_kernel(*wait, table_.clocks[wait->clock], asked, now);
  if (armed == now && asked <= now) armed = asked;
  const bool is_sleep = wait->kind == AbsoluteWait::Kind::sleep;
  thread.may_wait = thread.may_wait || is_sleep;
  if (is_sleep && armed == asked) return {};
  if (wait->kind == AbsoluteWait::Kind::timerfd)
    timerfds_.note(process_of(tid, thread), static_cast<int>(call.arguments[0]), {.asked = asked, .armed = armed});
  thread.call = PendingCall{.wait = *wait, .original = call, .changes = changes_};
  return armed == asked ? Result<void>() : redirect_deadline(tid, *registers, *wait, armed + offset);
}

// A timer that was set while the clocks changed may have got its deadline by the old ones, so that call is repeated.
void TracedFamily::finish_call(pid_t tid, Thread& thread) {
  const auto call = std::exchange(thread.call, std::nullopt);
  const auto registers = call ? read_registers(tid) : std::nullopt;
  if (!registers) return;
  const std::size_t argument = call->wait.argument;
  if (call->wait.kind != AbsoluteWait::Kind::sleep && call->changes != changes_ && result_of(*registers) == 0) {
    write_registers(tid, with_call(rewound(*registers), call->original));
  } else {
    write_registers(tid, with_argument(*registers, argument, call->original.arguments[argument]));
  }
}

pid_t TracedFamily::process_of(pid_t tid, Thread& thread) {
  if (thread.process == 0) thread.process = std::atoi(status_field(tid, "Tgid").c_str());
  return thread.process;
}

Result<void> TracedFamily::set(const ClockChange& change) {
  std::vector<Pages*> all;
  for (const auto& pages : all_pages_) all.push_back(pages.get());
  const auto next = publish_change(all, table_, change);
  if (!next) return next.error();
  follow_change(next.value());
  return {};
}

void TracedFamily::set_right() {
  for (const auto& pages : all_pages_) publish(*pages, Table{});
  follow_change(Table{});
}

// The kernel repeats a wait that was interrupted, and the filter then stops it again.
void TracedFamily::follow_change(const Table& next) {
  const Table before = std::exchange(table_, next);
  ++changes_;
  if (has_daemon_ended_) return;
  std::set<pid_t> processes;
  for (auto& [tid, thread] : threads_) {
    if (std::exchange(thread.may_wait, false)) trace(PTRACE_INTERRUPT, tid);
    if (thread.is_patched && peek_event(tid)) processes.insert(process_of(tid, thread));
  }
  const auto followed = timerfds_.follow_change(processes, before, table_);
  if (!followed && unadjusted_waits_.empty()) unadjusted_waits_ = followed.error().message;
}

bool TracedFamily::has_patched_process() const {
  return std::ranges::any_of(threads_, [](const auto& entry) { return entry.second.is_patched; });
}

ClockReads TracedFamily::reads() const {
  ClockReads total = reads_of_ended_;
  for (const auto& pages : all_pages_) {
    const ClockReads own = reads_in(*pages);
    total.wall += own.wall;
    total.mono += own.mono;
  }
  return total;
}

}  // namespace faultline::live::clock
