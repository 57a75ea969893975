// faultline with the verbs that need nothing of Linux: the preset `portable`.
#include "commands.hpp"
#include "sim/repeat.hpp"

namespace faultline::cli {

namespace {

int needs_live_runs(Console& console) {
  return fail(Error::environment("this program is built without live runs", "use a whole build, on Linux"), console);
}

int replay_simulated(const Settings& settings, Console& console) {
  const std::string& source = settings.arguments()[0];
  const auto recorded = open_recorded(source);
  if (!recorded) return fail(recorded.error(), console);
  const auto& scenario = recorded.value().scenario;
  return scenario && settings.text("in") != "live" ? simulate(scenario->run, *scenario, source, "", console)
                                                   : needs_live_runs(console);
}

}  // namespace

int shrink_live(const Settings&, Console& console) { return needs_live_runs(console); }

}  // namespace faultline::cli

int main(int argc, char** argv) {
  using namespace faultline::cli;
  return run_program(argc, argv,
                     {{"check", check_command},
                      {"verify", verify_command},
                      {"sim", sim_command},
                      {"shrink", shrink_command},
                      {"replay", replay_simulated}});
}
