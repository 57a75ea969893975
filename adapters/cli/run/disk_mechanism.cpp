#include "disk_mechanism.hpp"

#include <faultline/episodes.hpp>
#include <faultline/formats.hpp>
#include <faultline/live/local_cluster.hpp>

#include "history/base/phrases.hpp"

namespace faultline::cli {
namespace {

// Keeps a preset from sampling these groups. Returns false if it would have none left.
bool leave_out_groups(Settings& settings, const std::vector<std::string>& groups) {
  if (!settings.given("nemesis")) {
    std::vector<std::string> without = settings.list("without");
    without.insert(without.end(), groups.begin(), groups.end());
    settings.set("without", join(without, ","));
    return true;
  }
  std::vector<std::string> named = settings.list("nemesis");
  for (const std::string& group : groups) std::erase(named, group);
  settings.set("nemesis", join(named, ","));
  return !named.empty();
}

bool preset_prefers_images(const Settings& given, const runner::RunConfig& config) {
  if (const auto value = parse_json(given.text("aim")); value) {
    const Aim aim = aim_from_value(value.value()).value();
    if (!aim.on.get("call").is_null()) return false;
    if (aim.fault == "power") return true;
  }
  const runner::FaultConfig& faults = config.faults;
  if (!faults.has("power")) return false;
  return !(faults.has("disk") || faults.has("crash")) || Rng(config.seed).fork("disk mechanism").chance(0.5);
}

std::optional<Settings> with_images(Settings settings, const runner::RunConfig& config) {
  const bool is_open = !settings.nemesis_parameter("power", "mechanism") && !config.system.remote;
  if (!is_open || !config.faults.has("power")) return std::nullopt;
  if (settings.given("preset")) {
    const bool fits =
        preset_prefers_images(settings, config) && leave_out_groups(settings, {"disk", "crash", "slow-sync"});
    if (!fits) return std::nullopt;
  }
  if (!live::disk_images_work()) return std::nullopt;
  settings.set_nemesis_parameter("power.mechanism", "image");
  return settings;
}

// Power losses that the user has named stay, so that their failure decides the result.
std::optional<Settings> without_power_losses(Settings settings, const runner::RunConfig& config) {
  const bool has_preset = settings.given("preset");
  if (config.faults.schedule && !has_preset) return std::nullopt;
  const bool drops_power =
      has_preset && !settings.given("nemesis") && leave_out_groups(settings, {"power", "slow-sync"});
  const bool may_crash = drops_power || config.faults.has("crash");
  const bool keeps_disks = may_crash && !settings.nemesis_parameter("crash", "disk");
  if (keeps_disks) settings.set_nemesis_parameter("crash.disk", "keep");
  return drops_power || keeps_disks ? std::optional(std::move(settings)) : std::nullopt;
}

}  // namespace

std::vector<Settings> settings_for_unseen_writes(const Settings& given, const runner::RunConfig& config) {
  std::vector<Settings> choices;
  if (auto settings = with_images(given, config)) choices.push_back(std::move(*settings));
  if (auto settings = without_power_losses(given, config)) choices.push_back(std::move(*settings));
  return choices;
}

}  // namespace faultline::cli
