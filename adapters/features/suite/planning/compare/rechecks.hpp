// Tells a second bug from a known one with the same cause, by the tests that it fails. Pure.
//
// A known finding is unexpected in a test that has passed in the baseline, or that its [[known]] table does not name.
// The case is then played again, once on each of several new clusters. If it keeps failing, it is a regression, and the
// finding of its last run is not accepted. A known bug that strikes now and then does not get that far.
#pragma once

#include "adapters/features/campaign/ledger/marks.hpp"
#include "adapters/features/campaign/ledger/tally.hpp"
#include "adapters/features/suite/planning/suite_cases.hpp"
#include "reports/suite/suite_report.hpp"

namespace faultline::campaign {

// The settings of the case, as a TestMark names them.
std::string settings_key(const SuiteCase& one);

bool is_unexpected(const Sighting& seen, const SuiteCase& one, const Baseline& baseline);

bool is_recheck_open(const SuiteCase& one);
// The runs that may start side by side. It is zero once the recheck is decided, and while another case of the
// same test has its turn.
std::size_t rechecks_owed(const SuiteCase& one, const SuiteCases& cases);

// `report` has the results of these cases.
TestMarks marks_of(const SuiteCases& cases, const reports::SuiteReport& report);

// Sets CampaignFinding::tests, which the offered [[known]] tables name.
void name_tests_of(std::vector<CampaignFinding>& findings, const SuiteCases& cases, const reports::SuiteReport& report);

}  // namespace faultline::campaign
