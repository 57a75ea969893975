// RunExtension: what a feature adds to one run, with the feature's own part of the configuration. The run calls its
// extensions in order, on the main thread. They keep no state of the run; a RunPart does.
#pragma once

#include "record/conclude.hpp"
#include "run_part.hpp"

namespace faultline::runner {

// The functions stand in the order of a run.
struct RunExtension {
  virtual ~RunExtension() = default;
  // Bad input: the run asks for something that this feature cannot do. It starts nothing.
  [[nodiscard]] virtual Result<void> check(const RunConfig& /*config*/) const { return {}; }
  // Builds what the run needs on this machine.
  virtual Result<void> prepare(const RunConfig& /*config*/, Progress& /*console*/) const { return {}; }
  // Executes the whole run in another place. It returns nothing if the run is to be executed here.
  virtual std::optional<Result<FinishedRun>> execute(const RunConfig& /*config*/, const RunDirectory& /*directory*/,
                                                     Progress& /*console*/) const {
    return std::nullopt;
  }

  virtual Result<void> adjust_target(const RunConfig& /*config*/, live::TargetOptions& /*options*/) const { return {}; }
  virtual void add_parts(LiveRun& /*run*/, RunParts& /*parts*/) const {}
  // The target has not been torn down yet.
  virtual void add_remarks(const LiveRun& /*run*/, RunRemarks& /*remarks*/) const {}
  // The history is complete, and has not been checked.
  [[nodiscard]] virtual Result<void> write_files(const LiveRun& /*run*/, const History& /*history*/,
                                                 const RunInfo& /*info*/) const {
    return {};
  }

  // These are also called for a recorded run.
  virtual void add_to_info(const RunConfig& /*config*/, const History& /*history*/, RunInfo& /*info*/) const {}
  virtual void add_fault_goals(const RunConfig& /*config*/, const History& /*history*/,
                               std::vector<TestGoal>& /*goals*/) const {}
  // Each fault of the goal's group was injected, and none had an effect.
  virtual void explain_idle_group(const RunConfig& /*config*/, TestGoal& /*goal*/) const {}
};

}  // namespace faultline::runner
