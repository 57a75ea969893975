// What the clients saw of the user's marks, command and actions. Pure.
#pragma once

#include <faultline/goals.hpp>

#include "deployment_config.hpp"

namespace faultline::runner {

struct MarkEffect {
  std::string mark;
  std::vector<std::string> seen;  // "a new term", "broken connections to m1", "m2 behind"
};

// An effect counts from just before its mark to the next mark, and only if the time before the first mark lacked it.
std::vector<MarkEffect> mark_effects(const History& history);

struct EffectEvidence {
  std::string text;  // for the verdict
  std::vector<TestGoal> goals;
};

EffectEvidence effect_evidence(const DeploymentConfig& deployment, bool allows_no_effect,
                               const std::vector<MarkEffect>& effects);

}  // namespace faultline::runner
