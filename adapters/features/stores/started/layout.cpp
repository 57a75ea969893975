#include "layout.hpp"

#include <fmt/format.h>

#include <faultline/systems/needs.hpp>

#include "adapters/description/pattern.hpp"
#include "history/base/phrases.hpp"

namespace faultline::systems {
namespace {

// A daemon that is not told where to bind for its peers finds that in the list of all.
bool binds_its_entry(const NodeDescription& node) {
  const std::string all = launch_text(node);
  return !node.has_one_port && all.find("{peer}") == all.npos && all.find("{peer.port}") == all.npos;
}

}  // namespace

bool only_peers_use_peer_port(const Description& system) {
  const NodeDescription& node = system.node;
  if (node.has_one_port || binds_its_entry(node)) return false;
  std::vector<Probe> probes{node.ready, node.leader.value_or(Probe()), {.run = system.client.run}};
  for (const auto& [number, ready] : node.own_ready) probes.push_back(ready);
  if (node.status) probes.push_back(node.status->probe.value_or(Probe()));
  for (const Action& action : system.actions) probes.insert(probes.end(), action.run.begin(), action.run.end());
  return std::ranges::none_of(probes, [](const Probe& probe) {
    return probe.port == "peer" || join(probe.run, " ").find("peer") != std::string::npos;
  });
}

Layout::Layout(const Description& system, const live::TargetOptions& options,
               const std::optional<live::LocalCluster>& cluster)
    : system_(system),
      options_(options),
      cluster_(cluster),
      binds_its_entry_(binds_its_entry(system.node)),
      needs_(need_values(system)) {}

live::Endpoint Layout::port_of(const live::NodePlace& node, std::string_view name) const {
  const live::NodeAddresses addresses = cluster_->addresses(node.name);
  const auto index = std::ranges::find(system_.node.ports, name) - system_.node.ports.begin();
  if (index == 0 || (index == 1 && system_.node.has_one_port)) return addresses.client;
  return index == 1 ? addresses.peer_listen : addresses.more[index - 2];
}

Texts Layout::own_values(const live::NodePlace& node, bool from_outside) const {
  const live::NodeAddresses addresses = cluster_->addresses(node.name);
  live::Endpoint advertised = addresses.peer_advertise;
  const bool is_behind_proxy = !options_.machines && advertised != addresses.peer_listen;
  if (is_behind_proxy ? !system_.node.takes_proxy : system_.node.has_one_port)
    advertised.port = port_of(node, "peer").port;
  Texts values{{"name", node.name},       {"index", std::to_string(node.index + system_.node.first_index)},
               {"host", advertised.host}, {"data", node.data_directory},
               {"run", options_.run_id},  {"here", system_.file.parent_path()}};
  values["member.id"] = std::to_string(node.index + 1 + node.removals * cluster_->places().size());
  values.insert(needs_.begin(), needs_.end());
  for (const std::string& port : system_.node.ports) name_port(values, port, advertised.host, port_of(node, port).port);
  name_port(values, "advertise", advertised.host, advertised.port);
  if (from_outside) name_port(values, "peer", advertised.host, advertised.port);
  return values;
}

Texts Layout::values_of(const live::NodePlace& node, bool from_outside) const {
  Texts values = own_values(node, from_outside);
  std::vector<std::string> peers, others, nodes;
  std::map<std::string, std::vector<std::string>> lists;
  for (const live::NodePlace& other : cluster_->places()) {
    const bool is_self = other.index == node.index;
    if (!is_self && other.index >= options_.nodes) continue;
    const Texts its = own_values(other, !is_self || from_outside || !binds_its_entry_);
    peers.push_back(filled(system_.node.peers, its));
    if (!is_self) others.push_back(peers.back());
    nodes.push_back(its.at("client"));
    for (const auto& [name, entry] : system_.node.lists) lists[name].push_back(filled(entry, its));
    if (other.index >= system_.least_nodes) continue;
    for (const auto& [name, text] : its) values[fmt::format("n{}.{}", other.index + 1, name)] = text;
  }
  values["nodes.count"] = std::to_string(nodes.size());
  const std::string& separator = system_.node.separator;
  values.insert(
      {{"peers", join(peers, separator)}, {"others", join(others, separator)}, {"nodes", join(nodes, separator)}});
  for (const auto& [name, entries] : lists) values[name] = join(entries, separator);
  return values;
}

Command Layout::words_of(const Command& command, const Texts& values) const {
  Command words;
  for (const std::string& word : command) {
    const bool is_own_list =
        std::ranges::any_of(system_.node.lists, [&](const auto& list) { return word == "{" + list.first + "}"; });
    const bool is_list = is_own_list || word == "{peers}" || word == "{others}" || word == "{nodes}";
    const bool spreads = system_.node.separator == " " && is_list;
    for (std::string& one : spreads ? split(filled(word, values), ' ') : Command{filled(word, values)})
      words.push_back(std::move(one));
  }
  return words;
}

}  // namespace faultline::systems
