// Checks, before a run's clock starts, that the description has made one store of many keys. Otherwise every anomaly
// would be the description's, and be blamed on the system.
#pragma once

#include "clients/clients.hpp"

namespace faultline::systems {

// Writes two keys, beginning with the node `server`, and reads them back. The error says that both are one object, or
// that a node which serves reads saw no write within recovers-within. Stale reads are no error, and neither are writes
// that fail: the run reports both. It needs a workload of values or sets. REQUIRES: the thread is in the client network.
Result<void> check_one_store(Clients& clients, const NodeName& server);

}  // namespace faultline::systems
