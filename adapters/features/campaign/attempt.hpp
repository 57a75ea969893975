// What the attempts of runs have left in runs/ID/N, whichever way they ended. The run's own verdict decides.
#pragma once

#include <filesystem>
#include <functional>
#include <optional>
#include <vector>

#include "ledger/attempts.hpp"

namespace faultline::campaign {

inline constexpr const char* interrupted_stage = "an interrupted run";

struct RecordedAttempt {
  std::filesystem::path run = {};      // its run directory; empty if it made none
  std::optional<Record> failure = {};  // if its verdict has a finding
  bool is_unchecked = false;           // It has a history that no check has finished, which may hide a finding.
};

RecordedAttempt read_attempt(const Matrix& matrix, const RunSpec& spec, const std::filesystem::path& attempt);

// By name. Links are left out.
std::vector<std::filesystem::path> subdirectories_of(const std::filesystem::path& directory);
// The directories of the run's attempts, the first one first.
std::vector<std::filesystem::path> attempts_of(const std::filesystem::path& campaign, const std::string& id);

// A run of a hunt that the planner has not chosen, as the verdict in its run directory describes it. It has no id.
RunSpec unplanned_run(const Matrix& matrix, const std::filesystem::path& run);
// The run that has this directory below `runs`; nullopt if the plan has none.
std::optional<RunSpec> run_named(const Matrix& plan, const std::string& id);

// Writes the reports of a stored run again, as `faultline report` does.
using RenewRun = std::function<void(const std::filesystem::path& run)>;

// Adds each failure in the run directories that the records lack, as after a stop or a kill. So results.jsonl never
// overrules a directory. `check` gives a verdict to a run that has none yet.
void add_unlisted_failures(Attempts& attempts, const Matrix& plan, const RenewRun& check = {});

}  // namespace faultline::campaign
