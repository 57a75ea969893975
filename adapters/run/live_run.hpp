// The live part of a run: sets the target up, runs workload and faults, heals, and checks recovery. The history goes to
// the run directory as it happens. Main thread only.
#pragma once

#include <faultline/live/target.hpp>
#include <faultline/report.hpp>

#include "adapters/platform/progress.hpp"
#include "record/probe_goals.hpp"
#include "record/progress_file.hpp"
#include "results/run_directory.hpp"
#include "run_plan.hpp"
#include "workloads/run.hpp"

namespace faultline::runner {

// Called before the first fault if the run has power losses and the disk supervisor does not see all writes, with the
// reason. It returns whether the run is given up, because the caller has a configuration that works better.
using OnUnseenWrites = std::function<bool(const std::string& reason)>;

// One run: what it is given, and what its parts (run_part.hpp) find and tell each other.
struct LiveRun {
  const RunConfig& config;
  RunPlan plan;
  live::Target& target;
  const RunDirectory& directory;
  Progress& console;
  ProgressFile& progress;
  OnUnseenWrites on_unseen_writes = {};

  RecoveryPlan recovery = {};
  ProbeRecord probes = {};
  std::optional<OnlineInfo> online = {};  // of a run that was checked online
  bool has_finding = false;               // of the nodes
  bool is_examined = false;               // The nodes were examined at the end.
  bool is_given_up = false;               // see OnUnseenWrites
  std::optional<Error> lost = {};         // see Target::lost()
  // The runner takes these from the target before it tears that down.
  live::FileCalls file_calls = {};
  bool sees_leaders = false;
  // A part may set these until it is destroyed: events of the nodes that the target does not see, and whether a progress
  // line could overwrite a prompt.
  std::function<std::vector<SystemEvent>(Instant)> take_other_events = {};
  std::function<bool()> shares_terminal = {};
};

// Returns the history as far as it goes, or an error if none was begun. The caller tears the target down.
Result<RunResult> run_live(LiveRun& run);

}  // namespace faultline::runner
