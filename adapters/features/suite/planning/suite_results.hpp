// Sums the cases of a suite up by test. Pure.
#pragma once

#include "history/notes/raft/rule_notes.hpp"
#include "reports/suite/suite_report.hpp"
#include "suite_cases.hpp"

namespace faultline::campaign {

// A report with the problems, and with the tests that have cases in the order of the catalogue. `command` is the suite's,
// without --test.
reports::SuiteReport suite_results(const SuiteCases& cases, const std::string& command);

// What has become of the cases that had failed before. Only `fixed` and `untested` are set.
reports::SuiteRetry retry_results(const SuiteCases& cases);

// An option or key of a run as `faultline suite` takes it: "--reads lease", "--set batch=2".
std::string setting_words(const std::string& key, const std::string& value);

// The rules that the messages only seem to break, since the meaning of their fields is a guess. These are no findings.
std::vector<RuleViolation> guessed_violations(const SuiteCases& cases);

}  // namespace faultline::campaign
