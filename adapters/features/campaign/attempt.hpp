// What the attempts of a live run have left in runs/ID/N, whichever way they ended. The run's own verdict.json decides.
#pragma once

#include <filesystem>
#include <functional>
#include <optional>
#include <vector>

#include "ledger/record.hpp"

namespace faultline::campaign {

struct RecordedAttempt {
  std::filesystem::path run = {};      // its run directory; empty if it made none
  std::optional<Record> failure = {};  // if its verdict has a finding
  bool is_unchecked = false;           // It has a history that no check has finished, which may hide a finding.
};

RecordedAttempt read_attempt(const Matrix& matrix, const RunSpec& spec, const std::filesystem::path& attempt);

// The run with the seed that it had in this run directory, if it chooses a fresh one.
RunSpec with_seed_of(const std::filesystem::path& run, RunSpec spec);

// The directories of the run's attempts, the first one first.
std::vector<std::filesystem::path> attempts_of(const std::filesystem::path& campaign, const RunSpec& spec);

// The failure of a run that has no line in results.jsonl, because its campaign was stopped or killed. `check` gives a
// verdict to a run directory that has none yet.
std::optional<Record> unlisted_failure(const Matrix& matrix, const RunSpec& spec, const std::filesystem::path& campaign,
                                       const std::function<void(const std::filesystem::path&)>& check = {});

}  // namespace faultline::campaign
