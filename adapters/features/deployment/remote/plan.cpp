// What an inventory means for a run: its nodes, their services, and the same in words.
#include <netdb.h>
#include <unistd.h>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <faultline/text.hpp>

#include "history/base/phrases.hpp"
#include "machines.hpp"

namespace faultline::live::remote {
namespace {

void set_environments(const RemoteNodes& nodes) {
  std::string peers;
  for (const auto& node : nodes)
    peers += fmt::format("{}{}={}", peers.empty() ? "" : ",", node->link.node().name,
                         Endpoint{node->address, node->link.node().peer_port}.to_string());
  for (const auto& node : nodes) {
    const InventoryNode& entry = node->link.node();
    node->environment = entry.variables;
    node->environment["FAULTLINE_NODE"] = entry.name;
    node->environment["FAULTLINE_ADDRESS"] = node->address;
    node->environment["FAULTLINE_CLIENT_PORT"] = std::to_string(entry.client_port);
    node->environment["FAULTLINE_PEER_PORT"] = std::to_string(entry.peer_port);
    node->environment["FAULTLINE_PEERS"] = peers;
    for (const auto& other : nodes) other->peers.push_back(Json::array({entry.name, node->address, entry.peer_port}));
  }
}

std::string plan_for(const RemoteOptions& options, const InventoryNode& node) {
  const InventoryTarget target = target_of(options);
  std::string text = fmt::format("{}  {}{}{}\n", node.name, node.ssh.user.empty() ? "" : node.ssh.user + "@",
                                 node.ssh.host, node.sudo ? ", with sudo" : "");
  const auto line = [&](std::string_view label, const std::string& what) {
    for (const std::string& part : split(masked(what, node.secrets), '\n')) {
      if (!part.empty()) text += fmt::format("  {:<10}{}\n", std::exchange(label, ""), escape_controls(part));
    }
  };
  const std::string state = fill_in(options.inventory.state, node), data = fill_in(target.data_directory, node),
                    named = fill_in(target.pid_file + target.pattern, node);
  const std::string program = !target.upload.empty()
                                  ? std::filesystem::path(target.upload).filename().string() + ", uploaded"
                              : !target.binary.empty() ? fill_in(target.binary, node)
                                                       : options.program;
  line("setup", target.setup);
  line("start", target.start.empty() ? program : target.start);
  line("stop", target.stop);
  line("kill", target.kill);
  line("teardown", target.teardown);
  line("signals", named.empty() ? "only what this run starts"
                                : "what " + named + " names, if this run started it or it listens on the ports");
  line("ports", fmt::format("{} of {}; {}", fmt::join(ports_of(node, options.more_ports), ", "), node.address,
                            target.takes_over ? "A SERVICE THERE IS STOPPED, and started again afterwards"
                                              : "they must be free"));
  line("rules", "tables named fl_…, for these ports between the nodes");
  line("folders", state + " keeps the agent and uploads, until `faultline uninstall`");
  if (!data.empty())
    line("", data + (target.start.empty() ? " gets a directory for the duration of the run"
                     : target.takes_over  ? " is set aside, tested as a copy, and put back"
                                          : " MAY BE WIPED OR DAMAGED by faults"));
  if (node.settable_clock) line("clock", "THE CLOCK OF THE WHOLE MACHINE IS SET, with its time services stopped");
  return text;
}

}  // namespace

std::string numeric_address(const std::string& name, int family) {
  const addrinfo hints{.ai_family = family, .ai_socktype = SOCK_STREAM};
  addrinfo* found = nullptr;
  if (::getaddrinfo(name.c_str(), nullptr, &hints, &found) != 0) return {};
  std::array<char, NI_MAXHOST> text{};
  ::getnameinfo(found->ai_addr, found->ai_addrlen, text.data(), text.size(), nullptr, 0, NI_NUMERICHOST);
  ::freeaddrinfo(found);
  return text.data();
}

std::string resolved_host(const std::string& host) {
  for (const int family : {AF_INET, AF_INET6}) {
    if (std::string address = numeric_address(host, family); !address.empty()) return address;
  }
  return host;
}

Result<RemoteNodes> nodes_of(const RemoteOptions& options, const std::vector<NodeName>& names,
                             const std::string& run_id, int attempts) {
  const auto agent = options.agent.empty() ? find_agent() : agent_at(options.agent);
  if (!agent) return agent.error();
  const Inventory& inventory = options.inventory;
  RemoteNodes nodes;
  for (const InventoryNode& written : inventory.nodes) {
    if (!names.empty() && std::ranges::count(names, written.name) == 0) continue;
    auto entry = with_ssh_config(written);
    if (!entry) return entry.error();
    if (options.are_members) {
      const std::string& user = entry.value().ssh.user;
      entry.value().sudo = user.empty() ? ::geteuid() != 0 : user != "root";
      entry.value().address = written.address;
    }
    RemoteNode& node = *nodes.emplace_back(std::make_unique<RemoteNode>(LinkOptions{
        entry.value(), fill_in(inventory.state, written), run_id, inventory.time_to_live, agent.value(), attempts}));
    node.address = numeric_address(entry.value().address, AF_INET);
    (node.address.empty() ? node.address : node.other_address) = numeric_address(entry.value().address, AF_INET6);
    if (node.address.empty())
      return Error::environment(fmt::format("node {}: {} has no address", written.name, written.address),
                                "correct it in the inventory");
    if (node.is_ipv6() != nodes[0]->is_ipv6())
      return Error::environment(fmt::format("node {}: {} and {} are of different address families", written.name,
                                            node.address, nodes[0]->address),
                                "use either IPv4 or IPv6 for the `address` of all nodes");
  }
  if (nodes.size() < names.size())
    return Error::bad_input(fmt::format("{} lacks some of {}", inventory.file.string(), join(names, ", ")));
  set_environments(nodes);
  return nodes;
}

// An address that several hosts have, such as that of a container bridge, identifies none of them.
void find_peer_addresses(const RemoteNodes& nodes) {
  std::set<std::string> used;
  std::multiset<std::string> owned;
  for (const auto& node : nodes) {
    used.merge(node->survey.value("peers", std::set<std::string>()));
    owned.merge(node->survey.value("addresses", std::set<std::string>()));
  }
  for (const auto& node : nodes) {
    for (const std::string& address : node->survey.value("addresses", std::set<std::string>())) {
      if (used.contains(address) && owned.count(address) == 1) node->peer_addresses.insert(address);
    }
  }
}

InventoryTarget target_of(const RemoteOptions& options) {
  const auto found = options.inventory.targets.find(options.target);
  return found == options.inventory.targets.end() ? InventoryTarget() : found->second;
}

std::vector<std::uint16_t> ports_of(const InventoryNode& node, std::size_t more) {
  std::vector ports{node.client_port, node.peer_port};
  for (const Endpoint& further : ports_above({"", std::max(node.client_port, node.peer_port)}, more))
    ports.push_back(further.port);
  return ports;
}

Json service_of(const RemoteOptions& options, const RemoteNode& node) {
  const InventoryTarget target = target_of(options);
  const std::filesystem::path folder = node.link.folder(), given = node.link.path(target.data_directory);
  auto environment = node.environment;
  const std::string& data = environment["FAULTLINE_DATA"] = given.empty()          ? folder / "data"
                                                            : target.start.empty() ? given / folder.filename() / "data"
                                                                                   : (given / "").parent_path();
  std::vector<std::string> logs;
  for (const std::string& file : target.log_files) logs.push_back(node.link.path(file));
  return {{"address", node.address},
          {"log_files", logs},
          {"ports", ports_of(node.link.node(), options.more_ports)},
          {"data", data},
          {"ours", target.start.empty()},
          {"start", target.start},
          {"stop", target.stop},
          {"kill", target.kill},
          {"teardown", target.teardown},
          {"pid_file", node.link.path(target.pid_file)},
          {"pattern", fill_in(target.pattern, node.link.node())},
          {"takes_over", target.takes_over},
          {"environment", environment},
          {"run", node.link.run_id()},
          {"peers", node.peers}};
}

std::string plan_of(const RemoteOptions& options) {
  std::string text;
  for (const InventoryNode& node : options.inventory.nodes) text += plan_for(options, node);
  return text;
}

std::string mark_of_plan(const RemoteOptions& options, const InventoryNode& node) {
  const InventoryTarget target = target_of(options);
  const Value risks = Value::list({target.setup, target.start, target.stop, target.kill, target.teardown,
                                   target.data_directory, target.takes_over, node.settable_clock});
  return shell_word(fmt::format("{}/bin/agreed-{:016x}", fill_in(options.inventory.state, node), risks.hash()));
}

Result<bool> has_run_before(const RemoteOptions& options) {
  const auto nodes = nodes_of(options, {}, "", LinkOptions().attempts);
  if (!nodes) return nodes.error();
  std::atomic<bool> all = true;
  const auto asked = on_each(nodes.value(), [&](RemoteNode& node) -> Result<void> {
    const InventoryNode& entry = node.link.node();
    // Versions that did not ask have left a lock file.
    const std::string lock =
        target_of(options).takes_over ? "" : fill_in(options.inventory.state + "/bin/{node}.lock", entry);
    const auto said = node.link.shell(
        fmt::format("[ -e {} ] || [ -e {} ] || echo first", mark_of_plan(options, entry), shell_word(lock)));
    if (!said) return said.error();
    if (!said.value().empty()) all = false;
    return {};
  });
  return asked ? Result<bool>(all.load()) : asked.error();
}

}  // namespace faultline::live::remote
