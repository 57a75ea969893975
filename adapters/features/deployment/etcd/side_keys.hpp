// The KeyClient of a running etcd, which is also a LeasedKeys. Private to adapters/etcd.
#pragma once

#include <faultline/etcd/access.hpp>
#include <faultline/etcd/client_gate.hpp>

#include "adapters/features/deployment/members/running_target.hpp"

namespace faultline::etcd {

// `route` is called for each request. Nothing is written while the gate is closed. `prefix` is that of the KeyPlan.
std::unique_ptr<live::KeyClient> make_key_client(std::function<Gateway()> route, std::shared_ptr<ClientGate> gate,
                                                 std::string prefix);

}  // namespace faultline::etcd
