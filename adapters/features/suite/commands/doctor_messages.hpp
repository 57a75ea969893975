// What `doctor` says about the messages between the nodes of a described system.
#pragma once

#include <faultline/systems/target.hpp>

namespace faultline::cli {

// A few messages as they are read, what cannot be read, and the fields that seem to be misread.
// REQUIRES: the target is set up with --messages, and the thread is in its client network.
std::vector<systems::Finding> examine_messages(live::Target& target);

}  // namespace faultline::cli
