// What a hunt reads from the directory of a run before it may delete it. A file that is missing or malformed, as after
// a run that broke, gives an empty answer.
#pragma once

#include <filesystem>

#include "adapters/features/campaign/ledger/matrix.hpp"
#include "adapters/features/suite/planning/suite_planner.hpp"
#include "nemesis/episode_records.hpp"

namespace faultline::campaign {

// The size of the cluster, the parameters of the description and the settings of the workload mvcc, by their keys of
// --set, unless `given` has them.
Options sampled_settings_in(const std::filesystem::path& run, const Options& given);

// How many faults, or composed episodes, began before the finding.
std::optional<std::size_t> faults_before(const std::filesystem::path& run, const Finding& finding);

// The tests of the suite that the run began, and what its messages have shown.
SuiteRun read_suite_run(const std::filesystem::path& directory, const Record& record, const FindingTally& tally);

// Lets the planner learn from the run. Returns the regression that it confirms, which belongs in its record.
Regression learn_suite_run(SuitePlanner& planner, const SuiteBatch& batch, SuiteRun run, const FindingTally& tally);

}  // namespace faultline::campaign
