// Whether a replay that missed a finding had brought about what the finding needs. If not, it is no evidence. Pure.
#pragma once

#include <faultline/history.hpp>
#include <faultline/schedule.hpp>

#include <set>

namespace faultline::triage {

// Situations, and kinds of faults that took effect.
using StepNames = std::set<std::string>;

// Those of the episode in which a finding was seen at this time; none in a run without episodes.
StepNames steps_before(const History& history, Instant seen);

// Returns what the replay lacks, as a clause; empty if nothing. `round` is what it was to perform once or more often, and
// one of its episodes must have all of `steps`.
std::string missing_step(const History& replay, const Schedule& round, const StepNames& steps);

// Returns the names of the actions that the system had refused by this time.
StepNames actions_refused_before(const History& history, Instant seen);

// Returns a clause about a request that the system never carried out in the replay; empty if there is none. The system may
// refuse member changes and the actions in `may_refuse`, as long as it knows them.
std::string refused_request(const History& replay, const StepNames& may_refuse);

}  // namespace faultline::triage
