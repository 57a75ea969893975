// Whether the nodes of a description can be broken, and come back.
#include <boost/asio/ip/tcp.hpp>

#include <fmt/ranges.h>

#include <thread>

#include <faultline/systems/target.hpp>

#include "examine_reconnection.hpp"
#include "history/base/phrases.hpp"

namespace faultline::systems {
namespace {

using enum Finding::State;

Finding leader_of(FaultPort& cluster, const Description& system) {
  const auto& status = system.node.status;
  if (!system.node.leader && status && !status->probe) return {ok, "leader", "a run reads it from the logs", {}};
  if (!system.node.leader && (!status || status->role.empty()))
    return {degraded, "leader", "faults cannot aim at a leader",
            R"(add [node] status = { http = "GET /status", role = "/role", term = "/term" })"};
  const auto leaders = cluster.primaries();
  if (leaders.size() == 1) return {ok, "leader", leaders.front() + " leads", {}};
  return {degraded, "leader", fmt::format("{} nodes say that they lead", leaders.size()),
          system.node.leader ? "set [node] leader.says to a text that only a leader answers"
                             : "check the fields of [node] status; status.leader is the role of a leader"};
}

// The client is asked while the node is down too: some give up for good when a connection is refused.
std::vector<Finding> restart_of(FaultPort& cluster, const Clients& clients, const NodeName& node) {
  Desk desk(clients.options());
  const auto client = clients.channel(desk.executor(), clients.options().site(node, 0), 0);
  bool has_client = desk.ask(client, clients.first_question()).is_ok();
  const live::Endpoint address = clients.options().site(node, 0).route.to;
  auto done = cluster.apply({.kind = "kill", .nodes = {node}});
  for (int attempt = 0; attempt < 2 && has_client; ++attempt)
    has_client =
        desk.ask(client, clients.first_question()).type != EventType::info || clients.system().client.reconnects;
  if (done) done = cluster.heal_all();
  if (!done)
    return {{wrong, "restart", done.error().message,
             "`start` has to work on the data that a kill leaves; [node] first and before can prepare it"}};
  std::vector<Finding> findings{{ok, "restart", node + " was killed, and came back", {}}};
  if (!has_client || clients.options().site(node, 0).route.to != address) return findings;
  const Finding again = reconnection_of(clients, desk, client, node, node + " was restarted");
  if (again.state == wrong) findings.push_back(again);
  return findings;
}

// Asks for about this long, so that the node has something to do.
void keep_busy(const Clients& clients, const NodeName& node, Duration time) {
  Desk desk(clients.options());
  const auto until = std::chrono::steady_clock::now() + time;
  const auto channel = clients.channel(desk.executor(), clients.options().site(node, 0), 0);
  while (std::chrono::steady_clock::now() < until && !clients.options().is_stopping()) {
    desk.ask(channel, clients.first_question());
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
  }
}

// Empty for a workload that has no simple write.
std::optional<Question> write_of_new_key(Clients& clients, const NodeName& node) {
  const WorkloadInfo& workload = clients.options().workload;
  for (const std::string& f : split(workload.functions, '|')) {
    Value value = f == "put" ? Value("1,") : Value(1);
    if (f == "txn") {
      value = Value::list({Value::list({workload.name == "append" ? "append" : "w", 0, 1})});
    } else if (f != "write" && f != "put" && f != "add" && f != "enqueue") {
      continue;
    }
    if (workload.objects == Objects::locks) break;
    return Question{.f = f, .key = clients.key("doctor-cut-" + node), .value = value, .objects = workload.objects};
  }
  return std::nullopt;
}

// Any of them may be the one that replicates.
void write_through_all(Clients& clients, const std::vector<NodeName>& nodes) {
  Desk desk(clients.options());
  std::vector<Desk::Pending> writes;
  for (const NodeName& node : nodes) {
    if (auto write = write_of_new_key(clients, node))
      writes.push_back(desk.begin(clients.channel(desk.executor(), clients.options().site(node, 0), 0), *write));
  }
  for (const Desk::Pending& write : writes) desk.finish(write);
}

bool refuses_connections(const std::string& host, const std::string& port) {
  boost::system::error_code error;
  const auto address = asio::ip::make_address(host, error);
  if (error) return false;
  asio::io_context loop(1);
  asio::ip::tcp::socket socket(loop);
  socket.async_connect({address, static_cast<std::uint16_t>(std::stoul(port))},
                       [&](boost::system::error_code outcome) { error = outcome; });
  loop.run_for(std::chrono::seconds(2));
  return error == asio::error::connection_refused;
}

// Nodes that cannot reach each other cause anomalies that look like bugs. Some systems listen only on their leader.
std::optional<Finding> closed_peer_ports(const Clients& clients, const std::vector<NodeName>& nodes) {
  const NodeDescription& described = clients.system().node;
  if (nodes.size() < 2 || described.versions.empty() || !described.takes_proxy || described.has_one_port)
    return std::nullopt;
  for (const NodeName& node : nodes) {
    const Texts values = clients.options().site(node, 0).values;
    if (!refuses_connections(values.at("host"), values.at("peer.port"))) return std::nullopt;
  }
  return Finding{degraded, "peers", "no node listens on its TCP port {peer}, where the description sends its peers",
                 "if peers connect to the client port, set [node] one-port = true; if they use UDP, set proxy = false"};
}

Finding cut_of(FaultPort& cluster, Clients& clients, const NodeName& node) {
  Fault cut{.kind = "partition"};
  for (const NodeName& other : cluster.nodes()) {
    if (other == node) continue;
    cut.grudge[node].insert(other);
    cut.grudge[other].insert(node);
  }
  auto done = cluster.apply(cut);
  if (!done) return {degraded, "cut", done.error().message, done.error().remedy};
  // Nodes without heartbeats speak only when they are asked something.
  write_through_all(clients, cluster.nodes());
  keep_busy(clients, node, std::chrono::seconds(2));
  done = cluster.heal_all();
  if (!done) return {wrong, "cut", done.error().message, done.error().remedy};
  if (done.value().get("dropped_packets") > Value(0) || done.value().get("held_bytes") > Value(0))
    return {ok, "cut", node + " was cut off, and came back", {}};
  return {degraded, "cut", "no traffic tried to cross the partition around " + node,
          "nodes have to reach each other at the addresses in {peers} or {others}"};
}

}  // namespace

std::vector<Finding> examine_nodes(live::Target& target, bool can_cut) {
  Clients& clients = dynamic_cast<HasClients&>(target).clients();
  const std::vector<NodeName> nodes = target.nodes();
  std::vector<Finding> findings{leader_of(target.faults(), clients.system())};
  std::ranges::move(restart_of(target.faults(), clients, nodes.front()), std::back_inserter(findings));
  if (auto closed = findings[1].state == ok ? closed_peer_ports(clients, nodes) : std::nullopt)
    findings.push_back(std::move(*closed));
  if (nodes.size() > 1 && can_cut && findings[1].state == ok)
    findings.push_back(cut_of(target.faults(), clients, nodes.back()));
  return findings;
}

std::optional<Finding> try_clock(live::Target& target) {
  const NodeName node = target.nodes().front();
  const Fault jump{.kind = "clock",
                   .nodes = {node},
                   .parameters = Value::map({{"clock", "both"}, {"change", "jump"}, {"by", "100ms"}})};
  const auto applied = target.faults().apply(jump);
  if (applied) keep_busy(dynamic_cast<HasClients&>(target).clients(), node, std::chrono::seconds(1));
  const auto healed = applied ? target.faults().heal(jump) : applied;
  const auto settled = target.faults().heal_all();
  if (!healed || !settled) return Finding{degraded, "clock", (healed ? settled : healed).error().message, {}};
  if (const Value& missed = applied.value().get("unreached_processes"); !missed.is_null())
    return Finding{degraded,
                   "clock",
                   fmt::format("the clocks of {} of {}'s processes cannot be changed: {}", missed.to_string(), node,
                               applied.value().get("unreached_because").as_text()),
                   {}};
  if (healed.value().get("clock_reads") > Value(0)) return std::nullopt;
  return Finding{degraded, "clock", node + " did not read its clocks while they were changed",
                 "it may have no timers, or use system calls instead of the vDSO"};
}

std::optional<Finding> try_power_loss(live::Target& target) {
  const NodeName node = target.nodes().front();
  const auto lost =
      target.faults().apply({.kind = "kill", .nodes = {node}, .parameters = Value::map({{"disk", "lose_unsynced"}})});
  if (!lost) return Finding{degraded, "power", lost.error().message, lost.error().remedy};
  const auto back = target.faults().heal_all();
  if (back) return std::nullopt;
  return Finding{degraded, "power", "after a power loss: " + back.error().message, back.error().remedy};
}

}  // namespace faultline::systems
