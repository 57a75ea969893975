// RunPart: something that takes part in a live run beside the workload and the nemesis, such as the progress line, the
// check during the run, or an operator of a running cluster. The run calls its parts in order, on the main thread.
#pragma once

#include <faultline/live/live_world.hpp>

#include "live_run.hpp"

namespace faultline::runner {

// What the run loop is about to be given.
struct RunLoop {
  live::LiveWorld& live;
  World* world;  // the live one, or a part's wrapper of it
  Plan plan;
  RunOptions options;
};

// The functions stand in the order of a run. The notes that they return are recorded in the history.
struct RunPart {
  virtual ~RunPart() = default;
  // The target is set up, and has not been probed.
  virtual Result<void> prepare() { return {}; }
  // The run's clock has started. The loop's live world lasts until conclude() has returned.
  virtual Result<void> begin(RunLoop& /*loop*/) { return {}; }

  virtual void enter(Phase /*phase*/) {}
  // Each event of the history, as it is recorded.
  virtual void see(const Event& /*event*/, Instant /*now*/) {}
  // These two are polled at least ten times a second. `so_far` is the answer of the parts before this one.
  virtual std::vector<Event> take_notes(Instant /*now*/) { return {}; }
  virtual Stop should_stop(Stop so_far, Instant /*now*/) { return so_far; }

  // The loop has returned, and the nodes have not been examined.
  virtual std::vector<Event> finish(RunResult& /*result*/) { return {}; }
  // The history has the notes of the parts before this one.
  virtual std::vector<Event> conclude(const RunResult& /*result*/, Instant /*now*/) { return {}; }
};

using RunParts = std::vector<std::unique_ptr<RunPart>>;

}  // namespace faultline::runner
