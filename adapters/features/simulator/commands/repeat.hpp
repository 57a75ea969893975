// What `replay` is given, and its part in the simulator.
#pragma once

#include "adapters/cli/commands.hpp"
#include "adapters/run/results/run_directory.hpp"
#include "simulated.hpp"

namespace faultline::cli {

struct Recorded {
  std::optional<RunDirectory> directory;  // of a run; absent: a scenario file
  std::optional<ScenarioFile> scenario;   // simulated
  std::optional<Request> live;            // the run.toml of a live one
};

Result<Recorded> open_recorded(const std::string& argument);
// Prints its story and result; the exit code. `how`: the options of the command that repeats it.
int simulate(sim::SimRun run, const ScenarioFile& expected, const std::string& source,
             const std::vector<std::string>& how, Console& console);

// Writes its pages anew. It is run again, for its story.
int report_simulation(const RunDirectory& directory, Console& console);

}  // namespace faultline::cli
