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

void mount_daemons(Settings& settings, const runner::SystemConfig& system, deterministic::GuestRun& guest) {
  const auto daemon = live::find_daemon(system.row->facts, system.binary);
  if (!daemon) return;  // the guest says so
  const auto mounted = guest.mount("server", daemon.value());
  guest.path = mounted.parent_path().string() + ":" + guest.path;
  if (!system.row->facts.is_one_server) settings.set("binary", mounted);
  std::vector<std::string> upgrades;
  upgrades.reserve(system.upgrades.size());
  for (const std::string& program : system.upgrades)
    upgrades.push_back(guest.mount(fmt::format("upgrade{}", upgrades.size() + 1), program));
  settings.set("upgrade-to", join(upgrades, ","));
}

}  // namespace

Result<void> settle_deterministic(Settings& settings, runner::RunConfig& config) {
  if (config.system.description && !settings.given("guest-path")) settings.set("guest-path", own_path_in_guest());
  runner::FaultConfig& faults = config.faults;
  if (faults.schedule || faults.packages.empty()) return {};
  auto schedule = runner::drawn_schedule(config);
  if (!schedule) return schedule.error();
  faults.prepared = std::exchange(faults.packages, runner::packages_of(schedule.value()));
  faults.schedule = std::move(schedule).value();
  settings.set("schedule", runner::given_schedule_file);
  settings.set("prepare-for", join(faults.prepared, ","));
  settings.set("nemesis", join(faults.packages, ","));
  // The schedule now stands for these. A replay drops them, and its guest must get the same options.
  for (const char* name : option_names("actions", "clock-skew")) settings.unset(name);
  return {};
}

deterministic::GuestRun guest_run_of(Settings settings, const runner::RunConfig& config) {
  deterministic::GuestRun guest{.seed = config.seed};
  if (settings.given("guest-path")) guest.path = settings.text("guest-path");
  if (const auto& description = config.system.description) {
    guest.inputs = description->node.uploads;
    guest.inputs.insert(guest.inputs.end(), description->own_files.begin(), description->own_files.end());
    settings.set("system", guest.mount("system", description->file));
  } else {
    mount_daemons(settings, config.system, guest);
  }
  for (const char* name : option_names("deterministic", "guest-path", "open")) settings.set(name, "");
  settings.set("out", "/run/runs");
  // The verdict that counts is found outside, so its limits do not change the run.
  settings.set("threads", "1");
  settings.set("memory-limit", "256MiB");
  settings.set("check-time-limit", "1ms");
  if (!config.proposed) settings.unset("model-program");
  guest.toml = settings.to_toml(/*with_defaults=*/true, /*with_secrets=*/true);
  return guest;
}

}  // namespace faultline::cli
