// When a Supervisor excuses the failure of a node: only for harm that a disk fault has really done to it.
#include <fmt/format.h>

#include <algorithm>
#include <csignal>

#include <faultline/live/daemon.hpp>

#include "supervision/supervisor.hpp"

namespace faultline::live {

bool is_memory_error(const std::string& end, const LogExcerpt& words) {
  // A shell or a container's runtime passes a signal on as a status above 128.
  const auto ended_by = [&](int signal) {
    return end.starts_with(end_by_signal(signal)) || end == fmt::format("exited with status {}", 128 + signal);
  };
  // Go and the JVM catch the signal, and name it. The last two forms are those of the sanitizers.
  static const LinePattern report(
      R"(\[signal SIG(?:SEGV|BUS)|^# +SIG(?:SEGV|BUS) |runtime error: invalid memory address|)"
      R"((?:ERROR|WARNING): \w+Sanitizer: |\S:\d+:\d+: runtime error: )");
  const auto is_report = [](const std::string& line) { return report.matches(line); };
  return ended_by(SIGSEGV) || ended_by(SIGBUS) || is_report(words.line) || std::ranges::any_of(words.lines, is_report);
}

void Supervisor::note_disk_faults(std::size_t node) const {
  const ClusterNode& at = cluster_.nodes[node];
  const bool is_sound = !at.has_suffered && !at.has_rotten;
  const std::uint64_t failed_calls = is_sound && at.disk ? at.disk->failed_calls() : 0;
  const std::lock_guard lock(mutex_);
  if (is_sound) harm_[node] = {.earlier_failed_calls = failed_calls};
  // A daemon may have read a damaged file before it was restored.
  if (at.has_rotten) harm_[node].was_damaged = true;
}

bool Supervisor::has_outlived_failed_call(std::size_t node) const {
  DiskControl* const disk = cluster_.nodes[node].disk.get();
  return disk != nullptr && disk->failed_calls() > nodes_[node].failed_calls_at_start;
}

std::string Supervisor::noted_excuse_of(std::size_t node) const {
  // The disk is asked each time, because a daemon fails right after its call does.
  DiskControl* const disk = cluster_.nodes[node].disk.get();
  const std::uint64_t failed_calls = disk != nullptr ? disk->failed_calls() : 0;
  const std::lock_guard lock(mutex_);
  if (harm_[node].was_damaged) return "its files were corrupted";
  return failed_calls > harm_[node].earlier_failed_calls ? "its disk was made to fail" : "";
}

std::string Supervisor::excuse_of(std::size_t node) const {
  note_disk_faults(node);
  return noted_excuse_of(node);
}

// A system may stop when a call fails, but an error path that corrupts memory is a bug.
std::string Supervisor::excuse_for(std::size_t node, const std::string& end, const LogExcerpt& words) const {
  std::string excuse = excuse_of(node);
  const std::lock_guard lock(mutex_);
  return harm_[node].was_damaged || !is_memory_error(end, words) ? excuse : "";
}

}  // namespace faultline::live
