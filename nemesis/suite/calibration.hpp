// What the steps must know of a system, measured on its cluster before the first test. Pure.
#pragma once

#include "stage.hpp"

namespace faultline::suite {

// Holds the leader's messages, and reports the time until a new term begins. A split vote does not add to that.
void measure_election(Stage& stage, const std::function<void(Duration)>& report);

// Notes the sizes of heartbeats, and has connections spared if a lost one does not come back within an election.
// The test is missed if no message passes the gate.
void measure_transport(Stage& stage);

}  // namespace faultline::suite
