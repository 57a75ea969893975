// The stage that decides which fault groups a run has. A preset samples its own later on.
#include <faultline/nemesis.hpp>
#include <faultline/text.hpp>

#include <fmt/format.h>

#include "adapters/options/choices.hpp"
#include "adapters/run/missing_faults.hpp"
#include "adapters/run/schedule_file.hpp"
#include "stages.hpp"

namespace faultline::cli {
namespace {

using Names = std::vector<std::string>;

// Faults that this cluster cannot take are left out of the defaults. They are refused if the user has asked for them, or
// if no other fault would remain.
Result<Names> without_impossible_link_faults(Names names, const runner::RunConfig& config, bool are_asked_for) {
  const auto on_links = std::ranges::find_if(names, is_on_links);
  const bool is_alone = config.system.nodes == 1 && config.system.placement.is_this_machine;
  if (on_links == names.end() || (is_alone ? are_asked_for : can_cut_links(config))) return names;
  if (are_asked_for || (!is_alone && std::ranges::all_of(names, is_on_links))) {
    return Error::bad_input(
        fmt::format("--nemesis {}: the nodes of {} bypass the fault proxy", *on_links, config.system.name),
        "run as root and without --network proxy, or choose other faults");
  }
  std::erase_if(names, is_on_links);
  return names;
}

Result<void> check_actions(const Names& chosen, const systems::Description& system) {
  Names known;
  for (const systems::Action& action : system.actions) known.push_back(action.name);
  for (const std::string& name : chosen) {
    if (std::ranges::contains(known, name)) continue;
    return Error::bad_input(fmt::format("--actions {}: {} has no such action", escape_controls(name), system.name),
                            known.empty() ? "add it under [actions]" : "it has: " + join(known, ", "));
  }
  return {};
}

Result<Names> described_groups(const RunBasis& run, const runner::RunConfig& config, Names names) {
  const Request& asked = run.asked;
  const systems::Description& system = *config.system.description;
  if (config.system.placement.is_supervised) {
    const bool are_asked_for = asked.nemesis.is_given() || run.schedule != nullptr;
    auto possible = without_impossible_link_faults(std::move(names), config, are_asked_for);
    if (!possible) return possible;
    names = std::move(possible).value();
    if (auto known = check_actions(asked.actions(), system); !known) return known.error();
    if (asked.actions.is_given() && run.schedule == nullptr && !std::ranges::contains(names, actions_package))
      names.emplace_back(actions_package);
  }
  for (const std::string& name : names) {
    if (const auto lines = lines_for(system, name))
      return Error::bad_input(
          fmt::format("--nemesis {}: {} has no commands for this fault", name, system.file.string()), "add " + *lines);
  }
  return names;
}

Result<Names> built_in_groups(const Request& asked, Names names) {
  if (!std::ranges::contains(asked.nemesis(), "upgrade") || asked.upgrade_to.is_given()) return names;
  return Error::bad_input("--nemesis upgrade needs another version of the daemon",
                          "name it with --upgrade-to, or use --nemesis rolling");
}

// Only faults that the user has chosen are required. run.toml stores the answer, since it names all faults of its run.
const char* usually_required(const RunBasis& run) {
  // The run.toml of an earlier version does not say whether its schedule came from a preset.
  if (run.schedule != nullptr) return run.has_stored_schedule() ? "none" : "each";
  return run.asked.nemesis.is_given() && !run.has_preset() ? "groups" : "none";
}

// A replayed schedule may have lost its upgrade to shrinking. A described system without --nemesis plays the test of
// an upgrade.
bool can_upgrade(const RunBasis& run, const Names& groups) {
  const Request& asked = run.asked;
  if (run.has_preset())
    return allows_fault_group("upgrade", asked.nemesis.is_given() ? asked.nemesis.text() : "", asked.preset(),
                              asked.without.text());
  const bool is_replay = run.schedule != nullptr && !run.has_own_schedule() && !asked.is_typed(asked.upgrade_to);
  const bool plays_test =
      run.schedule == nullptr && run.system.description && !asked.nemesis.is_given() && asked.upgrade_to.is_given();
  return is_replay || plays_test || asked.upgrades_later || std::ranges::contains(groups, "upgrade");
}

}  // namespace

Result<FaultGroups> resolve_fault_groups(const RunBasis& run, const runner::RunConfig& so_far, const Request& defaults,
                                         const SampledMvcc& mvcc, Progress& console) {
  const Request& asked = run.asked;
  const runner::SystemConfig& system = so_far.system;
  const bool is_supervised = system.placement.is_supervised;
  const auto named = run.schedule != nullptr ? asked.nemesis.with(runner::packages_of(*run.schedule))
                     // A cluster that is already running gets only the faults that the user names.
                     : run.has_preset() || !is_supervised
                         ? first_of(asked.nemesis, asked.nemesis.with("none"))
                         : first_of(asked.nemesis, mvcc.defaults.nemesis, defaults.nemesis);
  Names usual = named();
  std::erase(usual, "none");
  if (system.nodes == 1 && !named.is_given()) std::erase(usual, "partition");
  const auto names = system.description ? described_groups(run, so_far, usual) : built_in_groups(asked, usual);
  if (!names) return names.error();

  FaultGroups groups{.names = names.value(), .are_default = !named.is_given(), .keys = asked.fault_keys};
  const bool has_own_choice = asked.nemesis.is_given() || run.schedule != nullptr || run.has_preset();
  if (!has_own_choice && !is_supervised && !run.placed.runs_commands)
    console.note("no faults: with --endpoints, name them in --nemesis");
  if (!has_own_choice && system.nodes > 1 && !can_cut_links(so_far)) {
    console.note("no partitions: this system's nodes bypass the fault proxy, and network namespaces need root");
    if (system.network != live::NetworkKind::proxy)
      groups.missing.push_back(runner::missing_fault("partition", lack_of_namespaces()));
  }
  if (!system.placement.can_supervise_disks && std::ranges::contains(groups.names, "power"))
    groups.keys["power.mechanism"] = "image";
  const bool has_faults =
      !groups.names.empty() || run.schedule != nullptr || run.has_preset() || run.placed.runs_commands;
  const auto required = first_of(asked.require_faults, asked.require_faults.with(usually_required(run)));
  groups.options = {groups.names.empty() ? asked.nemesis.with("none") : asked.nemesis.with(groups.names), asked.mark,
                    required.idle_if(!has_faults && required() != "none")};
  const auto of_upgrades = can_upgrade(run, usual) ? upgrade_options(run) : OptionList();
  if (!of_upgrades) return of_upgrades.error();
  groups.options.append_range(of_upgrades.value());
  // Whether a stored schedule has a rollback was decided when it was made.
  if (run.schedule != nullptr && of_upgrades.value().empty() && !run.has_own_schedule())
    groups.options.push_back(asked.rollback.cleared());
  if (run.schedule != nullptr) groups.options.push_back(asked.prepare_for);
  if (system.description && is_supervised) groups.options.push_back(asked.actions);
  if (asked.mark.is_given() || run.placed.runs_commands) groups.options.push_back(asked.allow_no_effect);
  return groups;
}

runner::FaultConfig fault_config(const Request& stored) {
  runner::FaultConfig faults{.packages = stored.nemesis(),
                             .prepared = stored.prepare_for(),
                             .uses_disk_images = stored.fault_key("power.mechanism") == "image",
                             .needs_packet_queues = stored.fault_key("packet.mechanism") == "nfqueue",
                             .actions = stored.actions(),
                             .marks = stored.mark(),
                             .allows_no_effect = stored.allow_no_effect() || stored.repair()};
  std::erase(faults.packages, "none");
  for (const auto& [dotted, text] : stored.fault_keys) {
    const auto parts = split(dotted, '.');
    if (parts[1] == "interval") {
      faults.intervals[parts[0]] = parse_duration(text).value();
    } else if (parts[1] != "mechanism") {
      faults.pinned[{parts[0], parts[1]}] = text;
    }
  }
  if (stored.require_faults() == "groups") faults.required = runner::RequiredFaults::groups;
  if (stored.require_faults() == "each") faults.required = runner::RequiredFaults::each;
  return faults;
}

}  // namespace faultline::cli
