#include <faultline/live/clock_tracer.hpp>

#include <pthread.h>
#include <signal.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <condition_variable>
#include <mutex>
#include <set>
#include <system_error>
#include <thread>
#include <utility>

#include "family.hpp"
#include "segments.hpp"
#include "table.hpp"

namespace faultline::live {
namespace {

// Nothing but a signal interrupts waitid(). This one is ignored by default, so a handler changes nothing else.
constexpr int wake_signal = SIGURG;

void set_up_signals() {
  struct sigaction action{};
  action.sa_handler = [](int) {};
  ::sigaction(wake_signal, &action, nullptr);
  sigset_t others;
  ::sigfillset(&others);
  ::sigdelset(&others, wake_signal);
  // Each stop sends this thread a SIGCHLD. The kernel drops that only if the thread does not block it. Otherwise it would
  // go to another thread, and interrupt a system call there.
  ::sigdelset(&others, SIGCHLD);
  ::pthread_sigmask(SIG_SETMASK, &others, nullptr);
}

// LeakSanitizer traces its own process at the exit, and reports a fatal error if it cannot.
bool has_leak_sanitizer(pid_t pid) {
  const std::string names = clock::names_in_executable(pid);
  return names.find("__asan_init") != std::string::npos || names.find("__lsan_init") != std::string::npos;
}

}  // namespace

struct ClockTracer::Impl {
  explicit Impl(pid_t daemon) : family(daemon) {}
  ~Impl() {
    if (!thread.joinable()) return;
    run([this] { is_stopping = true; });
    thread.join();
  }

  // Starts the tracer's thread, and returns the outcome of its first task.
  Result<void> start(const std::function<Result<void>()>& first);
  // Runs the task in the tracer's thread, or in this one if that has ended.
  void run(const std::function<void()>& work);
  void serve();

