// What the steps must know of a system, measured on its cluster before the first test. Pure.
#pragma once

#include "stage.hpp"

namespace faultline::suite {

// Notes the sizes of heartbeats, and has connections spared if a lost one does not come back within an election.
// The test is missed if no message passes the gate.
void measure_transport(Stage& stage);

}  // namespace faultline::suite
