// Decides whether the harm that one case has met is the doing of its rule. Pure.
//
// It is if it came after the decisive step, recurs on a cluster that plays nothing else, and does not come in a control:
// the same story without that step.
#pragma once

#include <faultline/finding.hpp>

#include "suite_cases.hpp"

namespace faultline::campaign {

suite::Harm harm_of(const Finding& finding);

Blame blame_of(const SuiteCase& one);

// The episodes of one cluster up to the one that was playing, each with its case.
using Plays = std::vector<std::pair<const SuiteCase*, const ComposedEpisode*>>;

// Whether the last play's harm can only come from its own story. REQUIRES for both: there is a play.
bool was_played_alone(const Plays& plays);
// See RuleSighting::follows_restart.
bool may_come_from_restart(const RuleViolation& violation, const Plays& plays, bool is_in_final_restart);

// The runs that a suspected case still needs.
bool needs_repeat(const SuiteCase& one);
bool needs_control(const SuiteCase& one);

}  // namespace faultline::campaign
