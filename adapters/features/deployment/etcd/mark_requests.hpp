// Writes and reads the marks of runs in etcd; see members/run_mark.hpp.
#pragma once

#include <faultline/etcd/client.hpp>

#include "adapters/etcd/ask_object.hpp"
#include "adapters/features/deployment/members/run_mark.hpp"

namespace faultline::etcd {

// Each request goes to the first of the gateways that answers it. Like a client, the mark is not written while `gate` is closed, and
// closes it if the cluster has no space.
live::RunMark::Requests mark_requests(const std::string& folder, std::function<std::vector<Gateway>()> gateways,
                                      std::shared_ptr<ClientGate> gate);

Result<bool> has_mark(const Gateway& gateway, const std::string& folder);

}  // namespace faultline::etcd
