// The parts of `faultline doctor` that other features use or supply.
#pragma once

#include <faultline/live/leftovers.hpp>
#include <faultline/systems/target.hpp>

#include "adapters/cli/console.hpp"

namespace faultline::cli {

struct Ability {
  std::string name, state, enables, remedy;  // state: ok, degraded, missing
};

// These print the result, and return the exit code.
int print_abilities(const std::vector<Ability>& abilities, Console& console);
int print_healed(const Result<live::HealedLeftovers>& healed, Console& console);

// A few messages as they are read, what cannot be read, and the fields that seem to be misread. The feature `suite`
// supplies it for a target that is set up with --messages, in a thread of its client network.
struct MessageExamination {
  std::vector<systems::Finding> findings;
  bool has_read_any = false;
};

}  // namespace faultline::cli
