// FilteredNetwork: the faults of nodes that have a network namespace each, whoever has made those: rules and queues at the input of every
// node. Thread rules: see Network.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include <faultline/live/network.hpp>

#include "network/packets/packet_queue.hpp"
#include "packet_filter.hpp"

namespace faultline::live {

class FilteredNetwork : public Network {
 public:
  [[nodiscard]] const std::vector<NodeName>& nodes() const override { return options_.nodes; }
  Result<void> apply(const Grudge& grudge) override;
  Result<std::int64_t> probe_cut(const Grudge& grudge) override;
  std::optional<std::string> find_bypass(const Grudge& grudge) override;
  Result<void> shape(const Traffic& traffic) override;
  [[nodiscard]] Result<void> can_shape(const PacketRules& rules) const override;
  Result<void> cut_clients(const ClientCuts& cuts) override;
  Result<Sounding> sound(const NodeName& from, const NodeName& to, std::int64_t count, Duration pace,
                         Duration limit) override;
  Result<Value> probe(Duration limit) override;
  [[nodiscard]] NetworkCounters counters() override;

 protected:
  // Of one node.
  struct Site {
    std::string name_space;  // a path
    std::string address;
    std::vector<std::string> ipv6_addresses;
  };

  FilteredNetwork(NetworkOptions options, FilterTool tool);
  // With the cuts that are in force; counters begin at 0. `harness`: its address, as the nodes see it.
  Result<void> install(std::vector<Site> sites, const std::string& harness);
  // For namespaces that go, and for those that stay.
  void forget_rules();
  Result<void> remove_rules();
  // Before any fault: that all reach each other, and how soon.
  Result<void> take_baseline();
  [[nodiscard]] std::string describe_faults() const;

  const NetworkOptions options_;
  const FilterTool tool_;

 private:
  // Whom a node drops: nodes by position, clients by address.
  struct Cuts {
    std::set<std::size_t> nodes;
    std::set<std::string> clients;
    friend bool operator==(const Cuts&, const Cuts&) = default;
  };
  [[nodiscard]] std::string filter_name() const;
  Result<void> load_filters();
  Result<void> start_shaping();
  Result<void> probe_rules();

  FilterTool queue_tool_ = FilterTool::nft;  // with queue_
  std::vector<Site> sites_;
  std::vector<PacketFilter> filters_;  // by node
  // By node: what is loaded; nullopt after a failure, when nobody knows.
  std::vector<std::optional<Cuts>> dropped_;
  std::vector<Cuts> wanted_;                              // by node
  std::unique_ptr<PacketQueue> queue_;                    // of the first fault on
  std::set<std::pair<std::size_t, std::size_t>> shaped_;  // since the last probe
  Duration baseline_{};                                   // of a probe, before any fault
  std::int64_t dropped_probes_ = 0;                       // since install()
};

}  // namespace faultline::live
