// Draws a RunChart for a laptop, a tablet and a phone. The style sheet shows the one that fits its container.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <numeric>
#include <ranges>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "chart_canvas.hpp"
#include "run_chart.hpp"
#include "run_chart_lanes.hpp"
#include "words.hpp"

namespace faultline::reports {
namespace {

constexpr const char* run_chart_css = R"css(
.run-chart{container-type:inline-size}
.run-chart svg{overflow:visible}
.run-chart>svg{display:none}
.run-chart>.for-phone{display:block}
@container (min-width:600px){.run-chart>.for-phone{display:none}.run-chart>.for-tablet{display:block}}
@container (min-width:1120px){.run-chart>.for-tablet{display:none}.run-chart>.for-laptop{display:block}}
.run-chart text{font:12px system-ui,-apple-system,"Segoe UI",Roboto,"Helvetica Neue",Arial,sans-serif;fill:var(--text);
pointer-events:none;unicode-bidi:isolate}
.run-chart :is(rect,path){vector-effect:non-scaling-stroke;stroke:none;fill:none}
.run-chart g rect{rx:3px}
.run-chart .quiet{fill:var(--soft)}
.run-chart .faulty{fill:var(--fault-tint)}
.run-chart .grid{stroke:var(--line)}
.run-chart .track{fill:var(--ok-fill)}
.run-chart .member{fill:var(--ok-fill);stroke:var(--page)}
.run-chart .leader{fill:var(--disc)}
.run-chart .on-leader{fill:var(--disc-text)}
.run-chart .hit{fill:var(--fault-fill);stroke:var(--fault)}
.run-chart .on-hit{fill:var(--fault)}
.run-chart .not-serving{fill:var(--open-fill);stroke:var(--open);stroke-dasharray:3 2}
.run-chart .removed{fill:var(--page);stroke:var(--cut)}
.run-chart .skew{stroke:var(--fault);stroke-width:2;stroke-linejoin:round}
.run-chart .successes{fill:var(--bar)}
.run-chart .idle{fill:var(--faint)}
.run-chart .outage{fill:var(--amber)}
.run-chart .on-outage{fill:var(--open)}
.run-chart .dots-ok{stroke:var(--bar);stroke-width:2;stroke-linecap:round;opacity:.7}
.run-chart .dots-failed{stroke:var(--fail);stroke-width:3.5;stroke-linecap:square;opacity:.75}
.run-chart .dots-unknown{stroke:var(--amber);stroke-width:5.5;stroke-linecap:round}
.run-chart .moment{stroke:var(--bad);stroke-width:1.5}
.run-chart .on-moment{fill:var(--bad)}
.run-chart .legend{margin-top:6px}
.run-chart i{display:inline-block;width:14px;height:10px;border-radius:2px;margin-right:5px;vertical-align:middle}
.run-chart i.leader{background:var(--disc)}
.run-chart i.hit{background:var(--fault-fill);border:1px solid var(--fault)}
.run-chart i.not-serving{background:var(--open-fill);border:1px dashed var(--open)}
.run-chart i.idle{background:var(--faint)}
.run-chart i.outage{background:var(--amber);height:4px;border-radius:0}
.run-chart i.dots-ok{background:var(--bar);width:3px;height:3px;opacity:1}
.run-chart i.dots-failed{background:var(--fail);width:5px;height:5px;border-radius:0}
.run-chart i.dots-unknown{background:var(--amber);width:7px;height:7px;border-radius:50%}
@media (forced-colors:active){.run-chart svg,.run-chart i{forced-color-adjust:none}}
)css";

constexpr std::size_t most_outage_labels = 8;

struct ChartSize {
  const char* name;
  double width;  // the least at which the style sheet shows it
  double margin;
  std::size_t columns;
  bool has_titles_above;
};
constexpr std::array<ChartSize, 3> chart_sizes{
    {{"for-laptop", 1120, 108, 120, false}, {"for-tablet", 600, 104, 72, false}, {"for-phone", 326, 55, 40, true}}};

struct DotStyle {
  Outcome outcome;
  const char *look, *meaning;
};
constexpr std::array<DotStyle, 3> dot_styles{{{Outcome::ok, "dots-ok", "succeeded"},
                                              {Outcome::fail, "dots-failed", "failed"},
                                              {Outcome::info, "dots-unknown", "outcome unknown"}}};

struct AxisUnit {
  double seconds;
  const char* name;
};

// "250 ms", "15 s", "10 min": in the unit that suits the distance between two ticks.
std::string tick_text(double seconds, double step) {
  constexpr std::array<AxisUnit, 6> units{
      {{3600, "h"}, {60, "min"}, {1, "s"}, {1e-3, "ms"}, {1e-6, "us"}, {1e-9, "ns"}}};
  const auto suits = [&](const AxisUnit& unit) { return step >= unit.seconds * (unit.seconds > 1 ? 0.999 : 0.199); };
  const AxisUnit& unit = *std::find_if(units.begin(), units.end() - 1, suits);
  return fmt::format("{:.10g} {}", seconds / unit.seconds, unit.name);
}

double tick_step(double least) {
  constexpr std::array<double, 9> clock_steps{15, 30, 60, 120, 300, 600, 900, 1800, 3600};
  if (least > 10 && least <= clock_steps.back()) return *std::ranges::lower_bound(clock_steps, least);
  const double unit = least > clock_steps.back() ? clock_steps.back() : 1;
  const double decade = unit * std::pow(10.0, std::floor(std::log10(least / unit)));
  for (const double factor : {1.0, 2.0, 5.0}) {
    if (factor * decade >= least) return factor * decade;
  }
  return 10 * decade;
}

// The largest number of the form 1, 2 or 5 times a power of ten that is at most `most`.
double round_number_below(double most) {
  const double decade = std::pow(10.0, std::floor(std::log10(most)));
  if (most >= 5 * decade) return 5 * decade;
  return most >= 2 * decade ? 2 * decade : decade;
}

std::string rate_text(double rate) {
  if (rate >= 1e6) return fmt::format("{:g}M", rate / 1e6);
  return rate >= 1e3 ? fmt::format("{:g}k", rate / 1e3) : fmt::format("{:g}", rate);
}

// A short burst, such as the final reads, does not set the scale: it would flatten all other columns.
double highest_usual_column(std::vector<double> counts) {
  constexpr double burst = 3;
  std::erase(counts, 0.0);
  if (counts.empty()) return 0;
  std::ranges::sort(counts);
  return std::ranges::upper_bound(counts, burst * counts[counts.size() * 9 / 10])[-1];
}

bool is_fault_span(const RunChart::Span& span) { return span.look >= RunChart::Span::Look::fault; }

// Long names of nodes may take a fifth of the width.
double margin_for(const RunChart& chart, const ChartSize& size) {
  double margin = size.margin;
  for (const RunChart::Lane& lane : chart.lanes) margin = std::max(margin, label_width(lane.name) + 8);
  return margin <= size.width / 5 ? margin : size.margin;
}

class RunChartPainter {
 public:
  RunChartPainter(const RunChart& chart, const ChartSize& size)
      : chart_(chart), size_(size), plot_{margin_for(chart, size), size.width - 1}, canvas_(size.width) {}

