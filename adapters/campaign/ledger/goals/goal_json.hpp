// A TestGoal in the files of a campaign, in the form that read_goals() reads.
#pragma once

#include <faultline/goals.hpp>

#include <nlohmann/json.hpp>

namespace faultline::campaign {

inline nlohmann::ordered_json goal_json(const TestGoal& goal) {
  nlohmann::ordered_json object{{"area", to_string(goal.area)},
                                {"name", goal.name},
                                {"attempts", goal.attempts},
                                {"count", goal.count},
                                {"need", to_string(goal.need)}};
  if (!goal.is_met()) object["reason"] = goal.reason;
  return object;
}

}  // namespace faultline::campaign
