// --system and --compose: what a description decides of a run's settings.
#pragma once

#include <faultline/live/containers.hpp>
#include <faultline/systems/description.hpp>

#include "options/settings.hpp"

namespace faultline::cli {

struct Described {
  systems::Description system;
  std::optional<live::containers::ContainerOptions> containers;  // if its nodes are
};

// Nothing without --system. Bad input: the files are wrong, or do not say how nodes start.
Result<std::optional<Described>> described_by(const Settings& settings);
// Its whole path, the workload, the number of nodes. Bad input: options, workloads and faults that it does not have.
Result<void> settle_described(Settings& settings, const Described& described);

// What results call the system under test.
std::string name_of_target(const Settings& settings);

}  // namespace faultline::cli