  void draw(HtmlWriter& html) && {
    const double top = chart_.finding ? 20 : 2;
    label_finding();
    y_ = draw_chart_lanes(canvas_, plot_, chart_.lanes, top + 4);
    if (!chart_.skews.empty()) draw_skews();
    if (!chart_.successes.empty()) draw_successes();
    if (!chart_.latencies.empty()) draw_latencies();
    if (chart_.finding) canvas_.path("moment", fmt::format("M{} {}V{}", at(*chart_.finding), top - 3, y_));
    chart_.has_times ? draw_time_axis() : draw_order_axis();
    ChartCanvas background(size_.width);
    background.path("faulty", faulty_times(top));
    std::move(canvas_).write_to(html,
                                {.class_name = size_.name,
                                 .id = fmt::format("chart-{}", size_.name),
                                 .title = "The run over time. The tables of this page have its figures.",
                                 .height = y_ + 22},
                                std::move(background));
  }

 private:
  using Anchor = ChartCanvas::Anchor;

  [[nodiscard]] std::string at(double share) const { return coordinate(plot_.x(share)); }

  // Returns the top of the row, and moves on to its bottom.
  double begin_row(const std::string& title, const std::string& unit, double height) {
    constexpr double line = 16;
    if (size_.has_titles_above) {
      canvas_.try_label({unit.empty() ? title : title + " " + unit, 0, y_ + 10});
      y_ += line + 4;
    } else {
      canvas_.try_label({title, 0, y_ + height / 2});
      canvas_.try_label({unit, 0, y_ + height / 2 + line, "quiet"});
    }
    return std::exchange(y_, y_ + height);
  }

