#include "targets.hpp"

#include <faultline/nemesis.hpp>

#include <thread>

#include "adapters/platform/system.hpp"
#include "extension.hpp"

namespace faultline::runner {
namespace {

// The events of this kind that decisions wait for.
template <class Trigger>
std::vector<Trigger> triggers_of(const FaultConfig& faults) {
  std::vector<Trigger> triggers;
  if (!faults.schedule) return triggers;
  for (const Decision& decision : faults.schedule->decisions) {
    const auto* event = std::get_if<EventTrigger>(&decision.when);
    const auto* trigger = event == nullptr ? nullptr : std::get_if<Trigger>(&event->what);
    if (trigger != nullptr) triggers.push_back(*trigger);
  }
  return triggers;
}

// Either disks are supervised, or they are file systems whose power goes.
Result<void> check_power_mechanism(const SystemConfig& system, const FaultConfig& faults) {
  if (!faults.uses_disk_images) return {};
  if (!system.placement.is_this_machine)
    return Error::bad_input("nemesis.power.mechanism=image applies only to nodes on this machine", "remove it");
  if (!faults.has("disk") && !faults.has("crash") && triggers_of<CallTrigger>(faults).empty()) return {};
  return Error::bad_input(
      "nemesis.power.mechanism=image cannot be used with the faults disk and crash, or with triggers on calls: those "
      "need supervised disks",
      "remove one of them");
}

// The mechanism can be chosen only for the namespaces of this machine.
Result<void> check_packet_mechanism(const SystemConfig& system, const FaultConfig& faults) {
  if (!faults.needs_packet_queues) return {};
  const std::string asked = "nemesis.packet.mechanism=nfqueue";
  if (!system.placement.is_this_machine)
    return Error::bad_input(asked + " applies only to nodes on this machine", "remove it");
  if (system.network == live::NetworkKind::proxy)
    return Error::bad_input(asked + " requires network namespaces, not --network proxy", "remove one of them");
  if (triggers_of<FrameTrigger>(faults).empty()) return {};
  return Error::bad_input(asked + " cannot be used with triggers on frames: those need the fault proxy",
                          "remove one of them");
}

// Supervising reads stops a daemon at each read of a socket too, so a schedule that fails none does without it.
bool may_fail_reads(const FaultConfig& faults) {
  if (!faults.schedule || !faults.prepared.empty()) return faults.has("disk");
  return std::ranges::any_of(faults.schedule->decisions, [](const Decision& decision) {
    return decision.fault.parameters.get("call") == Value("read");
  });
}

// Calls of a daemon are seen only if it was started for that.
live::DiskOptions disks_of(const FaultConfig& faults, std::uint64_t seed) {
  if (faults.uses_disk_images) return {.images = true, .seed = seed};
  const auto calls = triggers_of<CallTrigger>(faults);
  return {.supervised = std::ranges::any_of(faults.packages, needs_supervised_disks) ||
                        std::ranges::any_of(faults.prepared, needs_supervised_disks) || !calls.empty(),
          .reads = may_fail_reads(faults) || std::ranges::count(calls, "read", &CallTrigger::call) > 0,
          .seed = seed};
}

// What the faults of this run ask of the network.
live::NetworkNeeds network_needs(const FaultConfig& faults, std::size_t concurrency) {
  live::NetworkNeeds needs{.packet_queues = faults.needs_packet_queues};
  needs.workers = concurrency;
  needs.client_links = faults.has("directed");
  for (const std::string& name : faults.set_up_for()) {
    const auto package = find_package(name);
    needs.packets = needs.packets || (package && live::is_traffic_fault(package.value()->kind));
  }
  if (!faults.schedule) return needs;
  needs.frames = !triggers_of<FrameTrigger>(faults).empty();
  for (const Decision& decision : faults.schedule->decisions) {
    needs.packets = needs.packets || live::is_traffic_fault(decision.fault.kind);
    needs.client_links = needs.client_links || !decision.fault.parameters.get("clients").is_null();
  }
  return needs;
}

}  // namespace

bool needs_supervised_disks(std::string_view group) {
  return group == "disk" || group == "corruption" || group == "power" || group == "crash" || group == "slow-sync";
}

bool wants_user_namespace(live::NetworkKind network, const systems::Description* description) {
  if (network != live::NetworkKind::automatic) return network == live::NetworkKind::namespaces;
  return description == nullptr || systems::may_leave_loopback(*description);
}

Result<void> check_mechanisms(const RunConfig& config) {
  for (const auto& extension : config.extensions) {
    if (auto possible = extension->check(config); !possible) return possible;
  }
  const auto power = check_power_mechanism(config.system, config.faults);
  return power ? check_packet_mechanism(config.system, config.faults) : power;
}

Result<std::unique_ptr<live::Target>> make_target(const RunConfig& config, const std::filesystem::path& directory,
                                                  live::OnReached on_reached) {
  if (auto checked = check_mechanisms(config); !checked) return checked.error();
  const SystemConfig& system = config.system;
  const Placement& placement = system.placement;
  // If this fails, the network falls back to the fault proxy, and says why.
  if (!placement.has_own_network &&
      wants_user_namespace(system.network, system.description ? &*system.description : nullptr))
    (void)live::enter_user_namespace().ok();
  const bool changes_members =
      system.description ? system.description->membership.has_value() : system.row->facts.changes_members;
  const bool can_grow = changes_members && (!placement.make_machines || placement.nodes.size() > system.nodes);
  live::TargetOptions options{.nodes = system.nodes,
                              .spares = config.faults.has("membership") && can_grow ? 1U : 0U,
                              .run_directory = directory,
                              .network = system.network,
                              .needs = network_needs(config.faults, config.concurrency),
                              .concurrency = config.concurrency,
                              .disks = disks_of(config.faults, config.seed),
                              .names = placement.nodes,
                              .binary = system.binary,
                              .upgrades = system.upgrades,
                              .reads = system.reads,
                              .max_clock_drift = system.max_clock_drift,
                              .objects = config.workload.objects,
                              .fsync = system.fsync,
                              .operation_timeout = config.operation_timeout,
                              .access = system.access,
                              .mvcc = config.mvcc,
                              .server_flags = system.server_flags,
                              .catch_up_entries = system.log_entries,
                              .on_reached = std::move(on_reached)};
  if (placement.make_machines) options.machines = placement.make_machines(options);
  if (config.faults.has("learner") && !system.description && !options.machines) ++options.spares;
  if (system.gomaxprocs) options.environment["GOMAXPROCS"] = std::to_string(*system.gomaxprocs);
  for (const auto& extension : config.extensions) {
    if (auto adjusted = extension->adjust_target(config, options); !adjusted) return adjusted.error();
  }
  options.snapshot_entries = options.catch_up_entries.value_or(options.snapshot_entries);
  if (config.mvcc && !options.machines) {
    options.election_timeout = config.mvcc->election_timeout;
    options.heartbeat_interval = config.mvcc->election_timeout / 10;
    options.snapshot_entries = config.mvcc->snapshot_count;
  }
  if (system.make_target) return system.make_target(config, std::move(options));
  return system.row->start(std::move(options));
}

Result<void> set_up_unless_interrupted(live::Target& target, const SystemConfig& system) {
  const Error interrupted = Error::environment("it was interrupted while its nodes were starting");
  if (interrupts() > 0) return interrupted;
  std::jthread watcher([&](const std::stop_token& is_over) {
    while (!is_over.stop_requested() && interrupts() == 0) std::this_thread::sleep_for(std::chrono::milliseconds(20));
    if (interrupts() > 0 && system.placement.is_supervised) (void)target.tear_down().ok();
  });
  auto ready = target.set_up();
  watcher.request_stop();
  watcher.join();
  if (interrupts() > 0) return interrupted;
  return ready;
}

}  // namespace faultline::runner
