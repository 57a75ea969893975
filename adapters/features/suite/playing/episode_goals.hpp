// The goals of a run that plays episodes, tests or walks: whether it has played what it was to. Pure.
#pragma once

#include <faultline/goals.hpp>
#include <faultline/history.hpp>

#include "adapters/run/run_config.hpp"

namespace faultline::runner {

// Empty for any other run.
std::vector<TestGoal> episode_goals(const RunConfig& config, const History& history);

}  // namespace faultline::runner