  void draw_level(const std::string& text, double y) {
    canvas_.path("grid", fmt::format("M{} {}H{}", at(0), coordinate(y), at(1)));
    canvas_.try_label({text, plot_.left - 5, y, "quiet", Anchor::end});
  }

  void label_finding() {
    if (!chart_.finding) return;
    for (const Anchor anchor : {Anchor::middle, Anchor::end}) {
      if (canvas_.try_label({"✗ finding", plot_.x(*chart_.finding), 8, "on-moment", anchor})) return;
    }
  }

  // Clocks are off by milliseconds or by days, so the height only ranks them, and the labels give the amounts.
  void draw_skews() {
    constexpr double height = 48, most = 18, least = 5;
    constexpr std::size_t many = 6;
    const double largest = std::abs(chart_.skews.front().peak.seconds);
    // Many skews leave no room for their labels.
    const std::string range =
        chart_.skews.size() > many ? "up to " + to_text(Duration(std::llround(largest * 1e9))) : "";
    const double zero = begin_row("clock skew", range, height) + height / 2;
    draw_level("", zero);
    std::string steps;
    for (const RunChart::Skew& skew : chart_.skews) {
      const double peak = std::abs(skew.peak.seconds);
      const double scale = (least + (most - least) * std::sqrt(peak / largest)) / peak;
      std::string previous;
      for (const RunChart::SkewPoint& point : skew.points) {
        const std::string place = fmt::format("{:.0f} {:.0f}", plot_.x(point.at), zero - point.seconds * scale);
        if (place != previous) steps += (previous.empty() ? "M" : "L") + place;
        previous = place;
      }
    }
    canvas_.path("skew", steps);
    for (const RunChart::Skew& skew : chart_.skews) label_skew(skew, zero);
  }

  // After it, before it, or across the zero line from it: wherever no other line runs.
  void label_skew(const RunChart::Skew& skew, double zero) {
    struct Place {
      double left;
      bool is_above;
    };
    const double width = label_width(skew.label), from = plot_.x(skew.points.front().at);
    const double to = plot_.x(skew.points.back().at);
    const bool is_ahead = skew.peak.seconds > 0;
    const double across = std::min(from, plot_.right - width);
    for (const Place place : {Place{to + 5, is_ahead}, Place{from - 5 - width, is_ahead}, Place{across, !is_ahead}}) {
      const auto crosses = [&](const RunChart::Skew& other) {
        return (other.peak.seconds > 0) == place.is_above && plot_.x(other.points.front().at) < place.left + width &&
               plot_.x(other.points.back().at) > place.left;
      };
      if (place.left < plot_.left || std::ranges::any_of(chart_.skews, crosses)) continue;
      if (canvas_.try_label({skew.label, place.left, zero + (place.is_above ? -11 : 11), "on-hit"})) return;
    }
  }

  [[nodiscard]] std::vector<double> successes_by_column() const {
    // With only a few operations in each column, the picture would show chance.
    constexpr std::size_t fewest_columns = 20, enough = 4;
    const std::size_t total = std::accumulate(chart_.successes.begin(), chart_.successes.end(), std::size_t{0});
    std::size_t count = std::clamp(total / enough, fewest_columns, size_.columns);
    while (RunChart::bins % count != 0) --count;
    std::vector<double> counts(count);
    for (std::size_t bin = 0; bin < RunChart::bins; ++bin)
      counts[bin * count / RunChart::bins] += chart_.successes[bin];
    return counts;
  }

