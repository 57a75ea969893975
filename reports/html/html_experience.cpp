// What the run was like: what happened when, latencies by fault, errors by kind.
#include <algorithm>

#include "html_parts.hpp"
#include "run/experience.hpp"
#include "run/faults.hpp"
#include "run/run_account.hpp"
#include "words.hpp"

namespace faultline::reports {
namespace {

using TextRow = std::vector<std::string>;

void write_rows(HtmlWriter& html, const TextRow& heads, std::span<const TextRow> rows) {
  html.open("table", {{"class", "figures"}}).open("thead").open("tr");
  for (const std::string& head : heads) html.element("th", {{"scope", "col"}}, head);
  html.close("tr").close("thead").open("tbody");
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
  const std::string id = "run-" + std::string(title.substr(0, title.find(' ')));
  html.open("section", {{"aria-labelledby", id}}).element("h2", {{"id", id}}, title);
  write_rows(html, heads, rows.first(std::min(rows.size(), most_open)));
  if (rows.size() > most_open) {
    const std::size_t more = rows.size() - most_open;
    html.open("details").element("summary", {},
                                 (more > most_folded ? grouped(most_folded) + " of " : "") + grouped(more) + " more");
    write_rows(html, heads, rows.subspan(most_open, std::min(more, most_folded)));
    html.close("details");
  }
  html.close("section").line_break();
}

std::string duration_of(const History& history, const FaultBand& band) {
  if (band.to == none) return "until the end";
  const Instant from = history.time(band.from), to = history.time(band.to);
  if (from == no_time || to == no_time || to <= from) return "-";
  return to_text(elapsed(from.time_since_epoch().count(), to.time_since_epoch().count()));
}

}  // namespace

void write_experience(HtmlWriter& html, const ReportInput& input) {
  const History& history = *input.history;
  std::vector<TextRow> silent, members, faults, slow, errors;
  for (const Outage& outage : run_account(history).outages)
    silent.push_back({outage.sentence(), moment_text(input, outage.from)});
  // Under a nemesis, the faults say which node was away.
  if (input.run && input.run->nemesis.empty()) {
    for (const auto& [node, own] : outages_by_node(history)) {
      for (const Outage& outage : own) members.push_back({node, outage.sentence(), moment_text(input, outage.from)});
    }
  }
  for (const FaultBand& band : fault_bands(history))
    faults.push_back({band.in_words(), moment_text(input, history.time(band.from)), duration_of(history, band)});
  for (const Latency& one : latencies(history))
    slow.push_back({one.fault.empty() ? "no fault" : one.fault, grouped(one.operations), to_text(one.median),
                    to_text(one.p99), to_text(one.worst)});
  for (const ErrorCount& one : error_counts(history))
    errors.push_back({one.text, grouped(one.failed), grouped(one.unknown)});
  html.open("div", {{"class", "experience"}});
  write_table(html, "Longest outages", {"what", "from"}, silent);
  write_table(html, "Outages of each member", {"member", "what", "from"}, members);
  write_table(html, "Faults in order of time", {"what", "when", "for"}, faults);
  write_table(html, "Latency of successful operations", {"under", "operations", "p50", "p99", "worst"}, slow);
  write_table(html, "Errors", {"error", "failed", "outcome unknown"}, errors);
  html.close("div");
}

}  // namespace faultline::reports
