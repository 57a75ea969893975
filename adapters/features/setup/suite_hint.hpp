// The step from init and doctor to the Raft suite.
#pragma once

#include <faultline/systems/description.hpp>

namespace faultline::cli {

// Lines with the suite's command, and with what the description lacks for it. `options` name the system. The result is
// empty for a system that the suite is not meant for.
std::string suite_hint(const systems::Description& system, const std::string& options, bool may_read_messages);

}  // namespace faultline::cli
