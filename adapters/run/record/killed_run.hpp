// What the logs of a killed run show beyond its history. A run records a fatal line only once its stack trace has had
// time to follow.
#pragma once

#include <faultline/system_event.hpp>

#include <filesystem>
#include <vector>

#include "run_config.hpp"

namespace faultline::runner {

// The fatal lines at the ends of the nodes' logs that the history lacks, and that no fault may excuse. There are none if
// the run got as far as its teardown, or if its logs are on other machines.
std::vector<SystemEvent> unrecorded_fatal_lines(const RunConfig& config, const std::filesystem::path& directory,
                                                const History& history);

}  // namespace faultline::runner
