#include "run_chart_lanes.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace faultline::reports {
namespace {

using ChartSpan = RunChart::Span;
using ChartRow = std::vector<const ChartSpan*>;

struct SpanStyle {
  std::string_view box, label;
};

SpanStyle span_style(ChartSpan::Look look) {
  switch (look) {
    case ChartSpan::Look::member: return {"member", ""};
    case ChartSpan::Look::leader: return {"leader", "on-leader"};
    case ChartSpan::Look::removed: return {"removed", "quiet"};
    case ChartSpan::Look::not_serving: return {"not-serving", ""};
    case ChartSpan::Look::fault:
    case ChartSpan::Look::side_fault: return {"hit", "on-hit"};
  }
  FL_ASSERT(false && "unknown look");
}

// A fault that leaves its node running goes into a second row if it would hide something.
std::vector<ChartRow> rows_of_lane(const RunChart::Lane& lane) {
  ChartRow spans, first, second;
  for (const ChartSpan& span : lane.spans) spans.push_back(&span);
  std::ranges::stable_sort(spans, {}, &ChartSpan::look);
  for (const ChartSpan* span : spans) {
    const auto overlaps = [span](const ChartSpan* other) { return span->from < other->to && other->from <= span->to; };
    const bool would_hide = span->look == ChartSpan::Look::side_fault && std::ranges::any_of(first, overlaps);
    (would_hide ? second : first).push_back(span);
  }
  if (second.empty()) return {first};
  return {first, second};
}

// Only in a row with so few spans does each get a label, beside it if need be.
constexpr std::size_t few_spans = 12;
constexpr double least_labelled_height = 16;

double height_of_second_row(const ChartRow& row) { return row.size() <= few_spans ? least_labelled_height : 5; }

struct ChartStretch {
  double from = 0, to = 0;
};

// The widest part of the first span that none of the others covers.
ChartStretch widest_visible_part(std::span<const ChartSpan* const> spans) {
  const ChartSpan& span = *spans.front();
  std::vector<ChartStretch> covers{{span.to, span.to}};
  for (const ChartSpan* later : spans.subspan(1)) {
    if (later->from < span.to && later->to >= span.from) covers.push_back({later->from, later->to});
  }
  std::ranges::sort(covers, {}, &ChartStretch::from);
  ChartStretch widest{span.from, span.from};
  double free_from = span.from;
  for (const ChartStretch& cover : covers) {
    if (cover.from - free_from > widest.to - widest.from) widest = {free_from, cover.from};
    free_from = std::max(free_from, cover.to);
  }
  return widest;
}

class LanePainter {
 public:
  LanePainter(ChartCanvas& canvas, const ChartPlot& plot) : canvas_(canvas), plot_(plot) {}

  void draw_row(const ChartRow& row, double top, double bottom) {
    // In a long run most spans are slivers. Those get no tooltip, and one mark for each pixel.
    constexpr double sliver = 2;
    constexpr std::size_t most_tooltips = 200;
    std::map<std::string_view, std::set<long>> slivers;
    for (std::size_t index = 0; index < row.size(); ++index) {
      const ChartSpan& span = *row[index];
      const double left = std::min(plot_.x(span.from), plot_.right - sliver), right = plot_.x(span.to);
      if (right - left < sliver && row.size() > most_tooltips) {
        slivers[span_style(span.look).box].insert(std::lround(left));
        continue;
      }
      canvas_.box(span_style(span.look).box, {left, top, std::max(right, left + sliver), bottom}, span.tooltip);
      if (bottom - top >= least_labelled_height) label_first(std::span(row).subspan(index), (top + bottom) / 2);
    }
    for (const auto& [look, pixels] : slivers) {
      std::string steps;
      for (const long x : pixels) steps += fmt::format("M{} {}h1V{}h-1z", x, coordinate(top), coordinate(bottom));
      canvas_.path(look, steps);
    }
    if (row.size() <= few_spans) label_beside(row, (top + bottom) / 2);
  }

 private:
  static constexpr double padding = 5;

  // A fault is often too short for its text, which then stands beside it.
  void label_beside(const ChartRow& row, double middle) {
    for (const ChartSpan* span : row) {
      if (labelled_.contains(span) || span->look < ChartSpan::Look::fault) continue;
      double free_until = plot_.right;
      for (const ChartSpan* other : row) {
        if (other != span && other->to > span->to) free_until = std::min(free_until, plot_.x(other->from));
      }
      const double x = plot_.x(span->to) + padding;
      canvas_.try_label({label_start(span->labels.back(), free_until - x - padding), x, middle, "on-hit"});
    }
  }

  void label_first(std::span<const ChartSpan* const> spans, double middle) {
    const ChartSpan& span = *spans.front();
    if (span.labels.empty() || plot_.x(span.to) - plot_.x(span.from) < 4 * padding) return;
    const ChartStretch visible = widest_visible_part(spans);
    const double x = plot_.x(visible.from) + padding, room = plot_.x(visible.to) - x - 1;
    const auto fitting =
        std::ranges::find_if(span.labels, [room](const std::string& text) { return label_width(text) <= room; });
    const std::string text = fitting != span.labels.end() ? *fitting : label_start(span.labels.back(), room);
    if (canvas_.try_label({text, x, middle, span_style(span.look).label})) labelled_.insert(&span);
  }

  ChartCanvas& canvas_;
  ChartPlot plot_;
  std::set<const ChartSpan*> labelled_;
};

}  // namespace

double draw_chart_lanes(ChartCanvas& canvas, const ChartPlot& plot, std::span<const RunChart::Lane> lanes, double top) {
  constexpr double name_height = 16;
  const bool is_crowded = lanes.size() > 5;
  const double height = is_crowded ? 18 : 22, gap = is_crowded ? 5 : 8;
  const bool names_fit =
      std::ranges::all_of(lanes, [&](const RunChart::Lane& lane) { return label_width(lane.name) + 4 < plot.left; });
  LanePainter painter(canvas, plot);
  for (const RunChart::Lane& lane : lanes) {
    canvas.try_label({label_start(lane.name, plot.right), 0, top + (names_fit ? height : name_height) / 2});
    if (!names_fit) top += name_height;
    canvas.shapes().open("g", {{"data-lane", lane.name}});
    const auto is_member = [](const ChartSpan& span) { return span.look == ChartSpan::Look::member; };
    if (lane.is_node && std::ranges::none_of(lane.spans, is_member))
      canvas.box("track", {plot.left, top, plot.right, top + height});
    const std::vector<ChartRow> rows = rows_of_lane(lane);
    for (const ChartRow& row : rows) {
      const bool is_first = &row == &rows.front();
      const double row_height = is_first ? height : height_of_second_row(row);
      painter.draw_row(row, top, top + row_height);
      top += row_height + 1;
    }
    canvas.shapes().close("g").line_break();
    top += gap - 1;
  }
  return top;
}

}  // namespace faultline::reports
