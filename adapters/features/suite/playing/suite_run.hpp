// SuiteRun: the extension that plays a run's episodes, tests and walks, and reads the messages between its nodes. It does
// nothing in a run that needs neither.
#pragma once

#include "adapters/run/extension.hpp"

namespace faultline::runner {

struct SuiteRun final : RunExtension {
  [[nodiscard]] Result<void> check(const RunConfig& config) const override;
  Result<void> adjust_target(const RunConfig& config, live::TargetOptions& options) const override;
  void add_parts(LiveRun& run, RunParts& parts) const override;
  [[nodiscard]] Result<void> write_files(const LiveRun& run, const History& history,
                                         const RunInfo& info) const override;
  void add_fault_goals(const RunConfig& config, const History& history, std::vector<TestGoal>& goals) const override;
};

}  // namespace faultline::runner
