#include "disk_mechanism.hpp"

#include <faultline/formats.hpp>
#include <faultline/live/local_cluster.hpp>
#include <faultline/nemesis.hpp>

#include <algorithm>

#include "history/base/phrases.hpp"
#include "nemesis/episodes.hpp"

namespace faultline::cli {
namespace {

// The groups of a preset's schedule that work on images. Sampling anew from all groups would mostly lose the power losses.
std::vector<std::string> groups_for_images(const runner::RunConfig& config) {
  std::vector<std::string> groups;
  for (std::string group : config.faults.packages) {
    // An action of a description may have the name of a built-in one.
    if (config.system.description && is_built_in_action(group)) group = actions_package;
    const bool needs_supervisor = group == "disk" || group == "crash" || group == "slow-sync";
    if (!needs_supervisor && std::ranges::count(groups, group) == 0) groups.push_back(std::move(group));
  }
  // Episodes pace the clients without that fault.
  const auto paces = [](const ComposedEpisode& episode) { return episode.load != ComposedEpisode::Load::steady; };
  if (config.faults.schedule && std::ranges::any_of(config.faults.schedule->episodes, paces))
    groups.emplace_back("load");
  return groups;
}

bool preset_prefers_images(const Request& given, const runner::RunConfig& config) {
  if (const auto value = parse_json(given.aim()); value) {
    const Aim aim = aim_from_value(value.value()).value();
    if (!aim.on.get("call").is_null()) return false;
    if (aim.fault == "power") return true;
  }
  const runner::FaultConfig& faults = config.faults;
  if (!faults.has("power")) return false;
  return !(faults.has("disk") || faults.has("crash")) || Rng(config.seed).fork("disk mechanism").chance(0.5);
}

std::optional<Request> with_images(Request asked, const runner::RunConfig& config) {
  const bool is_open = asked.fault_key("power.mechanism").empty() && config.system.placement.is_this_machine;
  if (!is_open || !config.faults.has("power")) return std::nullopt;
  if (asked.preset.is_given()) {
    if (!preset_prefers_images(asked, config)) return std::nullopt;
    asked.nemesis.set(groups_for_images(config));
  }
  if (!live::disk_images_work()) return std::nullopt;
  asked.fault_keys["power.mechanism"] = "image";
  return asked;
}

// Power losses that the user has named stay, so that their failure decides the result.
std::optional<Request> without_power_losses(Request asked, const runner::RunConfig& config) {
  const bool has_preset = asked.preset.is_given();
  if (config.faults.schedule && !has_preset) return std::nullopt;
  const bool drops_power = has_preset && !asked.nemesis.is_given();
  if (drops_power) {
    std::vector<std::string> without = asked.without();
    without.insert(without.end(), {"power", "slow-sync"});
    asked.without.set(without);
  }
  const bool may_crash = drops_power || config.faults.has("crash");
  const bool keeps_disks = may_crash && asked.fault_key("crash.disk").empty();
  if (keeps_disks) asked.fault_keys["crash.disk"] = "keep";
  return drops_power || keeps_disks ? std::optional(std::move(asked)) : std::nullopt;
}

}  // namespace

std::vector<Request> requests_for_unseen_writes(const Request& given, const runner::RunConfig& config) {
  std::vector<Request> choices;
  if (auto asked = with_images(given, config)) choices.push_back(std::move(*asked));
  if (auto asked = without_power_losses(given, config)) choices.push_back(std::move(*asked));
  return choices;
}

}  // namespace faultline::cli
