// What one run adds to a hunt's experience. Pure.
#pragma once

#include "adapters/run/run_config.hpp"
#include "nemesis/suite/episodes/experience.hpp"

namespace faultline::runner {

composed::Experience experience_of(const RunConfig& config, const History& history);

}  // namespace faultline::runner
