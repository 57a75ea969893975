#include "layout.hpp"

#include <fmt/format.h>

#include <faultline/systems/needs.hpp>

#include "description/pattern.hpp"
#include "history/base/phrases.hpp"

namespace faultline::systems {
namespace {

// A daemon that is not told where to bind for its peers finds that in the list of all.
bool binds_its_entry(const NodeDescription& node) {
  std::string all;
  for (const Command& command : node.versions) all += join(command, " ");
  for (const Command& command : node.first) all += join(command, " ");
  for (const auto& variable : node.environment) all += variable.second;
  for (const auto& file : node.templates) all += file.second;
  return !node.has_one_port && all.find("{peer}") == all.npos && all.find("{peer.port}") == all.npos;
}

}  // namespace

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
  Texts values{{"name", node.name},       {"index", std::to_string(node.index + 1)},
               {"host", advertised.host}, {"data", node.data_directory},
               {"run", options_.run_id},  {"here", system_.file.parent_path()}};
  values.insert(needs_.begin(), needs_.end());
  for (const std::string& port : system_.node.ports) name_port(values, port, advertised.host, port_of(node, port).port);
  name_port(values, "advertise", advertised.host, advertised.port);
  if (from_outside) name_port(values, "peer", advertised.host, advertised.port);
  return values;
}

Texts Layout::values_of(const live::NodePlace& node, bool from_outside) const {
  Texts values = own_values(node, from_outside);
  std::vector<std::string> peers, others, nodes;
  for (const live::NodePlace& other : cluster_->places()) {
    const bool is_self = other.index == node.index;
    if (!is_self && other.index >= options_.nodes) continue;
    const Texts its = own_values(other, !is_self || from_outside || !binds_its_entry_);
    peers.push_back(filled(system_.node.peers, its));
    if (!is_self) others.push_back(peers.back());
    nodes.push_back(its.at("client"));
    if (other.index >= system_.least_nodes) continue;
    for (const auto& [name, text] : its) values[fmt::format("n{}.{}", other.index + 1, name)] = text;
  }
  values["nodes.count"] = std::to_string(nodes.size());
  const std::string& separator = system_.node.separator;
  values.insert(
      {{"peers", join(peers, separator)}, {"others", join(others, separator)}, {"nodes", join(nodes, separator)}});
  return values;
}

Command Layout::words_of(const Command& command, const Texts& values) const {
  Command words;
  for (const std::string& word : command) {
    const bool spreads =
        system_.node.separator == " " && (word == "{peers}" || word == "{others}" || word == "{nodes}");
    for (std::string& one : spreads ? split(filled(word, values), ' ') : Command{filled(word, values)})
      words.push_back(std::move(one));
  }
  return words;
}

}  // namespace faultline::systems
