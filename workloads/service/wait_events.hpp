// An expectation that has ended, as a note of the history and as a finding. Pure.
#pragma once

#include "expectation.hpp"

namespace faultline::service {

// "a write", "a read of r7 at n2"
std::string awaited_text(const Subject& subject);
// REQUIRES: it is not of a step.
SystemEvent wait_note(const Expectation& expectation, WaitResult result, Instant now);
// REQUIRES: it is broken.
SystemEvent breach_event(const Expectation& expectation, Instant now);
// The same for a majority that has served no write because it needs a follower that is behind.
SystemEvent lag_behind_failover(const Expectation& expectation, const std::string& laggard, Instant now);

}  // namespace faultline::service
