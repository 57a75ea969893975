// When a Supervisor excuses the failure of a node: for a call that failed in that very process, or for files that a
// fault has damaged.

#include <algorithm>
#include <csignal>

#include <faultline/live/daemon.hpp>

#include "supervision/supervisor.hpp"

namespace faultline::live {

namespace {

// The reports of glibc's allocator, of tcmalloc and of AddressSanitizer.
bool shows_heap_corruption(const LogExcerpt& words) {
  static const LinePattern report(
      R"(\b(?:free|malloc|realloc|munmap_chunk|mremap_chunk|malloc_consolidate|tcache_thread_shutdown)\(\): )"
      R"((?:double|invalid|corrupted|unaligned|unsorted|mismatching|memory corruption|too many|smallbin|largebin)|)"
      R"(double free or corruption|corrupted (?:size vs\. prev_size|double-linked list)|malloc\.c:\d+.*[Aa]ssertion|)"
      R"(malloc assertion failure|\*\*\* (?:stack smashing|buffer overflow) detected|Attempt to free invalid pointer|)"
      R"(AddressSanitizer: (?:heap-|attempting ))");
  const auto is_report = [](const std::string& line) { return report.matches(line); };
  return is_report(words.line) || std::ranges::any_of(words.lines, is_report);
}

// Go and the JVM catch the signal, and name it. The last two forms are those of the sanitizers.
bool reports_memory_error(const std::string& line) {
  static const LinePattern report(
      R"(\[signal SIG(?:SEGV|BUS)|^# +SIG(?:SEGV|BUS) |runtime error: invalid memory address|)"
      R"((?:ERROR|WARNING): \w+Sanitizer: |\S:\d+:\d+: runtime error: )");
  return report.matches(line);
}

// A handler that prints a stack trace may crash in its turn. The process had called abort() by then, which shows in the
// stack of its core, or in a line that comes before any report of a memory error.
bool was_aborting(const LogExcerpt& words, const std::vector<std::string>& stack) {
  static const LinePattern frame(R"(^#\d+ .*\b(?:__GI_)?abort\b(?: \(| from | at |$))");
  static const LinePattern announcement(
      R"(: Assertion [`'"].*['"] failed|(?:^|: )Assertion failed[:.]|\] Check failed: |terminate called |\bSIGABRT\b|)"
      R"(\b[Ss]ignal:? 6\b|Fatal Python error: Aborted)");
  const auto names_fault = [](const std::string& line) {
    return reports_memory_error(line) || line.find("SIGSEGV") != line.npos || line.find("SIGBUS") != line.npos;
  };
  const auto first_fault = std::ranges::find_if(words.lines, names_fault);
  if (std::any_of(words.lines.begin(), first_fault, [](const std::string& line) { return announcement.matches(line); }))
    return true;
  // The handler of a memory error may end with abort() too.
  return first_fault == words.lines.end() &&
         std::ranges::any_of(stack, [](const std::string& line) { return frame.matches(line); });
}

}  // namespace

bool is_memory_error(const std::string& end, const LogExcerpt& words, const std::vector<std::string>& stack) {
  // A shell or a container's runtime passes a signal on as a status above 128.
  const auto ended_by = [&](int signal) {
    return end.starts_with(end_by_signal(signal)) || end == end_with_status(128 + signal);
  };
  if (shows_heap_corruption(words)) return true;
  const bool has_faulted = ended_by(SIGSEGV) || ended_by(SIGBUS) || reports_memory_error(words.line) ||
                           std::ranges::any_of(words.lines, reports_memory_error);
  return has_faulted && !was_aborting(words, stack);
}

void Supervisor::note_disk_faults(std::size_t node) const {
  const ClusterNode& at = cluster_.nodes[node];
  const bool is_sound = !at.has_suffered && !at.has_rotten;
  const std::uint64_t failed_calls = is_sound && at.disk ? at.disk->failed_calls() : 0;
  const std::lock_guard lock(mutex_);
  if (is_sound)
    harm_[node] = {.failed_calls_at_healing = failed_calls, .failed_calls_at_start = harm_[node].failed_calls_at_start};
  // A daemon may have read a damaged file before it was restored.
  if (at.has_rotten) harm_[node].was_damaged = true;
  harm_[node].has_dropped_pages = !is_sound && at.has_dropped_pages;
}

// The disk is asked each time, because a daemon fails right after its call does.
Supervisor::DiskHarm Supervisor::harm_to(std::size_t node) const {
  DiskControl* const disk = cluster_.nodes[node].disk.get();
  const std::uint64_t failed_calls = disk != nullptr ? disk->failed_calls() : 0;
  const std::lock_guard lock(mutex_);
  DiskHarm harm = harm_[node];
  harm.failed_calls = failed_calls;
  return harm;
}

void Supervisor::note_new_process(std::size_t node) {
  const std::uint64_t failed_calls = harm_to(node).failed_calls;
  const std::lock_guard lock(mutex_);
  harm_[node].failed_calls_at_start = failed_calls;
}

std::string Supervisor::noted_excuse_of(std::size_t node) const {
  const DiskHarm harm = harm_to(node);
  if (harm.was_damaged) return "its files were corrupted";
  const bool is_harmed = harm.has_failed_in_this_process() || harm.has_dropped_pages;
  return is_harmed && harm.has_failed_since_healing() ? failing_disk_excuse : "";
}

std::string Supervisor::excuse_of(std::size_t node) const {
  note_disk_faults(node);
  return noted_excuse_of(node);
}

bool Supervisor::is_clock_set_back(std::size_t node) const {
  return std::ranges::any_of(cluster_.clock_changes(node), [](const ClockChange& change) {
    return change.group == ClockGroup::wall && change.kind == ClockChange::Kind::jump && change.by < Duration();
  });
}

// A server may listen before it reads its data.
bool Supervisor::refuses_past(std::size_t node) const {
  constexpr Duration time_to_start = std::chrono::seconds(1);
  const Watched& watched = nodes_[node];
  if (watched.started_in_past_at == no_time) return false;
  return !watched.is_ready || steady_now() - watched.started_in_past_at < time_to_start;
}

// A system may stop when a call fails, but an error path that corrupts memory is a bug. Only a damaged file may cause a
// segmentation fault, since it can be mapped.
std::string Supervisor::excuse_for(std::size_t node, const std::string& end, const LogExcerpt& words,
                                   const std::vector<std::string>& stack) const {
  // Many servers exit, or panic, if they cannot join at once.
  const bool failed_to_start = cluster_.is_forming && cluster_.nodes[node].state() == State::down;
  std::string excuse = failed_to_start ? "the cluster had not formed yet" : excuse_of(node);
  if (excuse.empty() && refuses_past(node)) excuse = "it was started with its clock set back";
  const bool is_bug = harm_to(node).was_damaged ? shows_heap_corruption(words) : is_memory_error(end, words, stack);
  return is_bug ? "" : excuse;
}

}  // namespace faultline::live
