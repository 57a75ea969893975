// What --preset samples from the seed, and which faults it may choose from; see Sampler.
#pragma once

#include "adapters/configure/stages.hpp"

namespace faultline::cli {

std::map<std::string, std::string> sample_parameters(const Request& asked, const systems::Description& system);
Request sample_cluster(const RunBasis& run, const WorkloadInfo& workload);
Request sample_load(const RunBasis& run, const WorkloadInfo& workload, const ChosenCluster& cluster);

// The groups of a preset that the system can take and promises to survive, by whether this machine can inject them.
struct PresetGroups {
  std::vector<std::string> possible;
  std::vector<TestGoal> missing = {};
};
PresetGroups groups_of_preset(std::string_view preset, const runner::RunConfig& config);

// Returns a schedule, and the options that repeat it without the preset.
Result<ChosenFaults> sample_faults_of_preset(const RunBasis& run, const runner::RunConfig& config,
                                             const FaultKeys& keys);

}  // namespace faultline::cli
