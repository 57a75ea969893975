// faultline, with every verb.
#include <sys/prctl.h>

#include "adapters/features/deployment/run/commands/action_guard.hpp"
#include "adapters/features/guest/guest.hpp"
#include "adapters/features/maelstrom/maelstrom_command.hpp"
#include "adapters/features/simulator/commands/targets.hpp"
#include "adapters/features/simulator/main/simulated_targets.hpp"
#include "commands.hpp"

int main(int argc, char** argv) {
  using namespace faultline::cli;
  if (faultline::deterministic::is_guest_init(argc, argv)) return faultline::deterministic::guest_main();
  if (const auto code = faultline::runner::run_as_action_guard(argc, argv)) return *code;
  ::prctl(PR_SET_NAME, "faultline");  // for `killall faultline`, although the installed file is faultline-full
  offer_simulated(simulated_targets());
  const auto shrink = [](const Settings& settings, Console& console) {
    return shrink_command(settings, console, [&] { return shrink_live(settings, console); });
  };
  return run_program(argc, argv,
                     {{"run", run_command},
                      {"sim", sim_command},
                      {"replay", replay_command},
                      {"check", check_command},
                      {"shrink", shrink},
                      {"verify", verify_command},
                      {"report", report_command},
                      {"serve", serve_command},
                      {"campaign", campaign_command},
                      {"hunt", hunt_command},
                      {"maelstrom", maelstrom_command},
                      {"suite", suite_command},
                      {"bundle", bundle_command},
                      {"merge", merge_command},
                      {"targets", targets_command},
                      {"init", init_command},
                      {"doctor", doctor_command},
                      {"uninstall", uninstall_command},
                      {"reference", reference_command}});
}
