// The faults that a run set out to inject, with the evidence that its history has for each. Pure.
#pragma once

#include <faultline/goals.hpp>

#include "reports/run/run_account.hpp"
#include "run_config.hpp"

namespace faultline::runner {

struct FaultEvidence {
  // One goal for each requested group, for each kind and action within a group, and for a given schedule.
  std::vector<TestGoal> goals;
  std::string vacuous;                       // see ReportInput
  std::string hardly_answered;               // see ReportInput
  std::size_t attempted = 0, effective = 0;  // of all faults
};

FaultEvidence fault_evidence(const RunConfig& config, const History& history, const reports::RunAccount& account);

// The faults and variants that the mechanism for power losses rules out in this run.
std::vector<TestGoal> dropped_disk_faults(const FaultConfig& faults);

}  // namespace faultline::runner
