// What the reports of a run say of the run itself.
#pragma once

#include <faultline/finding.hpp>
#include <faultline/report.hpp>

#include <filesystem>
#include <map>
#include <string>

#include "run_config.hpp"

namespace faultline::runner {

RunInfo run_info(const std::filesystem::path& directory, const RunConfig& config, const History& history,
                 const std::map<std::string, std::string>& versions);

// Whether the counters that come from the logs of the nodes could be counted.
std::vector<TestGoal> log_goals(const RunConfig& config, const RunInfo& run);

// Faults, changes of term and the operations of this finding, as numbered sentences. The finding is the last one.
std::vector<std::string> story_of_finding(const History& history, const std::optional<Verdict>& verdict,
                                          const Finding& finding);

}  // namespace faultline::runner
