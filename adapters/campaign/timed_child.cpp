#include "timed_child.hpp"

#include <faultline/text.hpp>

#include <fmt/format.h>

#include <signal.h>

#include "adapters/platform/read_file.hpp"

namespace faultline::campaign {

Result<TimedChild> TimedChild::start(ChildCommand command, const std::filesystem::path& directory, Duration limit) {
  command.out = directory / "printed.json";
  command.err = directory / "said.txt";
  auto child = Child::start(command);
  if (!child) return child.error();
  return TimedChild(std::move(child).value(), directory, limit, command.ends_at_once);
}

std::optional<ChildEnd> TimedChild::poll() {
  constexpr std::array<Duration, 3> patience{std::chrono::seconds(0), std::chrono::seconds(20),
                                             std::chrono::seconds(30)};
  if (warnings_ < patience.size() && elapsed() >= limit_ + patience[warnings_]) {
    warnings_ = ends_at_once_ ? patience.size() : warnings_ + 1;
    child_.signal(warnings_ == patience.size() ? SIGKILL : SIGTERM);
  }
  return child_.ended();
}

void TimedChild::stop() const { child_.signal(ends_at_once_ ? SIGKILL : SIGTERM); }

std::string TimedChild::printed() const {
  const auto text = read_file(directory_ / "printed.json");
  return text ? text.value() : "";
}

Record TimedChild::record(const Matrix& matrix, const RunSpec& run, const ChildEnd& end) const {
  Record record = read_outcome(matrix, run, end.exit_code, printed());
  record.measured.seconds = std::chrono::duration<double>(elapsed()).count();
  if (was_late()) {
    record.outcome = Outcome::broken;
    record.classes.clear();
    record.of_nodes.clear();
    record.of_history.clear();
    record.sentence = fmt::format("it took longer than {} (budget.run)", to_text(limit_));
  } else if (end.signal != 0) {
    record.outcome = Outcome::broken;
    record.sentence = fmt::format("it was killed by signal {}", end.signal);
  } else if (record.printed_nothing) {
    if (const auto said = read_file(directory_ / "said.txt"); said && !said.value().empty())
      record.sentence += ": " + clip(said.value(), 400);
  }
  return record;
}

std::vector<std::string> child_words(const Matrix& matrix, const RunSpec& run, const std::filesystem::path& out,
                                     std::size_t at_once) {
  std::vector<std::string> words = command_of(matrix, without_idle_keys(run));
  words.insert(words.end(), {"--json", "--quiet", "--out", out.string()});
  if (!matrix.simulated(run) && !run.options.contains("memory-limit")) {
    const std::uint64_t mebibytes = std::max<std::uint64_t>(64, (default_memory_limit() / at_once) >> 20);
    words.insert(words.end(), {"--memory-limit", fmt::format("{}MiB", mebibytes)});
  }
  return words;
}

std::uint64_t now_ms() {
  using namespace std::chrono;
  return static_cast<std::uint64_t>(duration_cast<milliseconds>(system_clock::now().time_since_epoch()).count());
}

}  // namespace faultline::campaign
