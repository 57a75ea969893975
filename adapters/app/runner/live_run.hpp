// The live part of a run: sets the target up, runs workload and faults, heals, and checks recovery. The history goes to
// the run directory as it happens. Main thread only.
#pragma once

#include <faultline/live/target.hpp>
#include <faultline/report.hpp>
#include <faultline/run.hpp>

#include "adapters/platform/progress.hpp"
#include "record/progress_file.hpp"
#include "results/run_directory.hpp"
#include "run_plan.hpp"

namespace faultline::runner {

struct LiveRecord {
  Result<RunResult> result;          // the error: no history was begun
  std::optional<OnlineInfo> online;  // of a run that was checked online
  std::vector<TestGoal> goals = {};  // of the probes
  bool is_given_up = false;          // see OnUnseenWrites
  std::string effect = {};           // see EffectEvidence
  std::vector<Property> properties = {};
};

// Called before the first fault if the run has power losses and the disk supervisor does not see all writes, with the
// reason. It returns whether the run is given up, because the caller has a configuration that works better.
using OnUnseenWrites = std::function<bool(const std::string& reason)>;

// The caller tears the target down.
LiveRecord run_live(const RunConfig& config, const RunPlan& plan, live::Target& target, const RunDirectory& directory,
                    Progress& console, ProgressFile& progress, const OnUnseenWrites& on_unseen_writes);

}  // namespace faultline::runner
