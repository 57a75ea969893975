#include "check_options.hpp"

#include "adapters/run/model_program/command.hpp"

namespace faultline::cli {
namespace {

// Finding the default reads a dozen files of the kernel, which takes as long as checking a short history.
std::uint64_t recent_default_memory_limit() {
  thread_local Stopwatch age;
  thread_local std::uint64_t limit = default_memory_limit();
  if (age.elapsed() > std::chrono::milliseconds(100)) {
    age = Stopwatch();
    limit = default_memory_limit();
  }
  return limit;
}

}  // namespace

Limits limits_of(const Request& asked, std::optional<Duration> time_limit, Stopwatch since) {
  Limits limits{.time = time_limit, .since = since};
  limits.memory = asked.memory_limit.maybe().value_or(recent_default_memory_limit());
  const auto threads = static_cast<unsigned>(std::min<std::uint64_t>(asked.threads(), 1024));
  limits.threads = threads == 0 ? core_count() : threads;
  return limits;
}

std::filesystem::path model_directory(const Request& run) {
  if (!run.is_described()) return {};
  std::error_code ignored;
  const std::filesystem::path description = std::filesystem::absolute(run.description_path(), ignored);
  return std::filesystem::is_directory(description, ignored) ? description : description.parent_path();
}

std::string model_command(const Request& run) {
  return run.model_program.is_given() ? model::located(run.model_program(), model_directory(run)) : "";
}

}  // namespace faultline::cli
