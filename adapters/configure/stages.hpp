// The stages of resolve(), in their order. Each reads the request and the results before it, and changes neither.
//
// A stage returns the options that it has used, with the values that it has decided on. Together these are the
// run.toml, and the RunConfig is made of them alone. So an option that no stage returns cannot have an effect, and is
// refused. One that is used, but must not be stored, is returned cleared. One that is stored, but not used,
// is returned idle.
//
// A Request with the name `defaults` is not the user's: it has the values that hold where the user has given none.
#pragma once

#include "adapters/etcd/settings/user_settings.hpp"
#include "resolve.hpp"

namespace faultline::cli {

// --- system.cpp

struct TestedSystem {
  const live::TargetRow* row = nullptr;  // of a running cluster, the target whose protocol it speaks
  std::string name;                      // in results
  TypedOption<OptionKind::choice> target;
  std::optional<systems::Description> description = {};
  std::map<std::string, std::string> parameters = {};  // as run.toml stores them
  OptionList options = {};
};
Result<TestedSystem> resolve_system(const Request& asked);
// The target whose protocol is spoken with a running cluster of this one.
const live::TargetRow& reached_as(const live::TargetRow& row);
const live::TargetRow& target_row(const Request& asked);
std::string name_of_target(const Request& asked);
// With an empty `workload`, it has only the default workload.
Result<Request> defaults_of(const systems::Description& system, std::string_view workload);

// --- placement.cpp

struct PlacedNodes {
  runner::Placement placement = {};
  std::optional<std::size_t> count = {};  // if the placement decides it
  Request defaults = Request();
  OptionList options = {};
  live::EndpointsOptions access = {};
  runner::MakeTarget make_target = {};  // in place of the target's
  runner::InjectedBy injected_by = runner::InjectedBy::nemesis;
  bool runs_commands = false;  // of the user, which disturb the cluster
  bool is_private = false;     // see RunConfig
  std::shared_ptr<const runner::RunExtension> extension = {};
};
Result<PlacedNodes> place_nodes(const Request& asked, const TestedSystem& system, const Schedule* schedule,
                                Progress& console);
// All that a running cluster's placement is, and so all that a stored run needs of it.
PlacedNodes running_cluster();
// Whether the links between the nodes can be cut: the fault proxy does not stand between those of every system.
bool can_cut_links(const runner::RunConfig& config);
// Why they cannot, unless the user has chosen the fault proxy.
Error lack_of_namespaces();
// Whether the fault group acts on the links between nodes.
bool is_on_links(const std::string& name);

// What the later stages know.
struct RunBasis {
  const Request& asked;
  const Schedule* schedule;  // null: the faults are sampled
  const TestedSystem& system;
  const PlacedNodes& placed;

  [[nodiscard]] bool has_preset() const {
    return asked.preset.is_given() && schedule == nullptr && placed.placement.is_supervised;
  }
  // Whether --schedule names the copy in a run directory, and so no schedule of the user's own.
  [[nodiscard]] bool has_stored_schedule() const {
    return std::filesystem::path(asked.schedule()).filename() == runner::given_schedule_file;
  }
  [[nodiscard]] bool has_own_schedule() const { return asked.schedule.is_given() && !has_stored_schedule(); }
};

// Bad input: the option has none of the words that the target offers.
Result<void> check_offered(const RunBasis& run, const Option& option, std::string_view noun,
                           const std::vector<std::string>& offered);

// --- etcd_settings.cpp

// Empty unless the run starts etcd on this machine.
struct EtcdSettings {
  etcd::UserSettings own = {};
  Request defaults = Request();
  OptionList options = {};
};
bool starts_etcd(const TestedSystem& system, const runner::Placement& placement);
Result<EtcdSettings> resolve_etcd_settings(const RunBasis& run);
// Asks the programs of the run whether they take those settings.
Result<void> check_etcd_programs(const runner::SystemConfig& system, const etcd::UserSettings& own);

// --- workload.cpp and mvcc.cpp

struct ChosenWorkload {
  WorkloadInfo info;
  OptionList options;
};
Result<ChosenWorkload> resolve_workload(const RunBasis& run);
// Starts the model program, if it is the workload, and returns its operations. Otherwise it returns null.
Result<std::shared_ptr<const ProposedWorkload>> propose_operations(const runner::RunConfig& config);

// Empty for another workload.
struct SampledMvcc {
  std::optional<MvccSettings> settings = {};
  Request defaults = Request();
  OptionList options = {};
};
Result<SampledMvcc> resolve_mvcc(const RunBasis& run, const WorkloadInfo& workload, const etcd::UserSettings& own);
// The settings that the user has pinned, and that this run does not use, with names such as mvcc.snapshot-count.
std::vector<runner::UnusedOption> unused_pins(const RunBasis& run, const runner::RunConfig& config);

// --- cluster.cpp

struct ChosenCluster {
  std::size_t nodes;
  Request defaults;  // of the description or the target, for this workload and size
  OptionList options;
};
Result<ChosenCluster> resolve_cluster(const RunBasis& run, const WorkloadInfo& workload, const SampledMvcc& mvcc,
                                      const EtcdSettings& etcd);
// The options that a run uses if it can upgrade its nodes. Without a next version there are none.
Result<OptionList> upgrade_options(const RunBasis& run);
runner::SystemConfig system_config(const Request& stored, const TestedSystem& system, const PlacedNodes& placed);

// --- fault_groups.cpp

struct FaultGroups {
  std::vector<std::string> names;
  bool are_default = false;  // Neither the user nor the system has named them.
  std::vector<TestGoal> missing = {};
  FaultKeys keys = {};
  OptionList options = {};
};
// `so_far` is the run with its cluster, and without any fault.
Result<FaultGroups> resolve_fault_groups(const RunBasis& run, const runner::RunConfig& so_far, const Request& defaults,
                                         const SampledMvcc& mvcc, Progress& console);
runner::FaultConfig fault_config(const Request& stored);

// --- load.cpp

Result<OptionList> resolve_load(const RunBasis& run, const WorkloadInfo& workload, const ChosenCluster& cluster,
                                const SampledMvcc& mvcc, const FaultGroups& groups);
// The configuration that these options give, with the parts that features supply for any run.
runner::RunConfig run_config(const Request& stored, const TestedSystem& system, const PlacedNodes& placed);
// Bad input: the workload or the system cannot take the keys or the values.
Result<void> check_keys_and_values(const runner::RunConfig& config);

// --- faults.cpp

struct ChosenFaults {
  runner::FaultConfig config;
  FaultKeys keys;
  OptionList options;
  Request defaults = Request();
  std::vector<runner::UnusedOption> unused_keys = {};
};
// `so_far` is the run with its fault groups and its load.
Result<ChosenFaults> resolve_faults(const RunBasis& run, const runner::RunConfig& so_far, const FaultGroups& groups);
// Keeps the keys that have an effect on faults of these groups. Any other of the user's is listed as unused, unless the
// groups were sampled.
ChosenFaults with_used_keys(const RunBasis& run, ChosenFaults faults, const std::vector<std::string>& groups,
                            bool are_groups_sampled = false);
// The only keys that a schedule does not stand for.
FaultKeys mechanisms_in(FaultKeys keys);

// --- check.cpp

OptionList resolve_check(const Request& asked, const ChosenFaults& faults);
runner::CheckConfig check_config(const Request& stored);

// --- unused_options.cpp

std::vector<runner::UnusedOption> unused_options(const RunBasis& run, const OptionList& returned);

}  // namespace faultline::cli
