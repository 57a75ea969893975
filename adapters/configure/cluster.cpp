// The stage that decides the size of the cluster, its programs and their settings.
#include <faultline/live/programs.hpp>

#include <fmt/ranges.h>

#include <ranges>

#include "adapters/options/catalogue.hpp"
#include "adapters/options/password.hpp"
#include "adapters/options/server_flags.hpp"
#include "next_versions.hpp"
#include "supplies.hpp"

namespace faultline::cli {
namespace {

std::string target_words(const RunBasis& run) {
  return run.placed.placement.is_supervised ? run.system.name : "behind --endpoints";
}

// The whole path of a program in PATH or in the working directory; empty: there is none.
std::string whole_path_of(const std::string& name) {
  std::error_code ignored;
  auto found = live::program_in(name);
  if (!found) found = live::program_in(std::filesystem::absolute(name, ignored));
  if (!found)
    found = live::program_in(name, std::filesystem::read_symlink("/proc/self/exe", ignored).parent_path().string());
  return found ? std::filesystem::absolute(*found, ignored).string() : "";
}

// Nodes start somewhere else, and so may a replay. So the programs of this machine get their whole paths.
Result<Option> with_whole_paths(const Option& option) {
  std::vector<std::string> programs = split(option.text(), ',');
  for (std::string& program : programs) {
    const std::string found = whole_path_of(program);
    if (found.empty()) {
      return Error::bad_input(fmt::format("--{} {}: there is no such program", option.name(), program),
                              "give its path, or a name that is found in the PATH");
    }
    program = found;
  }
  return programs.empty() ? option : option.with(programs);
}

// The options of the daemons of a built-in target.
Result<OptionList> daemon_options(const RunBasis& run, const WorkloadInfo& workload, const Request& preset) {
  const Request& asked = run.asked;
  const runner::Placement& placement = run.placed.placement;
  const live::TargetFacts& facts = run.system.row->facts;
  if (run.system.description || !placement.is_supervised) return OptionList();
  if (facts.is_one_server || !placement.is_this_machine) return OptionList{asked.server_flags};
  const auto binary = with_whole_paths(asked.binary);
  if (!binary) return binary.error();
  OptionList options{asked.server_flags, binary.value()};
  if (facts.name == maelstrom_row.facts.name) options.push_back(asked.maelstrom);
  // With etcd's defaults, a short run never sends a snapshot. The workload mvcc has settings of its own for that.
  if (facts.name == "etcd" && !asked.server_flags.is_given() && workload.name != "mvcc")
    options.push_back(first_of(asked.log_entries, preset.log_entries));
  if (asked.log_entries.maybe() == 0U) return Error::bad_input("--log-entries must be at least 1", "try 10");
  return options;
}

// A cluster that already runs has any number of nodes.
Result<void> check_size(const RunBasis& run, std::size_t nodes) {
  const runner::Placement& placement = run.placed.placement;
  if (!placement.is_supervised) return {};
  if (!placement.nodes.empty() && nodes > placement.nodes.size())
    return Error::bad_input(
        fmt::format("--nodes {}: {} has {} nodes", nodes, run.asked.inventory(), placement.nodes.size()),
        "lower --nodes, or add nodes to the inventory");
  if (run.system.row->facts.is_one_server && nodes > 1)
    return Error::bad_input(fmt::format("--nodes {}: the target {} is one server", nodes, run.system.name),
                            "remove --nodes");
  if (!run.system.description) return {};
  const systems::Description& system = *run.system.description;
  const bool is_listed = system.sizes.empty() || std::ranges::contains(system.sizes, nodes);
  if (is_listed && nodes >= system.least_nodes) return {};
  return Error::bad_input(is_listed
                              ? fmt::format("--nodes {}: {} names n{}", nodes, system.file.string(), system.least_nodes)
                              : fmt::format("--nodes {}: {} supports these cluster sizes: {}", nodes, system.name,
                                            fmt::join(system.sizes, ", ")),
                          "choose another number, or remove --nodes");
}

bool takes_gomaxprocs(const TestedSystem& system, std::size_t nodes) {
  if (!system.description) return system.row->facts.reads_gomaxprocs;
  return std::ranges::any_of(std::views::iota(1UZ, nodes + 1), [&](std::size_t number) {
    return !system.description->node.launch_of(number).environment.contains("GOMAXPROCS");
  });
}

Result<Request> defaults_of_system(const RunBasis& run, const WorkloadInfo& workload, std::size_t nodes) {
  if (run.system.description) return defaults_of(*run.system.description, workload.name);
  const auto supplied = supplies_of(run.system.row->facts.feature).target_defaults;
  return supplied != nullptr ? supplied(run.asked, workload, nodes) : Request();
}

live::NetworkKind network_named(const std::string& name) {
  if (name == "namespaces") return live::NetworkKind::namespaces;
  return name == "proxy" ? live::NetworkKind::proxy : live::NetworkKind::automatic;
}

}  // namespace

Result<void> check_offered(const RunBasis& run, const Option& option, std::string_view noun,
                           const std::vector<std::string>& offered) {
  if (std::ranges::contains(offered, option.text())) return {};
  return Error::bad_input(
      fmt::format("--{} {}: the target {} has no such {}", option.name(), option.text(), target_words(run), noun),
      "it has: " + join(offered, ", "));
}

Result<OptionList> upgrade_options(const RunBasis& run) {
  const Request& asked = run.asked;
  std::vector<std::string> programs = asked.upgrade_to();
  if (const auto& described = run.system.description) {
    std::ranges::transform(programs, programs.begin(), path_of_program);
    if (!programs.empty()) return OptionList{asked.upgrade_to.with(programs), asked.rollback};
    return described->node.versions.size() > 1 ? OptionList{asked.rollback} : OptionList();
  }
  const runner::Placement& placement = run.placed.placement;
  if (programs.empty() || !placement.is_supervised || run.system.row->facts.is_one_server) return OptionList();
  const auto next = placement.is_this_machine ? with_whole_paths(asked.upgrade_to) : Result<Option>(asked.upgrade_to);
  if (!next) return next.error();
  return OptionList{next.value(), asked.rollback};
}

Result<ChosenCluster> resolve_cluster(const RunBasis& run, const WorkloadInfo& workload, const SampledMvcc& mvcc,
                                      const EtcdSettings& etcd) {
  const Request& asked = run.asked;
  const live::TargetFacts& facts = run.system.row->facts;
  const bool is_supervised = run.placed.placement.is_supervised;
  const Request preset = run.has_preset() ? supplies_of("suite").sampler.cluster(run, workload) : Request();
  const auto& described = run.system.description;
  const auto nodes =
      run.placed.count
          ? asked.nodes.with(*run.placed.count)
          : first_of(asked.nodes, preset.nodes, mvcc.defaults.nodes,
                     described && !described->sizes.empty() ? asked.nodes.with(described->sizes.front()) : asked.nodes,
                     run.placed.defaults.nodes,
                     is_supervised && facts.is_one_server ? asked.nodes.with(1) : asked.nodes);
  if (auto fitting = check_size(run, nodes()); !fitting) return fitting.error();
  const auto defaults = etcd.own.empty() ? defaults_of_system(run, workload, nodes()) : etcd.defaults;
  if (!defaults) return defaults.error();

  const auto paths = split(facts.reads, '|'), policies = split(is_supervised ? facts.fsync : "always", '|');
  const auto reads = first_of(asked.reads, asked.reads.with(paths.front()));
  if (auto offered = check_offered(run, reads, "read path", paths); !offered) return offered.error();
  if (auto offered = check_offered(run, asked.fsync, "fsync policy", policies); !offered) return offered.error();
  auto options = daemon_options(run, workload, preset);
  if (!options) return options.error();
  OptionList& all = options.value();
  all.append_range(etcd.options);
  all.insert(all.end(),
             {nodes, reads.idle_if(workload.objects == Objects::locks), asked.fsync.idle_if(!is_supervised),
              asked.deterministic, asked.seed, first_of(asked.recovers_within, defaults.value().recovers_within)});
  // A run.toml has what its preset has sampled, and a schedule in place of the preset.
  const auto& sampled = run.has_stored_schedule() ? asked.gomaxprocs : preset.gomaxprocs;
  const auto gomaxprocs = first_of(asked.gomaxprocs, sampled).idle_if(!takes_gomaxprocs(run.system, nodes()));
  const bool is_alone = facts.is_one_server || (asked.nodes.is_given() && nodes() == 1);
  const auto failover =
      nodes() > 1 ? first_of(asked.fails_over_within, etcd.defaults.fails_over_within) : asked.fails_over_within;
  if (is_supervised) all.insert(all.end(), {asked.network, gomaxprocs, failover.idle_if(is_alone)});
  if (std::ranges::contains(paths, "lease")) all.push_back(asked.max_clock_drift.idle_if(reads() != "lease"));
  // raftd has only etcd's JSON gateway.
  const bool speaks_as_etcd = reached_as(*run.system.row).facts.name == "etcd";
  if (speaks_as_etcd) all.push_back(asked.skip_hashkv);
  if (facts.name == "etcd" || (speaks_as_etcd && asked.protocol() == "json")) all.push_back(asked.protocol);
  return ChosenCluster{nodes(), defaults.value(), all};
}

runner::SystemConfig system_config(const Request& stored, const TestedSystem& system, const PlacedNodes& placed) {
  const systems::NodeDescription* const node = system.description ? &system.description->node : nullptr;
  runner::SystemConfig config{.name = system.name,
                              .row = system.row,
                              .is_described = stored.is_described(),
                              .description = system.description,
                              .access = placed.access,
                              .placement = placed.placement,
                              .make_target = placed.make_target,
                              .nodes = stored.nodes(),
                              .network = network_named(stored.network()),
                              .binary = stored.binary(),
                              .upgrades = node != nullptr ? std::vector<std::string>() : stored.upgrade_to(),
                              .promises_rollback = stored.rollback() || (node != nullptr && node->promises_rollback),
                              .server_flags = flags_in(stored.server_flags()),
                              .log_entries = stored.log_entries.maybe(),
                              .gomaxprocs = stored.gomaxprocs.maybe(),
                              .reads = stored.reads(),
                              .fsync = stored.fsync(),
                              .max_clock_drift = stored.max_clock_drift(),
                              .outage_limit = stored.max_outage.maybe()};
  if (starts_etcd(system, placed.placement)) {
    // The file of a stored run may be gone, but such a run has its faults already.
    const auto timeouts = etcd::read_user_settings(config.server_flags).value_or({}).timeouts;
    if (timeouts) config.election_timeout = timeouts->election_timeout;
    config.access.user = stored.user();
    config.access.password = kept_password();
  }
  config.access.urls = stored.endpoints();
  config.access.follows_members = stored.cluster();
  config.access.is_repair = stored.repair();
  config.access.skips_hashkv = stored.skip_hashkv();
  if (stored.protocol() == "grpc") config.access.protocol = live::Protocol::grpc;
  if (stored.protocol() == "json") config.access.protocol = live::Protocol::json;
  config.recovery_limit =
      stored.recovers_within.maybe().value_or(node != nullptr ? node->recovery_limit : config.recovery_limit);
  config.failover_limit = stored.fails_over_within.maybe().or_else([&]() -> std::optional<Duration> {
    if (node != nullptr) return node->failover_limit;
    // Several election timeouts of raftd and etcd, as long as those are the ones that Faultline gives them.
    const bool has_usual_timeouts =
        config.is_built_in() && config.server_flags.empty() && config.placement.is_default();
    return has_usual_timeouts ? std::optional<Duration>(std::chrono::seconds(10)) : std::nullopt;
  });
  return config;
}

}  // namespace faultline::cli
