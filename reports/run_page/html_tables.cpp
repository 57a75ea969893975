// The tables of a page: outcomes, other contradictions, the effects of faults, keys, logs, configuration, remarks.
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <span>
#include <vector>

#include "conclusion.hpp"
#include "facts.hpp"
#include "html/html_parts.hpp"
#include "run/faults.hpp"
#include "story.hpp"
#include "words.hpp"

namespace faultline::reports {

namespace {

constexpr std::size_t max_keys = 60;
constexpr std::size_t open_keys = 12;  // the rest is folded
constexpr std::size_t paper_keys = 8;  // as in the style sheet
constexpr std::size_t max_others = 9;
constexpr std::size_t max_others_drawn = 4;
constexpr std::size_t max_remarks = 100;
constexpr std::size_t max_minimal_bytes = 64 * 1024;

struct OutcomeCounts {
  std::size_t ok = 0, fail = 0, open = 0;
};

void write_outcome_rows(HtmlWriter& html, const History& history) {
  std::vector<OutcomeCounts> counts(history.functions().size());
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    OutcomeCounts& c = counts[history.function(history.invoked(o))];
    const Outcome outcome = history.outcome(o);
    (outcome == Outcome::ok ? c.ok : outcome == Outcome::fail ? c.fail : c.open) += 1;
  }
  html.open("div", {{"class", "table"}}).open("table");
  html.column_heads({"operation", "✓ ok", "– failed", "? unknown"});
  for (std::size_t f = 0; f < counts.size(); ++f) {
    const OutcomeCounts& c = counts[f];
    if (c.ok + c.fail + c.open == 0) continue;
    html.open("tr")
        .open("th", {{"scope", "row"}})
        .value_element("span", {{"class", "op-text"}}, outside(history.functions()[f], 40))
        .close("th")
        .element("td", {}, grouped(c.ok))
        .element("td", {}, grouped(c.fail))
        .element("td", {}, grouped(c.open));
    html.close("tr");
  }
  html.close("tbody").close("table").close("div");
}

void write_to_string(HtmlWriter& html, VerdictKind kind) {
  const bool valid = kind == VerdictKind::valid;
  const bool invalid = kind == VerdictKind::invalid;
  html.open("td").element("span",
                          {{"class", valid     ? "word valid"
                                     : invalid ? "word invalid"
                                               : "word undecided"}},
                          valid     ? "✓ valid"
                          : invalid ? "✗ invalid"
                                    : "? unknown");
  html.close("td");
}

void write_key_rows(HtmlWriter& html, const ReportInput& input, std::span<const KeyVerdict> keys) {
  html.open("div", {{"class", "table"}}).open("table", {{"class", "long"}});
  html.column_heads(
      {"key", "verdict", "operations", "longest prefix", "engine", "configurations", "memory", "time", "reason"});
  for (const KeyVerdict& key : keys) {
    html.open("tr").open("th", {{"scope", "row"}}).value(key.key.is_null() ? "(all)" : show_key(key.key)).close("th");
    write_to_string(html, key_verdict(input, key));
    html.element("td", {}, grouped(key.operations))
        .element("td", {}, grouped(key.longest_prefix))
        .value_element("td", {}, outside(key.engine, 40));
    html.element("td", {}, grouped(key.cost.configurations))
        .element("td", {}, key.cost.peak_bytes > 0 ? bytes_text(key.cost.peak_bytes) : "");
    html.element("td", {}, key.cost.time > Duration::zero() ? to_text(key.cost.time) : "")
        .value_element("td", {}, outside(key.reason))
        .close("tr");
  }
  html.close("tbody").close("table").close("div");
}

}  // namespace

void write_outcomes(HtmlWriter& html, const ReportInput& input) {
  const Coverage c = coverage(*input.history);
  if (c.operations == 0) return;
  html.open("h2").text(counted(c.operations, "operation"));
  if (c.under_fault > 0)
    html.element("span", {{"class", "more"}}, " · " + percent(c.under_fault, c.operations) + " under a fault");
  write_outcome_rows(html.close("h2"), *input.history);
}

void write_minimal(HtmlWriter& html, const ReportInput& input) {
  if (effective_verdict(input) != VerdictKind::invalid || leading_anomaly(input) == nullptr) return;
  const std::string lines = render_minimal_jsonl(*input.history, *leading_anomaly(input));
  html.open("details").element("summary", {}, "The counterexample as a history of its own (minimal.jsonl)").open("pre");
  std::string_view left(lines);
  std::size_t bytes = 0;
  while (!left.empty() && bytes < max_minimal_bytes) {
    const std::size_t end = std::min(left.find('\n'), left.size());
    const std::string line = outside(left.substr(0, end), 1000);
    html.value(line).line_break();
    bytes += line.size();
    left.remove_prefix(std::min(left.size(), end + 1));
  }
  if (!left.empty()) html.text(fmt::format("… {} more bytes", left.size()));
  html.close("pre").close("details");
}

