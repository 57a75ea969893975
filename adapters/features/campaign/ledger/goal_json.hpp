// Goals and properties in the files of a campaign, in the forms that read_goals() and read_properties() read.
#pragma once

#include <faultline/goals.hpp>
#include <faultline/properties.hpp>

#include <nlohmann/json.hpp>

namespace faultline::campaign {

inline nlohmann::ordered_json goal_json(const TestGoal& goal) {
  nlohmann::ordered_json object{{"area", to_string(goal.area)}, {"name", goal.name},
                                {"attempts", goal.attempts},    {"count", goal.count},
                                {"need", to_string(goal.need)}, {"check", goal.check}};
  if (!goal.is_met()) object["reason"] = goal.reason;
  if (goal.is_missing_fault) object["missing"] = true;
  return object;
}

// A record has only the evidence of its properties. Their state also depends on its findings and goals.
inline nlohmann::ordered_json evidence_json(const std::vector<Property>& properties) {
  auto list = nlohmann::ordered_json::parse(properties_json(properties));
  for (auto& property : list) {
    property.erase("state");
    property.erase("details");
  }
  return list;
}

}  // namespace faultline::campaign
