// The evidence against an isolation level: its transactions at their true times, the edges between them, and the table of all levels.
#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "history/difference.hpp"
#include "html/html_parts.hpp"
#include "isolation.hpp"
#include "words.hpp"

namespace faultline::reports {
namespace {

constexpr std::size_t most_transactions = 48;

// One row for each transaction. Edges that lead down run left of the times, those that lead up right of them: a cycle looks like one.
class CyclePicture {
 public:
  CyclePicture(HtmlWriter& html, const History& history, const Anomaly& anomaly, double width)
      : html_(html),
        history_(history),
        anomaly_(anomaly),
        width_(width),
        gutter_(width < 500 ? 62 : 110),
        keys_(long_keys_of(history, anomaly.core)) {
    if (!anomaly.cycles.empty()) edges_ = anomaly.cycles.front();
    const auto add = [&](OperationIndex txn) {
      if (txn != none && rows_.size() < most_transactions && std::ranges::count(rows_, txn) == 0) rows_.push_back(txn);
    };
    for (const ToldDependency& told : edges_) add(told.edge.from);
    std::ranges::for_each(anomaly.core, add);
    std::ranges::sort(rows_);
    std::vector<EventIndex> events;
    for (const OperationIndex txn : rows_) events.insert(events.end(), {history.invoked(txn), end_of(txn)});
    is_timed_ = std::ranges::none_of(events, [&](EventIndex event) { return history.time(event) == no_time; });
    const auto span = std::ranges::minmax(events, {}, [&](EventIndex event) { return moment(event); });
    first_ = span.min;
    last_ = span.max;
  }

  void draw(std::string_view class_name) {
    const double bottom = row_height * static_cast<double>(rows_.size()) + 4;
    html_.open("svg", {{"class", "timeline " + std::string(class_name)},
                       {"viewBox", fmt::format("0 0 {} {}", width_, bottom + 20)},
                       {"width", coordinate(width_)},
                       {"role", "img"},
                       {"aria-label", spoken(anomaly_.sentence)}});
    for (const OperationIndex txn : rows_) draw_row(txn);
    draw_edges();
    path("axis", fmt::format("M{} {}H{}", gutter_, bottom, width_ - gutter_));
    const std::int64_t began = history_.time(first_).time_since_epoch().count(),
                       ended = history_.time(last_).time_since_epoch().count();
    text("tick", gutter_, bottom + 15, is_timed_ ? to_text(Duration(began)) : event_text(history_, first_));
    text("tick", width_ - gutter_, bottom + 15,
         is_timed_ ? to_text(elapsed(began, ended)) + " later" : event_text(history_, last_), "end");
    html_.close("svg");
  }

 private:
  static constexpr double row_height = 62, character = 7.3;

  EventIndex end_of(OperationIndex txn) const {
    return history_.completed(txn) == none ? history_.invoked(txn) : history_.completed(txn);
  }
  double moment(EventIndex event) const {
    return is_timed_ ? static_cast<double>(history_.time(event).time_since_epoch().count()) : event;
  }
  double x_of(EventIndex event) const {
    return gutter_ +
           (width_ - 2 * gutter_) * (moment(event) - moment(first_)) / std::max(1.0, moment(last_) - moment(first_));
  }
  double y_of(OperationIndex txn) const {
    return row_height * static_cast<double>(std::ranges::find(rows_, txn) - rows_.begin()) + 46;
  }

  void path(const char* class_name, std::string outline) {
    html_.empty("path", {{"class", class_name}, {"fill", "none"}, {"d", std::move(outline)}});
  }
  void text(const char* class_name, double x, double y, std::string_view words, const char* anchor = "start") {
    html_.element("text", {{"class", class_name}, {"x", coordinate(x)}, {"y", coordinate(y)}, {"text-anchor", anchor}},
                  words);
  }

  void draw_row(OperationIndex txn) {
    const Operation operation = history_.operation(txn);
    const double y = y_of(txn), left = x_of(operation.invoked),
                 right = operation.is_open() ? width_ - gutter_ : x_of(operation.completed);
    const auto room = static_cast<std::size_t>((width_ - 2 * gutter_) / character);
    const std::string node = node_text(history_, txn),
                      steps = steps_text(operation.is_ok() ? operation.output : operation.input,
                                         first_difference(history_, anomaly_.core), keys_);
    const char* fate = operation.is_ok() ? "" : operation.is_open() ? " · outcome unknown" : " · failed";
    html_
        .open("g", {{"class", txn == anomaly_.culprit ? "bad"
                              : operation.is_ok()     ? "ok"
                              : operation.is_open()   ? "open"
                                                      : "fail"},
                    {"data-op", std::to_string(txn)}})
        .element("title", {}, spoken(steps));
    text("tick", gutter_, y - 29,
         fitted(fmt::format("T{} · {}{}{}", txn, process_text(history_, txn), node.empty() ? "" : " on " + node, fate),
                room));
    text("label", gutter_, y - 14, fitted(steps, room));
    path("tail", fmt::format("M{} {}H{}", gutter_, y, width_ - gutter_));
    html_
        .empty("rect", {{"class", "shape"},
                        {"x", coordinate(left)},
                        {"y", coordinate(y - 6)},
                        {"width", coordinate(std::max(3.0, right - left))},
                        {"height", "12"},
                        {"rx", "3"}})
        .close("g");
  }