void write_primer(HtmlWriter& html) {
  html.open("details").element("summary", {}, "How to check this by hand").open("div", {{"class", "primer"}});
  html.element(
      "p", {},
      "A system is linearizable if every operation seems to happen at one instant between its start and its end.");
  html.element("p", {},
               "So pick one instant inside each box of the timeline such that, read from left to right, every result "
               "is right. A box that ends "
               "before another begins must come first; boxes that overlap may go either way; a box without right edge "
               "may happen at any later "
               "time, or never.");
  html.element("p", {},
               "The numbers give the longest such choice. Below the table are all operations that could come next, "
               "each with the reason why it cannot.");
  html.close("div").close("details");
}

void write_others(HtmlWriter& html, const Conclusion& conclusion) {
  const ReportInput& input = conclusion.input;
  std::vector<const Anomaly*> others = ordered_anomalies(input);
  std::erase(others, leading_anomaly(input));
  if (effective_verdict(input) != VerdictKind::invalid || others.empty()) return;
  if (rollback_in(input) != nullptr && std::ranges::all_of(conclusion.findings, &Finding::is_of_nodes)) return;
  html.open("section", {{"aria-labelledby", "others"}});
  html.element("h2", {{"id", "others"}},
               leading_anomaly(input) != nullptr ? "Other contradictions" : "Contradictions in the history");
  html.open("ul", {{"class", "others"}});
  for (std::size_t i = 0; i < std::min(others.size(), max_others); ++i) {
    const Anomaly& anomaly = *others[i];
    html.open("li").open("span", {{"class", "what"}}).text("✗ ");
    if (!anomaly.key.is_null()) html.text("key ").value(show_key(anomaly.key)).text(" · ");
    html.value(outside(reported_cause(anomaly))).close("span").text(" " + spoken(anomaly.sentence));
    if (i < max_others_drawn) {
      html.open("details").element("summary", {}, "Timeline and prefix");
      write_evidence(html, *input.history, anomaly, fmt::format("other-{}", i + 1), false);
      html.close("details");
    }
    html.close("li");
  }
  html.close("ul");
  if (others.size() > max_others)
    html.element("p", {}, fmt::format("and {} more, all in verdict.json", others.size() - max_others));
  html.close("section").line_break();
}

namespace {

struct FaultRow {
  std::string kind;
  std::size_t count = 0;
  const FaultEffect* effect = nullptr;  // what the run measured
  Coverage under;
};

// What the run measured and what the history shows, by kind.
std::vector<FaultRow> fault_rows(const ReportInput& input) {
  std::vector<FaultRow> rows;
  if (input.run) {
    for (const FaultEffect& fault : input.run->faults)
      rows.push_back({outside(fault.kind, 40), fault.count, &fault, {}});
  }
  for (const FaultCoverage& seen : fault_coverage(*input.history)) {
    auto row = std::find_if(rows.begin(), rows.end(), [&](const FaultRow& r) { return r.kind == seen.kind; });
    if (row == rows.end()) row = rows.insert(rows.end(), {seen.kind, seen.count, nullptr, {}});
    row->under = seen.under;
  }
  return rows;
}

}  // namespace

void write_faults(HtmlWriter& html, const ReportInput& input) {
  std::vector<FaultRow> rows = fault_rows(input);
  // The list of properties has the effect of marks.
  if (input.run && !input.run->remarks.effect.empty())
    std::erase_if(rows, [](const FaultRow& row) { return row.kind == "mark"; });
  if (rows.empty()) return;
  html.open("section", {{"aria-labelledby", "faults"}}).open("h2", {{"id", "faults"}}).text("Effects of the faults ");
  if (input.run && input.run->leader_changes > 0) {
    html.element("span", {{"class", "more"}}, "· " + counted(input.run->leader_changes, "leader change"));
  }
  html.close("h2").open("div", {{"class", "table"}}).open("table", {{"class", "bites"}});
  html.column_heads({"fault", "applied", "had an effect", "effect", "operations under it", "failed", "unknown"});
  for (const FaultRow& row : rows) {
    html.open("tr").open("th", {{"scope", "row"}}).value(row.kind).close("th");
    html.element("td", {}, fmt::format("{} ×", row.count)).open("td");
    if (row.effect != nullptr) {
      const bool bit = row.effect->bit;
      html.element("span", {{"class", bit ? "word" : "word undecided"}}, bit ? "✓ yes" : "– no");
    } else {
      html.text("? not measured");
    }
    html.close("td").value_element("td", {}, row.effect != nullptr ? outside(row.effect->effect) : "");
    html.element("td", {}, grouped(row.under.operations))
        .element("td", {}, percent(row.under.fail, row.under.operations))
        .element("td", {}, percent(row.under.open, row.under.operations));
    html.close("tr");
  }
  html.close("tbody").close("table").close("div").close("section").line_break();
}

