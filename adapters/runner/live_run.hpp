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
};

// The caller tears the target down.
LiveRecord run_live(const RunConfig& config, const RunPlan& plan, live::Target& target, const RunDirectory& directory,
                    Progress& console, ProgressFile& progress);

}  // namespace faultline::runner
