// Removes what a run has written from a cluster that outlives it.
//
// Both functions wait in a loop of their own, also after an interrupt. They try all nodes several times, because a busy
// cluster fails a request now and then, and stop at a refused login.
#pragma once

#include "clients.hpp"

namespace faultline::systems {

// Sends `teardown`. The answer is `ok`, or the last failure.
Answer send_teardown(const Clients& clients);
// Sends `delete` for each key. The answer is `ok`, or the last failure.
Answer delete_keys(const Clients& clients, const std::set<std::string>& keys);

}  // namespace faultline::systems
