// The faults of the network: partition, packet, clog, swizzle_clog. A heal tells the counters of its kind since it was applied.
#pragma once

#include <array>
#include <set>

#include "cluster/handler.hpp"

namespace faultline::live {

class NetworkHandler : public FaultHandler {
 public:
  bool needs_healing() const override { return false; }

  Result<Value> heal() override {
    if (auto loaded = load(); !loaded) return loaded.error();
    Fields did;
    for (const auto& [counter, count] : cluster_.network->counters()) {
      if (effect_counted_by(counter) == effect_) did[counter] = count - before_[counter];
    }
    return to_value(did);
  }

 protected:
  enum class Effect : std::uint8_t { cuts, shapes, holds };

  NetworkHandler(Cluster& cluster, const Fault& fault, Effect effect) : FaultHandler(cluster, fault), effect_(effect) {}

  // Puts the burden on the network.
  Result<Value> begin(const Fields& done) {
    before_ = cluster_.network->counters();
    const auto loaded = load();
    return loaded ? Result<Value>(to_value(done)) : take_back(loaded.error());
  }

  // Back to what was in force; if that fails too, heal_all() finds it and says so.
  Error take_back(Error why) {
    burden_ = {};
    (void)load().ok();
    return why;
  }

  [[nodiscard]] Error unavailable(const Error& why) const {
    return Error::bad_input("fault '" + fault_.kind + "' is not available here: " + why.message, why.remedy);
  }

  [[nodiscard]] Result<void> check_links(const std::vector<action::Link>& links) const {
    if (!cluster_.limits.packets) return unavailable(cluster_.limits.packets.error());
    const std::vector<NodeName> known = cluster_.all_names();
    for (const auto& [from, to] : links) {
      for (const std::string& end : {from, to}) {
        if (std::find(known.begin(), known.end(), end) != known.end()) continue;
        return Error::bad_input("fault '" + fault_.kind + "' names the link of a client, '" + end + "'",
                                "only links between nodes can be " +
                                    std::string(effect_ == Effect::shapes ? "slowed" : "clogged") +
                                    " here; clients can be cut off: a partition with \"clients\"");
      }
    }
    return {};
  }

  // Those that are listed, else all links of these nodes in both directions.
  [[nodiscard]] std::set<LinkName> links_of(const std::vector<action::Link>& listed,
                                            const std::vector<NodeName>& ends) const {
    std::set<LinkName> links(listed.begin(), listed.end());
    if (!links.empty()) return links;
    for (const NodeName& end : ends) {
      for (const NodePlace& other : cluster_.places) {
        if (other.name != end) links.insert({{end, other.name}, {other.name, end}});
      }
    }
    return links;
  }

  [[nodiscard]] Value link_count() const { return static_cast<std::int64_t>(burden_.traffic.size()); }

 private:
  static Effect effect_counted_by(std::string_view counter) {
    constexpr std::array<std::string_view, 7> packet_counters{
        "delayed_packets",   "lost_packets",      "duplicated_packets", "reordered_packets",
        "corrupted_packets", "throttled_packets", "throttled_bytes"};
    if (std::find(packet_counters.begin(), packet_counters.end(), counter) != packet_counters.end())
      return Effect::shapes;
    return counter == "held_packets" ? Effect::holds : Effect::cuts;
  }
  Result<void> load() { return effect_ == Effect::cuts ? cluster_.load_grudges() : cluster_.load_traffic(); }

  Effect effect_;
  NetworkCounters before_;
};

// {"dropped_pairs":4,"probed_pairs":4}, and {"cut_clients":2} if it cuts clients from nodes. A partition that a probe
// crosses is taken back and reported as an error, so that it does not count as applied. One that the nodes have bypassed
// ends with {"bypassed":how} instead of its counters.
template <>
class Handler<action::Partition> final : public NetworkHandler {
 public:
  Handler(Cluster& cluster, const Fault& fault, const action::Partition& asked)
      : NetworkHandler(cluster, fault, Effect::cuts) {
    burden_.grudge = fault.grudge;
    for (auto& [deaf, sources] : burden_.grudge) sources.erase(deaf);  // nobody is cut from itself
    for (const auto& [from, worker] : asked.clients) burden_.clients[from].insert(worker);
  }

