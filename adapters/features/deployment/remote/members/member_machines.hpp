// MemberMachines: lets a LocalCluster inject its faults into members that agents have located. It owns no agent and no data.
#pragma once

#include <faultline/live/local_cluster.hpp>

#include "machines.hpp"

namespace faultline::live::remote {

class MemberMachines final : public Machines {
 public:
  // The nodes outlive it.
  explicit MemberMachines(const RemoteNodes& nodes) : nodes_(nodes) {}

  Result<void> open(const std::vector<NodeName>&, const std::string&, Leftovers&) override { return {}; }
  Result<void> close(const std::filesystem::path&) override { return {}; }
  [[nodiscard]] bool keeps_daemons() const override { return true; }
  [[nodiscard]] std::optional<Error> lost() const override { return first_loss(nodes_); }

  Result<std::unique_ptr<Network>> make_network(const std::vector<NodeName>& names,
                                                const NetworkNeeds& needs) override {
    return std::unique_ptr<Network>(std::make_unique<RemoteNetwork>(nodes_, names, needs, ""));
  }
  Result<void> prepare(NodePlace& place) override {
    place.log_file = node_named(nodes_, place.name).link.folder() + "/logs/daemon.log";
    return {};
  }
  std::unique_ptr<NodeDaemon> make_daemon(DaemonSpec spec) override {
    return std::make_unique<RemoteDaemon>(node_named(nodes_, spec.name), InventoryTarget(), "",
                                          std::map<std::string, std::string>(), spec);
  }
  std::unique_ptr<ClockControl> make_clock(const NodeName& node) override {
    return std::make_unique<RemoteClock>(node_named(nodes_, node));
  }
  [[nodiscard]] std::string program_of(const NodeDaemon&) const override { return {}; }

  [[nodiscard]] Result<void> can(Ability ability, std::string_view) const override {
    return ability == Ability::partitions || ability == Ability::clocks ? Result<void>() : refusal();
  }
  std::unique_ptr<DiskFiles> make_files(const NodeName&) override { return nullptr; }
  Result<std::unique_ptr<DiskControl>> supervise_disk(const NodeName&, std::uint64_t, bool) override {
    return refusal();
  }
  Result<std::unique_ptr<NodePressure>> press(NodeDaemon&, double) override { return refusal(); }
  Result<LossReport> shut_down_image(const NodeName&) override { return refusal(); }
  Result<std::string> run(const DaemonSpec&) override { return refusal(); }
  Result<void> empty_data(const NodePlace&) override { return refusal(); }

 private:
  static Error refusal() { return Error::bad_input("that is not done to a cluster in service"); }

  const RemoteNodes& nodes_;
};

}  // namespace faultline::live::remote
