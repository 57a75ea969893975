// The probes and analyses of a live run, with the evidence that each one worked. Pure.
//
// A probe that succeeds leaves no note in the history, so only the run itself can make this list. verdict.json keeps it.
#pragma once

#include <faultline/properties.hpp>

#include "run_config.hpp"
#include "workloads/recovery.hpp"

namespace faultline::runner {

// What the run saw of its probes.
struct ProbeRecord {
  Availability before_faults = {};
  bool has_probed_recovery = false;
  bool has_checked_final_state = false;
  bool can_compare_members = false, has_compared_members = false;
  std::vector<TestGoal> of_deployment = {};  // the command, actions, marks, and members that were not examined
  std::vector<Property> of_deployment_properties = {};  // they come first, and replace those with their ids
  std::string effect = {};
  bool was_interrupted = false;

  // Why a check at the end of the run has no evidence. The cluster is not to blame for an interrupt.
  [[nodiscard]] std::string why_unchecked(const char* otherwise) const {
    return was_interrupted ? "the run was interrupted" : otherwise;
  }
};

std::vector<TestGoal> probe_goals(const RunConfig& config, const History& history, const ProbeRecord& record);

}  // namespace faultline::runner
