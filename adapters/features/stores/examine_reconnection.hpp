// Whether a client serves again after it has lost its connection, as a run would use it.
#pragma once

#include <faultline/systems/target.hpp>

#include "clients/clients.hpp"

namespace faultline::systems {

// `client` has served through `node` before `event`. It is at fault only if a new client is served meanwhile.
Finding reconnection_of(const Clients& clients, Desk& desk, const std::shared_ptr<Channel>& client,
                        const NodeName& node, const std::string& event);

}  // namespace faultline::systems
