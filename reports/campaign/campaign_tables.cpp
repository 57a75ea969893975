// The tables of a campaign's page: its runs, its coverage and its configuration.
#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "campaign_parts.hpp"
#include "html/frame.hpp"
#include "target_situations.hpp"
#include "words.hpp"

namespace faultline::reports {
namespace {

TextTable run_notes_table(const std::vector<CampaignRunNote>& notes, std::vector<std::string> heads) {
  TextTable table{std::move(heads)};
  for (const CampaignRunNote& note : notes)
    table.rows.push_back({outside(note.run), spoken(note.text), time_text(note.seconds)});
  return table;
}

void write_matrix_row(HtmlWriter& html, const CampaignReport& report, const CampaignCell& first) {
  html.open("li").value_element("span", {}, outside(first.target) + " × " + outside(first.workload));
  html.text(" ").open("span", {{"class", "cells"}});
  for (const CampaignCell& cell : report.cells) {
    if (cell.canary || cell.target != first.target || cell.workload != first.workload) continue;
    html.open("span", {{"class", fmt::format("cell {}", cell_tone(cell))}});
    html.value_element("small", {}, outside(mix_text(report, cell.nemesis), 60)).text(" ");
    html.element("b", {}, cell_text(cell)).close("span").text(" ");
  }
  html.close("span").close("li").line_break();
}

void write_fault_effects(HtmlWriter& html, const CampaignCoverage& coverage) {
  TextTable table{{"fault", "runs that requested it", "runs in which it had an effect"}};
  for (const auto& [kind, fault] : coverage.faults) {
    table.rows.push_back(
        {outside(kind), grouped(fault.runs),
         fmt::format("{} ({}){}", grouped(fault.bit), percent(fault.bit, std::max<std::size_t>(fault.runs, 1)),
                     fault.bit == 0 ? " — no effect was confirmed" : "")});
  }
  write_table_card(html, "Faults", table);
}

void write_probes(HtmlWriter& html, const CampaignCoverage& coverage) {
  constexpr std::size_t most_probes = 100;
  TextTable reached{{"situation", "times"}};
  std::size_t gaps = 0;
  for (const auto& [name, hits] : coverage.probes) {
    if (hits == 0 && gaps++ < most_probes) html.value_element("p", {}, "No run reached " + outside(name));
    if (hits > 0 && reached.rows.size() < most_probes) reached.rows.push_back({outside(name), grouped(hits)});
  }
  write_fold(html, fmt::format("{} rare situations reached", coverage.probes.size() - gaps),
             [&reached](HtmlWriter& fold) { write_text_table(fold, reached); });
}

void write_situations(HtmlWriter& html, const HuntSummary& hunt) {
  if (hunt.situations.empty()) return;
  TextTable table{{"situation", "seen"}};
  for (const HuntSituation& one : hunt.situations) table.rows.push_back({one.text, frequency_text(one)});
  write_card(html, {"Situations that were seen to happen"}, [&table](HtmlWriter& card) {
    card.element("p", {{"class", "advice"}}, "The hunt says nothing about a situation that it has not seen.");
    write_text_table(card, table);
  });
}

}  // namespace

void write_fact(HtmlWriter& html, std::string_view label, std::string_view value) {
  html.open("div").element("dt", {}, label).value_element("dd", {}, value).close("div");
}

void write_text_table(HtmlWriter& html, const TextTable& table) {
  if (table.rows.empty()) return;
  html.open("table", {{"class", "stacking"}}).open("thead").open("tr");
  for (const std::string& head : table.heads) html.element("th", {{"scope", "col"}}, head);
  html.close("tr").close("thead").open("tbody");
  for (const std::vector<std::string>& row : table.rows) {
    html.open("tr").value_element("th", {{"scope", "row"}}, row.front());
    for (std::size_t column = 1; column < row.size(); ++column)
      html.value_element("td", {{"data-label", table.heads.at(column)}}, row[column]);
    html.close("tr").line_break();
  }
  html.close("tbody").close("table");
}

void write_table_card(HtmlWriter& html, std::string title, const TextTable& table) {
  write_card(html, {std::move(title)}, [&table](HtmlWriter& card) { write_text_table(card, table); });
}

void write_changes_card(HtmlWriter& html, const Changes& changes) {
  if (changes.rows.empty()) return;
  write_card(html, {changes.heading}, [&changes](HtmlWriter& card) {
    card.open("div", {{"class", "checks changes"}}).open("ul");
    for (const ChangeRow& row : changes.rows) {
      if (row.brief.empty()) continue;
      card.open("li", {{"class", std::string(row.tone)}}).element("b", {}, row.glyph).element("span", {}, row.label);
      card.value_element("div", {}, row.brief).close("li");
    }
    card.close("ul").close("div");
    write_fold(card, "The whole comparison", [&changes](HtmlWriter& fold) {
      for (const ChangeRow& row : changes.rows)
        fold.value_element("p", {{"class", "advice"}}, fmt::format("{}: {}", row.label, row.text));
    });
  });
}

void write_run_notes(HtmlWriter& html, std::string title, const std::vector<CampaignRunNote>& notes) {
  write_table_card(html, std::move(title), run_notes_table(notes, {"run", "why", "took"}));
}

void write_slowest_checks(HtmlWriter& html, const CampaignReport& report) {
  write_table_card(html, "Slowest checks", run_notes_table(report.slowest, {"run", "of", "check took"}));
}

void write_canaries(HtmlWriter& html, const CampaignReport& report) {
  TextTable table{{"name", "expected", "result", "found in", "instead"}};
  // A shard cannot tell whether another one has found it.
  const char* missing = report.shard.empty() ? "✗" : "?";
  for (const CampaignCanary& canary : report.canaries) {
    table.rows.push_back({outside(canary.name), classes_text(canary.expected),
                          fmt::format("{} {}", canary.found > 0 ? "✓" : missing, canary_word(canary)),
                          fmt::format("{} of {}", canary.found, counted(canary.runs, "run")),
                          classes_text(canary.otherwise)});
  }
  write_card(html, {"Expected findings"}, [&](HtmlWriter& card) {
    write_text_table(card, table);
    if (campaign_counts(report).canaries_missed > 0) card.element("p", {{"class", "caveat"}}, advice_on_planted_bugs);
  });
}

void write_matrix(HtmlWriter& html, const CampaignReport& report) {
  std::vector<const CampaignCell*> firsts;
  for (const CampaignCell& cell : report.cells) {
    const auto is_of_row = [&cell](const CampaignCell* one) {
      return one->target == cell.target && one->workload == cell.workload;
    };
    if (!cell.canary && std::ranges::none_of(firsts, is_of_row)) firsts.push_back(&cell);
  }
  if (firsts.empty()) return;
  write_card(html, {"Runs by target, workload and faults"}, [&](HtmlWriter& card) {
    card.open("ul", {{"class", "rows matrix"}});
    for (const CampaignCell* first : firsts) write_matrix_row(card, report, *first);
    card.close("ul").open("ul", {{"class", "legend"}});
    for (const auto& [sign, words] :
         {std::pair{"✓", "passed"}, std::pair{"✗", "with a finding"}, std::pair{"k", "with a known finding"},
          std::pair{"?", "unknown"}, std::pair{"!", "broken"}, std::pair{"○", "passed, but its faults had no effect"},
          std::pair{"–", "not done"}})
      card.open("li").element("b", {}, sign).text(fmt::format(" {}", words)).close("li");
    card.close("ul");
  });
}

void write_campaign_coverage(HtmlWriter& html, const CampaignReport& report) {
  const CampaignCoverage& coverage = report.coverage;
  write_card(html, {"Operations"}, [&coverage](HtmlWriter& card) {
    card.open("dl", {{"class", "config"}});
    write_fact(card, "operations", fmt::format("{} ({} ok)", grouped(coverage.operations), grouped(coverage.ok)));
    write_fact(card, "under a fault, live", grouped(coverage.under_fault));
    write_fact(card, "outcome unknown, live", grouped(coverage.info));
    if (coverage.leader_changes > 0) write_fact(card, "leader changes", grouped(coverage.leader_changes));
    write_fact(card, "runs whose faults had no effect", grouped(coverage.vacuous));
    card.close("dl");
  });
  write_fault_effects(html, coverage);
  write_raft_situations(html, report);
  if (report.hunt && report.raft_situations.empty()) write_situations(html, *report.hunt);
  write_card(html, {"Rare situations"}, [&coverage](HtmlWriter& card) { write_probes(card, coverage); });
}

void write_campaign_facts(HtmlWriter& html, const CampaignReport& report) {
  const CampaignCounts counts = campaign_counts(report);
  html.open("dl", {{"class", "config"}});
  write_fact(html, "campaign", outside(report.name));
  if (!report.shard.empty()) write_fact(html, "shard", outside(report.shard));
  write_fact(html, "runs", fmt::format("{} of {}", grouped(counts.done), grouped(counts.runs)));
  write_fact(html, "live · simulated",
             fmt::format("{} · {}", grouped(report.coverage.live_runs), grouped(report.coverage.simulated_runs)));
  write_fact(html, "took", time_text(report.seconds));
  if (report.hunt) write_fact(html, "CPU time", time_text(report.hunt->cpu_seconds));
  if (report.hunt && report.hunt->recovery_seconds > 0)
    write_fact(html, "recovery time", time_text(report.hunt->recovery_seconds));
  write_fact(html, "began", outside(report.utc));
  for (const auto& [target, version] : report.versions) write_fact(html, outside(target, 40), outside(version));
  std::optional<Duration> longest_outage;
  for (const Property& property : report.properties) {
    if (property.id == "outage") longest_outage = std::max(longest_outage.value_or(Duration()), property.slowest);
  }
  if (longest_outage)
    write_fact(html, "longest outage", *longest_outage > Duration() ? to_text(*longest_outage) : "under 500 ms");
  for (const auto& [name, text] : report.tool) {
    if (name != "compiler") write_fact(html, "faultline " + name, outside(text));
  }
  html.close("dl").line_break();
}

}  // namespace faultline::reports
