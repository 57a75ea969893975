// Orders the cases of a night, so that short nights take turns at the suite, and records them for the next. Pure.
//
// Last night's failures come first, and one case for each kind of command that the server could begin to refuse. The
// other tests follow by the night in which they were last played, and so do the cases within a test.
#pragma once

#include "adapters/features/campaign/ledger/earlier.hpp"
#include "adapters/features/suite/planning/suite_cases.hpp"

namespace faultline::campaign {

// "figure-8:backlog-12 parameters.batch=2"
std::string case_key(const SuiteCase& one);

// Cases that have the same claim to be played keep their order.
void put_oldest_first(SuiteCases& cases, const Baseline& earlier);

// Adds the marks of the tests, the cases that were played, and what the comparison has reported as refused.
void record_cases(PastCampaign& night, const SuiteCases& cases, TestMarks marks, const Comparison& comparison);

}  // namespace faultline::campaign
