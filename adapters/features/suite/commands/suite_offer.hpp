// Finds out which tests of the Raft suite a system can take, from its description and the user's options.
#pragma once

#include "adapters/features/suite/planning/enumeration.hpp"
#include "adapters/options/request.hpp"
#include "adapters/run/run_config.hpp"

namespace faultline::cli {

struct SuiteSubject {
  campaign::SuiteOffer offer;
  campaign::Options options;  // of every run
};

// The sampled parameters that the user has not set, each with its default and then its sampled values.
std::map<std::string, std::vector<std::string>> open_parameters(const campaign::Options& given,
                                                                const runner::SystemConfig& system);

// Gives the system's action for snapshots to the tests and walks of a user's schedule that need one and name none.
// Returns nothing if that changes no episode.
std::optional<Schedule> with_snapshot_action(const runner::RunConfig& config);

// `given` has the user's options for the runs, and `asked` and `config` are those of such a run without faults.
// `workloads` are those that may be used.
SuiteSubject suite_subject(const campaign::Options& given, const Request& asked, runner::RunConfig config,
                           const std::vector<std::string>& workloads);

}  // namespace faultline::cli
