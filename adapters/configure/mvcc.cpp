// The stage for the workload `mvcc`, which samples from the seed what the user has not given.
#include "stages.hpp"

namespace faultline::cli {
namespace {

// Each fault that any machine can inject is included with even odds.
std::string sample_faults(const MvccSettings& sampled, bool is_one_node, const Rng& rng) {
  const std::pair<const char*, bool> faults[] = {{"partition", !is_one_node},
                                                 {"kill", true},
                                                 {"pause", true},
                                                 {"compact", sampled.compact_at_deletes},
                                                 {"defragment", true},
                                                 {"transfer", !is_one_node}};
  std::vector<std::string> names;
  for (const auto& [name, is_possible] : faults) {
    if (is_possible && rng.fork(name).chance(0.5)) names.emplace_back(name);
  }
  return names.empty() ? "kill" : join(names, ",");
}

Request sample_defaults(const RunBasis& run, const MvccSettings& sampled) {
  const Request& asked = run.asked;
  const Rng rng = Rng(asked.seed()).fork("mvcc options");
  const auto sample = [&rng](Option& option, const std::vector<const char*>& words) {
    option.set(rng.fork(option.name()).pick(words));
  };
  Request defaults;
  sample(defaults.concurrency, {"12"});
  // A streamed range needs more than ten keys to have a second chunk.
  sample(defaults.keys, {"3", sampled.range_streams ? "24" : "10"});
  if (!run.placed.placement.is_this_machine || run.system.description) return defaults;
  sample(defaults.rate, {"15/s", "40/s", "100/s", "200/s"});
  sample(defaults.operation_timeout, {"2s"});
  if (asked.nemesis.is_given() || run.schedule != nullptr || run.has_preset()) return defaults;
  sample(defaults.nodes, {"1", "3", "3"});
  defaults.nemesis.set(sample_faults(sampled, first_of(asked.nodes, defaults.nodes)() == 1, rng.fork("nemesis")));
  return defaults;
}

// A run.toml lists all settings in their order, whether or not its run uses them. Flags add theirs behind these.
std::vector<std::string> own_pins(const Request& asked) {
  std::vector<std::string> pins = asked.mvcc();
  const std::vector<MvccSettingInfo> all = mvcc_setting_infos();
  auto own = pins.begin();
  for (const MvccSettingInfo& setting : all) {
    if (own != pins.end() && own->starts_with(std::string(setting.name) + "=")) ++own;
  }
  if (own - pins.begin() > std::ssize(all) / 2) pins.erase(pins.begin(), own);
  return pins;
}

}  // namespace

std::vector<runner::UnusedOption> unused_pins(const RunBasis& run, const runner::RunConfig& config) {
  if (!config.mvcc) return {};
  const runner::SystemConfig& system = config.system;
  const bool starts_server = !system.description && system.placement.is_this_machine;
  const bool has_faults = !config.faults.packages.empty() || config.faults.schedule;
  const MvccRun facts{.starts_server = starts_server,
                      .starts_etcd = starts_server && config.mvcc->is_etcd,
                      .has_faults = has_faults,
                      .has_random_faults = has_faults && run.schedule == nullptr && !run.has_preset()};
  std::vector<runner::UnusedOption> unused;
  for (const auto& [name, reason] : idle_settings(own_pins(run.asked), *config.mvcc, facts))
    unused.emplace_back("mvcc." + name, Error::bad_input("mvcc setting " + name + " " + reason, "remove it"));
  return unused;
}

Result<SampledMvcc> resolve_mvcc(const RunBasis& run, const WorkloadInfo& workload, const etcd::UserSettings& own) {
  if (workload.name != "mvcc") return SampledMvcc();
  const Request& asked = run.asked;
  const bool is_shared = !run.placed.placement.is_this_machine;
  auto sampled = sample_mvcc_settings(
      {.seed = asked.seed(),
       .pinned = asked.mvcc(),
       .avoided = asked.avoid(),
       .is_shared = is_shared,
       .sets_server = !is_shared && !asked.server_flags.is_given(),
       .is_etcd = run.system.row->facts.name == "etcd",
       .may_be_heavy = run.has_preset(),
       .election_timeout = own.timeouts ? std::optional(own.timeouts->election_timeout) : std::nullopt});
  if (!sampled) return sampled.error();
  MvccSettings& settings = sampled.value();
  settings.others_compact |= own.compacts();
  for (const std::string& pin : asked.is_stored ? std::vector<std::string>() : own_pins(asked)) {
    const std::string name = pin.substr(0, pin.find('='));
    if ((name == "election-timeout" && own.timeouts) || (name == "snapshot-count" && own.decides(name)))
      return Error::bad_input("mvcc setting " + name + " has no effect, since your settings of etcd decide it",
                              "give it with --set etcd." + name);
  }
  return SampledMvcc{settings, sample_defaults(run, settings), {asked.mvcc.with(pins_of(settings)), asked.avoid}};
}

}  // namespace faultline::cli
