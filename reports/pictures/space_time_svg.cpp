// The end of a story as a space-time diagram (Lamport 1978): a line for each node, and time downwards, by order and not to scale.
#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "run/faults.hpp"
#include "timeline_svg.hpp"
#include "words.hpp"

namespace faultline::reports {
namespace {

class SpaceTimeDrawing {
 public:
  SpaceTimeDrawing(HtmlWriter& html, const ReportInput& input, double width)
      : html_(html), history_(*input.history), picture_(input.space_time), width_(width) {
    for (const SpaceTime::Message& message : picture_.messages) ys_[message.sent] = ys_[message.arrived] = 9;
    for (const SpaceTime::Step& step : picture_.steps) ys_[step.time] += step_height;
    for (auto& [time, y] : ys_) bottom_ += std::exchange(y, bottom_ + std::min(y, step_height) / 2);
  }

  void draw(const Drawing& drawing) {
    html_.open("svg",
               {{"class", "timeline " + std::string(drawing.class_name)},
                {"viewBox", fmt::format("0 0 {} {}", width_, bottom_)},
                {"width", coordinate(width_)},
                {"role", "img"},
                {"aria-label", "Nodes, their messages, and the last steps of the failure trace beside the picture"}});
    draw_cuts();
    for (const std::string& node : picture_.nodes) {
      words("lane", x_of(node), 12, fitted(node, 8));
      path("axis", fmt::format("M{:.0f} {}V{}", x_of(node), top, bottom_));
    }
    for (const SpaceTime::Span& span : picture_.spans) draw_span(span);
    for (const SpaceTime::Message& message : picture_.messages) draw_arrow(message);
    double y = 0;
    for (const SpaceTime::Step& step : picture_.steps)
      draw_step(step, y = std::max(y_of(step.time), y + step_height - 4));
    html_.close("svg").line_break();
  }

 private:
  static constexpr double top = 18, left = 74, step_height = 24;

  [[nodiscard]] double column() const { return (width_ - left) / static_cast<double>(picture_.nodes.size()); }
  [[nodiscard]] double x_of(const std::string& node) const {
    const auto found = std::ranges::find(picture_.nodes, node);
    return found == picture_.nodes.end()
               ? left - 10
               : left + column() * (static_cast<double>(found - picture_.nodes.begin()) + 0.5);
  }
  [[nodiscard]] double y_of(Instant time) const {
    const auto next = ys_.lower_bound(time);
    return next == ys_.end()     ? bottom_
           : next->first == time ? next->second
           : next == ys_.begin() ? top
                                 : next->second - 4;
  }

  void path(const char* kind, std::string outline) {
    html_.empty("path", {{"class", kind}, {"d", std::move(outline)}});
  }
  void words(const char* kind, double x, double y, std::string_view text, const char* anchor = "middle") {
    html_.element("text", {{"class", kind}, {"x", coordinate(x)}, {"y", coordinate(y)}, {"text-anchor", anchor}}, text);
  }
  void bar(const char* kind, double x, double width, double from, double to) {
    html_.empty("rect", {{"class", kind},
                         {"x", coordinate(x - width / 2)},
                         {"y", coordinate(from)},
                         {"width", coordinate(width)},
                         {"height", coordinate(to - from)},
                         {"rx", "5"}});
  }
  // Unless it would cover another.
  void label(double x, double y, const std::string& text) {
    const double half = 3.4 * static_cast<double>(columns(text));
    x = std::min(x, width_ - half);
    const auto covers = [&](const auto& other) {
      return std::abs(other[0] - x) < other[2] + half && std::abs(other[1] - y) < 11;
    };
    if (std::ranges::any_of(labels_, covers)) return;
    labels_.push_back({x, y, half});
    words("label tick", x, y, text);
  }

  void draw_cuts() {
    for (const FaultBand& band : fault_bands(history_)) {
      const double from = y_of(history_.time(band.from)), to = band.to == none ? bottom_ : y_of(history_.time(band.to));
      if (band.kind != FaultKind::partition || to <= from) continue;
      for (const std::string& node : band.affected) bar("stripe", x_of(node), column() * 0.6, from, to);
    }
  }

  void draw_span(const SpaceTime::Span& span) {
    const double x = x_of(span.node), from = y_of(span.from), to = y_of(span.to);
    if (to <= from) return;
    html_.open("g", {{"class", span.state == "down"     ? "fail"
                               : span.state == "paused" ? "open"
                                                        : "ok"}})
        .element("title", {}, outside(span.state));
    if (span.state == "down") bar("cut", x, 10, from, to);
    bar("shape", x, 10, from, to);
    html_.close("g");
    const std::string state = fitted(span.state, 12);
    label(x + 13 + 3.4 * static_cast<double>(columns(state)), std::min(from + 14, bottom_), state);
  }

  void draw_arrow(const SpaceTime::Message& message) {
    const double x = x_of(message.from), y = y_of(message.sent), dx = x_of(message.to) - x,
                 dy = y_of(message.arrived) - y;
    const double length = std::max(1.0, std::hypot(dx, dy)), reach = 1 - (message.is_lost ? 22 : 8) / length,
                 ux = dx / length, uy = dy / length;
    const std::string end = message.is_lost ? "m-4 -4l8 8m0 -8l-8 8"
                                            : fmt::format("m{:.1f} {:.1f}l{:.1f} {:.1f}m0 0l{:.1f} {:.1f}",
                                                          3 * uy - 7 * ux, -3 * ux - 7 * uy, 7 * ux - 3 * uy,
                                                          3 * ux + 7 * uy, -3 * uy - 7 * ux, 3 * ux - 7 * uy);
    html_.open("g").element("title", {}, outside(message.text) + (message.is_lost ? ", lost" : ""));
    path(message.is_lost ? "gap" : "axis",
         fmt::format("M{:.1f} {:.1f}l{:.1f} {:.1f}{}", x, y, dx * reach, dy * reach, end));
    html_.close("g");
    const double share = column() / 2 / std::max(column(), std::abs(dx));
    label(x + dx * share, y + dy * share - 3, fitted(message.text.substr(0, message.text.find(' ')), 20));
  }

  void draw_step(const SpaceTime::Step& step, double y) {
    words("tick", 0, y + 4, to_text(step.time.time_since_epoch()), "start");
    html_.open("g", {{"class", step.is_violation ? "bad" : ""}});
    bar("mark", x_of(step.node), 18, y - 8, y + 8);
    words("number", x_of(step.node), y + 4, std::to_string(step.number));
    html_.close("g");
  }

  HtmlWriter& html_;
  const History& history_;
  const SpaceTime& picture_;
  const double width_;
  std::map<Instant, double> ys_;
  double bottom_ = top + 16;
  std::vector<std::array<double, 3>> labels_;  // x, y, half the width
};

}  // namespace

void draw_space_time(HtmlWriter& html, const ReportInput& input, const Drawing& drawing) {
  SpaceTimeDrawing(html, input, drawing.width).draw(drawing);
}

}  // namespace faultline::reports
