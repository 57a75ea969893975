// What the features of this program supply to resolve(). Each function returns a value, and changes nothing.
// Main thread only.
#pragma once

#include "stages.hpp"

namespace faultline::cli {

class Console;
struct MessageExamination;

// What a feature's target adds to a configuration.
struct TargetParts {
  runner::MakeTarget make_target = {};
  runner::MakeWorkload make_workload = {};
  std::int64_t first_node = 1;
  bool is_leaderless = false;
  wire::Names message_names = {};
  bool has_sockets = true;  // and with them read paths, and a network that Faultline sets up
  decltype(runner::FaultConfig::pinned) pinned = {};
  std::shared_ptr<const runner::RunExtension> extension = {};
};

// All that --preset samples from the seed. What the user has given comes first.
struct Sampler {
  std::map<std::string, std::string> (*parameters)(const Request& asked, const systems::Description& system);
  Request (*cluster)(const RunBasis& run, const WorkloadInfo& workload);
  Request (*load)(const RunBasis& run, const WorkloadInfo& workload, const ChosenCluster& cluster);
  Result<ChosenFaults> (*faults)(const RunBasis& run, const runner::RunConfig& so_far, const FaultKeys& keys);
  // The user's schedule with what it has left open; nothing if it is complete.
  std::optional<Schedule> (*completed_schedule)(const runner::RunConfig& config);
};

// A run that is executed in another place, by its extension.
struct RunElsewhere {
  ChosenFaults faults;
  std::shared_ptr<const runner::RunExtension> extension;
};

// For runs that touch other machines. The defaults are those of a program that cannot make such runs.
struct Consent {
  // What the run would do to a running cluster; empty if it only sends operations. It contacts nothing.
  std::string (*plan)(const runner::RunConfig&) = [](const runner::RunConfig&) { return std::string(); };
  // The commands of its actions, in a wording that never changes.
  std::string (*hashed_actions)(const runner::RunConfig&) = plan;
  // An error withholds it. It returns false if the command has nothing more to do.
  std::function<Result<bool>(const runner::RunConfig&, bool says_yes, Console&)> ask = [](auto&&...) { return true; };
  // Logs in once to each host of these runs, and fails at the first refusal, or if a host lacks one of their faults.
  std::function<Result<void>(const std::vector<runner::RunConfig>&)> try_logins = [](auto&&) { return Result<void>(); };
};

// A feature leaves empty what it does not supply.
struct Supplies {
  // The target that an inventory has a table for; empty if there is none.
  std::string (*target_of_inventory)(const std::string& file) = nullptr;
  decltype(&place_nodes) place = nullptr;
  // Bad input: an option that its target cannot take.
  Result<Request> (*target_defaults)(const Request& asked, const WorkloadInfo& workload, std::size_t nodes) = nullptr;
  TargetParts (*target_parts)(const Request& stored, const WorkloadInfo& workload) = nullptr;
  Sampler sampler = {};
  // `stored` has the options of `config`.
  Result<RunElsewhere> (*execute)(const Request& asked, const Request& stored,
                                  const runner::RunConfig& config) = nullptr;
  Consent consent = {};
  std::shared_ptr<const runner::RunExtension> extension = {};  // of every run
  live::HealNode heal_node = {};
  // For `doctor`; see the feature `setup`.
  MessageExamination (*examine_messages)(live::Target& target) = nullptr;
};

// main() calls this for each feature of the program. `supplies` may be null.
void add_feature(std::string_view name, std::shared_ptr<const Supplies> supplies);
// Empty if the program lacks the feature.
const Supplies& supplies_of(std::string_view feature);
// Those of every run, in the order of the features. Some are null.
std::vector<std::shared_ptr<const runner::RunExtension>> extensions_of_features();

// If the program lacks the feature, the launcher builds it and repeats the command. Without a launcher, that is an error.
// REQUIRES: the command has had no side effect yet.
Result<void> require_feature(std::string_view name);
// The same for all that these options of `run` or `doctor` need.
Result<void> require_features(const Request& asked);

}  // namespace faultline::cli
