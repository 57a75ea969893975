#include "takeover.hpp"

#include <fmt/ranges.h>

#include <algorithm>

#include "adapters/live/local/ports.hpp"
#include "adapters/live/repeating.hpp"

namespace faultline::live::remote {
namespace {

constexpr auto service_request_limit = std::chrono::seconds(5);
constexpr auto service_return_limit = std::chrono::seconds(60);
constexpr const char* name_all_members =
    "list every member in the inventory and remove --nodes, or test the cluster as it is with --endpoints";

Endpoint client_port_of(const RemoteNode& node) { return {node.address, node.link.node().client_port}; }
bool service_runs_on(const std::unique_ptr<RemoteNode>& node) { return node->survey.value("runs", false); }

Result<void> accepts_connections(const Endpoint& port) {
  const int error = knock(port, service_request_limit);
  return error == 0 ? Result<void>() : Error::environment(port.to_string() + ": " + errno_text(error));
}

// For a service that cannot be asked for its members.
Result<void> check_connections(const RemoteNodes& nodes) {
  std::set<std::string> known;
  for (const auto& node : nodes) {
    known.merge(node->survey.value("addresses", std::set<std::string>()));
    known.insert({node->address, node->other_address});
  }
  for (const auto& node : nodes) {
    for (const std::string& peer : node->survey.value("peers", std::set<std::string>())) {
      if (known.contains(peer) || peer.starts_with("127.")) continue;
      return Error::environment(
          fmt::format("takes-over needs the whole cluster: node {} has a peer at {}, which is not a node of this run",
                      node->link.node().name, peer),
          name_all_members);
    }
  }
  return {};
}

}  // namespace

Result<void> Takeover::check_members(const RemoteNodes& nodes, std::size_t listed) const {
  const auto running = static_cast<std::size_t>(std::ranges::count_if(nodes, service_runs_on));
  bool are_known = probe_.members && running > 0;
  for (const auto& node : nodes) {
    if (!probe_.members || !service_runs_on(node)) continue;
    const auto members = probe_.members(client_port_of(*node), service_request_limit);
    are_known = are_known && members;
    if (!members || members.value().size() == running) continue;
    return Error::environment(
        fmt::format("takes-over needs the whole cluster: node {} reports {} members ({}), and the service runs on {} "
                    "nodes of this run",
                    node->link.node().name, members.value().size(), fmt::join(members.value(), ", "), running),
        name_all_members);
  }
  if (!are_known && nodes.size() < listed)
    return Error::environment(
        fmt::format("takes-over needs the whole cluster: this run has {} of the inventory's {} nodes", nodes.size(),
                    listed),
        name_all_members);
  return are_known ? Result<void>() : check_connections(nodes);
}

Result<void> Takeover::check_before(const RemoteNodes& nodes, std::size_t listed) {
  if (auto whole = check_members(nodes, listed); !whole) return whole;
  for (const auto& node : nodes) {
    if (!service_runs_on(node)) continue;
    const Endpoint port = client_port_of(*node);
    const auto serves = [ask = probe_.serves, port] { return without_value(ask(port, service_request_limit)); };
    if (probe_.serves && serves()) {
      checks_[node->link.node().name] = serves;
    } else if (accepts_connections(port)) {
      checks_[node->link.node().name] = std::bind_front(accepts_connections, port);
    }
  }
  return {};
}

Result<void> Takeover::check_after(const RemoteNodes& nodes) const {
  return on_each(nodes, [&](RemoteNode& node) -> Result<void> {
    const auto check = checks_.find(node.link.node().name);
    if (check == checks_.end()) return {};
    Result<void> serves;
    const auto is_back = [&] { return (serves = check->second()).ok(); };
    if (poll_until(is_back, service_return_limit, std::chrono::milliseconds(100))) return {};
    return Error::environment(
        fmt::format("node {}: THE SERVICE DOES NOT SERVE AGAIN {} after its data was restored: {}", check->first,
                    to_text(service_return_limit), serves.error().message),
        "read the log of the service on that node");
  });
}

}  // namespace faultline::live::remote
