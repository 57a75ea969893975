// The targets for clusters that are already running.
#pragma once

#include <faultline/systems/description.hpp>

#include "members/running_target.hpp"

namespace faultline::etcd {

// Nodes are named as its members once it is set up. Bad input: a URL that is none or is there twice, certificates that cannot be used.
Result<std::unique_ptr<live::RunningTarget>> make_endpoints_target(live::EndpointsOptions options);

}  // namespace faultline::etcd

namespace faultline::redis {

// One URL: "host:port" or "redis://host:port". A password without a user is that of all.
Result<std::unique_ptr<live::RunningTarget>> make_endpoint_target(live::EndpointsOptions options);

}  // namespace faultline::redis

namespace faultline::systems {

struct Visit {
  live::EndpointsOptions endpoints;
  std::filesystem::path run_directory;
  std::size_t concurrency = 1;
  std::function<bool()> is_stopping;
};
// Bad input: TLS or a user that the system's client would ignore.
Result<void> check_access(const Description& system, const live::EndpointsOptions& endpoints);
// A cluster that is already running. Bad input: URLs or certificates that cannot be used, a client that needs more than their addresses.
Result<std::unique_ptr<live::Target>> reach_target(Description system, const Visit& visit,
                                                   const WorkloadInfo& workload);

}  // namespace faultline::systems
