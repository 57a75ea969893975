// Whether a replay that missed a finding had brought about what the finding needs. If not, it is no evidence. Pure.
#pragma once

#include <faultline/history.hpp>
#include <faultline/schedule.hpp>

#include <set>

namespace faultline::triage {

// Situations, kinds of faults that took effect, and the steps that a walk has taken.
using StepNames = std::set<std::string>;

// "step 3 (isolate)". It has no number of a file call, since a sweep shifts those.
std::string name_of_step(const ComposedEpisode& walk, std::size_t index);

// Those of the episode in which a finding was seen at this time; none in a run without episodes.
StepNames steps_before(const History& history, Instant seen);

// Returns what the replay lacks, as a clause; empty if nothing. `round` is what it was to perform once or more often, and
// one of its episodes must have all of `steps`.
std::string missing_step(const History& replay, const Schedule& round, const StepNames& steps);

// Returns the actions that the system had refused by this time, each with its answer: "compact: HTTP 503".
StepNames actions_refused_before(const History& history, Instant seen);

// Returns a clause about a request that the system never carried out in the replay; empty if there is none. It may give
// an answer that `may_refuse` lists. It may refuse a member change, or an action that is listed by its name alone, in any
// way that shows that it knows the request.
std::string refused_request(const History& replay, const StepNames& may_refuse);

}  // namespace faultline::triage
