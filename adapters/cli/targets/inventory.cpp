#include <unistd.h>
#include <iostream>

#include "commands.hpp"
#include "described.hpp"
#include "inventory.hpp"
#include "options/units.hpp"
#include "targets.hpp"

namespace faultline::cli {

Result<live::remote::RemoteOptions> remote_options(const Settings& settings, Console& console) {
  auto inventory = live::remote::read_inventory(settings.text("inventory"));
  if (!inventory) return inventory.error();
  const auto described = described_by(settings);
  if (!described) return described.error();
  const systems::NodeDescription* node = described.value() ? &described.value()->system.node : nullptr;
  return live::remote::RemoteOptions{.inventory = std::move(inventory).value(),
                                     .target = name_of_target(settings),
                                     .uploads = node != nullptr ? node->uploads : settings.list("upgrade-to"),
                                     .note = [&console](const std::string& text) { console.note(text); },
                                     .program = node != nullptr
                                                    ? "the commands under [node] in " + settings.text("system")
                                                    : std::string(target_row(settings).facts.program),
                                     .more_ports = node != nullptr ? node->ports.size() - 2 : 0};
}

Result<void> agree_to_inventory(const Settings& settings, Console& console) {
  if (!settings.given("inventory")) return {};
  auto options = remote_options(settings, console);
  if (!options) return options.error();
  auto& nodes = options.value().inventory.nodes;
  nodes.resize(std::min<std::size_t>(
      nodes.size(), settings.number("nodes") + std::ranges::count(settings.list("nemesis"), "membership")));
  const char* variable = std::getenv("FAULTLINE_YES");
  const auto is_agreed = settings.flag("yes") || (variable != nullptr && variable == std::string("1"))
                             ? Result<bool>(true)
                             : has_run_before(options.value());
  if (!is_agreed) return is_agreed.error();
  const std::string plan = plan_of(options.value());
  if (is_agreed.value()) return console.note(plan), Result<void>();
  console.error(plan);
  std::string answer;
  if (::isatty(STDIN_FILENO) != 0 && ::isatty(STDERR_FILENO) != 0) {
    std::cerr << "Go ahead on these hosts? [y/N] ";
    std::getline(std::cin, answer);
  }
  if (interrupts() == 0 && (answer == "y" || answer == "Y" || answer == "yes")) return {};
  return Error::bad_input("this is the first run of these commands on these hosts, and nothing was touched",
                          "agree with --yes, or FAULTLINE_YES=1");
}

int uninstall_command(const Settings& settings, Console& console) {
  if (!settings.given("inventory"))
    return fail(Error::bad_input("uninstall is about remote nodes", "name them with --inventory"), console);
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
