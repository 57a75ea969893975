// Requests for member changes, and the evidence that a leader has considered them.
//
// A tool may take a second to start, and a server may confirm its leadership before it proposes a change. A change that
// never got as far as the leader's check tests nothing, so Fact::change_arrived needs evidence of that.
#pragma once

#include <vector>

#include "nemesis/suite/stage/stage.hpp"

namespace faultline::suite {

// On the links that are open, only the leader's heartbeats and their replies pass.
void hold_entries_of(Stage& stage, const NodeName& leader);

// Sends the requests together, and waits until they have arrived. The first change of a test must reach the log.
void request_changes(Stage& stage, const NodeName& leader, const std::vector<Fault>& changes);

}  // namespace faultline::suite
