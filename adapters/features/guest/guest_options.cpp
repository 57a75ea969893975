#include "guest_options.hpp"

#include <faultline/live/programs.hpp>

#include <fmt/format.h>

#include "adapters/options/units.hpp"
#include "adapters/platform/child.hpp"
#include "adapters/run/run_plan.hpp"
#include "adapters/run/schedule_file.hpp"

namespace faultline::cli {
namespace {

std::string own_path_in_guest() {
  const auto own = std::filesystem::path(own_program()).parent_path();
  std::vector<std::string> directories = split(live::search_path(), ':');
  for (std::string& directory : directories) {
    if (std::error_code missing; std::filesystem::equivalent(directory, own, missing))
      directory = deterministic::harness_in_guest();
  }
  return join(directories, ":");
}

void mount_daemons(Request& asked, const runner::SystemConfig& system, deterministic::GuestRun& guest) {
  const auto daemon = live::find_daemon(system.row->facts, system.binary);
  if (!daemon) return;  // the guest says so
  const auto mounted = guest.mount("server", daemon.value());
  guest.path = mounted.parent_path().string() + ":" + guest.path;
  if (!system.row->facts.is_one_server) asked.binary.set(mounted);
  std::vector<std::string> upgrades;
  upgrades.reserve(system.upgrades.size());
  for (const std::string& program : system.upgrades)
    upgrades.push_back(guest.mount(fmt::format("upgrade{}", upgrades.size() + 1), program));
  asked.upgrade_to.set(upgrades);
}

}  // namespace

Result<ChosenFaults> faults_of_guest(const Request& asked, const Request& stored, const runner::RunConfig& config) {
  const auto usual_path = config.system.description ? asked.guest_path.with(own_path_in_guest()) : asked.guest_path;
  ChosenFaults chosen{config.faults, mechanisms_in(stored.fault_keys), {first_of(asked.guest_path, usual_path)}};
  runner::FaultConfig& faults = chosen.config;
  if (faults.schedule || faults.packages.empty()) return chosen;
  auto schedule = runner::drawn_schedule(config);
  if (!schedule) return schedule.error();
  faults.prepared = std::exchange(faults.packages, runner::packages_of(schedule.value()));
  faults.schedule = std::move(schedule).value();
  chosen.options.insert(chosen.options.end(),
                        {asked.schedule.with(runner::given_schedule_file), asked.prepare_for.with(faults.prepared),
                         asked.nemesis.with(faults.packages)});
  // The schedule now stands for these. A replay drops them, and its guest must get the same options.
  for (const Option& option : OptionList{stored.actions, stored.clock_skew}) {
    if (option.is_given()) chosen.options.push_back(option.cleared());
  }
  return chosen;
}

deterministic::GuestRun guest_run_of(Request asked, const runner::RunConfig& config) {
  deterministic::GuestRun guest{.seed = config.seed};
  if (asked.guest_path.is_given()) guest.path = asked.guest_path();
  if (const auto& description = config.system.description) {
    guest.inputs = description->node.uploads;
    guest.inputs.insert(guest.inputs.end(), description->own_files.begin(), description->own_files.end());
    asked.system.set(guest.mount("system", description->file));
  } else {
    mount_daemons(asked, config.system, guest);
  }
  asked.deterministic.unset();
  asked.guest_path.unset();
  asked.ignore_unused.set(true);  // Which options to refuse has been decided outside.
  asked.out.set("/run/runs");
  // The verdict that counts is found outside, so its limits do not change the run.
  asked.threads.set("1");
  asked.memory_limit.set("256MiB");
  asked.check_time_limit.set("1ms");
  if (!config.proposed) asked.model_program.unset();
  guest.toml = asked.to_toml(/*with_defaults=*/true, /*with_secrets=*/true);
  return guest;
}

}  // namespace faultline::cli
