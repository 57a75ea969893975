// ContainerNetwork: the network that the runtime has made, with our rules in the namespace of each node. Thread rules: see Network.
//
// A container that starts again has a new namespace, and perhaps a new address. All rules are then loaded anew; for that moment nothing
// is cut. A container that is down has no address, since the runtime may give its last one to another.
#pragma once

#include <mutex>

#include "adapters/live/partition/filtered_network.hpp"
#include "history/base/descriptor.hpp"
#include "runtime.hpp"

namespace faultline::live::containers {

class ContainerNetwork final : public FilteredNetwork {
 public:
  // `ids`: of the containers by node, which run. `ports`: by node, see ContainerOptions.
  ContainerNetwork(NetworkOptions options, FilterTool tool, Runtime runtime, std::vector<std::string> ids,
                   std::vector<std::vector<std::uint16_t>> ports);

  Result<void> set_up() override;
  [[nodiscard]] NodeAddresses addresses(const NodeName& node) const override;
  [[nodiscard]] std::filesystem::path name_space(const NodeName&) const override { return {}; }
  Result<void> daemon_started(const NodeName& node, pid_t pid) override;
  Result<void> shape(const Traffic& traffic) override { return FilteredNetwork::shape(traffic_ = traffic); }
  [[nodiscard]] Result<void> can_cut_clients() const override;
  [[nodiscard]] ClientRoute client_route(const NodeName& node, std::size_t) const override {
    return {.to = addresses(node).client};
  }
  [[nodiscard]] NetworkCounters counters() override;
  Result<void> enter() const override { return {}; }
  Result<void> tear_down() override { return remove_rules(); }
  [[nodiscard]] std::string describe() const override {
    return "containers of " + runtime_.program() + "; " + describe_faults();
  }

 private:
  struct Resident {
    pid_t pid = 0;
    Descriptor name_space;  // keeps it, and its counters, while the container is down
    std::string address;
    std::vector<std::string> ipv6_addresses;
    Descriptor process;  // a pidfd

    [[nodiscard]] bool is_down() const;
  };
  [[nodiscard]] Result<Resident> look_up(std::size_t node) const;
  Result<void> install_all();

  const Runtime runtime_;
  const std::vector<std::string> ids_;
  const std::vector<std::vector<std::uint16_t>> ports_;
  mutable std::mutex mutex_;  // guards residents_ against threads that ask for addresses
  std::vector<Resident> residents_;
  Traffic traffic_;
  NetworkCounters earlier_;  // of rules that are gone
};

}  // namespace faultline::live::containers
