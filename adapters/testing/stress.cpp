// The stress test: plays scenarios for a budget, checks them in batches, and watches for a call that never returns.
#include <faultline/stress.hpp>
#include <faultline/text.hpp>
#include <faultline/verified.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <condition_variable>
#include <thread>

#include "history/base/ci_commands.hpp"
#include "omissions.hpp"
#include "scenario_player.hpp"

namespace faultline::detail {
namespace {

using Clock = std::chrono::steady_clock;

constexpr std::size_t scenarios_per_batch = 128;
constexpr unsigned longest_part = 4;  // operations of a scenario: before, after, and on each thread
constexpr std::size_t enough_overlaps = 100;
constexpr unsigned most_threads = 64;

AssertionOutcome failure(const std::string& message) {
  return {.passed = false, .message = without_ci_commands(message)};
}

// One history in which each scenario has keys of its own, [scenario key]. It is checked faster than its parts, and has
// enough answers to show what they mean.
History as_one_history(const std::vector<History>& scenarios) {
  History all;
  Process first_process = 0;
  for (std::size_t scenario = 0; scenario < scenarios.size(); ++scenario) {
    Process last_process = first_process;
    for (EventIndex i = 0; i < scenarios[scenario].size(); ++i) {
      Event event = scenarios[scenario].event(i);
      event.process += first_process;
      event.key = Value::list({Value(scenario), event.key});
      event.time = no_time;
      last_process = std::max(last_process, event.process);
      FL_ASSERT(all.append(std::move(event)).ok());
    }
    first_process = last_process + 1;
  }
  return all;
}

// It is shared with its threads, which may outlive the test if a call hangs.
class StressRun {
 public:
  StressRun(StressSubject subject, StressOptions options, unsigned threads, const std::vector<int>& cores)
      : subject_(std::move(subject)),
        options_(std::move(options)),
        threads_(threads),
        has_one_core_(cores.size() == 1),
        player_(subject_, threads, cores) {}

  void work(unsigned thread) {
    player_.pin(thread);
    if (thread == 0) {
      lead();
    } else {
      player_.follow(thread);
    }
    const std::lock_guard lock(mutex_);
    ++finished_;
    changed_.notify_one();
  }

  // Waits until all threads have ended. False if a scenario hangs. Time in which the process was stopped does not count.
  bool wait() {
    constexpr Duration tick = std::chrono::milliseconds(50);
    std::unique_lock lock(mutex_);
    std::size_t last_played = 0;
    for (Duration stuck{}; stuck < options_.hang_limit; stuck += tick) {
      if (changed_.wait_for(lock, tick, [this] { return finished_ == threads_; })) return true;
      if (std::exchange(last_played, played_) != last_played || is_checking_) stuck = -tick;
    }
    player_.stop();
    return false;
  }

  [[nodiscard]] AssertionOutcome hang() const {
    if (const std::string thrown = player_.thrown(); !thrown.empty()) return failure(thrown + "\n");
    const std::string calls = player_.in_flight();
    return failure(fmt::format(
        "A scenario did not end within {}: {} did not return. An operation must not wait for another call, since that "
        "may never come.\n",
        to_text(options_.hang_limit), calls.empty() ? "the object's constructor or destructor" : calls));
  }

  // REQUIRES: wait() was true.
  [[nodiscard]] AssertionOutcome outcome() const {
    if (model_error_) std::rethrow_exception(model_error_);
    if (const std::string thrown = player_.thrown(); !thrown.empty()) return failure(thrown + "\n");
    if (!refusal_.empty()) return failure(refusal_);
    const std::string extent =
        fmt::format("{} scenarios on {} threads, with overlapping calls in {}", played_.load(), threads_, overlapping_);
    if (shown_) {
      AssertionOutcome shown = assertion(*shown_, options_.page);
      if (!shown.message.ends_with('\n')) shown.message += '\n';
      if (!shown.passed) return {.passed = false, .message = fmt::format("{}played: {}\n", shown.message, extent)};
      return failure(
          "The model gave two verdicts on one history. Its functions must depend on their arguments alone.\n");
    }
    if (overlapping_ == 0) {
      return failure(fmt::format("No two calls overlapped, so no race can have shown: {}.\n{}\n", extent,
                                 has_one_core_ ? "This process may use only one core; give it two."
                                               : "Use at least two threads, and give each a free core."));
    }
    AssertionOutcome passed{
        .passed = true, .message = fmt::format("✓ Linearizable  {}\n", extent), .warnings = unknown_};
    if (overlapping_ < enough_overlaps)
      passed.warnings.push_back(fmt::format("calls hardly overlapped, so a race may have been missed: {}", extent));
    for (std::string& warning : passed.warnings) {
      warning = without_ci_commands(warning);
      passed.message += "warning: " + warning + "\n";
    }
    return passed;
  }

 private:
  void lead() {
    try {
      for (unsigned batch = 0; play_batch(1 + batch % longest_part) && !is_over(); ++batch) continue;
    } catch (...) {
      model_error_ = std::current_exception();
    }
    player_.stop();
  }

  [[nodiscard]] bool is_over() const {
    const Duration spent = Clock::now() - begun_;
    // After a violation, a little more time may give a shorter one.
    if (shortest_violation_ != SIZE_MAX) return spent >= options_.budget / 10;
    const bool needs_more = overlapping_ < enough_overlaps && threads_ > 1 && !has_one_core_;
    return spent / (needs_more ? 10 : 1) >= options_.budget;
  }

