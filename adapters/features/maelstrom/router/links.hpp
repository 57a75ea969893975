// Links holds the messages that are in flight between nodes and services, and applies latency and faults to them.
// As in Maelstrom, a partition drops a message when it arrives, and a message whose `src` is a client has no latency
// and crosses partitions. Lines are never damaged. Pure: the time is handed in.
#pragma once

#include <faultline/live/network.hpp>

#include "../options.hpp"
#include "adapters/live/gate/message_reader.hpp"
#include "adapters/live/network/lane.hpp"

namespace faultline::maelstrom {

bool is_client(std::string_view name);

struct Message {
  std::string from, to;  // `from` wrote the line; a node that forwards a request may keep the client as its `src`
  std::string line, type, body;
  Instant sent{};
  std::shared_ptr<const live::ReadMessages> read = {};
  bool is_lost = false, is_delayed = false, is_clogged = false, was_kept = false;
  std::string source = from;  // its `src`, by which partitions drop it and to which services reply
};

class Links {
 public:
  // A message that finds this much in flight is lost.
  static constexpr std::size_t most_bytes = std::size_t{64} << 20U;

  Links(Latency latency, Rng rng) : latency_(latency), rng_(std::move(rng)) {}

  void send(Message message, Instant now);
  // Returns the next message that has arrived or was lost by now.
  std::optional<Message> take(Instant now);
  [[nodiscard]] Instant next_arrival() const { return in_flight_.empty() ? Instant::max() : in_flight_.begin()->first; }

  // Each of these replaces all faults of its kind.
  void cut(Grudge grudge) { grudge_ = std::move(grudge); }
  void cut_clients(live::ClientCuts cuts) { client_cuts_ = std::move(cuts); }
  void shape(const live::Traffic& traffic, Instant now);

  [[nodiscard]] bool has_cuts() const { return !grudge_.empty(); }
  [[nodiscard]] bool is_cut(const NodeName& from, const NodeName& to) const;
  // Returns whether a message between the node and the worker's client is dropped, and counts it if so.
  bool drops(const NodeName& node, std::size_t worker);
  [[nodiscard]] live::NetworkCounters counters() const;
  [[nodiscard]] std::int64_t overflows() const { return overflows_; }

 private:
  Duration sample_latency();
  live::Link* faulty_link(const Message& message);
  void hold(Instant until, Message message);

  const Latency latency_;
  Rng rng_;
  Grudge grudge_;
  live::ClientCuts client_cuts_;
  std::map<live::LinkName, live::Link> shaped_;
  std::multimap<Instant, Message> in_flight_;
  std::size_t bytes_ = 0;
  std::int64_t dropped_ = 0, overflows_ = 0;
};

}  // namespace faultline::maelstrom
