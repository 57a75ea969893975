// The fault `load`, as far as it holds the clients back. A world sends its bursts. Pure.
#pragma once

#include <faultline/generator.hpp>

#include "nemesis/action.hpp"

namespace faultline {

// The load that a fault asks for; nothing if it is of another kind.
std::optional<action::Load> load_of(const Fault& fault);

// Passes the clients' operations on, except during a silence or a trickle. REQUIRES: it is told of the nemesis's events,
// as under any() and unlike under on_clients().
Generator under_load_faults(Generator clients);

}  // namespace faultline
