#include "evidence.hpp"

#include <algorithm>
#include <array>

#include "fault_goals.hpp"
#include "history/base/phrases.hpp"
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
  FaultEvidence evidence = fault_evidence(config, *input.history);
  input.vacuous = std::move(evidence.vacuous);
  input.hardly_answered = std::move(evidence.hardly_answered);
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

}  // namespace faultline::runner
