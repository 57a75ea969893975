// The parts of a verdict.json of any version, from its text.
#pragma once

#include <string_view>
#include <vector>

#include "reports/stored/verdict.hpp"

namespace faultline {

inline RunOutcome read_outcome(std::string_view json) { return stored::outcome_in(stored::parse_verdict(json)); }
inline std::vector<Finding> read_findings(std::string_view json) { return read_outcome(json).findings; }
inline std::vector<TestGoal> read_goals(std::string_view json) { return stored::goals_in(stored::parse_verdict(json)); }
inline std::vector<Property> read_properties(std::string_view json) {
  return stored::properties_in(stored::parse_verdict(json));
}

}  // namespace faultline
