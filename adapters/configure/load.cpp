// The stage that decides what the clients do, and for how long.
#include <faultline/checker.hpp>

#include <fmt/format.h>

#include "supplies.hpp"
#include "workloads/maelstrom/workloads.hpp"
#include "workloads/padding.hpp"
#include "workloads/proposed.hpp"

namespace faultline::cli {
namespace {

// The key of a built-in workload on a system that is one object; empty if the workload needs several.
std::string_view only_key_of(std::string_view workload) {
  const std::map<std::string_view, std::string_view> first_keys{
      {"register", "r0"}, {"cas-register", "r0"}, {"kv-append", "k0"}, {"set", "s0"}, {"queue", "q0"}};
  return first_keys.contains(workload) ? first_keys.at(workload) : "";
}

bool needs_only_key(const runner::RunConfig& config) {
  return config.system.description && !config.system.description->is_keyed && !is_proposed(config.workload);
}

Result<void> check_only_key(const runner::RunConfig& config) {
  if (!needs_only_key(config)) return {};
  if (config.workload.only_key.empty() || config.has_cold_keys)
    return Error::bad_input("a system with keyed = false takes neither this workload nor --cold-keys",
                            "choose register, cas-register, kv-append, set or queue");
  if (config.system.placement.is_supervised) return {};
  return Error::bad_input(
      "--endpoints cannot be used with keyed = false: the run would change the only object, which is not its own",
      "let faultline start the system");
}

Result<void> check_value_size(const runner::RunConfig& config) {
  if (config.value_size == 0) return {};
  if (!takes_value_size(config.workload))
    return Error::bad_input(fmt::format("--value-size cannot be used with the workload {}", config.workload.name),
                            "choose a workload of registers, strings, sets, queues or transactions");
  const auto& described = config.system.description;
  const std::size_t largest = described ? described->client.largest_value : largest_value_size;
  if (config.value_size <= largest) return {};
  if (largest == 0)
    return Error::bad_input("--value-size needs a client that stores any text as a value",
                            "if this one does, add largest-value = 65536 to [client]");
  return Error::bad_input(fmt::format("--value-size is at most {} bytes here", largest),
                          described ? "lower it, or raise [client] largest-value" : "lower it");
}

}  // namespace

Result<OptionList> resolve_load(const RunBasis& run, const WorkloadInfo& workload, const ChosenCluster& cluster,
                                const SampledMvcc& mvcc, const FaultGroups& groups) {
  const Request &asked = run.asked, &placed = run.placed.defaults, &usual = cluster.defaults;
  const Request preset = run.has_preset() ? supplies_of("suite").sampler.load(run, workload, cluster) : Request();
  const auto timeout = first_of(asked.operation_timeout, placed.operation_timeout, preset.operation_timeout,
                                mvcc.defaults.operation_timeout, usual.operation_timeout);
  // A cluster that nothing strikes gets no further clients, and the holder of a lock or lease cannot be replaced.
  const bool holds = are_held(workload.objects);
  const bool is_struck = !groups.names.empty() || run.has_preset() || run.placed.runs_commands;
  const auto after_timeout = asked.replace_after.with(std::max<Duration>(timeout() / 4, std::chrono::seconds(1)));
  const auto replace_after = first_of(asked.replace_after, placed.replace_after, preset.replace_after,
                                      is_struck && !holds ? after_timeout : asked.replace_after.with("0s"));
  const auto silence = first_of(asked.silence, preset.silence);
  for (const auto& pause : {replace_after, silence}) {
    if (holds && pause.maybe() > Duration())
      return Error::bad_input(fmt::format("--{} cannot be used with the workload {}", pause.name(), workload.name),
                              "remove it");
  }
  OptionList options{first_of(asked.concurrency, preset.concurrency, mvcc.defaults.concurrency, usual.concurrency),
                     first_of(asked.keys, preset.keys, mvcc.defaults.keys, usual.keys,
                              workload.name == "long-fork" ? asked.keys.with(20) : asked.keys.cleared())
                         .idle_if(workload.objects == Objects::accounts),
                     first_of(asked.rate, placed.rate, preset.rate, mvcc.defaults.rate, usual.rate),
                     first_of(asked.time_limit, placed.time_limit, usual.time_limit),
                     first_of(asked.cold_keys, preset.cold_keys, usual.cold_keys),
                     first_of(asked.consistency, usual.consistency),
                     timeout,
                     replace_after,
                     silence,
                     asked.value_size,
                     asked.messages};
  if (holds) options.push_back(first_of(asked.ttl, preset.ttl, usual.ttl));
  return options;
}

runner::RunConfig run_config(const Request& stored, const TestedSystem& system, const PlacedNodes& placed) {
  const WorkloadInfo plain = find_workload(stored.workload()).value();
  const auto with_its_model = with_model(plain, canonical_model(stored.model()));
  runner::RunConfig config{.system = system_config(stored, system, placed),
                           .faults = fault_config(stored),
                           .check = check_config(stored),
                           .workload = with_its_model ? with_its_model.value() : plain,
                           .seed = stored.seed(),
                           .concurrency = stored.concurrency(),
                           .keys = stored.keys(),
                           .rate = stored.rate(),
                           .ttl = stored.ttl(),
                           .time_limit = stored.time_limit(),
                           .operation_timeout = stored.operation_timeout(),
                           .replace_after = stored.replace_after.maybe().value_or(Duration()),
                           .silence = stored.silence.maybe().value_or(Duration()),
                           .has_cold_keys = stored.cold_keys.is_given() && stored.cold_keys() != "none",
                           .deletes_cold_keys = stored.cold_keys() == "delete",
                           .value_size = stored.value_size.maybe().value_or(0),
                           .is_deterministic = stored.deterministic(),
                           .out = stored.out(),
                           .is_private = placed.is_private,
                           .heal_node = supplies_of("deployment").heal_node,
                           .extensions = extensions_of_features()};
  config.faults.injected_by = placed.injected_by;
  if (needs_only_key(config)) config.workload.only_key = only_key_of(config.workload.name);

  const auto supplied = supplies_of(system.row->facts.feature).target_parts;
  TargetParts target = supplied != nullptr ? supplied(stored, config.workload) : TargetParts();
  if (!placed.make_target) config.system.make_target = target.make_target;
  config.make_workload = target.make_workload;
  config.system.first_node = target.first_node;
  config.system.is_leaderless = target.is_leaderless;
  config.system.message_names = target.message_names;
  config.system.placement.has_own_network |= !target.has_sockets;
  if (!target.has_sockets) config.system.reads.clear();
  config.faults.pinned.merge(target.pinned);
  config.extensions.insert(config.extensions.begin(), {target.extension, placed.extension});
  std::erase(config.extensions, nullptr);
  return config;
}

Result<void> check_keys_and_values(const runner::RunConfig& config) {
  if (auto fitting = check_only_key(config); !fitting) return fitting;
  if (auto fitting = check_value_size(config); !fitting) return fitting;
  if (config.has_cold_keys && (config.workload.objects != Objects::values || is_of_maelstrom(config.workload)))
    return Error::bad_input(fmt::format("--cold-keys cannot be used with the workload {}", config.workload.name),
                            "choose register, cas-register or kv-append");
  const auto& described = config.system.description;
  const bool may_delete =
      described && (described->client.requests().empty() || described->client.requests().contains("delete"));
  if (config.deletes_cold_keys && !may_delete)
    return Error::bad_input("--cold-keys delete requires a described system whose client knows `delete`",
                            "use --cold-keys read; the workload mvcc deletes keys of etcd and raftd");
  return {};
}

}  // namespace faultline::cli
