// The ptrace side of the clock fault: stopping all threads of a process for a moment, and borrowing one to act on its behalf.
//
// ptrace belongs to threads: whoever seizes a thread must make all further calls about it. So each operation runs from seizing to
// detaching in one thread of its own (on_tracer_thread), whose end lets go of everything, stopped or not.
//
// Being killed here must not harm the target. The kernel then resumes what was stopped with the registers it has at that moment, so
// these are always safe to resume with: a borrowed thread stands at code that restores its signal mask and registers by itself. Nothing
// single-steps: a pending SIGTRAP would be delivered, and fatal, when its tracer dies; and forcing one resets a disposition of the target.
//
// Errors are of the environment: no permission, process gone, not stopping in time. Every wait is bounded.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <thread>

#include <faultline/result.hpp>
#include <faultline/time.hpp>

#include "registers.hpp"
#include "vdso.hpp"

namespace faultline::live::clock {

// Runs the work in a thread of its own, to its end.
template <class T>
Result<T> on_tracer_thread(const std::function<Result<T>()>& work) {
  std::optional<Result<T>> outcome;
  try {
    std::thread([&] { outcome = work(); }).join();
  } catch (const std::system_error& e) {
    return Error::environment(std::string("cannot start a thread: ") + e.what());
  }
  return *outcome;
}

// The system call ptrace: 0 is success.
long trace(int request, pid_t tid, std::uint64_t address = 0, std::uint64_t data = 0);
template <class T>
long trace_data(int request, pid_t tid, T& data, std::uint64_t address = 0) {
  return trace(request, tid, address, reinterpret_cast<std::uint64_t>(&data));
}

// Why seizing a process failed with this errno, and what would allow it.
Error denied(pid_t pid, int error);

// Words of a process of which this thread has stopped `tid`.
Result<std::uint64_t> peek(pid_t tid, std::uint64_t address);
Result<void> poke(pid_t tid, std::uint64_t address, std::uint64_t word);
// Writes whole words, from the first to the last, and fills up the last with zeros.
Result<void> poke_bytes(pid_t tid, std::uint64_t address, std::span<const std::byte> bytes);

// One thread, stopped, with all its signals held back, at code that lets it resume by itself. Destruction gives it back: it then continues
// exactly as if it had never been stopped.
class Borrowed {
 public:
  // A thread of the process, if possible one that sleeps in a system call.
  static Result<Borrowed> any_of(pid_t pid);
  // The process has not executed its program yet; `release` makes it do so and returns when it has. The thread stands at the first
  // instruction of the new image.
  static Result<Borrowed> at_exec(pid_t pid, const std::function<Result<void>()>& release);
  // A thread that this thread traces, and that is stopped at an event. It stays traced, and reports a PTRACE_EVENT_STOP
  // once it has been given back, which tells whether its process has been stopped meanwhile.
  static Result<Borrowed> traced(pid_t tid);
  ~Borrowed();
  Borrowed(Borrowed&& other) noexcept;
  Borrowed& operator=(Borrowed&&) = delete;

  [[nodiscard]] pid_t tid() const { return tid_; }
  [[nodiscard]] const ThreadState& state() const { return original_; }

  // Puts the smallest trampoline at `place`, which must be executable and unused, and the thread in it. Needed before call().
  Result<void> settle(std::uint64_t place);
  // Makes a system call: its result, negative errno included.
  Result<std::int64_t> call(const SystemCall& call);
  // Runs the thread with these registers until `done` says so, and stops it again. REQUIRES: it stays within `code`, which
  // resumes state() in the end. False: it came to that before it could be stopped, and may still need what it resumes from.
  Result<bool> run(const Registers& start, Range code, const std::function<bool()>& done, Duration limit);
  // Back to its own registers and signal mask, still stopped.
  Result<void> give_back();

 private:
  explicit Borrowed(pid_t tid) : tid_(tid) {}
  enum class From { running, stopped };
  Result<void> take(From from);
  Result<void> hold(From from, std::uint64_t signal = 0);
  Result<Registers> reveal_restart();
  Result<void> displace(const Registers& registers);

  pid_t tid_ = 0;  // 0: moved from, or let go
  ThreadState original_;
  std::uint64_t trampoline_ = 0;  // the address of its system call instruction
  bool displaced_ = false;        // its registers are not its own
  bool stays_traced_ = false;
};

// All threads of a process, stopped or asleep in the kernel and certain to stop before they run another instruction, none of them inside
// `avoid` or in a signal handler that would return there; an error if that does not come about. Destruction resumes them.
class Halt {
 public:
  static Result<Halt> all_of(pid_t pid, const Avoid& avoid);
  ~Halt() { release(); }
  Halt(Halt&& other) noexcept : threads_(std::move(other.threads_)), since_(other.since_) { other.threads_.clear(); }
  Halt& operator=(Halt&&) = delete;

  // One that is stopped, for peek and poke; there always is one.
  [[nodiscard]] pid_t tid() const;
  // Resumes everything; how long the first was stopped.
  Duration release();

 private:
  struct Thread {
    bool stopped = false;
    bool asleep = false;                // in the kernel, outside `avoid`
    std::uint64_t signal = 0;           // to be delivered when it resumes
    std::optional<std::uint64_t> mask;  // of its signals, while they are held back
  };
  Halt() = default;
  Result<bool> seize_new(pid_t pid);
  Result<void> wait_for_all(pid_t pid, const Avoid& avoid);
  Result<bool> drive_out(const Avoid& avoid);
  static void hold_signals_back(pid_t tid, Thread& thread);
  static void let_signals_in(pid_t tid, Thread& thread);

  std::map<pid_t, Thread> threads_;
  std::chrono::steady_clock::time_point since_{};
  Duration moment_ = std::chrono::microseconds(5);  // for which drive_out() lets threads run
};

}  // namespace faultline::live::clock
