// --system and --compose: what a description decides of a run's settings.
#pragma once

#include <faultline/systems/description.hpp>

#include "adapters/options/settings.hpp"
#include "adapters/run/run_config.hpp"

namespace faultline::cli {

struct Described {
  systems::Description system;
  runner::Placement placement = {};
};

// Nothing for a built-in target. Bad input: the files are wrong, or do not say how nodes start.
Result<std::optional<Described>> described_by(const Settings& settings);
// Its whole path, its parameters and defaults, the workload, the number of nodes. Bad input: options, workloads and faults
// that it does not have.
Result<void> settle_described(Settings& settings, const Described& described);
// Whether the links between its nodes can be cut: the fault proxy does not stand between those of every system.
bool can_cut_links(const Settings& settings, const systems::Description& system);
// Why they cannot, unless the user has chosen the fault proxy.
Error lack_of_namespaces();

// What results call the system under test.
std::string name_of_target(const Settings& settings);
// Whether the fault group acts on the links between nodes.
bool is_on_links(const std::string& name);

}  // namespace faultline::cli
