#include "resolve.hpp"

#include <faultline/systems/needs.hpp>

#include <fmt/format.h>

#include <ranges>

#include "adapters/live/secrets/secret_search.hpp"
#include "adapters/run/model_program/command.hpp"
#include "adapters/run/sampling.hpp"
#include "adapters/run/schedule_file.hpp"
#include "checking/check_options.hpp"
#include "supplies.hpp"
#include "workloads/proposed.hpp"

// Declares the value of a stage as a constant, or returns its error.
#define FL_STAGE(name, result)                      \
  const auto name##_result = (result);              \
  if (!name##_result) return name##_result.error(); \
  const auto& name = name##_result.value()

namespace faultline::cli {
namespace {

using runner::RunConfig;

// The file that --schedule names: in the working directory, or else beside the description.
std::filesystem::path schedule_path(const Request& asked) {
  std::error_code ignored;
  const std::filesystem::path named = asked.schedule(), beside = model_directory(asked) / named;
  return !exists(named, ignored) && exists(beside, ignored) ? beside : named;
}

// The options of the stages so far.
struct Decided {
  OptionList options;
  FaultKeys keys = {};

  [[nodiscard]] Decided with(const OptionList& more, const FaultKeys& present_keys = {}) const {
    Decided all{options, present_keys};
    all.options.insert(all.options.end(), more.begin(), more.end());
    return all;
  }
  [[nodiscard]] Request request(const TestedSystem& system) const {
    Request stored = Request().including(options);
    stored.fault_keys = keys;
    stored.parameters = system.parameters;
    return stored;
  }
};

// The description with the programs that it needs, and the files of its model program.
Result<TestedSystem> with_files(TestedSystem system, const runner::Placement& placement, const Request& stored) {
  if (!system.description) return system;
  using enum systems::NodesAre;
  const systems::NodesAre where = !placement.is_supervised ? running : placement.is_default() ? here : elsewhere;
  auto complete = systems::with_needs(*system.description, where);
  if (!complete) return complete.error();
  system.description = std::move(complete).value();
  if (!stored.model_program.is_given()) return system;
  for (auto& file : model::files_named(stored.model_program(), model_directory(stored)))
    system.description->own_files.insert(std::move(file));
  return system;
}

Result<RunConfig> resolve_stages(const Request& asked, const Schedule* schedule, Progress& console);

// Adds what only a finished configuration can decide: the operations of a model program, and where it is executed.
Result<RunConfig> completed(const RunBasis& run, RunConfig config, Decided decided, const ChosenFaults& faults,
                            Progress& console) {
  FL_STAGE(proposed, propose_operations(config));
  config.proposed = proposed;
  if (proposed) config.workload = proposed->info();
  if (config.is_deterministic) {
    FL_STAGE(guest, supplies_of("guest").execute(run.asked, decided.request(run.system), config));
    config.faults = guest.faults.config;
    config.extensions.push_back(guest.extension);
    decided = decided.with(guest.faults.options, guest.faults.keys);
  }
  config.unused_options = unused_options(run, decided.options);
  config.unused_options.append_range(faults.unused_keys);
  config.unused_options.append_range(unused_pins(run, config));
  if (!config.unused_options.empty() && !run.asked.ignore_unused()) return config.unused_options.front().second;
  config.toml = decided.request(run.system).to_toml();
  // An idle option is in the configuration by now. To leave it out, the run is resolved without it.
  OptionList idle;
  for (const Option& option : decided.options) {
    if (std::ranges::contains(std::views::keys(config.unused_options), option.name())) idle.push_back(option.cleared());
  }
  if (idle.empty()) return config;
  auto without = resolve_stages(run.asked.including(idle), run.schedule, console);
  if (without) without.value().unused_options = config.unused_options;
  return without;
}

Result<RunConfig> resolve_stages(const Request& asked, const Schedule* schedule, Progress& console) {
  if (auto present = require_feature(schedule != nullptr && !schedule->episodes.empty() ? "suite" : ""); !present)
    return present.error();
  FL_STAGE(named, resolve_system(asked));
  FL_STAGE(placed, place_nodes(asked, named, schedule, console));
  const RunBasis run{asked, schedule, named, placed};
  FL_STAGE(workload, resolve_workload(run));
  FL_STAGE(etcd, resolve_etcd_settings(run));
  FL_STAGE(mvcc, resolve_mvcc(run, workload.info, etcd.own));
  FL_STAGE(cluster, resolve_cluster(run, workload.info, mvcc, etcd));
  const Decided with_cluster =
      Decided{named.options}.with(placed.options).with(workload.options).with(mvcc.options).with(cluster.options);
  FL_STAGE(system, with_files(named, placed.placement, with_cluster.request(named)));
  const auto config_of = [&](const Decided& decided, const runner::FaultConfig* faults = nullptr) {
    RunConfig config = run_config(decided.request(system), system, placed);
    config.mvcc = mvcc.settings;
    if (faults != nullptr) config.faults = *faults;
    return config;
  };

  FL_STAGE(groups, resolve_fault_groups(run, config_of(with_cluster), cluster.defaults, mvcc, console));
  FL_STAGE(load, resolve_load(run, workload.info, cluster, mvcc, groups));
  const Decided with_load = with_cluster.with(groups.options).with(load, groups.keys);
  const RunConfig loaded = config_of(with_load);
  if (auto fitting = check_keys_and_values(loaded); !fitting) return fitting.error();
  if (starts_etcd(system, placed.placement)) {
    if (auto taken = check_etcd_programs(loaded.system, etcd.own); !taken) return taken.error();
  }
  FL_STAGE(faults, resolve_faults(run, loaded, groups));
  const Decided all = with_load.with(faults.options).with(resolve_check(asked, faults), faults.keys);
  return completed(run, config_of(all, &faults.config), all, faults, console);
}

// The placement needs the faults, and only the cluster tells which nodes those may name.
Result<RunConfig> resolve_schedule_file(const Request& asked, Progress& console) {
  FL_STAGE(file, runner::ScheduleFile::read(schedule_path(asked)));
  // Only the suite can read an episode.
  const Value& episodes = file.value.get("episodes");
  if (auto present = require_feature(episodes.is_list() && !episodes.as_list().empty() ? "suite" : ""); !present)
    return present.error();
  FL_STAGE(schedule, file.for_nodes({}));
  std::vector<std::string> named = asked.nemesis();
  std::erase(named, "none");
  if (asked.nemesis.is_given() && !std::ranges::is_permutation(named, runner::packages_of(schedule))) {
    return Error::bad_input(fmt::format("--nemesis {} cannot be used with --schedule, which lists all faults of a run",
                                        asked.nemesis.text()),
                            "remove one of them");
  }
  FL_STAGE(config, resolve_stages(asked, &schedule, console));
  const auto fitting = file.for_nodes(config.system.placement.is_this_machine ? node_names(config.system) : Nodes());
  return fitting ? config_result : fitting.error();
}

}  // namespace

Result<RunConfig> resolve(const Request& asked, Progress& console, const Schedule* schedule) {
  if (auto present = require_features(asked); !present) return present.error();
  if (auto known = asked.require_secrets(); !known) return known.error();
  for (const std::string& file : {asked.compose(), asked.inventory(), asked.actions_file()})
    live::declare_secrets_of_file(file);
  const bool reads_schedule = schedule == nullptr && asked.schedule.is_given();
  FL_STAGE(config, reads_schedule ? resolve_schedule_file(asked, console) : resolve_stages(asked, schedule, console));
  if (!config.faults.has_episodes()) return config;
  const auto complete = supplies_of("suite").sampler.completed_schedule(config);
  return complete ? resolve_stages(asked, &*complete, console) : config;
}

RunConfig recorded_config(const Request& stored) {
  return run_config(stored, {&target_row(stored), name_of_target(stored), stored.target},
                    stored.endpoints.is_given() ? running_cluster() : PlacedNodes());
}

}  // namespace faultline::cli

#undef FL_STAGE
