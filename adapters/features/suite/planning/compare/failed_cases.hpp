// Chooses the cases of `faultline suite --failed` from earlier results. Pure.
//
// After a failure, the author wants to know soon whether it is fixed, and what it has hidden. So the failures are played
// first, each alone. Then follow the other variants of their tests, one variant of each test that had no result, and the
// variants that did not apply. Without a failure, all that has not passed is played, which resumes a suite.
#pragma once

#include <span>

#include "adapters/features/suite/planning/suite_cases.hpp"

namespace faultline::campaign {

struct FailedCases {
  SuiteCases cases;
  bool is_whole = false;      // The results leave nothing open, so it has all cases.
  bool needs_enough = false;  // It resumes a suite that has tested too little, and so has to test enough itself.
  std::set<std::string> postponed = {};  // see reports::SuiteRetry
};

// Whether this suite.json has all tests, so that older results say nothing more.
bool is_result_of_whole_suite(const Value& result);

// `results` are the contents of suite.json files, the newest first. A variant's last result counts.
// REQUIRES: there is a result.
FailedCases choose_failed_cases(SuiteCases cases, std::span<const Value> results);

// Leaves out the extra cases that have shown nothing. They would make a test that has passed look as if it did not apply.
SuiteCases without_idle_extras(SuiteCases cases);

// Whether an optional case is not to be played now. `open` are the cases of its test that could get another run.
bool is_left_to_whole_suite(const SuiteCase& one, std::span<const SuiteCase* const> open, const SuiteCases& cases);

}  // namespace faultline::campaign