void write_keys(HtmlWriter& html, const ReportInput& input) {
  if (!input.verdict || input.verdict->by_key.empty()) return;
  const std::vector<KeyVerdict>& keys = input.verdict->by_key;
  const KeyCounts counts = key_counts(input);
  html.open("section", {{"aria-labelledby", "keys"}}).open("h2", {{"id", "keys"}}).text("Keys, failed first ");
  html.element("span", {{"class", "more"}},
               fmt::format("· {} valid, {} invalid, {} unknown", counts.valid, counts.invalid, counts.unknown))
      .close("h2");
  const std::span<const KeyVerdict> shown(keys.data(), std::min(keys.size(), max_keys));
  const std::size_t open = shown.size() > open_keys + 4 ? open_keys : shown.size();
  write_key_rows(html, input, shown.first(open));
  if (open < shown.size()) {
    html.open("details").element("summary", {}, counted(shown.size() - open, "more key"));
    write_key_rows(html, input, shown.subspan(open));
    html.close("details");
  }
  if (keys.size() > max_keys) {
    html.element("p", {{"class", "on-screen"}},
                 "and " + counted(keys.size() - max_keys, "more key") + ", in verdict.json");
  }
  if (keys.size() > paper_keys) html.element("p", {{"class", "on-paper"}}, "A printout shows only the first keys.");
  html.close("section").line_break();
}

void write_log_files(HtmlWriter& html, const ReportInput& input) {
  html.element("h2", {}, "Files").open("table");
  html.column_heads({"node", "file beside this page", "lines read"});
  for (const NodeLog& log : input.run->logs) {
    html.open("tr").value_element("th", {{"scope", "row"}}, outside(log.node, 80));
    html.value_element("td", {{"class", "mono"}}, outside(log.file)).element("td", {}, grouped(log.lines.size()));
    html.close("tr");
  }
  html.close("tbody").close("table");
}

void write_configuration(HtmlWriter& html, const ReportInput& input) {
  html.open("section", {{"aria-labelledby", "versions"}})
      .element("h2", {{"id", "versions"}}, "Configuration and versions");
  html.open("dl", {{"class", "config"}});
  for (const Fact& fact : configuration(input)) {
    html.open("div").value_element("dt", {}, fact.label).value_element("dd", {}, fact.value).close("div");
  }
  if (input.run && !input.run->reads.empty())
    html.open("div").element("dt", {}, "reads").value_element("dd", {}, outside(input.run->reads, 40)).close("div");
  html.close("dl");
  if (input.run && !input.run->artefacts.empty()) {
    html.open("details")
        .element("summary", {}, "Files of this run, with their SHA-256")
        .open("div", {{"class", "table"}})
        .open("table");
    html.column_heads({"file", "sha256"});
    for (const auto& [name, hash] : input.run->artefacts) {
      html.open("tr")
          .value_element("td", {}, outside(name))
          .open("td")
          .value_element("span", {{"class", "mono"}}, outside(hash));
      html.close("td").close("tr");
    }
    html.close("tbody").close("table").close("div").close("details");
  }
  html.close("section").line_break();
}

void write_remarks(HtmlWriter& html, const ReportInput& input) {
  std::vector<std::string> remarks;
  if (input.ending == Ending::harness_failure && tone(input) == Tone::bad)
    remarks.push_back("The run broke afterwards: " + input.failure);
  if (!input.vacuous.empty() && tone(input) == Tone::bad)
    remarks.push_back("No requested fault had an effect: " + input.vacuous);
  if (input.verdict) remarks.insert(remarks.end(), input.verdict->ignored.begin(), input.verdict->ignored.end());
  remarks.insert(remarks.end(), input.history->warnings().begin(), input.history->warnings().end());
  if (remarks.empty()) return;
  html.open("section", {{"aria-labelledby", "remarks"}})
      .element("h2", {{"id", "remarks"}}, "Remarks")
      .open("ul", {{"class", "remarks"}});
  for (std::size_t i = 0; i < std::min(remarks.size(), max_remarks); ++i)
    html.value_element("li", {}, outside(remarks[i], 500));
  html.close("ul").close("section").line_break();
}

}  // namespace faultline::reports
