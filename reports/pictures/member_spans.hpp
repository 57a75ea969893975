// What each member of a running cluster was over time, for its lane in a RunChart.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "chart_axis.hpp"
#include "run_chart.hpp"

namespace faultline::reports {

// Its roles and releases, and when it did not serve. It is empty for a history without notes on members.
std::map<std::string, std::vector<RunChart::Span>> spans_by_member(const History& history, const ChartAxis& axis);

}  // namespace faultline::reports
