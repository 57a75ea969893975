// The list of what a run or check set out to test (goals.hpp), as the reports use it.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include <faultline/report.hpp>

namespace faultline::reports {

// The whole list: the goals that the verdict and the history give, and those that the input brings.
std::vector<TestGoal> test_goals(const ReportInput& input);
// The goals that make a result without findings unknown, the most telling first. It does not read the operations.
std::vector<TestGoal> unmet_requirements(const ReportInput& input);
// Says why they make it unknown. It is empty if only an unfinished search does. REQUIRES: the input has a verdict.
std::string unmet_sentence(const ReportInput& input);
// The lines under a verdict without findings: a gap_text() for each goal that is not met and not in its sentence.
std::vector<std::string> gap_lines(const ReportInput& input);
// The same for a check or a simulated run. A live run has them in its list of properties instead.
std::vector<std::string> gap_lines_without_properties(const ReportInput& input);

// The field `tested` of verdict.json.
nlohmann::ordered_json goals_json(const ReportInput& input);

// How many events the watches of an mvcc history delivered.
std::uint64_t watch_events(const Verdict& verdict);

}  // namespace faultline::reports