  void draw_successes() {
    constexpr double tallest = 62;
    const double headroom = chart_.outages.empty() ? 8 : 18;
    begin_row("successes", chart_.has_times ? "a second" : "", headroom + tallest);
    const std::vector<double> counts = successes_by_column();
    const double highest = highest_usual_column(counts), column_count = static_cast<double>(counts.size());
    const double step = (plot_.right - plot_.left) / column_count;
    draw_level("", y_);
    if (chart_.has_times && highest > 0) {
      const double top_rate = highest * column_count / chart_.seconds, rate = round_number_below(top_rate);
      draw_level(rate_text(rate), y_ - tallest * rate / top_rate);
    }
    if (chart_.idle) draw_idle_time(chart_.idle->first, chart_.idle->second, y_ - tallest);
    std::vector<double> heights(counts.size());
    std::string steps;
    for (std::size_t column = 0; column < counts.size(); ++column) {
      if (counts[column] == 0) continue;
      heights[column] = std::clamp(tallest * counts[column] / highest, 1.0, tallest + 4);
      steps += fmt::format("M{} {}v-{}h{}V{}z", at(static_cast<double>(column) / column_count), y_,
                           coordinate(heights[column]), coordinate(step - 0.8), y_);
    }
    canvas_.path("successes", steps);
    for (const RunChart::Gap& outage : chart_.outages) {
      const double from = plot_.x(outage.from);
      canvas_.box("outage", {from, y_ + 1, std::max(plot_.x(outage.to), from + 1), y_ + 5}, outage.tooltip);
    }
    for (const RunChart::Gap& outage : chart_.outages | std::views::take(most_outage_labels))
      label_outage(outage, heights, y_ - tallest - 11);
    y_ += 12;
  }

  void draw_idle_time(double from, double to, double top) {
    const double left = plot_.x(from), right = plot_.x(to);
    canvas_.box("idle", {left, top, right, y_}, "The workload has ended. No request is sent until the final reads.");
    for (const char* label : {"the workload has ended: no requests", "no requests"}) {
      const bool fits = label_width(label) <= right - left;
      if (fits && canvas_.try_label({label, (left + right) / 2, top + 12, "quiet", Anchor::middle})) return;
    }
  }

  // The length stands in the gap between the columns if it fits there, and otherwise above them. Where reads went on,
  // there is no gap, so the label says what stopped.
  void label_outage(const RunChart::Gap& outage, const std::vector<double>& heights, double above) {
    constexpr double lift = 22, low = 40, clearance = 9;
    const auto tallest_between = [&](double left, double right) {
      const auto column_at = [&](double x) {
        const double share = (x - plot_.left) / (plot_.right - plot_.left);
        return std::min(heights.size() - 1, static_cast<std::size_t>(share * static_cast<double>(heights.size())));
      };
      return std::ranges::max(std::span(heights).subspan(column_at(left), column_at(right) - column_at(left) + 1));
    };
    const double centre = plot_.x((outage.from + outage.to) / 2);
    const bool has_gap = tallest_between(centre, centre) == 0;
    const bool is_explained = outage.of_reads || (!has_gap && !size_.has_titles_above);
    const std::string subject = outage.of_reads ? "no reads for " : "no writes for ";
    const std::string text = is_explained ? subject + outage.length : outage.length;
    const double half = std::min(label_width(text), plot_.right - plot_.left) / 2;
    const double middle = std::max(std::min(centre, plot_.right - half), plot_.left + half);
    const double below = tallest_between(std::max(middle - half, plot_.left), middle + half);
    const double y = below < low ? y_ - std::max(lift, below + clearance) : above;
    canvas_.try_label({text, middle, y, "on-outage", Anchor::middle});
  }

  void draw_latencies() {
    constexpr double height = 104, inset = 8, cell = 2.5;
    const double top = begin_row("latency", "", height);
    const auto [fastest, slowest] = std::ranges::minmax(chart_.latencies, {}, &RunChart::Dot::seconds);
    const double low = std::floor(std::log10(fastest.seconds));
    const double high = std::max(std::log10(slowest.seconds), low + 1);
    const auto y_of = [&](double power) { return top + inset + (high - power) / (high - low) * (height - 2 * inset); };
    const int stride = high - low > 5 ? 2 : 1;
    for (int power = static_cast<int>(low); power <= high; power += stride)
      draw_level(tick_text(std::pow(10.0, power), std::min(std::pow(10.0, power), 1.0)), y_of(power));
    for (const DotStyle& style : dot_styles) {
      std::set<std::pair<long, long>> cells;
      std::string steps;
      for (const RunChart::Dot& dot : chart_.latencies) {
        if (dot.outcome != style.outcome) continue;
        const double x = plot_.x(dot.at), y = y_of(std::log10(dot.seconds));
        if (cells.emplace(std::lround(x / cell), std::lround(y / cell)).second)
          steps += fmt::format("M{:.0f} {:.0f}h0", x, y);
      }
      canvas_.path(style.look, steps);
    }
  }

