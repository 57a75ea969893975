// Whether the nodes of a description can be broken, and come back.
#include <fmt/ranges.h>

#include <thread>

#include <faultline/systems/target.hpp>

#include "clients/clients.hpp"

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
          system.node.leader ? "let [node] leader.says be what a leader alone answers"
                             : "check the fields of [node] status; status.leader is the role of a leader"};
}

Finding restart_of(FaultPort& cluster, const NodeName& node) {
  auto done = cluster.apply({.kind = "kill", .nodes = {node}});
  if (done) done = cluster.heal_all();
  if (done) return {ok, "restart", node + " was killed, and came back", {}};
  return {wrong, "restart", done.error().message,
          "`start` has to work on the data that a kill leaves; [node] first and before can prepare it"};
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
  Desk desk(clients.options());
  const auto until = std::chrono::steady_clock::now() + std::chrono::seconds(2);
  const auto channel = clients.channel(desk.executor(), clients.options().site(node, 0), 0);
  while (std::chrono::steady_clock::now() < until && !clients.options().is_stopping()) {
    desk.ask(channel, clients.first_question());
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
  }
  done = cluster.heal_all();
  if (!done) return {wrong, "cut", done.error().message, done.error().remedy};
  if (done.value().get("dropped_packets") > Value(0) || done.value().get("held_bytes") > Value(0))
    return {ok, "cut", node + " was cut off, and came back", {}};
  return {degraded, "cut", "nothing tried to cross the cut around " + node,
          "nodes have to reach each other at the addresses in {peers} or {others}"};
}

}  // namespace

std::vector<Finding> examine_nodes(live::Target& target) {
  Clients& clients = dynamic_cast<HasClients&>(target).clients();
  const std::vector<NodeName> nodes = target.nodes();
  std::vector<Finding> findings{leader_of(target.faults(), clients.system()),
                                restart_of(target.faults(), nodes.front())};
  if (nodes.size() > 1 && findings.back().state == ok)
    findings.push_back(cut_of(target.faults(), clients, nodes.back()));
  return findings;
}

}  // namespace faultline::systems
