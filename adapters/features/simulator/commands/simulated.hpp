// What the verbs sim, replay, shrink and report share about simulated runs: from options to a run, and from its result to a run directory
// with every page.
#pragma once

#include <faultline/report.hpp>
#include "targets.hpp"

#include <string>

#include "adapters/cli/console.hpp"
#include "adapters/options/request.hpp"
#include "adapters/run/results/run_directory.hpp"
#include "scenario.hpp"

namespace faultline::cli {

using runner::RunDirectory;

// The run that the options of `sim` ask for, without a seed; whatever they leave out is drawn for each seed.
Result<sim::SimRun> sim_run_of(const Request& asked);
// The same command for one seed.
std::string sim_command_line(const Request& asked, std::uint64_t seed);

// What the pages say of it, but for its directory and command. `history` of the input points into the result.
ReportInput simulated_input(const sim::SimResult& result);
// The same for a run directory.
ReportInput report_input_of(const sim::SimResult& result, const RunDirectory& directory);

// The directory is of a simulated run.
bool is_simulated(const RunDirectory& directory);

// history.jsonl, schedule.json (what was done), simulation.json (the run, to be repeated exactly) and all pages. What cannot be written is
// told and noted in the input.
void write_simulation(const RunDirectory& directory, const sim::SimResult& result, ReportInput& input,
                      Console& console);

// Writes all pages anew from the stored history and result, for a run that this build's simulator does not repeat. `result`
// is that of the attempt, and gets the stored history, into which the input points.
Result<ReportInput> report_from_files(const RunDirectory& directory, sim::SimResult& result, Console& console);

// 0, 1 or 2 by what was found; 3 if the run was of no use.
int exit_code_of(const sim::SimResult& result);

// Of a failure with its trace; else empty.
SpaceTime space_time_of(const sim::SimResult& result, const std::vector<Moment>& story);

}  // namespace faultline::cli
