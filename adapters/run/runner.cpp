#include "runner.hpp"

#include <faultline/formats.hpp>
#include <faultline/live/leftovers.hpp>
#include <faultline/systems/record.hpp>

#include <fmt/format.h>

#include "adapters/live/leftovers/mounts.hpp"
#include "adapters/live/secrets/masking.hpp"
#include "adapters/platform/outputs.hpp"
#include "extension.hpp"
#include "history/base/phrases.hpp"
#include "live_run.hpp"
#include "missing_faults.hpp"
#include "record/fault_goals.hpp"
#include "record/long_logs.hpp"
#include "record/run_info.hpp"
#include "record/run_properties.hpp"
#include "results/run_files.hpp"
#include "targets.hpp"

namespace faultline::runner {
namespace {

void heal_dead_runs(const RunConfig& config, Progress& console) {
  const auto healed = live::heal_leftovers(config.heal_node);
  if (!healed) return console.note(healed.error().to_string());
  for (const std::string& line : healed.value().done) console.note("left behind by a dead run: " + line);
  for (const std::string& line : healed.value().remaining) console.error("left behind by a dead run: " + line);
}

// With the files that repeat the run.
Result<RunDirectory> create_run_directory(const RunConfig& config, Progress& console) {
  const auto packages =
      config.faults.has_episodes() ? std::vector<std::string>{"episodes"} : config.faults.set_up_for();
  const std::string name =
      fmt::format("{}{}{}", config.workload.name, packages.empty() ? "" : "-", join(packages, "-"));
  auto created = RunDirectory::create(config.out, name, utc_compact());
  if (!created) return created;
  const RunDirectory& directory = created.value();
  if (std::error_code ignored; config.is_private)
    std::filesystem::permissions(directory.path(), std::filesystem::perms::owner_all, ignored);
  console.note(fmt::format("seed {}  {}", config.seed, directory.path().string()));
  if (has_copied_latest(config.out))
    console.note(fmt::format("{} is a copy of an earlier run, and stays that",
                             (std::filesystem::path(config.out) / "latest").string()));
  if (const auto& schedule = config.faults.schedule) {
    if (auto written = write_file(directory.file(given_schedule_file), to_json(to_value(*schedule)) + "\n"); !written)
      return written.error();
  }
  if (const auto& description = config.system.description) {
    if (auto written = write_file(directory.file(systems::record_file), systems::record_of(*description)); !written)
      return written.error();
  }
  if (auto written = write_file(directory.file("run.toml"), config.toml); !written) return written.error();
  return created;
}

// The directory of the run's name goes too, unless it holds other runs, and so does a link that would dangle.
void discard(const RunDirectory& directory) {
  std::error_code ignored;
  if (live::remove_tree(directory.path())) std::filesystem::remove(directory.path().parent_path(), ignored);
  const std::filesystem::path latest = directory.path().parent_path().parent_path() / "latest";
  if (!std::filesystem::exists(latest, ignored) && may_replace_latest(latest.parent_path()))
    std::filesystem::remove(latest, ignored);
}

Result<void> settle_with_hosts(RunConfig& config, const live::Machines& hosts,
                               const OnMissingFaults& on_missing_faults) {
  if (auto settled = settle_faults_with_hosts(config, hosts); !settled) return settled;
  const FaultConfig& faults = config.faults;
  const auto needed = std::ranges::find_if(faults.missing, [&](const TestGoal& fault) {
    return faults.has(fault.name) && std::ranges::contains(faults.optional, fault.name);
  });
  if (needed == faults.missing.end()) return {};
  if (on_missing_faults) on_missing_faults(faults.missing);
  return Error::bad_input(fmt::format("the fault {}: {}", needed->name, needed->reason));
}

Result<FinishedRun> execute_here(RunConfig config, const RunPlan& plan, const RunDirectory& directory,
                                 Progress& console, const OnUnseenWrites& on_unseen_writes,
                                 const OnMissingFaults& on_missing_faults) {
  ReportInput input{.source = directory.file("history.jsonl").string(), .utc = utc_text()};
  Result<void> suits_hosts;
  const auto made = make_target(config, directory.path(), [&](const live::Machines& hosts) {
    suits_hosts = settle_with_hosts(config, hosts, on_missing_faults);
    return suits_hosts;
  });
  if (!made) return made.error();
  live::Target& target = *made.value();
  set_leftovers_notice(
      "faultline: exiting at once; daemons and namespaces of this run may remain: `faultline doctor --heal` removes "
      "them\n");
  ProgressFile progress(directory.path(), config);
  LiveRun run{config, plan, target, directory, console, progress, on_unseen_writes};
  auto ran = run_live(run);
  if (ran) input.goals = probe_goals(config, ran.value().history, run.probes);
  if (ran) input.properties = run_properties(config, ran.value().history, run.probes);
  const auto versions = target.describe();
  if (const auto ignored = versions.find("ignored settings"); ran && ignored != versions.end())
    input.goals.push_back({.area = TestGoal::Area::probe, .name = "some of your settings", .reason = ignored->second});
  RunRemarks remarks = target.remarks();
  remarks.effect = run.probes.effect;
  for (const auto& extension : config.extensions) extension->add_remarks(run, remarks);
  // A run that requires its faults names the cause by their own goals.
  if (const auto denial = target.denial_of_clocks(); denial && config.faults.required == RequiredFaults::none)
    config.faults.missing.push_back(missing_fault("clock", *denial));
  run.file_calls = target.take_file_calls();
  run.sees_leaders = target.events() != nullptr && target.events()->can_watch({RoleTrigger{"leader", {}}});
  console.phase("tear down");
  progress.phase("tear down");
  if (auto down = target.tear_down(); !down && !target.damage()) console.error(down.error().to_string());
  set_leftovers_notice("");
  live::mask_logs(directory.path());
  if (run.is_given_up || !suits_hosts) {
    discard(directory);
    return suits_hosts ? ran.error() : suits_hosts.error();
  }

  auto history = std::make_unique<const History>(ran ? std::move(ran.value().history) : History());
  input.run = run_info(directory.path(), config, *history, with_program(config.system, versions), remarks);
  input.online = std::move(run.online);
  std::ranges::move(dropped_disk_faults(config.faults), std::back_inserter(input.goals));
  for (const TestGoal& missing : config.faults.missing) add_goal(input.goals, missing);
  for (const auto& extension : config.extensions)
    keep_or_tell(extension->write_files(run, *history, *input.run), input, console);
  std::optional<Error> failure = ran ? ran.value().failure : ran.error();
  const std::optional<Error> damage = target.damage();
  if (damage && failure) console.error(failure->to_string());
  if (damage) failure = damage;
  if (failure) {
    const Error& error = *failure;
    const bool was_ended = interrupts() > 0 && !damage;  // which leaves much half done
    input.ending = was_ended ? Ending::interrupted : Ending::harness_failure;
    was_ended ? console.note(error.to_string()) : void(input.failure = in_one_sentence(error));
  }
  FinishedRun finished = conclude_run(config, directory, std::move(history), std::move(input), console, &progress);
  if (auto shortened = shorten_logs(directory.path(), finished.report); !shortened)
    console.error(shortened.error().to_string());
  return finished;
}

}  // namespace

Result<RunPlan> prepare_run(const RunConfig& config, Progress& console) {
  auto plan = plan_run(config);
  if (!plan) return plan;
  for (const auto& extension : config.extensions) {
    if (auto ready = extension->prepare(config, console); !ready) return ready.error();
  }
  return plan;
}

Result<FinishedRun> execute_run(const RunConfig& config, const RunPlan& plan, Progress& console,
                                const OnUnseenWrites& on_unseen_writes, const OnMissingFaults& on_missing_faults) {
  heal_dead_runs(config, console);
  const auto directory = create_run_directory(config, console);
  if (!directory) return directory.error();
  for (const auto& extension : config.extensions) {
    if (auto elsewhere = extension->execute(config, directory.value(), console)) return std::move(*elsewhere);
  }
  return execute_here(config, plan, directory.value(), console, on_unseen_writes, on_missing_faults);
}

}  // namespace faultline::runner
