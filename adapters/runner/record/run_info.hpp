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

// Faults, changes of term and the operations of the first anomaly, as numbered sentences.
std::vector<std::string> story_of_run(const History& history, const Verdict& verdict);
// The same up to this finding, which is the last sentence.
std::vector<std::string> story_of_finding(const History& history, const std::optional<Verdict>& verdict,
                                          const Finding& finding);

}  // namespace faultline::runner
