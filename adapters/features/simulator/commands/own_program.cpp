// The verbs that need nothing of Linux, for any target.
#include <faultline/simulate.hpp>

#include "repeat.hpp"
#include "sim_commands.hpp"

namespace faultline::cli {

namespace {

int needs_live_runs(Console& console) {
  return fail(Error::environment("this program is built without live runs", "use a full build, on Linux"), console);
}

int replay_simulated(const Request& asked, Console& console) {
  const std::string& source = asked.arguments[0];
  const auto recorded = open_recorded(source);
  if (!recorded) return fail(recorded.error(), console);
  const auto& scenario = recorded.value().scenario;
  return scenario && asked.in() != "live" ? simulate(scenario->run, *scenario, source, {}, console)
                                          : needs_live_runs(console);
}

int report_simulated(const Request& asked, Console& console) {
  const auto directory = RunDirectory::open(asked.arguments[0]);
  if (!directory) return fail(directory.error(), console);
  return is_simulated(directory.value()) ? report_simulation(directory.value(), console) : needs_live_runs(console);
}

}  // namespace
}  // namespace faultline::cli

int faultline::sim::main(int argc, char** argv, std::span<const Target> targets) {
  using namespace cli;
  offer_simulated({targets.begin(), targets.end()});
  const auto shrink = [](const cli::Request& asked, Console& console) {
    return shrink_command(asked, console, [&] { return needs_live_runs(console); });
  };
  return run_program(argc, argv,
                     {{"check", check_command},
                      {"verify", verify_command},
                      {"sim", sim_command},
                      {"shrink", shrink},
                      {"replay", replay_simulated},
                      {"report", report_simulated}});
}
