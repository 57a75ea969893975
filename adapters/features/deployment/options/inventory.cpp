#include <fmt/format.h>
#include <unistd.h>
#include <faultline/live/logins.hpp>
#include <iostream>

#include "adapters/cli/commands.hpp"
#include "adapters/cli/targets/targets.hpp"
#include "adapters/options/catalogue.hpp"
#include "adapters/options/choices.hpp"
#include "adapters/options/units.hpp"
#include "adapters/run/missing_faults.hpp"
#include "inventory.hpp"

namespace faultline::cli {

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

void choose_target_of_inventory(Settings& settings) {
  if (!settings.given("inventory") || settings.given("target") || settings.is_described()) return;
  // The error is reported once the other options are settled.
  const auto inventory = live::remote::read_inventory(settings.text("inventory"));
  if (!inventory) return;
  const auto has_table = [&](const live::TargetRow& row) {
    return inventory.value().targets.contains(std::string(row.facts.name));
  };
  if (const auto* const row = std::ranges::find_if(target_rows, has_table); row != target_rows.end())
    settings.set("target", std::string(row->facts.name));
}

Result<void> settle_inventory(Settings& settings) {
  if (!settings.given("inventory") || settings.given("endpoints")) return {};
  if (target_row(settings).facts.is_one_server) {
    return Error::bad_input(fmt::format("--target {} cannot be used with --inventory: it is one server on this machine",
                                        name_of_target(settings)),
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
      "lower --nodes, or add nodes to the inventory");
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

int uninstall_command(const Settings& settings, Console& console) {
  if (!settings.given("inventory"))
    return fail(Error::bad_input("uninstall applies to remote nodes", "name them with --inventory"), console);
  const auto inventory = live::remote::read_inventory(settings.text("inventory"));
  if (!inventory) return fail(inventory.error(), console);
  // Else a later run would go there for its journal's sake. What cannot be healed is found again below.
  (void)live::heal_leftovers(live::remote::heal_node).ok();
  const auto done = live::remote::uninstall({inventory.value()});
  if (!done) return fail(done.error(), console);
  console.result(join(done.value(), "\n") + "\n");
  return 0;
}

}  // namespace faultline::cli
