#include "evidence.hpp"

#include <algorithm>
#include <array>

#include "fault_goals.hpp"
#include "history/base/phrases.hpp"
#include "run_figures.hpp"
#include "run_info.hpp"

namespace faultline::runner {
namespace {

// What is derived from the history now replaces what an earlier verdict remembered.
void put_first(std::vector<TestGoal>& goals, const std::vector<TestGoal>& derived) {
  for (const TestGoal& goal : derived)
    std::erase_if(goals, [&](const TestGoal& old) { return old.area == goal.area && old.name == goal.name; });
  goals.insert(goals.begin(), derived.begin(), derived.end());
}

}  // namespace

void add_fault_evidence(const RunConfig& config, ReportInput& input) {
  const reports::RunAccount account = reports::run_account(*input.history);
  add_figures(input.properties, *input.history, account);
  FaultEvidence evidence = fault_evidence(config, *input.history, account);
  for (Property& property : input.properties) {
    if (property.id != "faults") continue;
    property.count = evidence.effective;
    property.attempts = evidence.attempted;
    property.lack = evidence.attempted == 0 ? "none was injected" : "none was seen to have an effect";
  }
  // The goals know which group each fault belongs to, such as a power loss at a file call.
  for (const TestGoal& goal : evidence.goals) {
    if (goal.area == TestGoal::Area::fault && goal.count > 0)
      std::erase_if(input.run->faults,
                    [&](const FaultEffect& fault) { return !fault.came && fault.kind == goal.name; });
  }
  // A run that broke is not blamed for what it had no time to test.
  if (input.ending == Ending::harness_failure) return;
  input.vacuous = std::move(evidence.vacuous);
  input.hardly_answered = std::move(evidence.hardly_answered);
  // The history shows that such a fault was not injected, but neither the cause nor the remedy.
  for (const TestGoal& goal : input.goals) {
    if (goal.is_missing_fault)
      std::erase_if(evidence.goals, [&](const TestGoal& one) { return one.name == goal.name; });
  }
  put_first(input.goals, log_goals(config, *input.run));
  put_first(input.goals, evidence.goals);
}

// The headline names the workload, and so all its operations. That of mvcc names only revisions and watches.
void add_operation_evidence(const RunConfig& config, ReportInput& input) {
  constexpr std::array<std::string_view, 5> of_revisions{"range", "put", "delete", "transaction", "watch"};
  std::vector<TestGoal> goals = operation_goals(*input.history, *input.verdict);
  for (TestGoal& goal : goals) {
    const bool is_named =
        config.workload.objects != Objects::revisions || std::ranges::count(of_revisions, goal.name) > 0;
    const bool is_beyond_chance = goal.need == TestGoal::Need::noted;
    if (is_named) goal.need = is_beyond_chance ? TestGoal::Need::required : TestGoal::Need::noted;
  }
  for (const std::string& function : split(config.workload.functions, '|')) {
    if (std::ranges::count(goals, function, &TestGoal::name) > 0) continue;
    goals.push_back({TestGoal::Area::operation, function, 0, 0, "it was not sampled", TestGoal::Need::listed});
  }
  put_first(input.goals, goals);
}

bool withdraw_losses_of_router(ReportInput& input) {
  if (!input.run || input.run->remarks.dropped_messages == 0) return false;
  const auto is_loss = [](std::string_view name) {
    return name == "lost-write" || name == "divergence" || name == "lost-message" || name == "poll-skip";
  };
  const Verdict& verdict = *input.verdict;
  // A linearizable store may stall when messages are lost, but must not answer wrongly.
  const bool shows_loss = verdict.consistency && std::ranges::any_of(verdict.anomalies, is_loss, &Anomaly::name);
  if (verdict.kind == VerdictKind::invalid && !shows_loss) return false;
  const auto observed =
      std::erase_if(input.observed, [&](const Finding& finding) { return is_loss(finding.detector); });
  if (!shows_loss && observed == 0) return false;
  Verdict undecided{.model = verdict.model,
                    .engine = verdict.engine,
                    .operations = verdict.operations,
                    .keys = verdict.keys,
                    .failed_operations = verdict.failed_operations,
                    .open_operations = verdict.open_operations,
                    .isolation = verdict.isolation,
                    .consistency = verdict.consistency};
  if (undecided.consistency) undecided.consistency->proofs.clear();
  undecided.reason =
      "Undecided: data is missing, but Faultline's router dropped messages that may have carried it. "
      "Lower --rate, or send fewer or smaller messages.";
  input.verdict = std::move(undecided);
  input.certificate_verified = {};
  for (Property& property : input.properties) {
    if (property.id != "durability") continue;
    property.count = 0;
    property.lack = "the router dropped messages";
  }
  return true;
}

}  // namespace faultline::runner
