// The upgrade of verdict.json, and its parts. StoredRun opens the file. Pure.
#pragma once

#include <faultline/properties.hpp>

#include "reports/outcome.hpp"

namespace faultline::stored {

// A verdict.json or a line of a campaign's results, of any version, in today's form. Null unless the text is an object.
Value parse_verdict(std::string_view json);

// They know only today's form. Anything but an object gives a harness error, and no goals or properties.
RunOutcome outcome_in(const Value& verdict);
std::vector<TestGoal> goals_in(const Value& verdict);
std::vector<Property> properties_in(const Value& verdict);

}  // namespace faultline::stored
