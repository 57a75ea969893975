// The data that runs have left in running clusters of described systems, and its removal by `doctor --heal`.
//
// A described client cannot list keys, so a run records what it creates before it does: in RUN.data, beside the journals
// of leftovers.hpp. The first line is a JSON object that says how to reach the cluster, without the password. Each
// further line is a key. The run holds a lock on the file, and deletes it once the data is gone.
#pragma once

#include <faultline/live/leftovers.hpp>
#include <faultline/systems/record.hpp>

#include "adapters/features/deployment/members/running_target.hpp"

namespace faultline::systems {

// Removes the data of runs that have ended. If `given` has URLs, it does so only for runs against one of those, and
// logs in with the given user, password and certificates where there are any.
live::HealedLeftovers heal_left_data(const live::EndpointsOptions& given);

}  // namespace faultline::systems