  // False if the test cannot go on.
  bool play_batch(unsigned length) {
    std::vector<History> scenarios;
    do {
      std::optional<History> history = player_.play(length);
      if (history) refusal_ = mixed_keys(*history);
      if (!history || !refusal_.empty()) return false;
      ++played_;
      if (has_overlap(*history)) ++overlapping_;
      scenarios.push_back(std::move(*history));
    } while (scenarios.size() < scenarios_per_batch && !is_over());
    // A batch that the budget has cut short may not show what its answers mean.
    if (scenarios.size() < scenarios_per_batch) std::ranges::move(last_batch_, std::back_inserter(scenarios));
    last_batch_ = std::move(scenarios);
    is_checking_ = true;
    const bool goes_on = check_batch(last_batch_);
    is_checking_ = false;
    return goes_on;
  }

  bool check_batch(const std::vector<History>& scenarios) {
    History all = as_one_history(scenarios);
    const auto checked = verdict_on(all);
    const auto is_undecided = [](const KeyVerdict& key) { return key.kind == VerdictKind::unknown; };
    if (checked && checked.value().kind == VerdictKind::invalid) {
      keep_shortest_violation(scenarios, checked.value());
      if (shortest_violation_ == SIZE_MAX) shown_ = std::move(all);
      has_violation_ = true;
      return true;
    }
    if (has_violation_) return true;
    if (!checked || !checked.value().unfinished.empty() || std::ranges::any_of(checked.value().by_key, is_undecided)) {
      const auto refused = std::ranges::find_if(scenarios, [&](const History& one) { return !verdict_on(one); });
      shown_ = refused == scenarios.end() ? all : *refused;
      return false;
    }
    // One batch may happen to test nothing, or to leave answers unchecked. That counts only if all of them do.
    if (!has_passed_ && checked.value().kind == VerdictKind::valid && checked.value().unchecked.empty()) {
      has_passed_ = true;
      unknown_ = unknown_outcomes(all);
    }
    shown_ = has_passed_ ? std::nullopt : std::optional(std::move(all));
    return true;
  }

  // A scenario alone may have too few answers to show that they count, and is then of no use as the counterexample.
  void keep_shortest_violation(const std::vector<History>& scenarios, const Verdict& verdict) {
    for (const KeyVerdict& key : verdict.by_key) {
      if (key.kind != VerdictKind::invalid) continue;
      const History& scenario = scenarios[key.key.as_list()[0].as_unsigned()];
      if (scenario.operation_count() >= shortest_violation_) continue;
      if (const auto alone = verdict_on(scenario); !alone || alone.value().kind != VerdictKind::invalid) continue;
      shortest_violation_ = scenario.operation_count();
      shown_ = scenario;
    }
  }

  [[nodiscard]] Result<Verdict> verdict_on(const History& history) const {
    auto checked = std::visit(
        [&](const auto& model) {
          return check_and_verify(history, as_argument(model), with_test_limits(options_.check));
        },
        subject_.model);
    if (!checked) return checked.error();
    return std::move(checked.value().verdict);
  }

  [[nodiscard]] AssertionOutcome assertion(const History& history, const std::string& page) const {
    const AssertionOptions options{.check = options_.check, .page = page, .test_command = options_.test_command};
    return std::visit([&](const auto& model) { return check_assertion(history, as_argument(model), options); },
                      subject_.model);
  }

  static std::string_view as_argument(const std::string& name) { return name; }
  static const AnyModel& as_argument(const AnyModel& model) { return model; }
  static const CustomModel& as_argument(const CustomModel& model) { return model; }

  const StressSubject subject_;
  const StressOptions options_;
  const unsigned threads_;
  const bool has_one_core_;
  const Clock::time_point begun_ = Clock::now();
  ScenarioPlayer player_;

  std::mutex mutex_;
  std::condition_variable changed_;
  unsigned finished_ = 0;  // threads
  std::atomic<std::size_t> played_{0};
  std::atomic<bool> is_checking_{false};

  // Thread 0 owns these until it has ended.
  std::size_t overlapping_ = 0;  // scenarios
  std::vector<History> last_batch_;
  bool has_passed_ = false, has_violation_ = false;
  std::size_t shortest_violation_ = SIZE_MAX;  // operations of a scenario that is invalid by itself
  std::optional<History> shown_;               // the history that fails the test
  std::vector<std::string> unknown_;
  std::string refusal_;
  std::exception_ptr model_error_;
};

}  // namespace

AssertionOutcome run_stress(StressSubject subject, const StressOptions& options) {
  const std::vector<int> cores = usable_cores();
  const std::size_t available = cores.empty() ? std::thread::hardware_concurrency() : cores.size();
  std::size_t threads = options.threads > 0 ? options.threads : std::clamp<std::size_t>(available, 2, 3);
  for (const StressOperation& operation : subject.operations)
    threads = std::max(threads, std::size_t{operation.thread.value_or(0)} + 1);
  if (subject.operations.empty()) return failure("A stress test needs at least one operation.\n");
  if (threads > most_threads) return failure(fmt::format("A stress test has at most {} threads.\n", most_threads));

  const auto run = std::make_shared<StressRun>(std::move(subject), options, static_cast<unsigned>(threads), cores);
  std::vector<std::thread> workers;
  workers.reserve(threads);
  for (unsigned thread = 0; thread < threads; ++thread) workers.emplace_back([run, thread] { run->work(thread); });
  if (!run->wait()) {
    for (std::thread& worker : workers) worker.detach();
    return run->hang();
  }
  for (std::thread& worker : workers) worker.join();
  return run->outcome();
}

}  // namespace faultline::detail
