// Writes and reads the marks of runs in etcd; see members/run_mark.hpp.
#pragma once

#include "adapters/etcd/ask_object.hpp"
#include "adapters/features/deployment/members/run_mark.hpp"

namespace faultline::etcd {

// Each request goes to the first of the gateways that answers it.
live::RunMark::Requests mark_requests(const std::string& folder, std::function<std::vector<Gateway>()> gateways);

Result<bool> has_mark(const Gateway& gateway, const std::string& folder);

}  // namespace faultline::etcd
