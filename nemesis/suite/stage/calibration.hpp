// What the steps must know of a system, measured on its cluster before the first test. Pure.
#pragma once

#include "stage.hpp"

namespace faultline::suite {

// Holds the leader's messages, and reports the time until a new term begins. A split vote does not add to that.
void measure_election(Stage& stage, const std::function<void(Duration)>& report);

// Notes the sizes of heartbeats, of their replies and of an append. It disturbs nothing.
void measure_heartbeats(Stage& stage);

// Breaks a follower's connections, and has connections spared if they do not come back within an election. It also
// notes if a write reaches the follower while its messages are held.
void measure_reconnection(Stage& stage);

// Asks for a transfer without any fault. A test can rely on the action only if that begins a new term.
void measure_transfer(Stage& stage);

}  // namespace faultline::suite
