// PacketService: what happens to packets on their way into one node: who is dropped (PacketFilter), and what the others suffer (PacketQueue).
//
//   filter   address sources ports [clients]   declares who may be dropped, queued, and heard as probes; `address` is the node's own;
//                                         clients: {"from":address,"port":n}: where their connections come from and go to
//   drop     sources [clients]            positions in `sources` that are dropped from now on; of clients [[first,last],…], the ports their
//                                         connections come from
//   dropped                               {"packets","rules","removed"}, and once packets were queued {"queued","traffic"};
//                                         "removed": something else has removed the rules of the current cut;
//                                         "heard": the positions of dropped sources whose data still arrives on open connections,
//                                         or "unconfirmed": why that cannot be told
//   shape    links                        [{"from":position,…}]: see traffic_json.hpp; all other links are clear from now on
//   tap      system                       looks at every packet from now on, for frames of the system's connections between nodes
//   watch    frames                       [{"frame","from":position,"nth","holds"}]: those that are awaited, these and no others
//   met      [let_go]                     {"met":[…]}: those that have passed, by their positions in `frames`; see MetEvents
//   echo     address sources              {"port"}: answers probes until the end
//   sound    to count pace_ns limit_ns    a train of probes to an echo and back, as traffic_json.hpp has it
//
// The queue's rules let packets pass when nobody judges them, so that a keeper that died holds nothing back; its journal removes them.
// Thread rules: one owner.
#pragma once

#include <faultline/live/leftovers.hpp>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "adapters/live/network/packets/packet_queue.hpp"
#include "adapters/live/partition/packet_filter.hpp"
#include "echo.hpp"
#include "met_events.hpp"

namespace faultline::live::agent {

class PacketService {
 public:
  // The journal outlives it.
  PacketService(std::string run_id, std::string node, Leftovers& journal);

  static bool knows(const std::string& what);
  Result<nlohmann::json> perform(const std::string& what, const nlohmann::json& request);
  // Partitions end by themselves from the next `filter` on, at the time that renew() has last given.
  void let_cuts_expire() { cut_expiry_ = Instant(); }
  Result<void> renew(Duration time);
  // Lets all packets pass, and keeps the counters.
  Result<void> lift();
  // Removes all rules; what was held back arrives. Says what was done, and what could not be.
  HealedLeftovers end();

 private:
  using Json = nlohmann::json;
  Result<Json> filter(const Json& request);
  Result<Json> drop(const Json& request);
  Result<Json> dropped();
  Result<void> load_cut(const Dropped& dropped);
  // Loads the rules again if something else has removed them. REQUIRES: there is a filter.
  Result<void> repair_rules();
  Result<Json> shape(const Json& request);
  Result<Json> tap(const Json& request);
  Result<Json> watch(const Json& request);
  Result<Json> sound(const Json& request) const;
  // Makes it, and its place in the journal, unless it is there; the node's own position.
  Result<std::size_t> ready_queue();

  std::string name_, address_;
  PortSet ports_;
  std::vector<std::string> sources_;
  Leftovers& journal_;
  std::optional<PacketFilter> filter_;
  Dropped dropping_;
  std::optional<Instant> cut_expiry_;
  bool was_cut_removed_ = false;
  std::int64_t reported_packets_ = 0;
  std::int64_t uncounted_packets_ = 0;  // those whose counters were removed
  bool clients_are_told_apart_ = false;
  std::optional<Leftovers::Id> filter_intent_;
  std::string filter_tool_;
  std::unique_ptr<PacketQueue> queue_;
  std::optional<Leftovers::Id> queue_intent_;
  std::string queue_tool_;
  bool shapes_ = false;  // a link bears a fault
  std::shared_ptr<MetEvents> met_;
  std::unique_ptr<Echo> echo_;
};

// A node that has neither program still has the kernel's nftables.
FilterTool filter_tool_of_node();
// Removes the rules of runs that are gone, and whose journals are too. REQUIRES: no other run has an agent on this network.
Result<bool> remove_orphaned_rules();

// Why packets cannot be queued here; nothing if they can.
Result<void> queues_work();

}  // namespace faultline::live::agent
