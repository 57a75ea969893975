// Sites: how clients and probes reach the nodes of a running cluster. It contacts nothing, and does not change.
#pragma once

#include <faultline/systems/target.hpp>

#include "adapters/features/deployment/running_targets.hpp"
#include "adapters/features/stores/clients/clients.hpp"

namespace faultline::systems {

class Sites {
 public:
  // Bad input: see reach_target().
  static Result<Sites> of(const Description& system, const live::EndpointsOptions& endpoints);

  // Those of --endpoints, in their order.
  [[nodiscard]] std::vector<live::Endpoint> addresses() const;
  // An address that the user has not named gets the TLS and the login of the first that was.
  [[nodiscard]] Site at(const live::Endpoint& address) const;
  // For the nodes n1, n2 and so on, which are the endpoints.
  [[nodiscard]] ClientsOptions clients_options(const Visit& visit, const WorkloadInfo& workload) const;

 private:
  [[nodiscard]] Site moved(Site site, const live::Endpoint& address) const;

  std::vector<Site> named_;
  std::map<std::string, std::uint16_t> ports_;
};

}  // namespace faultline::systems
