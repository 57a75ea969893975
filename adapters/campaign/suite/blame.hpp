// Decides whether the harm that one case has met is the doing of its rule. Pure.
//
// It is if it came after the decisive step, is of a kind that the rule prevents, recurs on a cluster that plays nothing
// else, and does not come in a control: the same story without that step.
#pragma once

#include <faultline/finding.hpp>

#include "suite_cases.hpp"

namespace faultline::campaign {

suite::Harm harm_of(const Finding& finding);

Blame blame_of(const SuiteCase& one);

// The runs that a suspected case still needs.
bool needs_repeat(const SuiteCase& one);
bool needs_control(const SuiteCase& one);

}  // namespace faultline::campaign
