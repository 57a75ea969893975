// What the replies in the history of a run keep from being a pass. `run` and `check` share it, so they judge that history
// alike. Pure.
#pragma once

#include <faultline/goals.hpp>

namespace faultline::runner {

// An unmet goal if some replies had no value. Each of them is a refusal or damaged data, and only the user knows which.
std::vector<TestGoal> goals_of_replies(const History& history);

}  // namespace faultline::runner
