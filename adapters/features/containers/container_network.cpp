#include "container_network.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>

#include <sstream>

#include "adapters/live/local/pidfd.hpp"
#include "adapters/live/procfs/procfs.hpp"
#include "container.hpp"

namespace faultline::live::containers {
namespace {

// The kernel refuses a TCP connection to the broadcast address at once, and sends nothing.
constexpr const char* no_address = "255.255.255.255";

// Those of global scope, as the kernel lists them.
std::vector<std::string> ipv6_addresses_of(pid_t pid) {
  constexpr std::size_t digits = 32, group = 4;
  std::vector<std::string> addresses;
  std::istringstream table(read_proc(fmt::format("/proc/{}/net/if_inet6", pid)));
  for (std::string address, scope, skipped; table >> address >> skipped >> skipped >> scope >> skipped >> skipped;) {
    if (scope != "00" || address.size() != digits) continue;
    for (std::size_t at = digits - group; at > 0; at -= group) address.insert(at, ":");
    addresses.push_back(address);
  }
  return addresses;
}

}  // namespace

bool ContainerNetwork::Resident::is_down() const {
  pollfd ended{.fd = process.get(), .events = POLLIN, .revents = 0};
  return ::poll(&ended, 1, 0) > 0;
}

ContainerNetwork::ContainerNetwork(NetworkOptions options, FilterTool tool, Runtime runtime,
                                   std::vector<std::string> ids, std::vector<std::vector<std::uint16_t>> ports)
    : FilteredNetwork(std::move(options), tool),
      runtime_(std::move(runtime)),
      ids_(std::move(ids)),
      ports_(std::move(ports)) {}

Result<ContainerNetwork::Resident> ContainerNetwork::look_up(std::size_t node) const {
  const auto seen = runtime_.inspect(ids_[node]);
  const auto process = seen ? first_process(seen.value()) : seen.error();
  if (!process) return process.error();
  const Inspected& container = seen.value();
  if (container.addresses.size() != 1) {
    return Error::environment(fmt::format("the container {} has {} IPv4 addresses of its own, and a node needs one",
                                          container.name, container.addresses.size()),
                              "put the nodes on one bridge network, and not on the host's");
  }
  Descriptor space(::open(fmt::format("/proc/{}/ns/net", container.pid).c_str(), O_RDONLY | O_CLOEXEC));
  if (!space)
    return Error::environment("cannot open the network namespace of " + container.name + ": " + errno_text(errno));
  return Resident{container.pid, std::move(space), container.addresses.front(), ipv6_addresses_of(container.pid),
                  Descriptor(open_pidfd(container.pid))};
}

Result<void> ContainerNetwork::install_all() {
  std::vector<Site> sites;
  for (const Resident& resident : residents_) {
    // Rules about a node that is down must not hit the heir of its address. No packet comes from 0.0.0.0/8.
    const bool is_down = resident.is_down();
    sites.push_back({.name_space = fmt::format("/proc/{}/fd/{}", ::getpid(), resident.name_space.get()),
                     .address = is_down ? fmt::format("0.0.0.{}", sites.size() + 1) : resident.address,
                     .ipv6_addresses = is_down ? std::vector<std::string>() : resident.ipv6_addresses});
  }
  // The harness comes from the gateway, which is no node and needs no exception.
  const auto installed = install(std::move(sites), "127.0.0.1");
  return installed ? FilteredNetwork::shape(traffic_) : installed;
}

Result<void> ContainerNetwork::set_up() {
  for (std::size_t node = 0; node < ids_.size(); ++node) {
    auto resident = look_up(node);
    if (!resident) return resident.error();
    if (options_.needs.packets && !resident.value().ipv6_addresses.empty())
      return Error::bad_input("packets can only be delayed or changed on IPv4, and node " + options_.nodes[node] +
                                  " also has an IPv6 address",
                              "remove `packet` and `clog`, or set enable_ipv6: false for the network");
    residents_.push_back(std::move(resident).value());
  }
  const auto installed = install_all();
  return installed ? take_baseline() : installed;
}

Result<void> ContainerNetwork::daemon_started(const NodeName& name, pid_t pid) {
  const std::size_t node = index_of(name);
  if (residents_[node].pid == pid) return {};
  auto resident = look_up(node);
  if (!resident) return resident.error();
  earlier_ = counters();
  const auto removed = remove_rules();
  {
    const std::lock_guard lock(mutex_);
    residents_[node] = std::move(resident).value();
  }
  const auto installed = install_all();
  return removed ? installed : removed;
}

NodeAddresses ContainerNetwork::addresses(const NodeName& node) const {
  const std::lock_guard lock(mutex_);
  const Resident& resident = residents_[index_of(node)];
  const std::string host = resident.is_down() ? no_address : resident.address;
  const std::vector<std::uint16_t>& ports = ports_[index_of(node)];
  NodeAddresses all{.peer_listen = {host, ports[1]}, .peer_advertise = {host, ports[1]}, .client = {host, ports[0]}};
  for (std::size_t i = 2; i < ports.size(); ++i) all.more.push_back({host, ports[i]});
  return all;
}

Result<void> ContainerNetwork::can_cut_clients() const {
  return Error::bad_input("all clients reach a container from one address", "use --nemesis partition");
}

NetworkCounters ContainerNetwork::counters() {
  NetworkCounters sum = earlier_;
  for (const auto& [name, count] : FilteredNetwork::counters()) sum[name] += count;
  return sum;
}

}  // namespace faultline::live::containers
