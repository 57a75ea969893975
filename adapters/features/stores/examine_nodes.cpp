// Whether the nodes of a description can be broken, and come back.
#include <fmt/ranges.h>

#include <thread>

#include <faultline/systems/target.hpp>
#include <faultline/text.hpp>

#include "examine_reconnection.hpp"
#include "examine_status.hpp"
#include "history/base/phrases.hpp"
#include "started/start_failure.hpp"

namespace faultline::systems {
namespace {

using enum Finding::State;

// A status may lag behind the first write, and a workload without a simple write has not waited for one.
Duration status_limit(const Clients& clients) {
  return clients.first_write() ? std::chrono::seconds(5) : clients.system().node.ready_limit;
}

std::vector<NodeName> await_leaders(FaultPort& cluster, const Clients& clients) {
  const auto deadline = Steady::now() + status_limit(clients);
  std::vector<NodeName> leaders = cluster.primaries();
  while (leaders.empty() && Steady::now() < deadline && !clients.options().is_stopping()) {
    std::this_thread::sleep_for(rest_after_trouble);
    leaders = cluster.primaries();
  }
  return leaders;
}

Finding leader_of(FaultPort& cluster, const Clients& clients, StatusExamination& status,
                  const std::optional<NodeName>& only_writer) {
  const Description& system = clients.system();
  if (system.node.is_leaderless) return {ok, "roles", "all nodes are alike", {}};
  if (!system.node.leader && !system.node.shows_role())
    return {degraded, "leader",
            only_writer ? "only " + *only_writer + " serves writes, so runs infer the leader from that"
                        : "faults cannot aim at a leader",
            R"(add [node] status = { http = "GET /status", role = "/role", term = "/term" }, or leaderless = true)"};
  if (!system.node.leader && !system.node.status->probe) return status.check_leader(status_limit(clients));
  const auto leaders = await_leaders(cluster, clients);
  if (leaders.size() == 1) return {ok, "leader", leaders.front() + " leads", {}};
  return {degraded, "leader", fmt::format("{} nodes say that they lead", leaders.size()),
          system.node.leader ? "set [node] leader.says to a text that only a leader answers"
                             : "check the fields of [node] status; status.leader is the role of a leader"};
}

// The client is asked while the node is down too: some give up for good when a connection is refused.
std::vector<Finding> restart_of(FaultPort& cluster, HasClients& described, const NodeName& node) {
  const Clients& clients = described.clients();
  Desk desk(clients.options());
  const auto client = clients.channel(desk.executor(), clients.options().site(node, 0), 0);
  bool has_client = desk.ask(client, clients.first_question()).is_ok();
  const live::Endpoint address = clients.options().site(node, 0).route.to;
  auto done = cluster.apply({.kind = "kill", .nodes = {node}});
  for (int attempt = 0; attempt < 2 && has_client; ++attempt)
    has_client =
        desk.ask(client, clients.first_question()).type != EventType::info || clients.system().client.reconnects;
  if (done) done = cluster.heal_all();
  if (!done && described.has_crashed(node))
    return {
        {wrong, "restart", done.error().message, "it crashes on the data that a kill leaves; the fatal line is above"}};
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

// Sends a write to each of the nodes at once. The result is empty for a workload that has no simple write.
std::map<NodeName, Answer> write_through_all(const Clients& clients, const std::vector<NodeName>& nodes) {
  Desk desk(clients.options());
  std::map<NodeName, Desk::Pending> writes;
  for (const NodeName& node : nodes) {
    if (auto write = clients.first_write())
      writes[node] = desk.begin(clients.channel(desk.executor(), clients.options().site(node, 0), 0), *write);
  }
  std::map<NodeName, Answer> answers;
  for (const auto& [node, write] : writes) answers[node] = desk.finish(write);
  return answers;
}

std::optional<NodeName> only_server_of(const std::map<NodeName, Answer>& writes) {
  std::vector<NodeName> servers;
  for (const auto& [node, answer] : writes) {
    if (answer.is_ok() && !answer.was_redirected) servers.push_back(node);
  }
  return servers.size() == 1 && writes.size() > 1 ? std::optional(servers.front()) : std::nullopt;
}

// A Raft library knows only the address at which peers reach the leader, and a server may pass that on to clients.
std::optional<Finding> redirection_to_peer_port(const Clients& clients, const std::map<NodeName, Answer>& writes) {
  for (const auto& [node, answer] : writes) {
    if (answer.location.empty()) continue;
    std::string target = escape_controls(answer.location) + ", which is no node's client address";
    for (const NodeName& other : clients.options().nodes) {
      const Texts values = clients.options().site(other, 0).values;
      if (answer.location == values.at("peer") || answer.location == values.at("advertise"))
        target = other + "'s peer port";
    }
    return Finding{degraded, "redirects", node + " redirects to " + target,
                   "tell the nodes each other's client addresses, as by {nodes} or [node] lists"};
  }
  return std::nullopt;
}

Fault isolation_of(const NodeName& node, const std::vector<NodeName>& nodes) {
  Fault cut{.kind = "partition"};
  for (const NodeName& other : nodes) {
    if (other == node) continue;
    cut.grudge[node].insert(other);
    cut.grudge[other].insert(node);
  }
  return cut;
}

Finding cut_of(FaultPort& cluster, const Clients& clients, const NodeName& node) {
  const Fault cut = isolation_of(node, cluster.nodes());
  auto done = cluster.apply(cut);
  if (!done) return {degraded, "cut", done.error().message, done.error().remedy};
  // Nodes without heartbeats speak only when they are asked something, and any of them may be the one that replicates.
  write_through_all(clients, cluster.nodes());
  keep_busy(clients, node, std::chrono::seconds(2));
  const auto healed = cluster.heal(cut);
  done = healed ? cluster.heal_all() : healed;
  if (!done) return {wrong, "cut", done.error().message, done.error().remedy};
  if (const Value& bypass = healed.value().get("bypassed"); bypass.is_string())
    return {degraded, "cut", std::string(bypass.as_text()), "set [node] proxy = false"};
  if (done.value().get("dropped_packets") > Value(0) || done.value().get("held_bytes") > Value(0))
    return {ok, "cut", node + " was cut off, and came back", {}};
  return {degraded, "cut", "no traffic tried to cross the partition around " + node,
          "nodes have to reach each other at the addresses in {peers} or {others}"};
}

// Cuts the node off until the others serve a write.
Finding failover_from(FaultPort& cluster, const Clients& clients, const NodeName& node) {
  const auto& promised = clients.system().node.failover_limit;
  const Duration limit = promised.value_or(std::chrono::seconds(5));
  std::vector<NodeName> others = cluster.nodes();
  std::erase(others, node);
  if (const auto cut = cluster.apply(isolation_of(node, cluster.nodes())); !cut)
    return {degraded, "failover", cut.error().message, cut.error().remedy};
  const auto begun = Steady::now();
  bool is_served = false, is_last_round = false;
  while (!is_served && !is_last_round && !clients.options().is_stopping()) {
    std::this_thread::sleep_for(rest_after_trouble);
    is_last_round = Steady::now() - begun > limit;
    const auto is_of_majority = [&](const auto& write) {
      return write.second.is_ok() && write.second.served_by != node;
    };
    is_served = std::ranges::any_of(write_through_all(clients, others), is_of_majority);
  }
  if (const auto healed = cluster.heal_all(); !healed)
    return {wrong, "failover", healed.error().message, healed.error().remedy};
  if (is_served) return {ok, "failover", "the others served a write while " + node + " was cut off", {}};
  const std::string what =
      fmt::format("{} served no write within {} while {} was cut off", join(others, ", "), to_text(limit), node);
  if (promised)
    return {wrong, "failover", what,
            "a run reports this as a finding; if it is only slow, raise [node] fails-over-within"};
  return {degraded, "failover", what, "if the system should fail over, set [node] fails-over-within"};
}

// If the leader is not known, a system that promises to fail over loses each node in turn.
std::optional<Finding> failover_of(FaultPort& cluster, const Clients& clients) {
  const auto writes = write_through_all(clients, cluster.nodes());
  if (writes.size() < 3) return std::nullopt;
  std::vector<NodeName> suspects = cluster.primaries();
  if (const auto server = only_server_of(writes); suspects.empty() && server) suspects = {*server};
  if (suspects.empty() && clients.system().node.failover_limit) suspects = cluster.nodes();
  std::optional<Finding> last;
  for (const NodeName& node : suspects) {
    last = failover_from(cluster, clients, node);
    if (last->state != ok) break;
  }
  return last;
}

}  // namespace

std::vector<Finding> examine_nodes(live::Target& target, bool can_cut) {
  auto& described = dynamic_cast<HasClients&>(target);
  const Clients& clients = described.clients();
  const std::vector<NodeName> nodes = target.nodes();
  const auto writes = write_through_all(clients, nodes);
  std::vector<Finding> findings;
  const auto add = [&findings](std::optional<Finding> finding) {
    if (finding) findings.push_back(std::move(*finding));
  };
  StatusExamination status(target);
  add(status.check_fields(status_limit(clients)));
  add(leader_of(target.faults(), clients, status, only_server_of(writes)));
  const std::vector<Finding> restart = restart_of(target.faults(), described, nodes.front());
  std::ranges::copy(restart, std::back_inserter(findings));
  const bool has_restarted = restart.front().state == ok;
  add(redirection_to_peer_port(clients, writes));
  if (clients.has_needed_write())
    add(Finding{degraded, "first read", "reads failed until a write was tried too",
                "a new leader may have to commit an entry of its own term before it serves reads"});
  if (!has_restarted) return findings;
  if (const auto closed = closed_peer_ports(clients)) add(Finding{degraded, "peers", closed->message, closed->remedy});
  const bool tries_cut = nodes.size() > 1 && can_cut;
  if (tries_cut) add(cut_of(target.faults(), clients, nodes.back()));
  if (tries_cut && findings.back().state == ok) {
    // The restart and the cut may have begun another election.
    const auto has_succeeded = [](const auto& write) { return write.second.is_ok(); };
    if (std::ranges::any_of(writes, has_succeeded)) (void)clients.wait_until_writable().ok();
    add(failover_of(target.faults(), clients));
  }
  // This comes last, when elections have raised the term above one that a node reaches from 0 by itself.
  add(status.check_term_after_restart());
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
