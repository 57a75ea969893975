// RunConfig: everything that decides one live run, typed and resolved. resolve() makes it once from options,
// files and the environment; nothing below looks any of those up again. Plain data.
#pragma once

#include <faultline/goals.hpp>
#include <faultline/live/cluster_target.hpp>
#include <faultline/schedule.hpp>
#include <faultline/systems/description.hpp>

#include <algorithm>
#include <faultline/live/leftovers.hpp>
#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "nemesis/recipe.hpp"

namespace faultline {
class ProposedWorkload;  // workloads/proposed.hpp
}

namespace faultline::runner {

struct RunConfig;
struct RunExtension;  // extension.hpp

// Where the nodes are, and what can be done with them there. The defaults describe daemons on this machine.
struct Placement {
  std::string name = {};  // in a refusal, as "--inventory" or "containers"
  Nodes nodes = {};       // all that it has, if it names them
  std::function<std::shared_ptr<live::Machines>(const live::TargetOptions&)> make_machines = {};
  bool is_this_machine = true;   // whose kernel then decides which faults can be injected
  bool is_supervised = true;     // Faultline starts the nodes, and sees their exits, logs and status.
  bool has_own_network = false;  // instead of network namespaces or the fault proxy
  bool can_supervise_disks = true;
  bool exists_once = false;  // so runs must take turns

  [[nodiscard]] bool is_default() const { return name.empty(); }
};

using MakeTarget = std::function<Result<std::unique_ptr<live::Target>>(const RunConfig&, live::TargetOptions)>;
using MakeWorkload = std::function<Result<Workload>(const WorkloadInfo&, const WorkloadOptions&)>;

// The system under test.
struct SystemConfig {
  std::string name;                      // in results
  const live::TargetRow* row = nullptr;  // of a running cluster, the target whose protocol it speaks
  bool is_described = false;             // also in the record of a run, whose description may be gone
  std::optional<systems::Description> description;
  live::EndpointsOptions access;
  Placement placement = {};
  MakeTarget make_target = {};  // in place of TargetRow::start
  std::size_t nodes = 3;
  live::NetworkKind network = live::NetworkKind::automatic;
  std::string binary;                 // empty: the usual one
  std::vector<std::string> upgrades;  // further versions of it
  bool promises_rollback = false;
  std::vector<std::string> server_flags = {};     // the user's own
  std::optional<Duration> election_timeout = {};  // if those decide it
  std::optional<std::uint64_t> log_entries = {};  // between two snapshots of etcd, and kept after one
  std::optional<std::uint64_t> gomaxprocs = {};
  std::string reads, fsync = "always";
  double max_clock_drift = 0.01;
  Duration recovery_limit = std::chrono::seconds(30);
  std::optional<Duration> failover_limit = {};  // without one, a missing failover is no finding
  std::optional<Duration> outage_limit = {};
  std::int64_t first_node = 1;  // the number in its name
  // A description says these by itself.
  bool is_leaderless = false;
  wire::Names message_names = {};

  // Faultline knows the server's program and its flags.
  [[nodiscard]] bool is_built_in() const { return !row->facts.program.empty(); }
  [[nodiscard]] std::size_t endpoint_count() const { return access.urls.empty() ? nodes : access.urls.size(); }
  [[nodiscard]] bool expects_failover() const { return nodes >= 3 && (failover_limit || !row->facts.may_lack_leader); }
};

// Who injects the faults: the generator of the nemesis, a RunPart, or somebody whom the run cannot ask.
enum class InjectedBy : std::uint8_t { nemesis, part, outsider };

// The faults without which a run is unknown: none, each group that was requested, or also each fault of its schedule.
enum class RequiredFaults : std::uint8_t { none, groups, each };

struct FaultConfig {
  std::vector<std::string> packages;       // empty: no faults
  std::vector<std::string> prepared = {};  // with a schedule: those that the cluster is set up for, if they are others
  std::optional<Schedule> schedule;        // performed instead of drawn faults; `packages` are then its own
  std::map<std::string, Duration> intervals;                          // by package
  std::map<std::pair<std::string, std::string>, std::string> pinned;  // by package and parameter: its one value
  bool uses_disk_images = false;                                      // for power faults, instead of supervised disks
  bool needs_packet_queues = false;                                   // The fault proxy may not stand in for NFQUEUE.
  std::vector<std::string> actions = {};  // of the description, that the package `actions` may perform; empty: all
  std::filesystem::path marks;            // the file in which the user notes faults of their own; empty: none
  bool allows_no_effect = false;          // of those marks, and of the user's commands and actions
  bool is_sampled = false;  // the schedule is a preset's: a fault that cannot be injected is only recorded
  InjectedBy injected_by = InjectedBy::nemesis;
  RequiredFaults required = RequiredFaults::none;
  // Not empty: why the disk supervisor does not see all writes of this system, as an earlier start of it has shown.
  std::string unseen_writes = {};
  std::string expected_unseen_writes = {};  // the same, as an earlier run has shown
  std::optional<Duration> clock_skew = {};  // the size of random clock faults, which are then jumps
  bool skews_cut_off_leader = false;        // see ClockSkewOptions
  std::vector<TestGoal> missing = {};       // the groups that the machine cannot inject, and the run does without
  std::vector<std::string> optional = {};   // the groups that nobody has named, so that remote hosts may lack them
  RecipeSpace recipe_space = {};            // of a preset: the words that its composed episodes could have had

