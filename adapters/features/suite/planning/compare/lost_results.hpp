// What had passed in the baseline, and has no result now. The baseline is a suite's, or the earlier nights. Pure.
#pragma once

#include "adapters/features/campaign/ledger/marks.hpp"
#include "adapters/features/suite/planning/suite_cases.hpp"
#include "reports/suite/suite_report.hpp"

namespace faultline::campaign {

// A single refusal may be bad luck, such as an election at the wrong moment.
inline constexpr std::size_t refusals_that_count = 2;

bool has_lost_its_pass(const SuiteCase& one, const Baseline& baseline);

// The groups that the machine cannot inject into these cases, and that the baseline had.
std::set<std::string> lost_faults(const Baseline& baseline, const SuiteCases& cases);

// A test that had passed, and that now ends at an error of the server, fails in it. `marks` are those of the cases.
Comparison compare_tests(const Baseline& baseline, const SuiteCases& cases, const TestMarks& marks);

// Sets the report's comparison. Variants that had passed and have no result now get a warning, and are no pass if they
// were not played. Lost faults become required. `report` and `marks` have the results of these cases.
void compare_with(const Baseline& baseline, const SuiteCases& cases, const TestMarks& marks,
                  reports::SuiteReport& report);

}  // namespace faultline::campaign
