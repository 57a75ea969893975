// RouterNetwork presents a Router to the cluster as its Network. Nodes have no addresses in it, and no way around it.
#pragma once

#include "router.hpp"

namespace faultline::maelstrom {

class RouterNetwork final : public live::Network {
 public:
  RouterNetwork(Router& router, Nodes nodes) : router_(router), nodes_(std::move(nodes)) {}

  Result<void> set_up() override { return router_.start(); }
  Result<void> tear_down() override {
    router_.stop();
    return {};
  }
  Result<live::DaemonStreams> open_streams(const NodeName& node) override { return router_.open_streams(node); }
  Result<void> daemon_started(const NodeName& node, pid_t) override {
    router_.daemon_started(node);
    return {};
  }

  Result<void> apply(const Grudge& grudge) override {
    router_.with_links([&](Links& links) { links.cut(grudge); });
    return {};
  }
  Result<void> shape(const live::Traffic& traffic) override {
    router_.with_links([&](Links& links) { links.shape(traffic, live::steady_now()); });
    return {};
  }
  Result<void> cut_clients(const live::ClientCuts& cuts) override {
    router_.with_links([&](Links& links) { links.cut_clients(cuts); });
    return {};
  }
  [[nodiscard]] live::NetworkCounters counters() override { return router_.counters(); }
  [[nodiscard]] live::Gate* gate() override { return &router_.gate(); }

  // The router's table decides every delivery, so it is asked instead of sending probes.
  Result<std::int64_t> probe_cut(const Grudge&) override { return count_pairs(/*cut=*/true); }
  Result<Value> probe(Duration) override {
    return Value::map({{"reachable_pairs", count_pairs(/*cut=*/false)}, {"sounded_links", 0}});
  }
  Result<live::Sounding> sound(const NodeName&, const NodeName&, std::int64_t, Duration, Duration) override {
    return Error::bad_input("the router carries only the messages of the nodes");
  }

  [[nodiscard]] const Nodes& nodes() const override { return nodes_; }
  [[nodiscard]] live::NodeAddresses addresses(const NodeName&) const override {
    const live::Endpoint no_port{"127.0.0.1", 0};
    return {no_port, no_port, no_port, {}};
  }
  [[nodiscard]] std::filesystem::path name_space(const NodeName&) const override { return {}; }
  [[nodiscard]] Result<void> can_shape(const live::PacketRules&) const override { return {}; }
  [[nodiscard]] Result<void> can_cut_clients() const override { return {}; }
  [[nodiscard]] live::ClientRoute client_route(const NodeName&, std::size_t) const override { return {}; }
  Result<void> enter() const override { return {}; }
  [[nodiscard]] std::string describe() const override { return "a router of lines"; }

 private:
  std::int64_t count_pairs(bool cut) {
    std::int64_t pairs = 0;
    router_.with_links([&](const Links& links) {
      for (const NodeName& from : nodes_)
        pairs += std::ranges::count_if(nodes_,
                                       [&](const NodeName& to) { return from != to && links.is_cut(from, to) == cut; });
    });
    return pairs;
  }

  Router& router_;
  const Nodes nodes_;
};

}  // namespace faultline::maelstrom
