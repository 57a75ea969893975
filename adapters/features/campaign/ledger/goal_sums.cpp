#include "goal_sums.hpp"

#include <algorithm>

#include "reports/properties/program_properties.hpp"
#include "run_options.hpp"

namespace faultline::campaign {

namespace {

std::vector<std::string> groups_required_by(const Options& given) {
  const bool is_waived = given.contains("require-faults") && given.at("require-faults") == "none";
  return given.contains("nemesis") && !is_waived ? split(given.at("nemesis"), ',') : std::vector<std::string>();
}

// A run has goals only for the groups that it asked for, but each fault of `stronger` is also one of `group`.
void count_stronger_faults(std::vector<TestGoal>& goals, const std::string& group, const std::string& stronger) {
  const auto own = std::ranges::find(goals, group, &TestGoal::name);
  const auto other = std::ranges::find(goals, stronger, &TestGoal::name);
  if (own == goals.end() || other == goals.end() || own->count > 0 || other->count == 0) return;
  own->attempts += other->attempts;
  own->count = other->count;
  own->reason.clear();
}

}  // namespace

void GoalSums::add(const Record& record) {
  const RunSpec& run = matrix_.runs[record.index];
  if (run.canary != none || record.goals.empty()) return;
  for (Property property : record.properties) {
    // A finding explains why its run did not get to the end, but not why a model program gave no answer.
    if (record.outcome == Outcome::invalid && !reports::is_of_program(property)) {
      property.doubt.clear();
      property.is_required = false;
    }
    if (!property.doubt.empty()) property.doubt += " (run " + run.id + ")";
    add_property(properties_, property);
  }
  Sum& sum = by_cell_[matrix_.hunt ? 0 : run.cell];
  sum.named_groups = groups_required_by(matrix_.hunt ? matrix_.targets[matrix_.hunt->target].options : run.options);
  for (TestGoal goal : record.goals) {
    // The count of undecided and idle runs already says this.
    if (goal.id == TestGoal::Id::answers || goal.id == TestGoal::Id::any_fault) continue;
    // A run that has its finding may have stopped before the rest was tried.
    if (record.outcome == Outcome::invalid && !goal.is_met() && goal.area != TestGoal::Area::fault) continue;
    if (matrix_.hunt) {
      // A hunt chooses its rates, and some of its runs overload the system on purpose.
      if (goal.id == TestGoal::Id::rate) continue;
      // One workload's reads are no evidence for another's.
      const bool is_of_workload = goal.area == TestGoal::Area::operation || goal.id == TestGoal::Id::model;
      if (is_of_workload) goal.name += " in " + matrix_.cells[run.cell].workload;
      // The hunt chose the faults of its runs, and their workloads unless the user did.
      const bool is_users = is_of_workload && !matrix_.hunt->workloads.empty();
      if (!is_users) goal.need = std::min(goal.need, TestGoal::Need::noted);
      // In a hunt, only the user's regression tests have a given schedule.
      if (goal.id == TestGoal::Id::scheduled_actions) goal.need = TestGoal::Need::required;
    }
    add_goal(sum.goals, goal);
  }
}

std::vector<Property> GoalSums::properties(bool is_whole) const {
  std::vector<Property> all = properties_;
  for (Property& property : all) {
    // One run may be too short for what it attempts, but a whole hunt must have seen it succeed.
    // A failover without a limit is only measured, so it never counts as a success.
    const bool can_succeed = property.id != "failover" || property.limit > Duration();
    const bool was_attempted = matrix_.hunt && can_succeed && (property.attempts > 0 || property.id == "episodes");
    property.is_required = is_whole && (property.is_required || was_attempted);
  }
  return all;
}

std::vector<CampaignGoals> GoalSums::sums(bool is_whole) const {
  std::vector<CampaignGoals> all;
  for (const auto& [index, own] : by_cell_) {
    CampaignGoals& sum = all.emplace_back(CampaignGoals{.cell = {}, .goals = own.goals});
    if (!matrix_.hunt) {
      const Cell& cell = matrix_.cells[index];
      sum.cell = matrix_.targets[cell.target].name + " × " + cell.workload + " × " + cell.nemesis;
    }
    // A hunt samples among the groups, so no run need have had a goal for one of them.
    for (const std::string& group : matrix_.hunt ? own.named_groups : std::vector<std::string>()) {
      if (group != "none" && std::ranges::count(sum.goals, group, &TestGoal::name) == 0)
        sum.goals.push_back({.area = TestGoal::Area::fault,
                             .name = group,
                             .reason = "the hunt ended before a run had tried it",
                             .id = TestGoal::Id::fault});
    }
    if (matrix_.hunt) count_stronger_faults(sum.goals, "power", "slow-sync");
    if (matrix_.hunt && std::ranges::count(own.named_groups, "kill") == 0) {
      for (const char* stronger : {"power", "slow-sync"}) count_stronger_faults(sum.goals, "kill", stronger);
    }
    for (TestGoal& goal : sum.goals) {
      const bool is_named = goal.area == TestGoal::Area::fault && std::ranges::count(own.named_groups, goal.name) > 0;
      if (is_named && (matrix_.hunt || goal.attempts >= TestGoal::faults_beyond_chance))
        goal.need = TestGoal::Need::required;
      if (!is_whole) goal.need = std::min(goal.need, TestGoal::Need::noted);
    }
  }
  return all;
}

}  // namespace faultline::campaign
