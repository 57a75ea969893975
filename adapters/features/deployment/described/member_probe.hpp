// MemberProbe: sends a description's probes to the nodes of a running cluster. Any thread, several at once.
#pragma once

#include "adapters/features/stores/clients/probe_clients.hpp"
#include "adapters/features/stores/clients/status.hpp"

namespace faultline::systems {

class MemberProbe {
 public:
  // It keeps working after an interrupt, when the run still has to know whether a member is away.
  MemberProbe(const Description& system, ClientsOptions options);

  // The error says what the probe needs beyond the address of a node. `key` names the probe in the description.
  [[nodiscard]] Result<void> check(const Probe& probe, const std::string& key, const Site& site) const;
  // The same for the status. Its `list` stands in for a first probe that cannot be used.
  [[nodiscard]] Result<void> check_status(const Site& site) const;
  // An error with a remedy is no sign that the node is down. REQUIRES: check_status() passes.
  Result<members::MemberReport> report_of(const Site& site);
  bool passes(const Probe& probe, const Site& site);

 private:
  Result<std::string> answer_to(const Probe& probe, const Site& site);

  const Description& system_;
  const Clients clients_;
  ProbeClients programs_{clients_};
};

}  // namespace faultline::systems
