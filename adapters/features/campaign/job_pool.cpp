#include "job_pool.hpp"

#include <fmt/format.h>

#include <sys/resource.h>

#include "adapters/platform/spelling.hpp"
#include "folder.hpp"

namespace faultline::campaign {
namespace {

// Of the children that have been waited for, with all that they have waited for.
double cpu_seconds_of_children() {
  rusage usage{};
  ::getrusage(RUSAGE_CHILDREN, &usage);
  return static_cast<double>(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) +
         static_cast<double>(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec) / 1e6;
}

}  // namespace

bool JobPool::start(ChildCommand command, const std::filesystem::path& directory, ChildLimit limit, Then then) {
  pass_on_interrupts();
  if (has_stopped()) return false;
  std::error_code error;
  std::filesystem::create_directories(directory, error);
  if (error) {
    fail_with(Error::environment(fmt::format("{}: cannot create it: {}", directory.string(), error.message()),
                                 "check that the directory is writable and has free space"));
    return false;
  }
  auto child = TimedChild::start(std::move(command), directory, limit);
  if (!child) {
    fail_with(child.error());
    return false;
  }
  jobs_.push_back({std::move(child).value(), std::move(then)});
  return true;
}

bool JobPool::wait() {
  if (jobs_.empty()) return false;
  std::vector<const Child*> children;
  for (const Job& job : jobs_) children.push_back(&job.child.child());
  wait_for_any(children, std::chrono::milliseconds(250));
  pass_on_interrupts();
  for (auto job = jobs_.begin(); job != jobs_.end();) {
    const double cpu_before = cpu_seconds_of_children();
    const auto end = job->child.poll();
    if (!end) {
      ++job;
      continue;
    }
    const Job ended = std::move(*job);
    job = jobs_.erase(job);
    ended.then({.child = ended.child, .end = *end, .cpu_seconds = cpu_seconds_of_children() - cpu_before});
  }
  return true;
}

bool JobPool::wait_for_orphan(const std::filesystem::path& directory) {
  constexpr Duration longest_teardown = std::chrono::minutes(3);
  const Stopwatch watch;
  for (pass_on_interrupts(); !has_stopped() && TimedChild::is_writing_to(directory); pass_on_interrupts()) {
    if (watch.elapsed() > longest_teardown)
      fail_with(Error::environment(directory.string() + ": a run of the earlier campaign is still working there",
                                   "wait for it, or end it; the same command resumes"));
    wait_for_any({}, std::chrono::milliseconds(50));
  }
  return !has_stopped();
}

// Each interrupt is passed on, because a second one makes a run skip its check.
void JobPool::pass_on_interrupts() {
  if (interrupts() == interrupts_seen_) return;
  interrupts_seen_ = interrupts();
  end_.interrupted = true;
  end_.stopped = "It was interrupted; the same command resumes.";
  cancel_running();
}

bool JobPool::require_space(const std::filesystem::path& directory, std::uint64_t bytes) {
  const std::uint64_t free = free_bytes(directory);
  if (free >= bytes) return true;
  fail_with(Error::environment(fmt::format("{}: No space left on device: {} is free, and a run needs {}",
                                           directory.string(), bytes_text(free), bytes_text(bytes)),
                               "free disk space; the same command resumes"));
  return false;
}

void JobPool::fail_with(Error error) {
  if (end_.failure) return;
  end_.stopped = "It stopped: " + error.message + (error.remedy.empty() ? "" : "; " + error.remedy);
  end_.failure = std::move(error);
  cancel_running();
}

void JobPool::finish() {
  if (has_stopped()) return;
  end_.stopped = "It has finished.";
  cancel_running();
}

void JobPool::cancel_running() const {
  for (const Job& job : jobs_) job.child.stop();
}

ChildCommand own_command(std::vector<std::string> words) {
  words.insert(words.end(), {"--json", "--quiet"});
  // A build or an upgrade may replace the program's file during a campaign. Its path is preferred because it gives the
  // children their name in `ps`.
  const std::string path = own_program();
  words.insert(words.begin(), path.ends_with(" (deleted)") ? "/proc/self/exe" : path);
  // If this process dies, even of kill -9, a live run still removes its daemons, namespaces and rules.
  return {.words = std::move(words),
          .group = ChildCommand::Group::own,
          .death_signal = SIGTERM,
          .inherits_descriptors = true};
}

}  // namespace faultline::campaign
