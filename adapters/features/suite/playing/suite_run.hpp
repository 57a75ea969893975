// SuiteRun: the extension that plays a run's episodes, tests and walks, and reads the messages between its nodes. It does
// nothing in a run that needs neither.
#pragma once

#include "adapters/run/extension.hpp"
#include "nemesis/recipe.hpp"

namespace faultline::runner {

struct SuiteRun final : RunExtension {
  [[nodiscard]] Result<void> check(const RunConfig& config) const override;
  Result<void> adjust_target(const RunConfig& config, live::TargetOptions& options) const override;
  void add_parts(LiveRun& run, RunParts& parts) const override;
  [[nodiscard]] Result<void> write_files(const LiveRun& run, const History& history,
                                         const RunInfo& info) const override;
  void add_fault_goals(const RunConfig& config, const History& history, std::vector<TestGoal>& goals) const override;

  bool writes_landmarks = false;
  RecipeSpace recipe_space;  // of a preset, for landmarks.json: the words that its composed episodes could have had
};

// REQUIRES: the run has that extension.
inline const RecipeSpace& recipe_space_of(const RunConfig& config) { return config.find<SuiteRun>()->recipe_space; }

}  // namespace faultline::runner
