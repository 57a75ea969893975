// The second half of a run, which `report` repeats from a run directory: the analyses of its history, and all its files.
#pragma once

#include <memory>

#include "adapters/platform/progress.hpp"
#include "progress_file.hpp"
#include "reports/outcome.hpp"
#include "results/run_directory.hpp"
#include "run_config.hpp"

namespace faultline::runner {

struct FinishedRun {
  RunOutcome outcome;
  std::unique_ptr<const History> history;
  ReportInput report;  // about `history`; for printing
};

// `progress`, if not null, is told how far the search is. An input that says it was interrupted stays so.
// REQUIRES: input.run is filled in.
FinishedRun conclude_run(const RunConfig& config, const RunDirectory& directory, std::unique_ptr<const History> history,
                         ReportInput input, Progress& console, ProgressFile* progress = nullptr);

// How the pages of a bundle differ from those of its run.
struct Presentation {
  std::string focus = {};      // see ReportInput
  std::string directory = {};  // where the files will be, if they are to be moved
  Command repeat = {};         // see RunInfo
  std::vector<FindingAccount::Trial> trials = {};
};

// The same for the history in the directory, with what its verdict.json remembers. `of_guest`: versions to add, of a run that
// has just ended in a deterministic guest.
Result<FinishedRun> conclude_recorded(const RunConfig& config, const RunDirectory& directory, Progress& console,
                                      const std::map<std::string, std::string>& of_guest = {},
                                      const Presentation& presentation = {});

std::string in_one_sentence(const Error& error);

}  // namespace faultline::runner
