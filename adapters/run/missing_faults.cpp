#include "missing_faults.hpp"

#include <faultline/nemesis.hpp>

#include <fmt/format.h>

#include <set>

#include "adapters/live/local/this_machine.hpp"
#include "record/conclude.hpp"
#include "targets.hpp"

namespace faultline::runner {
namespace {

std::string_view kind_of_group(const std::string& group) {
  const auto package = find_package(group);
  return package ? package.value()->kind : std::string_view();
}

Result<void> machines_can_inject(const live::Machines& machines, const RunConfig& config, const std::string& group) {
  using enum live::Ability;
  const std::string_view kind = kind_of_group(group);
  if (kind == "partition" || live::is_traffic_fault(kind)) return machines.can(partitions, kind);
  if (group == "clock") return machines.can(clocks, kind);
  if (config.faults.uses_disk_images) return group == "power" ? machines.can(disk_images, kind) : Result<void>();
  // Where no machine could do that, the target gives the reason.
  const bool is_supervised = needs_supervised_disks(group) && config.system.placement.can_supervise_disks;
  return is_supervised ? machines.can(supervised_disks, kind) : Result<void>();
}

// Otherwise the fault proxy stands in for whatever the kernel lacks.
bool insists_on_namespaces(const RunConfig& config) {
  if (config.system.placement.has_own_network) return false;
  return config.system.network == live::NetworkKind::namespaces || config.faults.needs_packet_queues;
}

std::string request_for(const RunConfig& config, const std::string& group) {
  return (config.faults.schedule ? "the schedule has the fault " : "--nemesis ") + group;
}

Error refusal_of(const std::string& what, const Error& reason) {
  return Error::bad_input(fmt::format("{}: {}", what, reason.message), reason.remedy);
}

}  // namespace

Result<void> machine_can_inject(const RunConfig& config, const std::string& group) {
  if (!config.system.placement.is_this_machine) return {};
  if (!insists_on_namespaces(config) || !live::is_traffic_fault(kind_of_group(group)))
    return machines_can_inject(*live::this_machine({}), config, group);
  static const Result<void> queues = live::packet_faults_work();
  return queues;
}

TestGoal missing_fault(const std::string& group, const Error& reason) {
  return {.area = TestGoal::Area::fault,
          .name = group,
          .reason = in_one_sentence(reason),
          .is_missing_fault = true,
          .id = TestGoal::Id::fault};
}

Result<void> refuse_missing_faults(const RunConfig& config) {
  if (config.is_deterministic || !config.system.placement.is_this_machine) return {};
  if (insists_on_namespaces(config)) {
    static const Result<void> namespaces = live::namespaces_work();
    if (!namespaces) return refusal_of("these options require network namespaces", namespaces.error());
  }
  for (const std::string& group : config.faults.set_up_for()) {
    if (const auto can = machine_can_inject(config, group); !can)
      return refusal_of(request_for(config, group), can.error());
  }
  return {};
}

Result<void> settle_faults_with_hosts(RunConfig& config, const live::Machines& hosts) {
  FaultConfig& faults = config.faults;
  std::set<std::string> groups(faults.optional.begin(), faults.optional.end());
  groups.insert(faults.set_up_for().begin(), faults.set_up_for().end());
  for (const std::string& group : groups) {
    const auto can = machines_can_inject(hosts, config, group);
    if (can) continue;
    const bool may_be_missing =
        std::ranges::contains(faults.optional, group) || (faults.is_sampled && group == "partition");
    if (!may_be_missing) return refusal_of(request_for(config, group), can.error());
    faults.missing.push_back(missing_fault(group, can.error()));
  }
  return {};
}

}  // namespace faultline::runner
