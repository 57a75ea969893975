// The evidence of an `mvcc` anomaly: the revision log beside what the client observed, and the operations that prove
// it.
#include <fmt/format.h>

#include "checker/explain.hpp"
#include "facts.hpp"
#include "html/html_parts.hpp"
#include "pictures/timeline_svg.hpp"
#include "words.hpp"

namespace faultline::reports {
namespace {

void write_revision_log(HtmlWriter& html, const RevisionView& view) {
  html.open("div", {{"class", "table"}}).open("table", {{"class", "revisions"}});
  html.column_heads({"revision", "The log has", outside(view.observer)});
  std::int64_t previous = 0;
  for (const RevisionView::Row& row : view.rows) {
    if (previous != 0 && row.revision > previous + 1) {
      html.open("tr").element("td", {}, "⋮");
      html.element("td", {{"colspan", "2"}},
                   counted(static_cast<std::uint64_t>(row.revision - previous - 1), "revision"));
      html.close("tr");
    }
    previous = row.revision;
    html.open("tr", {{"class", row.is_wrong ? "wrong" : ""}}).element("td", {}, fmt::format("{}", row.revision));
    html.value_element("td", {{"class", "mono"}}, outside(row.logged)).open("td", {{"class", "mono"}});
    if (row.is_wrong) html.element("span", {{"class", "disc x"}}, "✗").text(" ");
    html.value(outside(row.observed)).close("td").close("tr");
  }
  html.close("tbody").close("table").close("div");
}

}  // namespace

void write_revisions(HtmlWriter& html, const History& history, const Anomaly& anomaly, const RevisionView& view,
                     const std::string& id, std::string_view heading_tag) {
  constexpr std::size_t most_drawn = 40;
  html.open("div", {{"class", "evidence"}}).open("section", {{"aria-labelledby", id + "-log"}});
  html.element(heading_tag, {{"id", id + "-log"}}, "Revision log");
  write_revision_log(html, view);
  html.close("section").open("section", {{"aria-labelledby", id + "-picture"}});
  html.open(heading_tag, {{"id", id + "-picture"}});
  html.text(anomaly.one_minimal ? "Minimal counterexample " : "Reduced counterexample ");
  html.element("span", {{"class", "more"}}, "· " + minimality(anomaly)).close(heading_tag);
  if (anomaly.core.size() <= most_drawn) {
    const std::string narrow = id + "-narrow";
    html.open("figure", {{"class", "picture"}, {"tabindex", "0"}});
    draw_timeline(html, history, anomaly, {.width = 368, .id = narrow, .class_name = "fitted"});
    html.close("figure").open("ul", {{"class", "core"}});
    // Without the watches that do not matter. Its first operation is `begin`.
    const History minimal = minimal_history(history, anomaly);
    for (OperationIndex o = 1; o < minimal.operation_count(); ++o) {
      html.open("li").text(process_text(minimal, o) + " ");
      html.value_element("code", {}, operation_text(minimal, o)).close("li");
    }
    html.close("ul");
  }
  html.close("section").close("div").line_break();
}

}  // namespace faultline::reports
