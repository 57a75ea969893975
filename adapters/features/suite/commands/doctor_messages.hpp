// What `doctor` says about the messages between the nodes of a described system.
#pragma once

#include <faultline/systems/target.hpp>

namespace faultline::cli {

// See MessagePort.
std::vector<systems::Finding> findings_of_messages(live::Target& target);

}  // namespace faultline::cli
