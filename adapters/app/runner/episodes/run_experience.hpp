// What one run adds to a hunt's experience. Pure.
#pragma once

#include "adapters/app/runner/run_config.hpp"
#include "nemesis/episodes/experience.hpp"

namespace faultline::runner {

composed::Experience experience_of(const RunConfig& config, const History& history);

}  // namespace faultline::runner