  Result<void> check() const override {
    if (auto can = machines_can(Ability::partitions); !can) return can;
    const Result<void>& clients = cluster_.limits.clients;
    if (burden_.clients.empty() || clients) return {};
    return Error::bad_input("clients cannot be cut off here: " + clients.error().message, clients.error().remedy);
  }

  Result<Value> apply() override {
    Fields done{{"dropped_pairs", 0}};
    for (const auto& [deaf, sources] : burden_.grudge) add_count(done, "dropped_pairs", sources.size());
    for (const auto& [from, workers] : burden_.clients) add_count(done, "cut_clients", workers.size());
    if (auto begun = begin(done); !begun || burden_.grudge.empty()) return begun;
    const auto probed = cluster_.network->probe_cut(burden_.grudge);
    if (!probed) return take_back(probed.error());
    done["probed_pairs"] = probed.value();
    return to_value(done);
  }

  Result<Value> heal() override {
    const auto bypass = cluster_.network->find_bypass(burden_.grudge);
    auto healed = NetworkHandler::heal();
    return healed && bypass ? Value::map({{"bypassed", *bypass}}) : healed;
  }
};

// {"affected_links":4}, with {"skipped":{"duplicate":…}} where streams are all that the proxy sees.
template <>
class Handler<action::Packet> final : public NetworkHandler {
 public:
  Handler(Cluster& cluster, const Fault& fault, const action::Packet& asked)
      : NetworkHandler(cluster, fault, Effect::shapes), asked_(asked) {}

  Result<void> check() const override {
    if (auto known = check_links(asked_.links); !known) return known;
    const bool only_copies = PacketRules{.duplicate = asked_.rules.duplicate} == asked_.rules;
    return only_copies && lacks_copies() ? unavailable(cluster_.limits.copies_alone.error()) : Result<void>();
  }

  Result<Value> apply() override {
    for (const LinkName& link : links_of(asked_.links, fault_.nodes))
      burden_.traffic[link].packets.push_back(asked_.rules);
    Fields done{{"affected_links", link_count()}};
    if (lacks_copies()) done["skipped"] = Value::map({{"duplicate", cluster_.limits.copies_alone.error().message}});
    return begin(done);
  }

 private:
  [[nodiscard]] bool lacks_copies() const { return asked_.rules.duplicate > 0 && !cluster_.limits.copies_alone; }

  action::Packet asked_;
};

// {"clogged_links":4}, as the next one.
template <>
class Handler<action::Clog> final : public NetworkHandler {
 public:
  Handler(Cluster& cluster, const Fault& fault, const action::Clog& asked)
      : NetworkHandler(cluster, fault, Effect::holds), asked_(asked) {}

  Result<void> check() const override { return check_links(asked_.links); }

  Result<Value> apply() override {
    const Clog from_now{.from = steady_now(), .passes_acks = asked_.passes_acks};
    for (const LinkName& link : links_of(asked_.links, fault_.nodes)) burden_.traffic[link].clogs.push_back(from_now);
    return begin({{"clogged_links", link_count()}});
  }

 private:
  action::Clog asked_;
};

template <>
class Handler<action::SwizzleClog> final : public NetworkHandler {
 public:
  Handler(Cluster& cluster, const Fault& fault, const action::SwizzleClog& asked)
      : NetworkHandler(cluster, fault, Effect::holds), asked_(asked) {}

  Result<void> check() const override {
    std::vector<action::Link> links;
    for (const auto& turn : asked_.turns) links.insert(links.end(), turn.links.begin(), turn.links.end());
    return check_links(links);
  }

  Result<Value> apply() override {
    const Instant now = steady_now();
    for (const auto& turn : asked_.turns) {
      for (const LinkName& link : links_of(turn.links, {turn.node}))
        burden_.traffic[link].clogs.push_back({now + turn.from, now + turn.to});
    }
    return begin({{"clogged_links", link_count()}});
  }

 private:
  action::SwizzleClog asked_;
};

}  // namespace faultline::live
