#include <unistd.h>
#include <iostream>

#include "adapters/cli/commands.hpp"
#include "adapters/options/units.hpp"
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
  if (!config.system.remote) return {};
  live::remote::RemoteOptions options = *config.system.remote;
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
