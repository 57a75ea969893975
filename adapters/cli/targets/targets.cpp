#include "targets.hpp"

#include <faultline/live/cluster_target.hpp>
#include <faultline/live/programs.hpp>
#include <faultline/live/remote.hpp>
#include <faultline/nemesis.hpp>
#include <faultline/systems/target.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <thread>

#include "access.hpp"
#include "described.hpp"
#include "inventory.hpp"
#include "options/catalogue.hpp"
#include "options/choices.hpp"
#include "options/units.hpp"

namespace faultline::cli {
namespace {

std::string target_words(const Settings& settings) {
  return settings.given("endpoints") ? "behind --endpoints" : name_of_target(settings);
}

live::NetworkKind network_of(const Settings& settings) {
  const std::string network = settings.text("network");
  if (network == "namespaces") return live::NetworkKind::namespaces;
  return network == "proxy" ? live::NetworkKind::proxy : live::NetworkKind::automatic;
}

// The number of nodes, and where the file lies whatever directory a replay starts in.
Result<void> settle_inventory(Settings& settings) {
  if (!settings.given("inventory")) return {};
  if (settings.given("endpoints")) {
    return Error::bad_input(
        "--inventory cannot be used with --endpoints: one cluster is ours to start, the other runs already",
        "leave one of them out");
  }
  if (target_row(settings).facts.is_one_server) {
    return Error::bad_input(fmt::format("--target {} cannot be used with --inventory: it is one server on this machine",
                                        target_words(settings)),
                            "use " + cluster_targets(" or "));
  }
  const auto inventory = live::remote::read_inventory(settings.text("inventory"));
  if (!inventory) return inventory.error();
  const std::size_t known = inventory.value().nodes.size();
  if (!settings.given("nodes")) settings.set("nodes", std::to_string(known));
  std::error_code ignored;
  settings.set("inventory", std::filesystem::absolute(settings.text("inventory"), ignored).string());
  if (settings.number("nodes") > 0 && settings.number("nodes") <= known) return {};
  return Error::bad_input(
      fmt::format("--nodes {}: {} has {} nodes", settings.number("nodes"), settings.text("inventory"), known),
      "ask for as many as there are, or fewer");
}

// Nodes that are no daemons of this process.
struct Remote {
  std::shared_ptr<live::Machines> machines;
  std::vector<NodeName> names;  // of all nodes of the inventory
};

Result<Remote> remote_of(const Settings& settings, Console& console) {
  if (!settings.given("inventory")) return Remote{};
  auto options = remote_options(settings, console);
  if (!options) return options.error();
  Remote remote;
  for (const auto& node : options.value().inventory.nodes) remote.names.push_back(node.name);
  remote.machines = live::remote::make_machines(std::move(options).value());
  return remote;
}

// Daemons that faultline starts by itself have neither.
Result<void> check_tls_and_user(const Settings& settings, const live::TargetRow& row) {
  live::EndpointsOptions access = endpoints_options(settings, row.facts);
  if (!access.certificates.are_named() && access.user.empty()) return {};
  auto inventory = live::remote::read_inventory(settings.text("inventory"));
  if (!inventory || inventory.value().targets[settings.text("target")].start.empty())
    return Error::bad_input("certificates and users are for a daemon that your own command starts",
                            "add `start` to the inventory, or leave them out");
  access.urls = {"node:1"};
  const auto usable = row.reach(std::move(access));  // reads the files, and asks nobody
  return usable ? Result<void>() : usable.error();
}

Remote in_containers(live::containers::ContainerOptions options, const std::filesystem::path& directory, bool images) {
  Remote remote;
  for (const auto& node : options.nodes) remote.names.push_back(node.name);
  options.run_directory = directory;
  options.images = images;
  remote.machines = live::containers::make_machines(std::move(options));
  return remote;
}

// One of those the target has.
Result<void> check_word(const Settings& settings, std::string_view option, std::string_view what,
                        const std::vector<std::string>& known) {
  const std::string word = settings.text(option);
  if (std::find(known.begin(), known.end(), word) != known.end()) return {};
  return Error::bad_input(
      fmt::format("--{} {}: the target {} has no such {}", option, word, target_words(settings), what),
      "it has: " + join(known, ", "));
}

Result<void> check_workload(const Settings& settings, const live::TargetFacts& facts) {
  const auto models = split(facts.models, '|');
  std::vector<std::string> known;
  for (const WorkloadInfo& info : workloads()) {
    if (models.empty() || std::find(models.begin(), models.end(), info.model) != models.end())
      known.emplace_back(info.name);
  }
  return check_word(settings, "workload", "workload", known);
}

// A cluster with other clients.
Result<void> settle_endpoints(Settings& settings, const live::TargetRow& row) {
  if (!settings.given("rate")) settings.set("rate", "50/s");
  if (settings.given("system")) return {};
  if (row.reach == nullptr)
    return Error::bad_input(fmt::format("--target {} cannot be used with --endpoints", row.facts.name),
                            "let faultline start it");
  const auto usable = row.reach(endpoints_options(settings, row.facts));
  return usable ? Result<void>() : usable.error();
}

Result<void> settle_one_server(Settings& settings) {
  if (!settings.given("nodes")) settings.set("nodes", "1");
  if (!settings.given("nemesis")) settings.set("nemesis", "kill,pause");
  if (settings.number("nodes") == 1) return {};
  return Error::bad_input(
      fmt::format("--nodes {}: the target {} is one server", settings.number("nodes"), target_words(settings)),
      "leave --nodes out");
}

const live::TargetRow& row_named(std::string_view name) {
  const auto found = std::find_if(target_rows.begin(), target_rows.end(),
                                  [&](const live::TargetRow& row) { return row.facts.name == name; });
  FL_ASSERT(found != target_rows.end());
  return *found;
}

// The whole path of a program in PATH or in the working directory; empty: there is none.
std::string whole_path_of(const std::string& name) {
  std::error_code ignored;
  auto found = live::program_in(name);
  if (!found) found = live::program_in(std::filesystem::absolute(name, ignored));
  return found ? std::filesystem::absolute(*found, ignored).string() : "";
}

bool asks_for(const Settings& settings, std::string_view package) {
  const auto faults = settings.list("nemesis");
  return std::find(faults.begin(), faults.end(), package) != faults.end();
}

// The programs of a run: the daemon, and what an upgrade goes on to.
Result<void> settle_binaries(Settings& settings) {
  const bool named = settings.given("binary") || settings.given("upgrade-to");
  if (named && (settings.given("endpoints") || target_row(settings).facts.is_one_server)) {
    return Error::bad_input(
        "--binary and --upgrade-to are for daemons of " + cluster_targets(" or ") + " that faultline starts",
        "leave them out");
  }
  if (settings.given("binary") && settings.given("inventory")) {
    return Error::bad_input("--binary is for daemons on this machine",
                            "name the program in the inventory: `binary`, or `upload`");
  }
  // Nodes start somewhere else, and so may a replay.
  for (const std::string_view option : {"binary", "upgrade-to"}) {
    if (!settings.given(option)) continue;
    std::vector<std::string> programs = settings.list(option);
    for (std::string& program : programs) {
      const std::string found = settings.given("inventory") ? program : whole_path_of(program);
      if (found.empty()) {
        return Error::bad_input(fmt::format("--{} {}: there is no such program", option, program),
                                "give its path, or a name that is found in the PATH");
      }
      program = found;
    }
    settings.set(option, join(programs, ","));
  }
  if (!asks_for(settings, "upgrade") || settings.given("upgrade-to") || settings.given("system")) return {};
  return Error::bad_input("--nemesis upgrade needs another version of the daemon to go on to",
                          "name it with --upgrade-to, or use --nemesis rolling");
}

// The events of this kind that decisions wait for.
template <class Trigger>
std::vector<Trigger> triggers_of(const Schedule* schedule) {
  std::vector<Trigger> triggers;
  for (const Decision& decision : schedule == nullptr ? std::vector<Decision>() : schedule->decisions) {
    const auto* event = std::get_if<EventTrigger>(&decision.when);
    const auto* trigger = event == nullptr ? nullptr : std::get_if<Trigger>(&event->what);
    if (trigger != nullptr) triggers.push_back(*trigger);
  }
  return triggers;
}

bool loses_by_image(const Settings& settings) {
  return settings.nemesis_parameter("power", "mechanism") == std::optional<std::string>("image");
}

// Either disks are supervised, or they are file systems whose power goes.
Result<void> check_mechanism(const Settings& settings, const Schedule* schedule) {
  if (!loses_by_image(settings)) return {};
  if (settings.given("endpoints") || settings.given("inventory"))
    return Error::bad_input("nemesis.power.mechanism=image is for nodes on this machine", "leave it out");
  if (!asks_for(settings, "disk") && !asks_for(settings, "crash") && triggers_of<CallTrigger>(schedule).empty())
    return {};
  return Error::bad_input(
      "nemesis.power.mechanism=image goes without the packages disk and crash, and without decisions that "
      "wait for calls: those need supervised disks",
      "leave one of them out");
}

live::PacketMechanism packet_mechanism(const Settings& settings) {
  const std::string name = settings.nemesis_parameter("packet", "mechanism").value_or("auto");
  if (name == "netem") return live::PacketMechanism::netem;
  return name == "nfqueue" ? live::PacketMechanism::nfqueue : live::PacketMechanism::automatic;
}

// Packets are netem's or a queue's in the namespaces of this machine only.
Result<void> check_packet_mechanism(const Settings& settings, const Schedule* schedule) {
  if (packet_mechanism(settings) == live::PacketMechanism::automatic) return {};
  const std::string asked = "nemesis.packet.mechanism=" + *settings.nemesis_parameter("packet", "mechanism");
  if (settings.given("endpoints") || settings.given("inventory"))
    return Error::bad_input(asked + " is for nodes on this machine", "leave it out");
  if (settings.text("network") == "proxy")
    return Error::bad_input(asked + " is for packets in namespaces, and --network proxy has frames",
                            "leave one of them out");
  if (triggers_of<FrameTrigger>(schedule).empty()) return {};
  return Error::bad_input(asked + " goes without decisions that wait for frames: those need the proxy",
                          "leave one of them out");
}

// Calls of a daemon are seen only if it was started for that.
live::DiskOptions disks_of(const Settings& settings, const Schedule* schedule) {
  const bool fails = asks_for(settings, "disk");
  const auto calls = triggers_of<CallTrigger>(schedule);
  const bool reads = std::any_of(calls.begin(), calls.end(), [](const CallTrigger& t) { return t.call == "read"; });
  if (loses_by_image(settings)) return {.images = true, .seed = settings.number("seed")};
  return {.supervised = fails || asks_for(settings, "power") || asks_for(settings, "crash") || !calls.empty(),
          .reads = fails || reads,
          .seed = settings.number("seed")};
}

// What the faults of this run ask of the network.
live::NetworkNeeds network_needs(const Settings& settings, const Schedule* schedule) {
  live::NetworkNeeds needs{.mechanism = packet_mechanism(settings)};
  needs.workers = settings.number("concurrency");
  if (schedule == nullptr) {
    needs.client_links = asks_for(settings, "directed");
    for (const std::string& name : settings.list("nemesis")) {
      const auto package = find_package(name);
      needs.packets = needs.packets || (package && live::is_traffic_fault(package.value()->kind));
    }
    return needs;
  }
  needs.frames = !triggers_of<FrameTrigger>(schedule).empty();
  for (const Decision& decision : schedule->decisions) {
    needs.packets = needs.packets || live::is_traffic_fault(decision.fault.kind);
    needs.client_links = needs.client_links || !decision.fault.parameters.get("clients").is_null();
  }
  return needs;
}

}  // namespace

const live::TargetRow& reached_as(const live::TargetRow& row) {
  return row.facts.speaks_as.empty() ? row : row_named(row.facts.speaks_as);
}

const live::TargetRow& target_row(const Settings& settings) {
  if (settings.given("system")) return systems::row;
  const live::TargetRow& row = row_named(settings.text("target"));
  return settings.given("endpoints") ? reached_as(row) : row;
}

Nodes known_nodes(const Settings& settings) {
  const auto described = described_by(settings);
  if (!described || settings.given("inventory")) return {};
  if (described.value() && described.value()->containers)
    return in_containers(*described.value()->containers, {}, false).names;
  Nodes nodes;
  for (std::uint64_t n = 1; n <= settings.number("nodes"); ++n) nodes.push_back(fmt::format("n{}", n));
  return nodes;
}

Result<void> settle_target(Settings& settings) {
  const auto described = described_by(settings);
  if (!described) return described.error();
  if (described.value()) {
    if (auto settled = settle_described(settings, *described.value()); !settled) return settled;
  }
  const live::TargetRow& row = target_row(settings);
  const bool is_ours = !settings.given("endpoints");
  if (auto settled = settle_inventory(settings); !settled) return settled;
  if (auto settled = settle_access(settings, reached_as(row).facts); !settled) return settled;
  if (auto usable = is_ours ? check_tls_and_user(settings, reached_as(row)) : Result<void>(); !usable) return usable;
  if (!is_ours) {
    if (auto settled = settle_endpoints(settings, row); !settled) return settled;
  }
  const auto reads = split(row.facts.reads, '|'), policies = split(is_ours ? row.facts.fsync : "always", '|');
  if (settings.text("reads").empty()) settings.set("reads", reads.front());
  if (auto checked = check_word(settings, "reads", "read path", reads); !checked) return checked;
  if (auto checked = check_word(settings, "fsync", "fsync policy", policies); !checked) return checked;
  if (auto checked = check_workload(settings, row.facts); !checked) return checked;
  if (auto checked = settle_binaries(settings); !checked) return checked;
  if (auto checked = check_mechanism(settings, nullptr); !checked) return checked;
  if (auto checked = check_packet_mechanism(settings, nullptr); !checked) return checked;
  return is_ours && row.facts.is_one_server ? settle_one_server(settings) : Result<void>();
}

Result<std::unique_ptr<live::Target>> make_target(const Settings& settings, const std::filesystem::path& directory,
                                                  const Schedule* schedule, Console& console) {
  if (auto checked = check_mechanism(settings, schedule); !checked) return checked.error();
  if (auto checked = check_packet_mechanism(settings, schedule); !checked) return checked.error();
  const live::TargetRow& row = target_row(settings);
  const Duration timeout = settings.duration("operation-timeout");
  const WorkloadInfo workload = find_workload(settings.text("workload")).value();
  const auto read = described_by(settings);
  if (!read) return read.error();
  const std::optional<Described>& described = read.value();
  if (settings.given("endpoints")) {
    live::EndpointsOptions options = endpoints_options(settings, row.facts);
    options.reads = settings.text("reads");
    options.objects = workload.objects;
    options.operation_timeout = timeout;
    if (described)
      return systems::reach_target(
          described->system, {options, directory, settings.number("concurrency"), [] { return interrupts() > 0; }},
          workload);
    auto reached = row.reach(std::move(options));
    if (!reached) return reached.error();
    return std::unique_ptr<live::Target>(std::move(reached).value());
  }
  const auto remote = described && described->containers
                          ? in_containers(*described->containers, directory, loses_by_image(settings))
                          : remote_of(settings, console);
  if (!remote) return remote.error();
  const auto& [machines, names] = remote.value();
  const std::size_t nodes = settings.number("nodes");
  const bool changes_members = described ? described->system.membership.has_value() : row.facts.changes_members;
  const bool can_grow = changes_members && (!machines || names.size() > nodes);
  live::TargetOptions options{.nodes = nodes,
                              .spares = asks_for(settings, "membership") && can_grow ? 1U : 0U,
                              .run_directory = directory,
                              .network = network_of(settings),
                              .needs = network_needs(settings, schedule),
                              .concurrency = settings.number("concurrency"),
                              .disks = disks_of(settings, schedule),
                              .machines = machines,
                              .names = names,
                              .binary = settings.text("binary"),
                              .upgrades = settings.list("upgrade-to"),
                              .reads = settings.text("reads"),
                              .max_clock_drift = settings.share("max-clock-drift"),
                              .objects = workload.objects,
                              .fsync = settings.text("fsync"),
                              .operation_timeout = timeout,
                              .access = endpoints_options(settings, reached_as(row).facts)};
  return described ? systems::make_target(described->system, std::move(options), workload)
                   : row.start(std::move(options));
}

Result<void> set_up_unless_interrupted(live::Target& target, const Settings& settings) {
  const Error interrupted = Error::environment("it was interrupted while its nodes were started");
  if (interrupts() > 0) return interrupted;
  std::jthread watcher([&](const std::stop_token& is_over) {
    while (!is_over.stop_requested() && interrupts() == 0) std::this_thread::sleep_for(std::chrono::milliseconds(20));
    if (interrupts() > 0 && !settings.given("endpoints")) (void)target.tear_down().ok();
  });
  auto ready = target.set_up();
  watcher.request_stop();
  watcher.join();
  if (interrupts() > 0) return interrupted;
  return ready;
}

}  // namespace faultline::cli
