// RunChart: a run over time, ready to be drawn at any width: who led, what hit the nodes, how far their clocks were off,
// how many operations succeeded and how long they took.
//
// A position is a share of the time axis, from 0 to 1. A history without times is laid out in the order of its events.
// Texts are escaped. Its size does not grow with the number of operations.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <faultline/report.hpp>

#include "html/html_writer.hpp"
#include "reports/conclusion.hpp"
#include "run/run_account.hpp"

namespace faultline::reports {

struct RunChart {
  struct Span {
    // A later look is drawn over an earlier one. A `side_fault` leaves its node running, so it must not hide a role.
    enum class Look : std::uint8_t { member, leader, removed, not_serving, fault, side_fault };

    double from = 0, to = 0;
    Look look = Look::member;
    std::vector<std::string> labels = {};  // the first that fits is drawn
    std::string tooltip = {};
  };
  struct Lane {
    std::string name;
    std::vector<Span> spans = {};
    bool is_node = true;
  };
  struct SkewPoint {
    double at = 0, seconds = 0;
    bool operator==(const SkewPoint&) const = default;
  };
  // A time in which one clock was ahead, or behind.
  struct Skew {
    std::string node;        // as the history spells it
    std::string label = {};  // "n1 -40 s"
    std::vector<SkewPoint> points;
    SkewPoint peak = {};
  };
  struct Gap {
    double from = 0, to = 0;
    bool of_reads = false;
    std::string length;  // "1.7 s"
    std::string tooltip;
  };
  struct Dot {
    double at = 0, seconds = 0;
    Outcome outcome = Outcome::ok;
  };

  // Each width draws a number of columns that divides it.
  static constexpr std::size_t bins = 720;

  bool has_times = false;
  double first_second = 0, seconds = 0;  // where the axis begins, and its length
  std::vector<Lane> lanes;
  std::size_t nodes_left_out = 0;
  std::string fault_noun = "fault";      // or "command", where the user did all of it
  std::vector<Skew> skews;               // the largest first
  std::vector<std::uint32_t> successes;  // in each bin; empty if the history has no operations
  std::vector<Gap> outages;              // the longest first
  std::vector<Dot> latencies;            // of dots that would lie on each other, only one
  // From the end of the workload to the final reads, if that is long enough to look like an outage.
  std::optional<std::pair<double, double>> idle;
  std::optional<double> finding;  // when the leading finding happened
};

// The outages that a page tells of, the longest first. Reads and writes that stop together count as one, that of the writes.
std::vector<const Outage*> distinct_outages(const RunAccount& account);

// There is none if it would show nothing but a few operations.
std::optional<RunChart> run_chart(const Conclusion& conclusion, const RunAccount& account);

// A figure with its legend. It needs run_chart_style().
void draw_run_chart(HtmlWriter& html, const RunChart& chart);
std::string run_chart_style();

}  // namespace faultline::reports
