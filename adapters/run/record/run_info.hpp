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
                 const std::map<std::string, std::string>& versions, const RunRemarks& remarks);

// Adds the entry `program` to what the target says of itself: "etcd 3.7.4". It is recorded when the run ends, since a
// later version of Faultline may write the reports again.
std::map<std::string, std::string> with_program(const SystemConfig& system,
                                                std::map<std::string, std::string> versions);

// Whether the counters that come from the logs of the nodes could be counted.
std::vector<TestGoal> log_goals(const RunConfig& config, const RunInfo& run);

// The faults, elections, exits and operations that led to this finding.
FindingAccount account_of_finding(const History& history, const std::optional<Verdict>& verdict,
                                  const Finding& finding);
// "1. n2 is killed, for 1 s. (3 s)"
std::vector<std::string> numbered_steps(const FindingAccount& account);

}  // namespace faultline::runner
