// --inventory: what the settings mean for remote nodes, and the question before the first run on them.
#pragma once

#include <faultline/live/remote.hpp>

#include "console.hpp"

namespace faultline::cli {

// The console outlives them.
Result<live::remote::RemoteOptions> remote_options(const Settings& settings, Console& console);
// Shows what will be touched. Bad input: it is the first run of this plan, and nobody has agreed. REQUIRES: settle_target() succeeded.
Result<void> agree_to_inventory(const Settings& settings, Console& console);

}  // namespace faultline::cli
