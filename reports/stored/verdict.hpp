// The upgrade and the readers of verdict.json, for a caller that parses it once. Pure.
#pragma once

#include <faultline/properties.hpp>

#include "reports/outcome.hpp"

namespace faultline::stored {

// A verdict.json or a line of a campaign's results, of any version, in today's form. Null unless the text is an object.
Value parse_verdict(std::string_view json);

// As read_outcome(), read_goals() and read_properties(). They know only today's form.
RunOutcome outcome_in(const Value& verdict);
std::vector<TestGoal> goals_in(const Value& verdict);
std::vector<Property> properties_in(const Value& verdict);

}  // namespace faultline::stored