  std::mutex mutex;  // guards all that follows
  std::condition_variable progressed;
  clock::TracedFamily family;
  std::function<void()> task;
  bool is_stopping = false, has_ended = false;
  std::thread thread;
};

Result<void> ClockTracer::Impl::start(const std::function<Result<void>()>& first) {
  Result<void> outcome;
  std::unique_lock lock(mutex);
  task = [&] { outcome = first(); };
  try {
    thread = std::thread([this] { serve(); });
  } catch (const std::system_error& e) {
    return Error::environment(std::string("cannot start a thread: ") + e.what());
  }
  progressed.wait(lock, [this] { return !task; });
  return outcome;
}

// The signal is sent again and again, because one that arrives just before waitid() does not interrupt it.
void ClockTracer::Impl::run(const std::function<void()>& work) {
  std::unique_lock lock(mutex);
  task = work;
  while (task && !has_ended) {
    ::pthread_kill(thread.native_handle(), wake_signal);
    progressed.wait_for(lock, std::chrono::milliseconds(1));
  }
  if (task) std::exchange(task, nullptr)();
}

void ClockTracer::Impl::serve() {
  set_up_signals();
  std::unique_lock lock(mutex);
  for (int error = 0; error != ECHILD && !family.has_daemon_ended();) {
    if (task) {
      std::exchange(task, nullptr)();
      progressed.notify_all();
    }
    if (is_stopping || family.has_daemon_ended()) break;
    lock.unlock();
    siginfo_t event{};
    error = clock::await_traced_event(event);
    lock.lock();
    if (error == 0) family.handle(event);
    progressed.notify_all();
  }
  has_ended = true;
  progressed.notify_all();
}

ClockTracer::ClockTracer(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
ClockTracer::~ClockTracer() = default;
ClockTracer::ClockTracer(ClockTracer&&) noexcept = default;
ClockTracer& ClockTracer::operator=(ClockTracer&&) noexcept = default;

Result<ClockTracer> ClockTracer::attach(pid_t daemon, const ListFamily& list_family) {
  if (auto works = clock_tracing_works(); !works) return works.error();
  for (const pid_t pid : list_family()) {
    if (has_leak_sanitizer(pid))
      return Error::environment("process " + std::to_string(pid) + " has LeakSanitizer, which fails under a tracer");
  }
  auto impl = std::make_unique<Impl>(daemon);
  clock::TracedFamily& family = impl->family;
  // A process may execute another program while it is being patched, so each gets a second attempt.
  const auto add = [&](pid_t pid) { return family.add_running(pid) ? Result<void>() : family.add_running(pid); };
  const auto started = impl->start([&]() -> Result<void> {
    if (auto added = add(daemon); !added) return added;
    // A process that is not traced yet may start further ones.
    constexpr int most_rounds = 5;
    std::set<pid_t> tried{daemon};
    for (std::size_t round = 0, known = 0; round < most_rounds && known < tried.size(); ++round) {
      known = tried.size();
      for (const pid_t pid : list_family()) {
        if (!tried.insert(pid).second) continue;
        if (const auto added = add(pid); !added) family.note_unreached(pid, added.error());
      }
    }
    return {};
  });
  if (!started) return started.error();
  return ClockTracer(std::move(impl));
}

Result<ClockTracer> ClockTracer::before_exec(pid_t daemon, const std::vector<ClockChange>& changes) {
  if (auto works = clock_tracing_works(); !works) return works.error();
  auto impl = std::make_unique<Impl>(daemon);
  const auto started = impl->start([&]() -> Result<void> {
    for (const ClockChange& change : changes) {
      if (auto set = impl->family.set(change); !set) return set;
    }
    return impl->family.trace_before_exec();
  });
  if (!started) return started.error();
  return ClockTracer(std::move(impl));
}

void ClockTracer::await_exec() {
  std::unique_lock lock(impl_->mutex);
  impl_->progressed.wait_for(lock, std::chrono::seconds(10),
                             [this] { return impl_->family.has_executed() || impl_->has_ended; });
}

Result<void> ClockTracer::set(const ClockChange& change) {
  Result<void> outcome;
  impl_->run([&] { outcome = impl_->family.set(change); });
  return outcome;
}

void ClockTracer::set_right() {
  impl_->run([this] { impl_->family.set_right(); });
}

Result<ClockSkew> ClockTracer::skew() const {
  const std::lock_guard lock(impl_->mutex);
  const clock::TracedFamily& family = impl_->family;
  if (!family.has_patched_process() && !family.unreached().empty())
    return Error::environment(family.unreached().back());
  const auto skew_of = [&](clockid_t id) {
    const std::int64_t now = clock::read_clock(id);
    return Duration(clock::seen_at(family.table().clocks[id], now) - now);
  };
  return ClockSkew{.wall = skew_of(CLOCK_REALTIME), .mono = skew_of(CLOCK_MONOTONIC)};
}

ClockReads ClockTracer::reads() const {
  const std::lock_guard lock(impl_->mutex);
  return impl_->family.reads();
}

Duration ClockTracer::settles_in() const {
  const std::lock_guard lock(impl_->mutex);
  return clock::time_to_settle(impl_->family.table());
}

std::vector<std::string> ClockTracer::unreached() const {
  const std::lock_guard lock(impl_->mutex);
  return impl_->family.unreached();
}

std::string ClockTracer::unadjusted_waits() const {
  const std::lock_guard lock(impl_->mutex);
  return impl_->family.unadjusted_waits();
}

Result<void> clock_tracing_works() {
  static const auto vdso = clock::find_vdso(::getpid());
  if (!vdso) return vdso.error();
  if (clock::is_user_mode_linux(vdso.value(), clock::native_instructions()))
    return Error::environment("nodes are not traced in a deterministic run");
  return {};
}

bool is_go_program(pid_t pid) { return clock::names_in_executable(pid).find(".go.buildinfo") != std::string::npos; }

}  // namespace faultline::live
