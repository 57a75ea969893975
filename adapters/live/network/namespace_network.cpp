#include "namespace_network.hpp"

#include <fcntl.h>
#include <sched.h>

#include <cerrno>
#include <fstream>

#include "gate/message_reader.hpp"
#include "history/base/descriptor.hpp"
#include "leftovers/namespaces.hpp"
#include "local/spawn.hpp"

namespace faultline::live {
namespace {

constexpr std::uint16_t peer_port = 2380;
constexpr const char* harness_address = "10.99.0.254";
constexpr const char* client_addresses = "10.99.64.0/18";  // all of them local to the bridge's namespace
constexpr std::size_t clients_a_block = 250;
constexpr std::size_t client_blocks = 64;

// Interfaces to come get no IPv6 address: its neighbour discovery would take seconds, and no rule of ours looks at it.
Result<void> without_ipv6(const std::string& name) {
  return run_in_namespace(namespace_path(name),
                          [] { std::ofstream("/proc/sys/net/ipv6/conf/default/disable_ipv6") << "1\n"; });
}

}  // namespace

NamespaceNetwork::NamespaceNetwork(NetworkOptions options, FilterTool tool)
    : FilteredNetwork(std::move(options), tool) {}

NamespaceNetwork::~NamespaceNetwork() { (void)tear_down().ok(); }

std::string NamespaceNetwork::bridge_space() const { return "fl-" + options_.run_id + "-net"; }
std::string NamespaceNetwork::node_space(std::size_t index) const {
  return "fl-" + options_.run_id + "-" + options_.nodes[index];
}
std::string NamespaceNetwork::bridge_port(std::size_t index) { return "p" + std::to_string(index); }
std::string NamespaceNetwork::address(std::size_t index) { return "10.99.0." + std::to_string(index + 1); }

Result<void> NamespaceNetwork::add_namespace(const std::string& name) {
  Leftovers::Id id = 0;
  if (options_.leftovers != nullptr) {
    auto intent = options_.leftovers->intend_namespace(name);
    if (!intent) return intent.error();
    id = intent.value();
  }
  created_[name] = id;
  if (auto made = create_namespace(name); !made) return made;
  return without_ipv6(name);
}

Result<void> NamespaceNetwork::connect_bridge() {
  if (auto made = add_namespace(bridge_space()); !made) return made;
  auto done = run_checked({"ip", "-batch", "-"},
                          "link add br0 type bridge\n"
                          "addr add " +
                              std::string(harness_address) +
                              "/16 dev br0\n"
                              "link set lo up\n"
                              "link set br0 up\n"
                              "route add local " +
                              client_addresses + " dev lo\n",
                          namespace_path(bridge_space()));
  if (!done) return done.error();
  return {};
}

Result<void> NamespaceNetwork::connect_node(std::size_t index) {
  const std::string space = node_space(index);
  if (auto made = add_namespace(space); !made) return made;
  const std::string port = bridge_port(index);
  auto bridged = run_checked({"ip", "-batch", "-"},
                             "link add " + port + " type veth peer name eth0 netns " + space + "\nlink set " + port +
                                 " master br0\nlink set " + port + " up\n",
                             namespace_path(bridge_space()));
  if (!bridged) return bridged.error();
  auto addressed = run_checked({"ip", "-batch", "-"},
                               "addr add " + address(index) + "/16 dev eth0\nlink set lo up\nlink set eth0 up\n",
                               namespace_path(space));
  if (!addressed) return addressed.error();
  return {};
}

Result<void> NamespaceNetwork::lead_through_gate() {
  std::vector<NodeNamespace> spaces;
  for (std::size_t i = 0; i < options_.nodes.size(); ++i) spaces.push_back({namespace_path(node_space(i)), address(i)});
  proxy_ = std::make_unique<Proxy>(Interception(tool_, spaces), options_.framer);
  proxy_->submit_to(gate_, options_.nodes);
  if (const auto started = proxy_->start(); !started) return started.error();
  const auto queue_tool = choose_queue_tool();
  if (!queue_tool) return {};  // few systems need it, and describe() says so
  datagrams_ = std::make_unique<DatagramGate>(gate_, options_.nodes, std::move(spaces));
  return datagrams_->start(queue_tool.value());
}

Result<void> NamespaceNetwork::set_up() {
  if (auto bridge = connect_bridge(); !bridge) return bridge;
  std::vector<Site> sites;
  for (std::size_t i = 0; i < options_.nodes.size(); ++i) {
    if (auto node = connect_node(i); !node) return node;
    sites.push_back({.name_space = namespace_path(node_space(i)), .address = address(i)});
  }
  if (auto installed = install(std::move(sites), harness_address); !installed) return installed;
  if (options_.needs.gate) {
    if (auto gated = lead_through_gate(); !gated) return gated;
  }
  return take_baseline();
}

NodeAddresses NamespaceNetwork::addresses(const NodeName& node) const {
  const std::string host = address(index_of(node));
  return {.peer_listen = {host, peer_port},
          .peer_advertise = {host, peer_port},
          .client = {host, client_port_in_namespace},
          .more = ports_above({host, peer_port}, options_.needs.more_ports)};
}

std::filesystem::path NamespaceNetwork::name_space(const NodeName& node) const {
  return namespace_path(node_space(index_of(node)));
}

ClientRoute NamespaceNetwork::client_route(const NodeName& node, std::size_t worker) const {
  const std::size_t block = client_blocks + worker / clients_a_block % client_blocks;
  return {.to = addresses(node).client,
          .from = "10.99." + std::to_string(block) + "." + std::to_string(1 + worker % clients_a_block)};
}

Result<void> NamespaceNetwork::enter() const {
  const std::string path = namespace_path(bridge_space());
  const Descriptor space(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (space && ::setns(space.get(), CLONE_NEWNET) == 0) return {};
  return Error::environment("cannot enter network namespace " + path + ": " + errno_text(errno));
}

Result<void> NamespaceNetwork::tear_down() {
  datagrams_.reset();
  proxy_.reset();
  forget_rules();
  Result<void> outcome;
  for (auto it = created_.begin(); it != created_.end();) {
    auto removed = delete_namespace(it->first);
    if (!removed) {
      outcome = removed;
      ++it;
      continue;
    }
    if (options_.leftovers != nullptr) options_.leftovers->healed(it->second);
    it = created_.erase(it);
  }
  return outcome;
}

std::string NamespaceNetwork::describe() const {
  std::string text = "each node in its own network namespace on a bridge; " + describe_faults();
  if (!options_.needs.gate) return text;
  const auto queue_tool = choose_queue_tool();
  if (queue_tool) return text + "; TCP and UDP between nodes pass the gate";
  return text + "; TCP between nodes passes the gate, but UDP does not: " + queue_tool.error().message;
}

}  // namespace faultline::live
