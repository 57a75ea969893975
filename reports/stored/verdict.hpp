// The readers of verdict.json, for a caller that has parsed it already. Pure.
#pragma once

#include <faultline/outcome.hpp>
#include <faultline/properties.hpp>

namespace faultline::stored {

// As read_outcome(), read_goals() and read_properties().
RunOutcome outcome_in(const Value& verdict);
std::vector<TestGoal> goals_in(const Value& verdict);
std::vector<Property> properties_in(const Value& verdict);

}  // namespace faultline::stored
