// The analysis `model` within the limits of this process: time, memory and Ctrl-C.
//
// Shared by `run`, `check`, `sim` and `report`, so that the same history always gets the same words.
#pragma once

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
// `model_program` is the command of the model `program`.
Result<Judgement> judge(const History& history, const std::string& model, CheckOptions options, const Limits& limits,
                        bool certify, Progress& console, const std::string& model_program = {});

}  // namespace faultline::runner
