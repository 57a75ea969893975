// What the run was like: the outages of each member, latencies by fault, errors by kind.
#include <algorithm>

#include "html/html_parts.hpp"
#include "run/experience.hpp"
#include "run/run_account.hpp"
#include "words.hpp"

namespace faultline::reports {
namespace {

using TextRow = std::vector<std::string>;

void write_rows(HtmlWriter& html, const TextRow& heads, std::span<const TextRow> rows) {
  html.open("table", {{"class", "figures"}}).column_heads(heads);
  for (const TextRow& row : rows) {
    html.open("tr");
    for (const std::string& cell : row) html.value_element("td", {}, cell);
    html.close("tr").line_break();
  }
  html.close("tbody").close("table");
}

void write_table(HtmlWriter& html, std::string_view title, const TextRow& heads, std::span<const TextRow> rows) {
  constexpr std::size_t most_open = 6, most_folded = 200;
  if (rows.empty()) return;
  write_card(html, {.title = std::string(title), .id = "run-" + std::string(title.substr(0, title.find(' ')))},
             [&](HtmlWriter& card) {
               write_rows(card, heads, rows.first(std::min(rows.size(), most_open)));
               if (rows.size() <= most_open) return;
               const std::size_t more = rows.size() - most_open;
               const std::string part = more > most_folded ? grouped(most_folded) + " of " : "";
               write_fold(card, part + grouped(more) + " more", [&](HtmlWriter& fold) {
                 write_rows(fold, heads, rows.subspan(most_open, std::min(more, most_folded)));
               });
             });
}

}  // namespace

void write_member_outages(HtmlWriter& html, const ReportInput& input) {
  const History& history = *input.history;
  std::vector<TextRow> members;
  // Under a nemesis, the faults say which node was away.
  if (input.run && input.run->nemesis.empty()) {
    for (const auto& [node, own] : outages_by_node(history)) {
      for (const Outage& outage : own) members.push_back({node, outage.sentence(), moment_text(input, outage.from)});
    }
  }
  write_table(html, "Outages of each member", {"member", "what", "from"}, members);
}

void write_experience(HtmlWriter& html, const ReportInput& input) {
  const History& history = *input.history;
  std::vector<TextRow> slow, errors;
  for (const Latency& one : latencies(history))
    slow.push_back({one.fault.empty() ? "no fault" : one.fault, grouped(one.operations), to_text(one.median),
                    to_text(one.p99), to_text(one.worst)});
  for (const ErrorCount& one : error_counts(history))
    errors.push_back({one.text, grouped(one.failed), grouped(one.unknown)});
  write_columns(
      html, ColumnWidths::even,
      [&](HtmlWriter& column) {
        write_table(column, "Latency of successful operations", {"under", "operations", "p50", "p99", "worst"}, slow);
      },
      [&](HtmlWriter& column) { write_table(column, "Errors", {"error", "failed", "outcome unknown"}, errors); });
}

}  // namespace faultline::reports