  // Of a cycle that is too long to draw, one arrow stands for the rest, so that the picture is a cycle too.
  void draw_edges() {
    for (std::size_t i = 0; i < edges_.size(); ++i) {
      const Dependency& edge = edges_[i].edge;
      // What is known and was not read is drawn to the reader.
      const OperationIndex target = edge.to == none ? edge.via : edge.to;
      if (!std::ranges::contains(rows_, edge.from)) continue;
      if (std::ranges::contains(rows_, target)) {
        draw_arrow(edge.from, target, fmt::format("{} {}", i + 1, name_of(edge.kind)));
      } else if (edges_.size() > most_transactions) {
        return draw_arrow(edge.from, edges_.front().edge.from, fmt::format("{} more", edges_.size() - i));
      }
    }
  }

  static std::string_view name_of(Dependency::Kind kind) {
    if (kind == Dependency::real_time) return "time";
    return kind == Dependency::session ? "then" : to_string(kind);
  }

  void draw_arrow(OperationIndex source, OperationIndex target, const std::string& label) {
    const double out = y_of(source) < y_of(target) ? -1 : 1, from = y_of(source) - 4 * out, to = y_of(target) + 4 * out;
    const double x = (out < 0 ? gutter_ : width_ - gutter_) + 5 * out,
                 bend = x + out * gutter_ * std::min(0.8, 0.3 + std::abs(to - from) / row_height / 8);
    path("gap", fmt::format("M{0:.0f} {1}C{2:.0f} {1} {2:.0f} {3} {0:.0f} {3}m{4} -4l{5} 4l{4} 4", x, from, bend, to,
                            7 * out, -7 * out));
    text("gap-label", x + out * std::max(26.0, 0.75 * std::abs(bend - x)), free_height(out, (from + to) / 2 + 4), label,
         "middle");
  }

  // Two edges on one side may have the same middle, as in a long fork.
  double free_height(double side, double wanted) {
    constexpr double line = 16;
    const auto is_taken = [&](const auto& other) {
      return other.first == side && std::abs(other.second - wanted) < line;
    };
    while (std::ranges::any_of(labels_, is_taken)) wanted += line;
    labels_.emplace_back(side, wanted);
    return wanted;
  }

  HtmlWriter& html_;
  const History& history_;
  const Anomaly& anomaly_;
  const double width_, gutter_;
  const LongTexts keys_;
  std::vector<std::pair<double, double>> labels_;  // of the edges: the side, and the height
  std::span<const ToldDependency> edges_;
  std::vector<OperationIndex> rows_;
  EventIndex first_ = 0, last_ = 0;
  bool is_timed_ = false;
};

void write_edges(HtmlWriter& html, std::span<const ToldDependency> cycle) {
  html.open("div", {{"class", "table"}}).open("table").column_heads({"order", "because"}, /*is_numbered=*/true);
  for (std::size_t i = 0; i < std::min(cycle.size(), most_transactions); ++i) {
    const Dependency& edge = cycle[i].edge;
    html.open("tr")
        .open("td", {{"class", "n"}})
        .element("span", {{"class", "disc"}}, std::to_string(i + 1))
        .close("td");
    html.element("td", {{"class", "mono word"}},
                 fmt::format("T{} → T{}", edge.from, edge.to == none ? edge.via : edge.to));
    html.value_element("td", {}, spoken(cycle[i].why)).close("tr");
  }
  html.close("tbody").close("table").close("div");
}

}  // namespace

void write_transactions(HtmlWriter& html, const History& history, const Anomaly& anomaly, std::string_view heading) {
  html.open("div", {{"class", "evidence"}}).open("section");
  html.element(
      heading, {},
      counted(anomaly.core.size(), "transaction is", "transactions are") + " enough to break " + anomaly.level);
  html.open("figure", {{"class", "picture"}, {"tabindex", "0"}});
  CyclePicture(html, history, anomaly, 752).draw("wide");
  CyclePicture(html, history, anomaly, 368).draw("narrow");
  html.close("figure").close("section").open("section");
  for (const auto& cycle : anomaly.cycles) {
    html.element(heading, {},
                 &cycle == &anomaly.cycles.front() ? "Why no order is possible" : "With another order of the writes");
    write_edges(html, cycle);
  }
  html.element("p", {{"class", "legend"}},
               fmt::format("{}: {}.", anomaly.level, find_level(anomaly.level)->definition));
  html.close("section").close("div").line_break();
}

void write_levels(HtmlWriter& html, const Isolation& isolation) {
  html.open("section").element("h2", {}, "Isolation levels").open("div", {{"class", "table"}}).open("table");
  html.column_heads({"level", "this history", "means"});
  for (const auto& [level, state, anomaly] : level_rows(isolation)) {
    html.open("tr").element("th", {{"scope", "row"}},
                            std::string(level->name) + (level->name == isolation.asked ? " (asked for)" : ""));
    html.open("td").element("span",
                            {{"class", state == "holds"    ? "word valid"
                                       : state == "broken" ? "word invalid"
                                                           : "word undecided"}},
                            state);
    html.text(" " + anomaly).close("td").element("td", {}, level->definition).close("tr");
  }
  html.close("tbody").close("table").close("div").close("section").line_break();
}

}  // namespace faultline::reports
