// The analysis `model` within the limits of this process: time, memory and Ctrl-C.
//
// Shared by `run`, `check`, `sim` and `report`, so that the same history always gets the same words.
#pragma once

#include <faultline/report.hpp>
#include <faultline/verified.hpp>

#include "adapters/platform/progress.hpp"
#include "adapters/platform/system.hpp"

namespace faultline::runner {

struct Limits {
  std::optional<Duration> time;  // since `since`
  std::uint64_t memory = 0;      // of the whole process
  unsigned threads = 1;
  Stopwatch since;                                             // when the budget began: before the history was parsed
  std::function<void(const CheckProgress&)> on_progress = {};  // who else wants to know how far the search is
};

using Judgement = VerifiedVerdict;

// Judges within the limits, showing progress; `certify` also makes and verifies the certificate.
// Ctrl-C ends the search: the verdict is then unknown for what was not decided.
// `model_program` is the command of the model `program`. A caller that has one must call judge_properties() next.
Result<Judgement> judge(const History& history, const std::string& model, CheckOptions options, const Limits& limits,
                        bool certify, Progress& console, const std::string& model_program = {});

// An error if the command is not empty, and its program does not answer `start`.
Result<void> try_model_program(const std::string& model_program);

// Adds the properties of a model program to a report, as rows and findings. It does nothing if the command is empty.
// The program gets the time limit anew, so that a search that has used it up does not hide a broken property.
// If the program fails or takes too long, the report gets a row that keeps it from passing; a failure is also returned.
// REQUIRES: the report has a verdict.
Result<void> judge_properties(ReportInput& input, const std::string& model_program, Progress& console);

}  // namespace faultline::runner
