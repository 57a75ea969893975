#include "configure.hpp"

#include <faultline/systems/needs.hpp>

#include <fmt/format.h>

#include "adapters/runner/schedule_file.hpp"
#include "check/judge.hpp"
#include "mvcc_options.hpp"
#include "options/units.hpp"
#include "targets/access.hpp"
#include "targets/targets.hpp"

namespace faultline::cli {
namespace {

// Without faults a cluster that is already running can still be tested; asked for by name they are an error.
Result<std::vector<std::string>> requested_faults(const Settings& settings, Console& console) {
  std::vector<std::string> names = settings.list("nemesis");
  std::erase(names, "none");
  if (settings.number("nodes") == 1 && !settings.given("nemesis")) std::erase(names, "partition");
  if (!settings.given("endpoints") || names.empty()) return names;
  if (!settings.given("nemesis")) {
    console.note("no faults: the cluster behind --endpoints is not ours to break");
    return std::vector<std::string>{};
  }
  return Error::bad_input(
      fmt::format("--nemesis {} cannot be used with --endpoints: faultline neither started these nodes "
                  "nor controls their network",
                  join(names, ",")),
      "leave --nemesis out, or let faultline start the cluster");
}

live::NetworkKind network_of(const Settings& settings) {
  const std::string network = settings.text("network");
  if (network == "namespaces") return live::NetworkKind::namespaces;
  return network == "proxy" ? live::NetworkKind::proxy : live::NetworkKind::automatic;
}

runner::FaultConfig faults_in(const Settings& settings) {
  runner::FaultConfig faults{
      .packages = settings.list("nemesis"), .actions = settings.list("actions"), .marks = settings.text("mark")};
  std::erase(faults.packages, "none");
  for (const auto& [dotted, text] : settings.nemesis_parameters()) {
    const auto parts = split(dotted, '.');
    if (parts[1] == "interval") {
      faults.intervals[parts[0]] = parse_duration(text).value();
    } else if (parts[1] != "mechanism") {
      faults.pinned[{parts[0], parts[1]}] = text;
    }
  }
  faults.uses_disk_images = settings.nemesis_parameter("power", "mechanism") == "image";
  const auto packets = settings.nemesis_parameter("packet", "mechanism");
  if (packets == "netem") faults.packets = live::PacketMechanism::netem;
  if (packets == "nfqueue") faults.packets = live::PacketMechanism::nfqueue;
  return faults;
}

// All that needs no file.
runner::RunConfig plain_config(const Settings& settings, std::string system_name) {
  const Limits limits = limits_of(settings, "check-time-limit", Stopwatch());
  return {.system = {.name = std::move(system_name),
                     .row = &target_row(settings),
                     .is_described = settings.is_described(),
                     .access = {.urls = settings.list("endpoints")},
                     .nodes = settings.number("nodes"),
                     .network = network_of(settings),
                     .binary = settings.text("binary"),
                     .upgrades = settings.list("upgrade-to"),
                     .reads = settings.text("reads"),
                     .fsync = settings.text("fsync"),
                     .max_clock_drift = settings.share("max-clock-drift")},
          .faults = faults_in(settings),
          .check = {.consistency = settings.text("consistency"),
                    .time_limit = limits.time,
                    .memory_limit = limits.memory,
                    .threads = limits.threads,
                    .is_online = settings.flag("online"),
                    .keeps_going = settings.flag("keep-going")},
          .workload = find_workload(settings.text("workload")).value(),
          .seed = settings.number("seed"),
          .concurrency = settings.number("concurrency"),
          .keys = settings.number("keys"),
          .rate = settings.rate("rate"),
          .ttl = settings.duration("ttl"),
          .time_limit = settings.duration("time-limit"),
          .operation_timeout = settings.duration("operation-timeout"),
          .is_deterministic = settings.flag("deterministic"),
          .out = settings.text("out")};
}

Result<live::remote::RemoteOptions> remote_in(const Settings& settings, const runner::SystemConfig& system,
                                              Console& console) {
  auto inventory = live::remote::read_inventory(settings.text("inventory"));
  if (!inventory) return inventory.error();
  const systems::NodeDescription* node = system.description ? &system.description->node : nullptr;
  return live::remote::RemoteOptions{.inventory = std::move(inventory).value(),
                                     .target = system.name,
                                     .uploads = node != nullptr ? node->uploads : system.upgrades,
                                     .note = [&console](const std::string& text) { console.note(text); },
                                     .program = node != nullptr
                                                    ? "the commands under [node] in " + settings.description_path()
                                                    : std::string(system.row->facts.program),
                                     .more_ports = node != nullptr ? node->ports.size() - 2 : 0};
}

systems::NodesAre where_nodes_are(const Settings& settings, const Described& described) {
  if (settings.given("endpoints")) return systems::NodesAre::running;
  return settings.given("inventory") || described.containers ? systems::NodesAre::elsewhere : systems::NodesAre::here;
}

Result<void> check_server_options(const Settings& settings) {
  if (settings.given("server-flags") && (settings.given("endpoints") || settings.is_described()))
    return Error::bad_input(
        "--server-flags and --set etcd.FLAG are for the daemons of a built-in target that faultline starts",
        "leave them out");
  if (settings.text("protocol") == "grpc" && target_row(settings).facts.name != "etcd")
    return Error::bad_input("--protocol grpc is for etcd", "leave it out");
  return {};
}

// The verdict that counts is found outside, so its limits do not change the run.
std::string toml_for_guest(Settings settings) {
  settings.set("deterministic", "");
  settings.set("out", "/run/runs");
  settings.set("threads", "1");
  settings.set("memory-limit", "256MiB");
  settings.set("check-time-limit", "1ms");
  return settings.to_toml();
}

}  // namespace

Result<runner::RunConfig> configure_run(Settings settings, const Schedule* schedule, Console& console) {
  if (settings.flag("keep-going") && !settings.flag("online"))
    return Error::bad_input("--keep-going says what to do with what --online finds", "add --online, or leave it out");
  const bool has_default_faults = !settings.given("nemesis") && schedule == nullptr;
  if (schedule != nullptr && settings.is_described())
    settings.set("nemesis", join(runner::packages_of(*schedule), ","));
  const auto read = described_by(settings);
  if (!read) return read.error();
  const std::optional<Described>& described = read.value();
  const auto mvcc = settle_mvcc(settings, schedule != nullptr);
  if (!mvcc) return mvcc.error();
  if (auto settled = settle_target(settings, described); !settled) return settled.error();
  if (auto fitting = check_server_options(settings); !fitting) return fitting.error();
  if (settings.text("workload") == "long-fork" && !settings.given("keys")) settings.set("keys", "20");
  if (described && has_default_faults && !settings.given("endpoints") && settings.number("nodes") > 1 &&
      !can_cut_links(settings, described->system))
    console.note("no partitions: this system's nodes bypass the fault proxy, and network namespaces need root");
  const auto packages = schedule == nullptr ? requested_faults(settings, console)
                                            : Result<std::vector<std::string>>(runner::packages_of(*schedule));
  if (!packages) return packages.error();
  settings.set("nemesis", packages.value().empty() ? "none" : join(packages.value(), ","));

  runner::RunConfig config = plain_config(settings, described ? described->system.name : name_of_target(settings));
  runner::SystemConfig& system = config.system;
  system.access = endpoints_options(settings, reached_as(*system.row).facts);
  system.access.skips_hashkv = settings.flag("skip-hashkv");
  if (settings.text("protocol") == "grpc") system.access.protocol = live::Protocol::grpc;
  if (settings.text("protocol") == "json") system.access.protocol = live::Protocol::json;
  system.server_flags = server_flags(settings);
  config.mvcc = mvcc.value();
  if (described) {
    auto complete = systems::with_needs(described->system, where_nodes_are(settings, *described));
    if (!complete) return complete.error();
    system.description = std::move(complete).value();
    system.containers = described->containers;
    system.recovery_limit = described->system.node.recovery_limit;
  }
  system.recovery_limit = settings.optional_duration("recovers-within").value_or(system.recovery_limit);
  if (settings.given("inventory")) {
    auto remote = remote_in(settings, system, console);
    if (!remote) return remote.error();
    system.remote = std::move(remote).value();
  }
  if (schedule != nullptr) {
    config.faults.schedule = *schedule;
    settings.set("schedule", runner::given_schedule_file);
  }
  settings.set("yes", "");  // a user who repeats the run elsewhere is asked again
  config.toml = settings.to_toml();
  config.guest_toml = toml_for_guest(settings);
  return config;
}

std::filesystem::path schedule_path(const Settings& settings) {
  namespace fs = std::filesystem;
  std::error_code ignored;
  fs::path named = settings.text("schedule");
  if (!settings.is_described() || fs::exists(named, ignored)) return named;
  const fs::path description = settings.description_path();
  const fs::path beside = (fs::is_directory(description, ignored) ? description : description.parent_path()) / named;
  return fs::exists(beside, ignored) ? beside : named;
}

runner::RunConfig recorded_config(const Settings& settings) { return plain_config(settings, name_of_target(settings)); }

}  // namespace faultline::cli
