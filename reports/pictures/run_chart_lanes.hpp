// The lanes at the top of a RunChart, with the roles of the nodes and the faults that hit them.
#pragma once

#include <span>

#include "chart_canvas.hpp"
#include "run_chart.hpp"

namespace faultline::reports {

// The part of the picture's width that the time axis takes. The names of the rows stand to the left of it.
struct ChartPlot {
  double left = 0, right = 0;

  [[nodiscard]] double x(double share) const { return left + share * (right - left); }
};

// Returns where the lanes end. Names that do not fit beside their lanes stand above them.
double draw_chart_lanes(ChartCanvas& canvas, const ChartPlot& plot, std::span<const RunChart::Lane> lanes, double top);

}  // namespace faultline::reports
