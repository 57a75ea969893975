#include "container.hpp"

#include <signal.h>

#include <chrono>
#include <thread>

#include <faultline/live/daemon.hpp>

#include "adapters/live/leftovers/signals.hpp"
#include "adapters/live/local/pidfd.hpp"
#include "adapters/live/procfs/procfs.hpp"
#include "history/base/descriptor.hpp"

namespace faultline::live::containers {

Result<ProcessIdentity> first_process(const Inspected& container) {
  if (container.pid <= 0)
    return Error::environment("the container " + container.name + " does not run (status " +
                              std::to_string(container.exit_code) + ")");
  auto process = identify(container.pid);
  const std::string folder = "/proc/" + std::to_string(container.pid);
  const std::string traces = read_proc(folder + "/cgroup") + read_proc(folder + "/mountinfo");
  std::error_code unknown;
  const bool is_apart = !std::filesystem::equivalent(folder + "/ns/mnt", "/proc/self/ns/mnt", unknown);
  if (process && is_apart && !container.id.empty() && traces.find(container.id) != std::string::npos) return process;
  return Error::environment(
      "the first process of the container " + container.name + " is not on this machine, or has ended",
      "run faultline where the containers run: not outside the virtual machine of Docker Desktop");
}

Result<void> Container::start(const Launch&) {
  auto seen = runtime_.inspect(id_);
  if (seen && seen.value().pid == 0) {
    if (auto started = runtime_.call({"start", id_}); !started) return started.error();
    seen = runtime_.inspect(id_);
  }
  const auto process = seen ? first_process(seen.value()) : seen.error();
  // One that ends at once after a restart has crashed, which is no failure to start it.
  if (!process && seen && identity().pid != 0 && !is_alive(identity())) {
    is_paused_ = is_asked_to_end_ = false;
    return {};
  }
  if (!process) return process.error();
  const std::lock_guard lock(mutex_);
  process_ = process.value();
  is_paused_ = is_asked_to_end_ = false;
  return {};
}

Result<void> Container::end_by(std::vector<std::string> words) {
  if (state() == State::down) return {};
  is_asked_to_end_ = true;
  auto ended = runtime_.call(std::move(words));
  // Also keeps a restart policy from bringing it back.
  if (ended) ended = runtime_.call({"stop", "-t", "0", id_});
  return ended || state() == State::down ? Result<void>() : ended.error();
}

Result<void> Container::stop(Duration grace) {
  if (auto resumed = resume(); !resumed) return resumed;
  return end_by({"stop", "-t", std::to_string(std::chrono::ceil<std::chrono::seconds>(grace).count()), id_});
}

bool Container::signal_all(int signal) const {
  const ProcessIdentity first = identity();
  const Descriptor pinned(open_pidfd(first.pid));
  if (!is_alive(first) || signal_pidfd(pinned.get(), signal) != 0) return false;
  for (const pid_t pid : family_of(first.pid)) {
    if (pid != first.pid) signal_member({.root = first.pid}, pid, signal);
  }
  return true;
}

// By signals: the clocks of a process that the runtime has frozen could not be set right.
Result<void> Container::pause() {
  if (!signal_all(SIGSTOP)) return Error::environment("cannot pause node " + spec_.name + ": it is down");
  is_paused_ = true;
  return {};
}

Result<void> Container::resume() {
  if (is_paused_.exchange(false)) signal_all(SIGCONT);
  return {};
}

NodeDaemon::State Container::state() const {
  if (!is_alive(identity())) return State::down;
  return is_paused_ ? State::paused : State::running;
}

ProcessIdentity Container::identity() const {
  const std::lock_guard lock(mutex_);
  return process_;
}

std::string Container::end() const {
  if (state() != State::down) return {};
  // The runtime learns the status a moment after the process is gone.
  const auto until = std::chrono::steady_clock::now() + std::chrono::seconds(10);
  auto seen = runtime_.inspect(id_);
  while (seen && seen.value().pid == identity().pid && seen.value().pid != 0 &&
         std::chrono::steady_clock::now() < until) {
    std::this_thread::sleep_for(std::chrono::milliseconds(50));
    seen = runtime_.inspect(id_);
  }
  return seen && seen.value().pid == 0 ? live::end_with_status(static_cast<int>(seen.value().exit_code)) : "ended";
}

std::string Container::log_tail(std::size_t lines) const {
  const std::lock_guard lock(log_mutex_);
  runtime_.save_log(id_, since_, log_file_);
  return tail_of(log_file_, lines);
}

LogChunk Container::read_log(std::uint64_t offset, bool to_end) const {
  const std::lock_guard lock(log_mutex_);
  if (LogChunk saved = lines_from(log_file_, offset, to_end); saved.has_more)
    return {.text = std::move(saved.text), .end = saved.end, .has_more = true};  // The log may be longer than its copy.
  runtime_.save_log(id_, since_, log_file_);
  return lines_from(log_file_, offset, to_end);
}

}  // namespace faultline::live::containers
