#include "default_skew.hpp"

#include <algorithm>

#include "adapters/run/missing_faults.hpp"
#include "adapters/run/refusals.hpp"
#include "adapters/run/sampling.hpp"
#include "history/base/phrases.hpp"

namespace faultline::cli {
namespace {

bool description_names_faults(const runner::RunConfig& config) {
  const auto applies = [&](const systems::OptionDefault& usual) {
    return usual.option == "nemesis" && (usual.workload.empty() || usual.workload == config.workload.name);
  };
  return config.system.description && std::ranges::any_of(config.system.description->defaults, applies);
}

// A lease is a promise about time.
bool survives_wall_clock_skew(const runner::RunConfig& config) {
  const runner::SystemConfig& system = config.system;
  if (are_held(config.workload.objects) || runner::clock_promise_of(system).has_wall_clock_lease) return false;
  return system.description ? !std::ranges::contains(system.description->untolerated, "clock") : system.is_built_in();
}

bool can_skew(runner::RunConfig& config) {
  // A guest has its own kernel, and remote hosts say what they can do once they are reached.
  if (config.is_deterministic) return true;
  const bool is_taken = runner::takes_every_fault_of(config, "clock");
  const auto machine = runner::machine_can_inject(config, "clock");
  if (!machine) config.faults.missing.push_back(runner::missing_fault("clock", machine.error()));
  return is_taken && machine;
}

}  // namespace

void settle_default_skew(Settings& settings, runner::RunConfig& config) {
  runner::FaultConfig& faults = config.faults;
  if (!faults.has("clock") || description_names_faults(config)) return;
  if (!survives_wall_clock_skew(config) || !can_skew(config)) {
    std::erase(faults.packages, "clock");
    settings.set("nemesis", join(faults.packages, ","));
    return;
  }
  faults.optional = {"clock"};
  const auto choose_clock = [&](const char* word) {
    if (faults.pinned.try_emplace({"clock", "clock"}, word).second) settings.set_nemesis_parameter("clock.clock", word);
  };
  if (!runner::survives_monotonic_skew(config)) return choose_clock("wall");
  // A run has only one or two clock faults, and the wall clock alone would show such a system nothing.
  if (!config.system.row->wall_clock_note.empty() && !settings.given("clock-skew")) choose_clock("both");
}

}  // namespace faultline::cli
