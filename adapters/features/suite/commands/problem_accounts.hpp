// ProblemAccounts reads the runs of a suite's problems, each once, for their sentences and their steps. One thread.
#pragma once

#include "adapters/cli/commands.hpp"
#include "adapters/run/record/conclude.hpp"
#include "reports/suite/suite_report.hpp"

namespace faultline::cli {

class ProblemAccounts {
 public:
  explicit ProblemAccounts(Console& console) : console_(console) {}

  void complete(reports::SuiteProblem& problem, const reports::SuiteReport& report);

 private:
  Console& console_;
  std::map<std::string, runner::FinishedRun> runs_;  // by directory
};

}  // namespace faultline::cli
