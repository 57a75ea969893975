#include "hinges.hpp"

#include "checker/verdict_worth.hpp"
#include "explain/time_limit.hpp"
#include "recording_hints.hpp"

namespace faultline {

namespace {

constexpr std::uint64_t most_hinge_polls = 2'000;  // of the budget, each some thousand steps apart
constexpr std::size_t most_operations = 100'000;

}  // namespace

Checker checker_of(std::string_view model) {
  return [model](const History& history, const CheckOptions& options) { return check(history, model, options); };
}

VerdictKind check_briefly(const History& history, std::string_view model, CheckOptions options,
                          std::uint64_t known_steps) {
  return check_briefly(history, checker_of(model), std::move(options), known_steps);
}

VerdictKind check_briefly(const History& history, const Checker& check, CheckOptions options,
                          std::uint64_t known_steps) {
  // Even the easiest check polls for each key and every so many operations, and size alone must not leave it undecided.
  const std::uint64_t most_polls =
      most_hinge_polls + 20 * history.keys().size() + history.size() / 20 + known_steps / 250;
  std::uint64_t polls = 0;
  options.cancelled = [&polls, most_polls, before = options.cancelled] {
    return ++polls > most_polls || (before && before());
  };
  options.threads = 1;
  options.explain = options.certify = false;
  options.stop_at_first = true;
  options.engine = "auto";
  options.progress = {};
  const auto verdict = check(history, options);
  return verdict ? searched(verdict.value()) : VerdictKind::unknown;
}

bool is_valid_otherwise(const History& history, std::string_view model, CheckOptions options) {
  return check_briefly(history, model, std::move(options)) == VerdictKind::valid;
}

namespace {

std::string hinge_of_direction(const History& history, std::string_view model, CheckOptions options) {
  if (model != PriorityQueue::name || history.operation_count() > most_operations) return {};
  options.least_first = !options.least_first;
  if (!is_valid_otherwise(history, model, options)) return {};
  return options.least_first
             ? "The model expects the greatest element first; with --least-first this history is valid."
             : "The model expects the least element first; without --least-first this history is valid.";
}

}  // namespace

void tell_hinges(const History& history, std::string_view model, const CheckOptions& options, Verdict& verdict) {
  if (!options.explain) return;
  const CheckOptions limited = with_explaining_deadline(options, verdict);
  const auto now = [&] { return options.elapsed ? options.elapsed() : Duration(); };
  const Duration begun = now();
  const std::string hinge = hinge_of_direction(history, model, limited);
  add_recording_hint(history, checker_of(model), limited, verdict);
  const Duration spent = now() - begun;
  verdict.explaining += spent;
  verdict.cost.time += spent;
  if (hinge.empty()) return;
  verdict.reason += " " + hinge;
  if (!verdict.anomalies.empty()) verdict.anomalies.front().sentence += " " + hinge;
}

void add_level_hint(Verdict& verdict) {
  if (!verdict.isolation || find_level(verdict.isolation->asked) != find_level("repeatable-read")) return;
  const LevelProof* snapshot = verdict.isolation->proof_of(*find_level("snapshot-isolation"));
  if (snapshot == nullptr || snapshot->refutation) return;
  const std::string hint =
      " Snapshot isolation holds, and that is what PostgreSQL calls REPEATABLE READ; Adya's repeatable-read is "
      "stronger. To check the former, use --consistency snapshot-isolation.";
  verdict.reason += hint;
  if (!verdict.anomalies.empty()) verdict.anomalies.front().sentence += hint;
}

}  // namespace faultline
