// The list of properties (properties.hpp) of a run, hunt or campaign, and how each report format shows it.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include <faultline/report.hpp>

#include "reports/campaign_report.hpp"
#include "reports/text/junit_file.hpp"

namespace faultline::reports {

// The whole list of a live run whose history was checked, or of a file with a program's properties. It is empty for
// any other input.
std::vector<Property> run_properties(const ReportInput& input, const std::vector<Finding>& found);
// The properties that make a result without findings unknown, of any input. It does not read the operations.
std::vector<Property> undecided_properties(const ReportInput& input);

// The first property with that id, which is added if the list has none.
Property& property_in(std::vector<Property>& list, std::string_view id);
// A machine lacks several faults for one reason, which is told once.
void add_gaps(std::vector<Property>& list, const std::vector<TestGoal>& goals);
// A write that the checker has proved lost is also an anomaly of the history.
void add_finding(std::vector<Property>& list, const Finding& finding, const std::string& text);
// Stored lists also have the rows that only a gap or a finding had added.
void drop_empty_rows(std::vector<Property>& list);

inline constexpr std::string_view not_tested_label = "not tested: ", excused_label = "not a finding: ";

struct PropertyMark {
  std::string_view glyph, tone;
};
PropertyMark mark_of(const Property& property);
// A word or two for what it tests: "failover". It is escaped.
std::string subject_of(const Property& property);
// What stands beside its claim, line by line: the findings, the evidence, what was not tested, and what was excused.
std::vector<std::string> property_details(const Property& property);

std::string properties_for_terminal(const std::vector<Property>& properties);
std::string properties_for_markdown(const std::vector<Property>& properties);
// One <property> element for each. A test case would make a property that is not offered look like a skipped test.
JunitProperties properties_for_junit(const std::vector<Property>& properties);
nlohmann::ordered_json properties_for_json(const std::vector<Property>& properties);

}  // namespace faultline::reports
