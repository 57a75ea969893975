#include "configure.hpp"

#include <faultline/systems/needs.hpp>

#include <fmt/format.h>

#include "adapters/live/secrets/secret_search.hpp"
#include "adapters/options/units.hpp"
#include "adapters/run/missing_faults.hpp"
#include "adapters/run/sampling.hpp"
#include "adapters/run/schedule_file.hpp"
#include "check/judge.hpp"
#include "check/model_option.hpp"
#include "checker/online.hpp"
#include "default_skew.hpp"
#include "features.hpp"
#include "mvcc_options.hpp"
#include "program_options.hpp"
#include "targets/targets.hpp"
#include "workloads/maelstrom/workloads.hpp"
#include "workloads/padding.hpp"

namespace faultline::cli {
namespace {

// A cluster that is already running gets only the faults that the user names.
std::vector<std::string> requested_faults(const Settings& settings, Console& console) {
  std::vector<std::string> names = settings.list("nemesis");
  std::erase(names, "none");
  if (settings.number("nodes") == 1 && !settings.given("nemesis")) std::erase(names, "partition");
  if (!settings.given("endpoints") || names.empty() || settings.given("nemesis")) return names;
  if (!settings.given("command") && !settings.given("actions-file"))
    console.note("no faults: with --endpoints, name them in --nemesis");
  return {};
}

live::NetworkKind network_of(const Settings& settings) {
  const std::string network = settings.text("network");
  if (network == "namespaces") return live::NetworkKind::namespaces;
  return network == "proxy" ? live::NetworkKind::proxy : live::NetworkKind::automatic;
}

runner::FaultConfig faults_in(const Settings& settings) {
  runner::FaultConfig faults{.packages = settings.list("nemesis"),
                             .prepared = settings.list("prepare-for"),
                             .actions = settings.list("actions"),
                             .marks = settings.text("mark")};
  std::erase(faults.packages, "none");
  for (const auto& [dotted, text] : settings.nemesis_parameters()) {
    const auto parts = split(dotted, '.');
    if (parts[1] == "interval") {
      faults.intervals[parts[0]] = parse_duration(text).value();
    } else if (parts[1] != "mechanism") {
      faults.pinned[{parts[0], parts[1]}] = text;
    }
  }
  faults.uses_disk_images = settings.nemesis_parameter("power", "mechanism") == "image";
  if (settings.text("require-faults") == "groups") faults.required = runner::RequiredFaults::groups;
  if (settings.text("require-faults") == "each") faults.required = runner::RequiredFaults::each;
  faults.needs_packet_queues = settings.nemesis_parameter("packet", "mechanism") == "nfqueue";
  return faults;
}

Result<WorkloadInfo> workload_of(const Settings& settings) {
  return with_model(find_workload(settings.text("workload")).value(), canonical_model(settings.text("model")));
}

// All that needs no file.
runner::RunConfig plain_config(const Settings& settings, std::string system_name) {
  const auto workload = workload_of(settings);
  const Limits limits = limits_of(settings, "check-time-limit", Stopwatch());
  runner::RunConfig config{
      .system = {.name = std::move(system_name),
                 .row = &target_row(settings),
                 .is_described = settings.is_described(),
                 .access = {.urls = settings.list("endpoints"), .follows_members = settings.flag("cluster")},
                 .nodes = settings.number("nodes"),
                 .network = network_of(settings),
                 .binary = settings.text("binary"),
                 .upgrades = settings.list("upgrade-to"),
                 .promises_rollback = settings.flag("rollback"),
                 .reads = settings.text("reads"),
                 .fsync = settings.text("fsync"),
                 .max_clock_drift = settings.share("max-clock-drift")},
      .faults = faults_in(settings),
      .check = {.consistency = settings.text("consistency"),
                .time_limit = limits.time,
                .memory_limit = limits.memory,
                .threads = limits.threads,
                .is_online = settings.flag("online"),
                .keeps_going = settings.flag("keep-going"),
                .model_program = model_command(settings),
                .reads_messages = settings.flag("messages")},
      .workload = (workload ? workload : find_workload(settings.text("workload"))).value(),
      .seed = settings.number("seed"),
      .concurrency = settings.number("concurrency"),
      .keys = settings.number("keys"),
      .rate = settings.rate("rate"),
      .ttl = settings.duration("ttl"),
      .time_limit = settings.duration("time-limit"),
      .operation_timeout = settings.duration("operation-timeout"),
      .replace_after = settings.optional_duration("replace-after").value_or(Duration()),
      .silence = settings.optional_duration("silence").value_or(Duration()),
      .has_cold_keys = settings.given("cold-keys") && settings.text("cold-keys") != "none",
      .deletes_cold_keys = settings.text("cold-keys") == "delete",
      .value_size = settings.optional_size("value-size").value_or(0),
      .is_deterministic = settings.flag("deterministic"),
      .out = settings.text("out")};
  for (const FeatureHooks* hooks : feature_hooks()) hooks->read_options(settings, config);
  return config;
}

systems::NodesAre where_nodes_are(const runner::Placement& placement) {
  if (!placement.is_supervised) return systems::NodesAre::running;
  return placement.is_default() ? systems::NodesAre::here : systems::NodesAre::elsewhere;
}

Result<void> check_server_options(const Settings& settings) {
  if (settings.given("server-flags") && (settings.given("endpoints") || settings.is_described()))
    return Error::bad_input("--server-flags and --set etcd.FLAG apply only to a built-in target that faultline starts",
                            "remove them");
  if (settings.text("protocol") == "grpc" && target_row(settings).facts.name != "etcd")
    return Error::bad_input("--protocol grpc applies only to etcd", "remove it");
  return {};
}

// A cluster that nothing strikes gets no further clients, and the holder of a lock or lease cannot be replaced.
Result<void> settle_clients(Settings& settings, bool has_faults) {
  const bool holds = are_held(find_workload(settings.text("workload")).value().objects);
  for (const char* name : option_names("replace-after", "silence")) {
    if (holds && settings.optional_duration(name).value_or(Duration()) > Duration())
      return Error::bad_input(fmt::format("--{} cannot be used with the workload {}", name, settings.text("workload")),
                              "remove it");
  }
  if (settings.given("replace-after")) return {};
  const auto usual = std::max<Duration>(settings.duration("operation-timeout") / 4, std::chrono::seconds(1));
  settings.set("replace-after",
               has_faults && !holds ? fmt::format("{}ms", usual / std::chrono::milliseconds(1)) : "0s");
  return {};
}

Result<void> check_skew_has_effect(const Settings& settings, const runner::RunConfig& config, bool has_schedule) {
  if (settings.given("preset"))
    return Error::bad_input("--clock-skew has no effect with --preset", "remove one of them");
  // A run that is replayed has the option in its run.toml, and its faults in a schedule.
  const bool is_users_schedule =
      settings.given("schedule") &&
      std::filesystem::path(settings.text("schedule")).filename() != runner::given_schedule_file;
  if (is_users_schedule)
    return Error::bad_input("--clock-skew has no effect with --schedule", "change the schedule instead");
  if (has_schedule || config.faults.has("clock")) return {};
  return Error::bad_input("--clock-skew has no effect: clock is not among the faults of this run",
                          "add clock to --nemesis");
}

// Fills in the clock skew of the run, and leaves the option as run.toml has to store it.
Result<void> settle_clock_skew(Settings& settings, runner::RunConfig& config, bool has_schedule, bool names_faults) {
  std::string word = settings.text("clock-skew");
  settings.unset("clock-skew");
  const auto size = parse_duration(word);
  if (auto useful = size ? check_skew_has_effect(settings, config, has_schedule) : Result<void>(); !useful)
    return useful;
  if (has_schedule || settings.given("preset") || !config.faults.has("clock")) return {};
  // Only a user who asks for clock faults gets a monotonic clock that is far slower than any system is promised.
  if (word.empty()) word = names_faults ? "auto" : "random";
  settings.set("clock-skew", word);
  config.faults.skews_cut_off_leader = word != "random" && !config.mvcc;
  if (size) config.faults.clock_skew = size.value();
  return {};
}

Result<void> check_option_pairs(const Settings& settings, bool has_schedule) {
  if (settings.flag("keep-going") && !settings.flag("online"))
    return Error::bad_input("--keep-going requires --online", "add --online, or remove it");
  if (settings.given("prepare-for") && !has_schedule)
    return Error::bad_input("--prepare-for requires --schedule", "remove it");
  if (settings.given("guest-path") && !settings.flag("deterministic"))
    return Error::bad_input("--guest-path requires --deterministic", "remove it");
  if (has_schedule && settings.given("preset"))
    return Error::bad_input("--preset cannot be used with --schedule", "remove one of them");
  for (const char* name :
       option_names("aim", "recovery-time", "election-time", "episode", "episodes", "experience", "without")) {
    if (settings.given(name) && !settings.given("preset"))
      return Error::bad_input(fmt::format("--{} requires --preset", name), "add --preset hunt");
  }
  return {};
}

Result<void> check_cold_keys(const runner::RunConfig& config, const std::optional<Described>& described) {
  if (config.has_cold_keys && (config.workload.objects != Objects::values || is_of_maelstrom(config.workload)))
    return Error::bad_input(fmt::format("--cold-keys cannot be used with the workload {}", config.workload.name),
                            "choose register, cas-register or kv-append");
  if (config.deletes_cold_keys && !described)
    return Error::bad_input("--cold-keys delete requires a described system whose client knows `delete`",
                            "use --cold-keys read; the workload mvcc deletes keys of etcd and raftd");
  return {};
}

Result<void> check_value_size(const runner::RunConfig& config, const std::optional<Described>& described) {
  if (config.value_size == 0) return {};
  if (!takes_value_size(config.workload))
    return Error::bad_input(fmt::format("--value-size cannot be used with the workload {}", config.workload.name),
                            "choose a workload of registers, strings, sets, queues or transactions");
  const std::size_t largest = described ? described->system.client.largest_value : largest_value_size;
  if (config.value_size <= largest) return {};
  if (largest == 0)
    return Error::bad_input("--value-size needs a client that stores any text as a value",
                            "if this one does, add largest-value = 65536 to [client]");
  return Error::bad_input(fmt::format("--value-size is at most {} bytes here", largest),
                          described ? "lower it, or raise [client] largest-value" : "lower it");
}

// Only faults that the user has chosen are required. run.toml stores the answer, since it names all faults of its run.
void settle_required_faults(Settings& settings, bool has_schedule) {
  if (settings.given("require-faults")) return;
  // The run.toml of an earlier version does not say whether its schedule came from a preset.
  const bool is_recorded = std::filesystem::path(settings.text("schedule")).filename() == runner::given_schedule_file;
  const char* required = "none";
  if (settings.given("nemesis") && !settings.given("preset") && !has_schedule) required = "groups";
  if (has_schedule && !is_recorded) required = "each";
  settings.set("require-faults", required);
}

// All but the faults.
Result<runner::RunConfig> configure_system(RunRequest& request) {
  Settings& settings = request.settings;
  const Schedule* const schedule = request.schedule;
  Console& console = request.console;
  const bool has_default_faults = !settings.given("nemesis") && schedule == nullptr;
  if (schedule != nullptr && settings.is_described())
    settings.set("nemesis", join(runner::packages_of(*schedule), ","));
  const auto read = described_by(settings);
  if (!read) return read.error();
  const std::optional<Described>& described = read.value();
  const auto mvcc = settle_mvcc(settings, schedule != nullptr);
  if (!mvcc) return mvcc.error();
  if (auto settled = settle_target(settings, described); !settled) return settled.error();
  if (auto fitting = check_server_options(settings); !fitting) return fitting.error();
  if (settings.text("workload") == "long-fork" && !settings.given("keys")) settings.set("keys", "20");
  const bool lacks_partitions = described && has_default_faults && !settings.given("endpoints") &&
                                settings.number("nodes") > 1 && !can_cut_links(settings, described->system);
  if (lacks_partitions)
    console.note("no partitions: this system's nodes bypass the fault proxy, and network namespaces need root");
  const auto packages = schedule == nullptr ? requested_faults(settings, console) : runner::packages_of(*schedule);
  settings.set("nemesis", packages.empty() ? "none" : join(packages, ","));
  if (auto settled = settle_clients(settings, !packages.empty() || settings.given("preset") ||
                                                  settings.given("command") || settings.given("actions-file"));
      !settled)
    return settled.error();

  runner::RunConfig config = plain_config(settings, described ? described->system.name : name_of_target(settings));
  if (const auto workload = workload_of(settings); !workload) return workload.error();
  runner::SystemConfig& system = config.system;
  if (lacks_partitions && system.network != live::NetworkKind::proxy)
    config.faults.missing.push_back(runner::missing_fault("partition", lack_of_namespaces()));
  system.access.skips_hashkv = settings.flag("skip-hashkv");
  if (settings.text("protocol") == "grpc") system.access.protocol = live::Protocol::grpc;
  if (settings.text("protocol") == "json") system.access.protocol = live::Protocol::json;
  system.server_flags = server_flags(settings);
  if (settings.given("log-entries")) system.log_entries = settings.number("log-entries");
  if (settings.given("gomaxprocs")) system.gomaxprocs = settings.number("gomaxprocs");
  if (auto usable = described ? settle_only_key(described->system, config) : Result<void>(); !usable)
    return usable.error();
  if (auto usable = check_value_size(config, described); !usable) return usable.error();
  if (auto usable = check_cold_keys(config, described); !usable) return usable.error();
  config.mvcc = mvcc.value();
  if (described) {
    system.description = described->system;
    if (!described->placement.is_default()) system.placement = described->placement;
    system.upgrades.clear();  // The description has them now.
    system.promises_rollback = system.promises_rollback || described->system.node.promises_rollback;
    system.recovery_limit = described->system.node.recovery_limit;
    system.failover_limit = described->system.node.failover_limit;
  }
  std::ranges::copy(request.extensions, std::back_inserter(config.extensions));
  if (auto added = call_hooks(&FeatureHooks::configure, request, config); !added) return added.error();
  if (described) {
    auto complete = systems::with_needs(described->system, where_nodes_are(system.placement));
    if (!complete) return complete.error();
    system.description = std::move(complete).value();
  } else if (system.is_built_in() && system.server_flags.empty() && system.placement.is_default()) {
    // Several election timeouts of raftd and etcd, as long as those are the ones that Faultline gives them.
    system.failover_limit = std::chrono::seconds(10);
  }
  if (settings.given("fails-over-within")) system.failover_limit = settings.optional_duration("fails-over-within");
  system.recovery_limit = settings.optional_duration("recovers-within").value_or(system.recovery_limit);
  return config;
}

}  // namespace

Result<runner::RunConfig> configure_run(Settings given, const Schedule* schedule, Console& console) {
  RunRequest request{.settings = std::move(given), .schedule = schedule, .console = console};
  Settings& settings = request.settings;
  const bool has_schedule = schedule != nullptr;
  request.names_faults = settings.given("nemesis");
  if (auto present = require_features(settings); !present) return present.error();
  if (auto present = require_feature(has_schedule && !schedule->episodes.empty() ? "suite" : ""); !present)
    return present.error();
  if (auto known = settings.require_secrets(); !known) return known.error();
  for (const char* file : option_names("compose", "inventory", "actions-file"))
    live::declare_secrets_of_file(settings.text(file));
  if (auto fitting = check_option_pairs(settings, has_schedule); !fitting) return fitting.error();
  if (auto settled = settle_model_program(settings); !settled) return settled.error();
  settle_required_faults(settings, has_schedule);
  if (auto settled = call_hooks(&FeatureHooks::settle_options, request); !settled) return settled.error();

  auto made = configure_system(request);
  if (!made) return made;
  runner::RunConfig& config = made.value();
  if (!request.names_faults && !has_schedule && !settings.given("preset")) settle_default_skew(settings, config);
  if (auto settled = settle_clock_skew(settings, config, has_schedule, request.names_faults); !settled)
    return settled.error();
  if (auto chosen = call_hooks(&FeatureHooks::choose_faults, request, config); !chosen) return chosen.error();
  const bool are_groups_sampled = config.mvcc && !request.names_faults && !has_schedule;
  if (auto settled = settle_fault_keys(settings, config.faults.packages, has_schedule, are_groups_sampled); !settled)
    return settled.error();
  if (has_schedule) config.faults.schedule = *schedule;
  if (auto added = add_proposed_workload(settings, config); !added) return added.error();

  if (config.faults.schedule) settings.set("schedule", runner::given_schedule_file);
  settings.set("yes", "");  // a user who repeats the run elsewhere is asked again
  if (auto finished = call_hooks(&FeatureHooks::finish, request, config); !finished) return finished.error();
  config.toml = settings.to_toml();
  return made;
}

Result<void> settle_fault_keys(Settings& settings, const std::vector<std::string>& groups, bool has_schedule,
                               bool are_groups_sampled) {
  for (const auto& entry : std::map(settings.nemesis_parameters())) {
    const auto parts = split(entry.first, '.');
    const bool is_in_run = std::ranges::count(groups, parts[0]) > 0, has_preset = settings.given("preset");
    if (parts[1] == "mechanism" || (is_in_run && !has_schedule && !(has_preset && parts[1] == "interval"))) continue;
    const std::string key = "nemesis." + entry.first;
    settings.unset_nemesis_parameter(entry.first);
    if (!settings.is_option_set_by_key(key) || are_groups_sampled) continue;
    if (has_schedule)
      return Error::bad_input("--set " + key + " has no effect with --schedule", "change the schedule instead");
    if (is_in_run) return Error::bad_input("--set " + key + " has no effect with --preset", "use --recovery-time");
    return Error::bad_input(
        fmt::format("--set {} has no effect: {} is not among the faults of this run", key, parts[0]),
        fmt::format("add {} to --nemesis", parts[0]));
  }
  return {};
}

void drop_fault_keys(Settings& settings) { (void)settle_fault_keys(settings, {}, true, true).ok(); }

bool can_check_online(const Settings& run) {
  const WorkloadInfo workload = find_workload(run.text("workload")).value();
  const std::string level = run.text("consistency");
  return workload.objects != Objects::revisions && (level.empty() || level == "linearizable") &&
         OnlineChecker::make(workload.model, {}).ok();
}

Nodes known_nodes(Settings settings) {
  const auto read = described_by(settings);
  if (!read || settings.given("inventory") || settings.given("endpoints")) return {};
  const std::optional<Described>& described = read.value();
  if (described && !described->placement.is_default()) return described->placement.nodes;
  if (described && !described->system.sizes.empty() && !settings.given("nodes"))
    settings.set("nodes", std::to_string(described->system.sizes.front()));
  settings.set("seed", "0");
  return runner::node_names(plain_config(settings, "").system);
}

std::filesystem::path schedule_path(const Settings& settings) {
  namespace fs = std::filesystem;
  std::error_code ignored;
  fs::path named = settings.text("schedule");
  if (!settings.is_described() || fs::exists(named, ignored)) return named;
  const fs::path description = settings.description_path();
  const fs::path beside = (fs::is_directory(description, ignored) ? description : description.parent_path()) / named;
  return fs::exists(beside, ignored) ? beside : named;
}

runner::RunConfig recorded_config(const Settings& settings) { return plain_config(settings, name_of_target(settings)); }

}  // namespace faultline::cli
