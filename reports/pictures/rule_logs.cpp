// The logs of the nodes as in the figures of the Raft paper: a box for each entry, coloured by its term.
#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <set>
#include <span>

#include "rule_pictures.hpp"
#include "words.hpp"

namespace faultline::reports {
namespace {

constexpr std::size_t most_drawn_logs = 16;
constexpr std::int64_t most_drawn_entries = 10;
constexpr int term_colour_count = 6;

constexpr const char* raft_logs_css = R"css(
.raft-logs{width:auto;border-collapse:separate;border-spacing:0;font-size:13px;line-height:1.2}
.raft-logs tr>*{border:0;padding:0;text-align:center;vertical-align:middle;overflow-wrap:anywhere}
.raft-logs th[scope=row]{min-width:32px;max-width:8em;padding-right:6px;text-align:left;font-weight:700}
.raft-logs th[colspan]:not([colspan="1"]){text-align:left}
.raft-logs .entry{width:44px;padding:6px 1px 2px;border-bottom:4px hidden;vertical-align:top}
.raft-logs .committed{border-bottom:4px solid var(--disc)}
.raft-logs .entry>*{display:grid;place-items:center;min-height:34px;border:1px solid var(--cut)}
.raft-logs .entry>strong{border-color:var(--bad);outline:2px solid var(--bad);outline-offset:-2px}
.raft-logs .entry>.no-term{border-style:dashed;color:var(--soft)}
.raft-logs .log-remark{max-width:0;padding:3px 0 2px;text-align:left;color:var(--soft)}
)css";

// The part of the logs that is drawn.
struct DrawnLogs {
  std::span<const RuleViolation::Log> logs;
  std::int64_t first_index = 0;
  std::int64_t width = 5;  // in entries; the remarks need this much, however short the logs are
  std::set<std::int64_t> terms = {};
  bool has_unknown_term = false;
};

DrawnLogs drawn_logs(const RuleViolation& violation) {
  constexpr std::int64_t highest_start = std::numeric_limits<std::int64_t>::max() - most_drawn_entries;
  DrawnLogs drawn{.logs = std::span(violation.logs).first(std::min(violation.logs.size(), most_drawn_logs)),
                  .first_index = std::min(violation.first_index, highest_start)};
  for (const RuleViolation::Log& log : drawn.logs) {
    const auto length = std::min<std::int64_t>(std::ssize(log.terms), most_drawn_entries);
    drawn.terms.insert(log.terms.begin(), log.terms.begin() + length);
    drawn.width = std::max(drawn.width, length);
  }
  drawn.has_unknown_term = drawn.terms.erase(0) > 0;
  return drawn;
}

// Long indexes stand only above every second or third box.
void draw_log_indexes(HtmlWriter& html, const DrawnLogs& drawn) {
  constexpr std::int64_t digits_in_a_line = 32;
  const std::int64_t digits = std::ssize(std::to_string(drawn.first_index + drawn.width - 1));
  const std::int64_t step = 1 + std::max(digits * drawn.width / digits_in_a_line, digits / 6);
  html.open("thead").open("tr").element("td", {}, "");
  for (std::int64_t column = 0; column + step <= drawn.width; column += step)
    html.element("th", {{"scope", "col"}, {"colspan", std::to_string(step)}},
                 std::to_string(drawn.first_index + column));
  html.close("tr").close("thead");
}

void draw_log_entry(HtmlWriter& html, const DrawnLogs& drawn, std::int64_t term, bool is_marked) {
  const std::string_view tag = is_marked ? "strong" : "span";
  if (term == 0) {
    html.element(tag, {{"class", "no-term"}}, "?");
    return;
  }
  // Colours go by rank, so that any six terms differ.
  const auto rank = std::distance(drawn.terms.begin(), drawn.terms.find(term));
  html.element(tag, {{"class", fmt::format("term-{}", rank % term_colour_count)}}, std::to_string(term));
}

// The remark, and a commit index at which the bar cannot end because it is outside the picture.
std::string words_under_log(const DrawnLogs& drawn, const RuleViolation::Log& log) {
  std::string words = outside(log.remark);
  if (log.commit && (*log.commit < drawn.first_index || *log.commit >= drawn.first_index + drawn.width))
    words += fmt::format("{}commit index {}", words.empty() ? "" : "; ", *log.commit);
  return words;
}

void draw_one_log(HtmlWriter& html, const RuleViolation& violation, const DrawnLogs& drawn,
                  const RuleViolation::Log& log) {
  html.open("tr").value_element("th", {{"scope", "row"}}, outside(log.node, 24));
  for (std::int64_t column = 0; column < drawn.width; ++column) {
    const std::int64_t index = drawn.first_index + column;
    const bool is_marked = log.node == violation.node && std::ranges::count(violation.marked, index) > 0;
    html.open("td", {{"class", log.commit && index <= *log.commit ? "entry committed" : "entry"}});
    if (column < std::ssize(log.terms)) {
      draw_log_entry(html, drawn, log.terms[static_cast<std::size_t>(column)], is_marked);
    } else if (is_marked) {
      html.element("strong", {{"title", "missing"}}, "–");
    }
    html.close("td");
  }
  html.close("tr").line_break();
  const std::string words = words_under_log(drawn, log);
  if (words.empty()) return;
  html.open("tr").element("td", {}, "");
  html.value_element("td", {{"class", "log-remark"}, {"colspan", std::to_string(drawn.width)}}, words).close("tr");
}

}  // namespace

void draw_rule_logs(HtmlWriter& html, const RuleViolation& violation) {
  if (violation.logs.empty()) return;
  const DrawnLogs drawn = drawn_logs(violation);
  html.open("table", {{"class", "raft-logs"}});
  draw_log_indexes(html, drawn);
  html.open("tbody");
  for (const RuleViolation::Log& log : drawn.logs) draw_one_log(html, violation, drawn, log);
  html.close("tbody").close("table").open("p", {{"class", "legend"}}).text("Each box has its entry's term");
  html.text(drawn.has_unknown_term ? ", or ? if no message showed it." : ".");
  if (std::ranges::any_of(drawn.logs, [](const RuleViolation::Log& log) { return log.commit.has_value(); }))
    html.text(" The bar is the commit index.");
  html.close("p");
}

std::string rule_logs_style() {
  std::string css = raft_logs_css + 1;
  for (int colour = 0; colour < term_colour_count; ++colour)
    css += fmt::format(".term-{0}{{background:var(--term-{0})}}", colour);
  return css + "\n";
}

}  // namespace faultline::reports