  void draw_time_axis() {
    const double spacing = size_.has_titles_above ? 52 : 100;
    const double step = tick_step(chart_.seconds * spacing / (plot_.right - plot_.left));
    const double first = std::ceil(chart_.first_second / step);
    std::string steps;
    for (int tick = 0; tick * spacing <= plot_.right; ++tick) {
      const double seconds = (first + tick) * step, share = (seconds - chart_.first_second) / chart_.seconds;
      if (share > 1) break;
      steps += fmt::format("M{} {}v4", at(share), y_);
      for (const Anchor anchor : {Anchor::middle, Anchor::end}) {
        if (canvas_.try_label({tick_text(seconds, step), plot_.x(share), y_ + 13, "quiet", anchor})) break;
      }
    }
    canvas_.path("grid", steps);
  }

  void draw_order_axis() {
    canvas_.try_label({"events in order; the history has no times", plot_.right, y_ + 13, "quiet", Anchor::end});
  }

  // The faults shade all rows, so that the eye can follow each of them down to its effect.
  [[nodiscard]] std::string faulty_times(double top) const {
    std::vector<std::pair<double, double>> times;
    for (const RunChart::Lane& lane : chart_.lanes) {
      for (const RunChart::Span& span : lane.spans) {
        if (is_fault_span(span)) times.emplace_back(plot_.x(span.from), plot_.x(span.to));
      }
    }
    std::ranges::sort(times);
    std::size_t stripes = 0;
    std::string steps;
    for (std::size_t index = 0; index < times.size();) {
      auto [from, to] = times[index];
      for (; index < times.size() && times[index].first <= to + 1; ++index) to = std::max(to, times[index].second);
      steps += fmt::format("M{0} {1}H{2}V{3}H{0}z", coordinate(from), top, coordinate(to), y_);
      ++stripes;
    }
    // Many stripes would only be noise.
    constexpr double least_distance = 24;
    return static_cast<double>(stripes) * least_distance <= plot_.right - plot_.left ? steps : "";
  }

  const RunChart& chart_;
  const ChartSize& size_;
  ChartPlot plot_;
  ChartCanvas canvas_;
  double y_ = 0;  // the bottom of what has been drawn
};

bool has_span(const RunChart& chart, bool (*test)(const RunChart::Span&)) {
  return std::ranges::any_of(chart.lanes,
                             [&](const RunChart::Lane& lane) { return std::ranges::any_of(lane.spans, test); });
}

// It names only what the picture shows.
void write_chart_legend(HtmlWriter& html, const RunChart& chart) {
  using Span = RunChart::Span;
  const auto entry = [&html](const char* look, std::string_view meaning) {
    html.open("span").element("i", {{"class", look}}, "").text(meaning).close("span").line_break();
  };
  html.open("figcaption", {{"class", "legend"}});
  if (has_span(chart, [](const Span& span) { return span.look == Span::Look::leader; })) entry("leader", "leader");
  if (has_span(chart, is_fault_span)) entry("hit", chart.fault_noun);
  if (has_span(chart, [](const Span& span) { return span.look == Span::Look::not_serving; }))
    entry("not-serving", "the member did not serve requests");
  if (chart.idle && !chart.successes.empty()) entry("idle", "no requests were sent");
  if (!chart.outages.empty())
    entry("outage", chart.outages.size() > most_outage_labels ? "outage; the longest is labelled" : "outage");
  for (const DotStyle& style : dot_styles) {
    if (std::ranges::count(chart.latencies, style.outcome, &RunChart::Dot::outcome) > 0)
      entry(style.look, style.meaning);
  }
  if (chart.nodes_left_out > 0)
    html.element("span", {}, counted(chart.nodes_left_out, "more node is", "more nodes are") + " not drawn");
  html.close("figcaption");
}

}  // namespace

void draw_run_chart(HtmlWriter& html, const RunChart& chart) {
  html.open("figure", {{"class", "run-chart"}});
  for (const ChartSize& size : chart_sizes) RunChartPainter(chart, size).draw(html);
  write_chart_legend(html, chart);
  html.close("figure").line_break();
}

std::string run_chart_style() { return run_chart_css; }

}  // namespace faultline::reports
