#include <fmt/format.h>
#include <unistd.h>
#include <faultline/live/logins.hpp>
#include <iostream>

#include "access.hpp"
#include "adapters/cli/commands.hpp"
#include "adapters/options/catalogue.hpp"
#include "adapters/options/choices.hpp"
#include "adapters/options/units.hpp"
#include "adapters/run/missing_faults.hpp"
#include "inventory.hpp"

namespace faultline::cli {
namespace {

// Daemons that faultline starts by itself have neither certificates nor users. The variables alone mean nothing here:
// they may be those of another cluster.
Result<Access> access_to_daemons(const Request& asked, const TestedSystem& system, live::remote::Inventory inventory) {
  if (system.description ||
      !(asked.cacert.is_given() || asked.cert.is_given() || asked.user.is_given() || asked.prefix.is_given()))
    return Access();
  const live::TargetRow& row = reached_as(*system.row);
  auto access = resolve_access(asked, row.facts);
  if (!access) return access;
  if (inventory.targets[system.name].start.empty())
    return Error::bad_input("certificates, users and prefixes apply only to a daemon that your own command starts",
                            "add `start` to the inventory, or remove them");
  live::EndpointsOptions trial = access.value().endpoints;
  trial.urls = {"node:1"};
  const auto usable = reach(row, std::move(trial));  // reads the files, and asks nobody
  return usable ? access : usable.error();
}

runner::Placement placement_on(const live::remote::RemoteOptions& hosts) {
  runner::Placement placement{
      .name = "--inventory", .is_this_machine = false, .has_own_network = true, .exists_once = true};
  for (const auto& node : hosts.inventory.nodes) placement.nodes.push_back(node.name);
  placement.make_machines = [hosts](const live::TargetOptions& run) {
    live::remote::RemoteOptions options = hosts;
    options.on_reached = run.on_reached;
    return live::remote::make_machines(std::move(options));
  };
  return placement;
}

}  // namespace

bool has_yes_variable() {
  const char* variable = std::getenv("FAULTLINE_YES");
  return variable != nullptr && parse_flag(variable).value_or(false);
}

bool can_ask() { return ::isatty(STDIN_FILENO) != 0 && ::isatty(STDERR_FILENO) != 0; }

bool asks_and_agrees(const std::string& plan, std::string_view question, Console& console) {
  console.error(plan);
  std::string answer;
  if (can_ask()) {
    std::cerr << question << " [y/N] ";
    std::getline(std::cin, answer);
  }
  return interrupts() == 0 && (answer == "y" || answer == "Y" || answer == "yes");
}

Result<void> agree_to_inventory(const runner::RunConfig& config, bool says_yes, Console& console) {
  if (remote_of(config) == nullptr) return {};
  live::remote::RemoteOptions options = *remote_of(config);
  auto& nodes = options.inventory.nodes;
  nodes.resize(std::min<std::size_t>(nodes.size(), config.system.nodes + (config.faults.has("membership") ? 1 : 0)));
  const auto is_agreed = says_yes || has_yes_variable() ? Result<bool>(true) : has_run_before(options);
  if (!is_agreed) return is_agreed.error();
  const std::string plan = plan_of(options);
  if (is_agreed.value()) return console.note(plan), Result<void>();
  if (asks_and_agrees(plan, "Continue on these hosts?", console)) return {};
  return Error::bad_input("this is the first run of these commands on these hosts, and nothing was touched",
                          "confirm with --yes, or FAULTLINE_YES=1");
}

std::string target_of_inventory(const std::string& file) {
  const auto inventory = live::remote::read_inventory(file);  // place_on_hosts() reports its error.
  const auto* const facts = std::ranges::find_if(target_facts, [&](const live::TargetFacts& one) {
    return inventory && inventory.value().targets.contains(std::string(one.name));
  });
  return facts == target_facts.end() ? "" : std::string(facts->name);
}

Result<PlacedNodes> place_on_hosts(const Request& asked, const TestedSystem& system, Progress& console) {
  if (system.row->facts.is_one_server) {
    return Error::bad_input(
        fmt::format("--target {} cannot be used with --inventory: it is one server on this machine", system.name),
        "use " + cluster_targets(" or "));
  }
  const auto inventory = live::remote::read_inventory(asked.inventory());
  const auto access = inventory ? access_to_daemons(asked, system, inventory.value()) : inventory.error();
  if (!access) return access.error();
  const systems::NodeDescription* node = system.description ? &system.description->node : nullptr;
  const auto deployment = std::make_shared<runner::Deployment>();
  deployment->remote = {.inventory = inventory.value(),
                        .target = system.name,
                        .uploads = node != nullptr ? node->uploads : asked.upgrade_to(),
                        .note = [&console](const std::string& text) { console.note(text); },
                        .program = node != nullptr ? "the commands under [node] in " + system.description->file.string()
                                                   : std::string(system.row->facts.program),
                        .more_ports = node != nullptr ? node->ports.size() - 2 : 0};
  PlacedNodes placed{.placement = placement_on(*deployment->remote),
                     .options = access.value().options,
                     .access = access.value().endpoints,
                     .is_private = true,
                     .extension = deployment};
  placed.defaults.nodes.set(inventory.value().nodes.size());
  // A user who repeats the run is asked for consent again.
  placed.options.insert(placed.options.end(),
                        {asked.inventory.with(std::filesystem::absolute(asked.inventory())), asked.yes.cleared()});
  return placed;
}

Result<void> try_remote_nodes(std::vector<runner::RunConfig> configs) {
  using runner::RunConfig;
  std::set<std::pair<std::filesystem::path, std::size_t>> tried;
  std::map<std::pair<std::filesystem::path, std::string>, std::vector<RunConfig*>> by_inventory;
  for (RunConfig& config : configs) {
    const live::remote::RemoteOptions* const remote = remote_of(config);
    if (remote == nullptr) continue;
    const auto& inventory = remote->inventory;
    const std::size_t used = config.system.nodes + (config.faults.has("membership") ? 1 : 0);
    for (std::size_t i = 0; i < std::min(used, inventory.nodes.size()); ++i) {
      if (!tried.emplace(inventory.file, i).second) continue;
      if (auto login = live::remote::try_login(inventory.nodes[i]); !login) return login;
    }
    if (!config.faults.packages.empty()) by_inventory[{inventory.file, remote->target}].push_back(&config);
  }
  Result<void> possible;
  for (const auto& inventory : by_inventory) {
    const std::vector<RunConfig*>& runs = inventory.second;
    const RunConfig& largest = *std::ranges::max(runs, {}, [](auto* run) { return run->system.nodes; });
    live::remote::RemoteOptions options = *remote_of(largest);
    options.on_reached = [&](const live::Machines& hosts) -> Result<void> {
      for (RunConfig* run : runs) possible = possible ? settle_faults_with_hosts(*run, hosts) : possible;
      return Error::environment("the hosts were only asked");  // This ends open() before it looks at any service.
    };
    std::vector<NodeName> names;
    std::ranges::transform(options.inventory.nodes, std::back_inserter(names), &live::remote::InventoryNode::name);
    names.resize(std::min(names.size(), largest.system.nodes));
    const std::string run_id = live::fresh_run_id();
    if (const auto journal = live::Leftovers::open(run_id))
      (void)live::remote::make_machines(options)->open(names, run_id, *journal.value()).ok();
  }
  return possible;
}

int uninstall_command(const Request& asked, Console& console) {
  if (!asked.inventory.is_given())
    return fail(Error::bad_input("uninstall applies to remote nodes", "name them with --inventory"), console);
  const auto inventory = live::remote::read_inventory(asked.inventory());
  if (!inventory) return fail(inventory.error(), console);
  // Else a later run would go there for its journal's sake. What cannot be healed is found again below.
  (void)live::heal_leftovers(live::remote::heal_node).ok();
  const auto done = live::remote::uninstall({inventory.value()});
  if (!done) return fail(done.error(), console);
  console.result(join(done.value(), "\n") + "\n");
  return 0;
}

}  // namespace faultline::cli
