#include "lost_faults.hpp"

#include <faultline/nemesis.hpp>

namespace faultline::campaign {
namespace {

std::string fault_in_cell(const TestGoal& goal, const std::string& cell) {
  return cell.empty() ? goal.name : goal.name + " in " + cell;
}

}  // namespace

std::set<std::string> faults_had_by(const std::vector<CampaignGoals>& tested) {
  std::set<std::string> faults;
  for (const auto& [cell, goals] : tested) {
    for (const TestGoal& goal : goals) {
      const bool is_group = goal.area == TestGoal::Area::fault && find_package(goal.name).ok();
      if (is_group && (goal.count > 0 || goal.is_lost_fault())) faults.insert(fault_in_cell(goal, cell));
    }
  }
  return faults;
}

void require_lost_faults(std::vector<CampaignGoals>& tested, const std::set<std::string>& earlier) {
  for (auto& [cell, goals] : tested) {
    for (TestGoal& goal : goals) {
      if (!goal.is_missing_fault || !earlier.contains(fault_in_cell(goal, cell))) continue;
      goal.need = TestGoal::Need::required;
      goal.reason +=
          ". An earlier night had this; to do without it, name the other faults in `nemesis`, or add `without` to a "
          "preset or hunt";
    }
  }
}

}  // namespace faultline::campaign
