// Puts the figures of the RunAccount into the properties of a run. They replace what an earlier verdict has stored. Pure.
#pragma once

#include <faultline/properties.hpp>

#include "reports/run/run_account.hpp"

namespace faultline::runner {

// The reason of the row `failover` until the account shows otherwise.
inline constexpr const char* no_failover_seen =
    "no leader was seen to be replaced; kill or partition it for longer than an election";

// It changes the rows `failover`, `recovery` and `outage`. It adds no finding, but it leaves a row in doubt whose figure
// is over the limit without an excuse.
void add_figures(std::vector<Property>& properties, const History& history, const reports::RunAccount& account);

}  // namespace faultline::runner
