// NamespaceNetwork: the Network of root: see network.hpp.
//
// Namespaces are named fl-<run>-net (the bridge, and the harness's clients) and fl-<run>-<node>. Node i (from 0) has 10.99.0.(i+1), the
// harness 10.99.0.254, the client of worker w 10.99.(64 + w / 250).(1 + w mod 250);
// every node uses the same ports.
#pragma once

#include <map>

#include <faultline/live/leftovers.hpp>

#include "network/packets/datagram_gate.hpp"
#include "network/proxy/proxy.hpp"
#include "partition/filtered_network.hpp"

namespace faultline::live {

class NamespaceNetwork final : public FilteredNetwork {
 public:
  NamespaceNetwork(NetworkOptions options, FilterTool tool);
  ~NamespaceNetwork() override;

  Result<void> set_up() override;
  [[nodiscard]] NodeAddresses addresses(const NodeName& node) const override;
  [[nodiscard]] std::filesystem::path name_space(const NodeName& node) const override;
  Result<void> daemon_started(const NodeName&, pid_t) override { return {}; }
  [[nodiscard]] Result<void> can_cut_clients() const override { return {}; }
  [[nodiscard]] Gate* gate() override { return options_.needs.gate ? &gate_ : nullptr; }
  [[nodiscard]] ClientRoute client_route(const NodeName& node, std::size_t worker) const override;
  Result<void> enter() const override;
  Result<void> tear_down() override;
  [[nodiscard]] std::string describe() const override;

 private:
  [[nodiscard]] std::string bridge_space() const;
  [[nodiscard]] std::string node_space(std::size_t index) const;
  [[nodiscard]] static std::string address(std::size_t index);
  [[nodiscard]] static std::string bridge_port(std::size_t index);
  Result<void> add_namespace(const std::string& name);
  Result<void> connect_bridge();
  Result<void> connect_node(std::size_t index);
  Result<void> lead_through_gate();

  std::map<std::string, Leftovers::Id> created_;  // namespaces; the id is 0 without a journal
  Gate gate_;
  std::unique_ptr<Proxy> proxy_;             // only with the gate
  std::unique_ptr<DatagramGate> datagrams_;  // likewise, and only if the kernel can queue packets
};

}  // namespace faultline::live
