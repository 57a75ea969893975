// The stage that decides how the faults of the groups come about: by a schedule, by a preset, or at random.
#include <fmt/format.h>

#include "adapters/run/missing_faults.hpp"
#include "adapters/run/refusals.hpp"
#include "adapters/run/sampling.hpp"
#include "supplies.hpp"

namespace faultline::cli {
namespace {

// A lease is a promise about time.
bool survives_wall_clock_skew(const runner::RunConfig& config) {
  const runner::SystemConfig& system = config.system;
  if (are_held(config.workload.objects) || runner::clock_promise_of(system).has_wall_clock_lease) return false;
  return system.description ? !std::ranges::contains(system.description->untolerated, "clock") : system.is_built_in();
}

// Faults that nobody has named skew a clock only as far as a correct system must survive it.
ChosenFaults with_default_skew(const Request& asked, const runner::RunConfig& config, ChosenFaults faults) {
  bool skews = survives_wall_clock_skew(config);
  // A guest has its own kernel, and remote hosts say what they can do once they are reached.
  if (skews && !config.is_deterministic) {
    const bool is_taken = runner::takes_every_fault_of(config, "clock");
    const auto machine = runner::machine_can_inject(config, "clock");
    if (!machine) faults.config.missing.push_back(runner::missing_fault("clock", machine.error()));
    skews = is_taken && machine;
  }
  if (!skews) {
    std::erase(faults.config.packages, "clock");
    faults.options.push_back(asked.nemesis.with(faults.config.packages));
    return faults;
  }
  faults.config.optional = {"clock"};
  // A run has only one or two clock faults, and the wall clock alone would show some systems nothing.
  const bool needs_both = !config.system.row->wall_clock_note.empty() && !asked.clock_skew.is_given();
  const std::string clock = !runner::survives_monotonic_skew(config) ? "wall" : needs_both ? "both" : "";
  if (!clock.empty() && faults.config.pinned.try_emplace({"clock", "clock"}, clock).second)
    faults.keys["clock.clock"] = clock;
  return faults;
}

Result<ChosenFaults> random_faults(const RunBasis& run, const runner::RunConfig& config, const FaultGroups& groups) {
  const Request& asked = run.asked;
  ChosenFaults faults{config.faults, groups.keys, {}};
  if (groups.are_default && config.faults.has("clock")) faults = with_default_skew(asked, config, std::move(faults));
  if (faults.config.has("clock")) {
    // Only a user who asks for clock faults gets a monotonic clock that is far slower than any system is promised.
    const auto skew = first_of(asked.clock_skew, asked.clock_skew.with(asked.nemesis.is_given() ? "auto" : "random"));
    faults.options.push_back(skew.idle_if(parse_duration(skew()) && asked.fault_key("clock.change") == "rate"));
    faults.config.skews_cut_off_leader = skew() != "random" && !config.mvcc;
    if (const auto size = parse_duration(skew())) faults.config.clock_skew = size.value();
  }
  std::erase_if(faults.config.intervals, [&](const auto& interval) { return !faults.config.has(interval.first); });
  return with_used_keys(run, faults, faults.config.packages, config.mvcc && !asked.nemesis.is_given());
}

Result<ChosenFaults> scheduled_faults(const RunBasis& run, const runner::RunConfig& config, const FaultGroups& groups) {
  ChosenFaults faults{config.faults, groups.keys, {run.asked.schedule.with(runner::given_schedule_file)}};
  faults.config.schedule = *run.schedule;
  // A run that is replayed has the option in its run.toml, and its faults in a schedule.
  if (!run.has_own_schedule()) faults.options.push_back(run.asked.clock_skew.cleared().idle_if(true));
  return with_used_keys(run, faults, {});
}

}  // namespace

Result<ChosenFaults> resolve_faults(const RunBasis& run, const runner::RunConfig& so_far, const FaultGroups& groups) {
  auto faults = run.schedule != nullptr ? scheduled_faults(run, so_far, groups)
                : run.has_preset()      ? supplies_of("suite").sampler.faults(run, so_far, groups.keys)
                                        : random_faults(run, so_far, groups);
  if (!faults) return faults;
  ChosenFaults& chosen = faults.value();
  const std::size_t versions = runner::drawing_of(so_far).versions;
  const std::string to = run.schedule == nullptr ? run.asked.fault_key("upgrade.to") : "";
  if (!run.asked.is_stored && versions > 1 && !to.empty() && to != "any" && std::stoul(to) > versions)
    return Error::bad_input(fmt::format("nemesis.upgrade.to: the last version of this run is {}", versions),
                            "lower it, or name more programs in --upgrade-to");
  chosen.config.missing.insert(chosen.config.missing.begin(), groups.missing.begin(), groups.missing.end());
  // A run.toml has `auto` or `random` unasked, and may be given other faults.
  if (!parse_duration(run.asked.clock_skew()))
    chosen.options.insert(chosen.options.begin(), run.asked.clock_skew.cleared().idle_if(true));
  return faults;
}

ChosenFaults with_used_keys(const RunBasis& run, ChosenFaults faults, const std::vector<std::string>& groups,
                            bool are_groups_sampled) {
  const Request& asked = run.asked;
  // The keys of a file go with its faults, which a flag may replace.
  const bool has_faults_of_file = !asked.is_stored && !run.has_stored_schedule() && !asked.is_typed(asked.nemesis) &&
                                  !asked.is_typed(asked.schedule);
  for (const auto& [dotted, text] : FaultKeys(faults.keys)) {
    const auto parts = split(dotted, '.');
    const bool is_in_run = std::ranges::contains(groups, parts[0]);
    if (parts[1] == "mechanism" || (is_in_run && !(run.has_preset() && parts[1] == "interval"))) continue;
    faults.keys.erase(dotted);
    faults.config.pinned.erase({parts[0], parts[1]});
    const std::string key = "nemesis." + dotted;
    const bool is_typed = asked.keys_of_set.contains(key);
    const bool is_demanded = is_typed || (has_faults_of_file && asked.fault_keys.contains(dotted));
    if (!is_demanded || are_groups_sampled) continue;
    const std::string idle = (is_typed ? "--set " : "") + key + " has no effect";
    faults.unused_keys.emplace_back(
        key, run.schedule != nullptr ? Error::bad_input(idle + " with --schedule", "change the schedule instead")
             : is_in_run
                 ? Error::bad_input(idle + " with --preset", "use --recovery-time")
                 : Error::bad_input(fmt::format("{}: {} is not among the random faults", idle, parts[0]),
                                    fmt::format("remove it, or add {} to --nemesis of a run or hunt", parts[0])));
  }
  return faults;
}

FaultKeys mechanisms_in(FaultKeys keys) {
  std::erase_if(keys, [](const auto& key) { return !key.first.ends_with(".mechanism"); });
  return keys;
}

}  // namespace faultline::cli
