#include "container_network.hpp"

#include <fcntl.h>
#include <fmt/format.h>

#include "container.hpp"

namespace faultline::live::containers {

ContainerNetwork::ContainerNetwork(NetworkOptions options, FilterTool tool, Runtime runtime,
                                   std::vector<std::string> ids, std::vector<std::uint16_t> ports)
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
  return Resident{container.pid, std::move(space), container.addresses.front()};
}

Result<void> ContainerNetwork::install_all() {
  std::vector<Site> sites;
  for (const Resident& resident : residents_)
    sites.push_back({.name_space = fmt::format("/proc/{}/fd/{}", ::getpid(), resident.name_space.get()),
                     .address = resident.address});
  // The harness comes from the gateway, which is no node and needs no exception.
  const auto installed = install(std::move(sites), "127.0.0.1");
  return installed ? FilteredNetwork::shape(traffic_) : installed;
}

Result<void> ContainerNetwork::set_up() {
  for (std::size_t node = 0; node < ids_.size(); ++node) {
    auto resident = look_up(node);
    if (!resident) return resident.error();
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
  const std::string& host = residents_[index_of(node)].address;
  NodeAddresses all{.peer_listen = {host, ports_[1]}, .peer_advertise = {host, ports_[1]}, .client = {host, ports_[0]}};
  for (std::size_t i = 2; i < ports_.size(); ++i) all.more.push_back({host, ports_[i]});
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