  [[nodiscard]] const std::vector<std::string>& set_up_for() const { return prepared.empty() ? packages : prepared; }
  [[nodiscard]] bool has_episodes() const { return schedule && !schedule->episodes.empty(); }
  // Whether the schedule has a walk or a test of the Raft suite.
  [[nodiscard]] bool plays_tests() const {
    return schedule && std::ranges::any_of(schedule->episodes, &ComposedEpisode::is_scripted);
  }
  [[nodiscard]] bool has(std::string_view package) const {
    return std::ranges::count(packages, package) > 0 || std::ranges::count(prepared, package) > 0;
  }
};

struct CheckConfig {
  std::string consistency;             // empty: the strictest level of the model
  std::optional<Duration> time_limit;  // of the check after the run
  std::uint64_t memory_limit = 0;      // of the whole process
  unsigned threads = 1;
  bool is_online = false;    // also check during the run, and stop it at the first finding
  bool keeps_going = false;  // online: run to the end
  // The command of the model `program`, and the one that reports name instead if the program's files are about to move.
  std::string model_program = {}, shown_model_program = {};
  bool reads_messages = false;  // and checks Raft's rules, as a test of the suite always does
  bool writes_landmarks = false;
};

using UnusedOption = std::pair<std::string, Error>;  // its name, and why it has no effect

struct RunConfig {
  SystemConfig system;
  FaultConfig faults;
  CheckConfig check;

  WorkloadInfo workload;
  std::optional<MvccSettings> mvcc = {};  // for that workload
  // The operations of the workload `program`. `workload` refers to it.
  std::shared_ptr<const ProposedWorkload> proposed = {};
  std::uint64_t seed = 0;
  std::size_t concurrency = 10, keys = 10;
  double rate = 500;  // operations per second in all
  Duration ttl = std::chrono::seconds(10);
  Duration time_limit = std::chrono::seconds(30);  // of operations and faults
  Duration operation_timeout = std::chrono::seconds(5);
  Duration replace_after{};  // a client that hangs; zero: never
  Duration silence{};        // the mean time between bursts of operations; zero: a steady rate
  bool has_cold_keys = false, deletes_cold_keys = false;
  std::size_t value_size = 0;  // zero: values are not padded

  bool is_deterministic = false;
  std::filesystem::path out = "runs";             // where run directories go
  std::string toml;                               // this configuration as the run.toml that repeats the run
  std::vector<UnusedOption> unused_options = {};  // Only --ignore-unused leaves any.
  bool is_private = false;                        // Only its owner may read the run directory.

  MakeWorkload make_workload = {};                                   // in place of the built-in workloads
  live::HealNode heal_node = {};                                     // for what dead runs have left on other machines
  std::vector<std::shared_ptr<const RunExtension>> extensions = {};  // Copies of the configuration share them.

  // Null if it has none of that type.
  template <class Extension>
  [[nodiscard]] const Extension* find() const {
    for (const auto& extension : extensions) {
      if (const auto* const found = dynamic_cast<const Extension*>(extension.get())) return found;
    }
    return nullptr;
  }
};

// The name of a given schedule's copy in the run directory, as `toml` has it.
inline constexpr const char* given_schedule_file = "given-schedule.json";

}  // namespace faultline::runner
