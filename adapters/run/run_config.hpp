// RunConfig: everything that decides one live run, typed and resolved. The command line makes it once from options,
// files and the environment; nothing below looks any of those up again. Plain data.
#pragma once

#include <faultline/goals.hpp>
#include <faultline/live/cluster_target.hpp>
#include <faultline/live/containers.hpp>
#include <faultline/live/remote.hpp>
#include <faultline/recipe.hpp>
#include <faultline/schedule.hpp>
#include <faultline/systems/description.hpp>

#include <algorithm>
#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "adapters/features/deployment/run/actions_file.hpp"
#include "adapters/features/guest/guest.hpp"
#include "adapters/features/maelstrom/options.hpp"

namespace faultline {
class ProposedWorkload;  // workloads/proposed.hpp
}

namespace faultline::runner {

// The system under test, and where its nodes are: on this machine, unless `access`, `containers` or `remote` says otherwise.
struct SystemConfig {
  std::string name;                      // in results
  const live::TargetRow* row = nullptr;  // of a running cluster, the target whose protocol it speaks
  bool is_described = false;             // also in the record of a run, whose description may be gone
  std::optional<systems::Description> description;
  live::EndpointsOptions access;  // with URLs: the cluster is running already
  std::optional<live::containers::ContainerOptions> containers;
  std::optional<live::remote::RemoteOptions> remote;
  std::size_t nodes = 3;
  live::NetworkKind network = live::NetworkKind::automatic;
  std::string binary;                 // empty: the usual one
  std::vector<std::string> upgrades;  // further versions of it
  bool promises_rollback = false;
  std::vector<std::string> server_flags = {};     // the user's own
  std::optional<std::uint64_t> log_entries = {};  // between two snapshots of etcd, and kept after one
  std::optional<std::uint64_t> gomaxprocs = {};
  std::string reads, fsync = "always";
  double max_clock_drift = 0.01;
  Duration recovery_limit = std::chrono::seconds(30);
  std::optional<Duration> failover_limit = {};       // without one, a missing failover is no finding
  std::optional<maelstrom::Options> maelstrom = {};  // only for that target

  [[nodiscard]] bool is_running() const { return !access.urls.empty(); }
};

// The faults without which a run is unknown: none, each group that was requested, or also each fault of its schedule.
enum class RequiredFaults : std::uint8_t { none, groups, each };

struct FaultConfig {
  std::vector<std::string> packages;       // empty: no faults
  std::vector<std::string> prepared = {};  // with a schedule: those that the cluster is set up for, if they are others
  std::optional<Schedule> schedule;        // performed instead of drawn faults; `packages` are then its own
  std::map<std::string, Duration> intervals;                          // by package
  std::map<std::pair<std::string, std::string>, std::string> pinned;  // by package and parameter: its one value
  bool uses_disk_images = false;                                      // for power faults, instead of supervised disks
  live::PacketMechanism packets = live::PacketMechanism::automatic;
  std::vector<std::string> actions = {};  // of the description, that the package `actions` may perform; empty: all
  std::filesystem::path marks;            // the file in which the user notes faults of their own; empty: none
  bool is_sampled = false;  // the schedule is a preset's: a fault that cannot be injected is only recorded
  // Of a preset, for landmarks.json: the words that its composed episodes could have had.
  RecipeSpace recipe_space = {};
  RequiredFaults required = RequiredFaults::none;
  // Not empty: why the disk supervisor does not see all writes of this system, as an earlier start of it has shown.
  std::string unseen_writes = {};
  std::optional<Duration> clock_skew = {};  // the size of random clock faults, which are then jumps
  bool skews_cut_off_leader = false;        // see ClockSkewOptions
  std::vector<TestGoal> missing = {};       // the groups that the machine cannot inject, and the run does without

  [[nodiscard]] const std::vector<std::string>& set_up_for() const { return prepared.empty() ? packages : prepared; }
  [[nodiscard]] bool has_episodes() const { return schedule && !schedule->episodes.empty(); }
  [[nodiscard]] bool has(std::string_view package) const {
    return std::ranges::count(packages, package) > 0 || std::ranges::count(prepared, package) > 0;
  }
};

// What is done to a cluster that is already running.
struct DeploymentConfig {
  std::string command = {};  // for the shell; RunConfig::time_limit bounds it
  ActionsFile actions = {};
  std::optional<Duration> max_outage = {};
  bool allows_no_effect = false;  // of these, and of marks
  std::optional<Duration> quiet_for = {};
  std::optional<std::size_t> expected_voters = {};  // at the end; without it, no fewer than at the start
  bool allows_quorum_loss = false;
  bool is_repair = false;  // the command may start while members are down or differ
  // Set if the faults of FaultConfig are injected in place, on the members' hosts. Its inventory may be empty.
  std::optional<live::remote::RemoteOptions> hosts = {};

  [[nodiscard]] bool runs_commands() const { return !command.empty() || !actions.actions.empty(); }
  [[nodiscard]] bool acts() const { return runs_commands() || hosts; }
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
};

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
  bool writes_landmarks = false;

  bool is_deterministic = false;
  std::filesystem::path out = "runs";  // where run directories go
  std::string toml;                    // this configuration as the run.toml that repeats the run
  deterministic::GuestRun guest = {};  // if it is deterministic
  DeploymentConfig deployment = {};
};

// The name of a given schedule's copy in the run directory, as `toml` has it.
inline constexpr const char* given_schedule_file = "given-schedule.json";

}  // namespace faultline::runner
