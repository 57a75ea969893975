// RunOutcome: the one result of a run or check, live or simulated, and the one rule that makes an exit code of it. Pure.
//
// render_verdict_json() writes it, as part of verdict.json; StoredRun reads it back.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <faultline/report.hpp>

namespace faultline {

struct RunOutcome {
  std::vector<Finding> findings = {};               // the most telling first; any of them makes the run invalid
  std::optional<VerdictKind> history_verdict = {};  // on the history alone; absent: it was not checked
  std::string unknown_reason = {};                  // not empty: why a run without findings proves nothing
  std::string harness_error = {};                   // not empty: why the run broke, or its files are missing
  bool is_interrupted = false;
  std::string directory = {};  // of a run
};

// What one or many runs have shown.
struct OutcomeFlags {
  bool is_interrupted = false, has_finding = false, has_harness_error = false, is_undecided = false;
};
// The first that applies: 130 interrupted, 1 finding, 3 harness error, 2 undecided; otherwise 0.
int exit_code(const OutcomeFlags& flags);
int exit_code(const RunOutcome& outcome);

// Its findings point to no anomaly, so it outlives the input.
RunOutcome outcome_of(const ReportInput& input);

// Keeps the findings with this cause, class or CLASS:SIGNATURE. Bad input if there is none; it names those that there are.
Result<void> keep_findings_named(RunOutcome& outcome, std::string_view name);

}  // namespace faultline
