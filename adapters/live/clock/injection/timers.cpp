#include "timers.hpp"

#include <sys/syscall.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "process.hpp"
#include "segments.hpp"
#include "table.hpp"

namespace faultline::live::clock {
namespace {

// The number after the first such label; -1 if there is none.
int number_after(const std::string& text, std::string_view label, std::size_t from = 0) {
  const std::size_t at = text.find(label, from);
  return at == std::string::npos ? -1 : static_cast<int>(std::strtol(text.c_str() + at + label.size(), nullptr, 0));
}

std::string descriptor_info(pid_t pid, int descriptor) {
  return read_proc(proc_path(pid, "fdinfo/" + std::to_string(descriptor)));
}

std::vector<int> timerfds_of(pid_t pid) {
  std::vector<int> descriptors;
  for (const OpenFile& file : files_open_in(pid)) {
    if (file.target == "anon_inode:[timerfd]") descriptors.push_back(file.descriptor);
  }
  return descriptors;
}

// The true time at which a timer expires lies in this range, as the clock was read before and after the timer.
struct Expiry {
  std::int64_t earliest = 0, latest = 0;

  [[nodiscard]] bool overlaps(const Expiry& other) const {
    return earliest <= other.latest && other.earliest <= latest;
  }
};

// Nothing if the timer was not running.
std::optional<Expiry> expiry_of(clockid_t clock, std::int64_t before, const timespec& left) {
  constexpr std::int64_t longest_seconds = std::chrono::seconds(std::chrono::years(150)).count();
  if ((left.tv_sec == 0 && left.tv_nsec == 0) || left.tv_sec > longest_seconds) return std::nullopt;
  const std::int64_t nanoseconds = left.tv_sec * nanoseconds_per_second + left.tv_nsec;
  return Expiry{.earliest = before + nanoseconds, .latest = read_clock(clock) + nanoseconds};
}

// A timerfd of another process that waits for an absolute time.
struct RunningTimer {
  std::pair<pid_t, int> place;
  Descriptor copy;
  clockid_t clock = 0;
  int flags = 0;
  timespec interval{};
  Expiry expiry;
};

Result<void> add_running_timers(pid_t pid, std::vector<RunningTimer>& timers) {
  for (const int descriptor : timerfds_of(pid)) {
    const std::string info = descriptor_info(pid, descriptor);
    const int clock = number_after(info, "clockid:"), flags = number_after(info, "settime flags:");
    if (clock < 0 || clock >= clock_count || flags < 0 || (flags & TFD_TIMER_ABSTIME) == 0) continue;
    const Descriptor process(static_cast<int>(::syscall(SYS_pidfd_open, pid, 0)));
    Descriptor copy(process ? static_cast<int>(::syscall(SYS_pidfd_getfd, process.get(), descriptor, 0)) : -1);
    if (!copy && errno != ESRCH && errno != EBADF)
      return Error::environment("cannot reach a timerfd of process " + std::to_string(pid) + ": " +
                                errno_message(errno));
    itimerspec state{};
    const std::int64_t before = read_clock(clock);
    if (!copy || ::timerfd_gettime(copy.get(), &state) != 0) continue;
    if (const auto expiry = expiry_of(clock, before, state.it_value))
      timers.push_back({{pid, descriptor}, std::move(copy), clock, flags, state.it_interval, *expiry});
  }
  return {};
}

itimerspec timer_setting(const timespec& interval, std::int64_t deadline) {
  return {.it_interval = interval,
          .it_value = {.tv_sec = deadline / nanoseconds_per_second, .tv_nsec = deadline % nanoseconds_per_second}};
}

// The process runs on meanwhile. If it has just armed the timer for another time, that time is put back.
void arm_again(const RunningTimer& timer, std::int64_t deadline) {
  const itimerspec wanted = timer_setting(timer.interval, deadline);
  itimerspec replaced{};
  const std::int64_t before = read_clock(timer.clock);
  if (::timerfd_settime(timer.copy.get(), timer.flags, &wanted, &replaced) != 0) return;
  const auto expiry = expiry_of(timer.clock, before, replaced.it_value);
  if (!expiry || expiry->overlaps(timer.expiry)) return;
  const itimerspec own = timer_setting(replaced.it_interval, expiry->latest);
  ::timerfd_settime(timer.copy.get(), timer.flags, &own, nullptr);
}

}  // namespace

clockid_t clock_of_timerfd(pid_t tid, int descriptor) {
  return number_after(descriptor_info(tid, descriptor), "clockid:");
}

clockid_t clock_of_posix_timer(pid_t tid, int timer) {
  const std::string timers = "\n" + read_proc(proc_path(tid, "timers"));
  return number_after(timers, "ClockID:", timers.find("\nID: " + std::to_string(timer) + "\n"));
}

std::int64_t true_deadline(const Warp& warp, std::int64_t deadline, std::int64_t now) {
  return std::min(reached_at(warp, deadline, now), now + Duration(std::chrono::years(100)).count());
}

// All timers are read before any is armed, because several processes may share one.
Result<void> Timerfds::follow_change(const std::set<pid_t>& processes, const Table& before, const Table& after) {
  Result<void> outcome;
  std::vector<RunningTimer> timers;
  for (const pid_t pid : processes) {
    if (auto added = add_running_timers(pid, timers); !added) outcome = added;
  }
  const auto known = std::exchange(deadlines_, {});
  for (const RunningTimer& timer : timers) {
    // A timer that was armed before the tracing began, or that repeats, has another deadline than the noted one.
    const auto noted = known.find(timer.place);
    const bool is_noted = noted != known.end() && timer.expiry.overlaps({noted->second.armed, noted->second.armed});
    Deadline deadline = is_noted ? noted->second
                                 : Deadline{.asked = seen_at(before.clocks[timer.clock], timer.expiry.latest),
                                            .armed = timer.expiry.latest};
    if (before.clocks[timer.clock] != after.clocks[timer.clock]) {
      deadline.armed = true_deadline(after.clocks[timer.clock], deadline.asked, read_clock(timer.clock));
      arm_again(timer, deadline.armed);
    }
    deadlines_[timer.place] = deadline;
  }
  return outcome;
}

}  // namespace faultline::live::clock
