// index.html, the morning page: one file, no request. First what broke and whether the campaign tested anything at all, then how to
// repeat it, then the whole matrix, the trend and the coverage. Its content security policy allows one style sheet, and the script of the copy buttons.
#include <fmt/ranges.h>

#include <algorithm>
#include <string>

#include "campaign_parts.hpp"
#include "campaign_words.hpp"
#include "changes.hpp"
#include "html/html_checks.hpp"
#include "html/html_parts.hpp"
#include "html/style_sheet.hpp"
#include "properties/property_list.hpp"
#include "shell.hpp"
#include "words.hpp"

namespace faultline {

using namespace reports;

namespace {

constexpr std::size_t most_drawn_campaigns = 60, most_probes = 100;

constexpr const char* campaign_rules = R"css(
.matrix td,.matrix th{border:1px solid var(--line);padding:4px 8px;white-space:nowrap}
.matrix td:last-child,.matrix th:last-child{padding-right:8px}
.cell{font-variant-numeric:tabular-nums}
.cell.bad{background:var(--bad-fill);font-weight:650}
.cell.bad,.state.new,.state.overdue{color:var(--bad)}
.cell.good{color:var(--good)}
.cell.unknown,.cell.known{color:var(--unknown)}
.cell.broken{color:var(--broken);font-weight:650}
.cell.planted{color:var(--fault)}
.state{font-weight:650;white-space:nowrap}
td,tbody th{overflow-wrap:break-word}
.overview{margin-bottom:14px}
.overview caption{text-align:left;font-weight:650}
.overview td,.overview th{vertical-align:top;padding-right:18px}
.overview thead th:nth-child(1){width:21%}
.overview thead th:nth-child(4){width:18%}
.whole{white-space:nowrap}
a .whole{text-decoration:underline}
@media (max-width:900px){
.overview{table-layout:fixed}
.whole{display:inline-block;max-width:100%;white-space:normal}
.overview thead{display:none}
.overview tr{display:block;padding:8px 0;border-bottom:1px solid var(--line)}
.overview td,.overview th{display:block;border:0;padding:1px 0}
.overview td::before{content:attr(data-label) ": ";color:var(--soft)}
}
.finding{border-top:1px solid var(--line);padding:10px 0}
.finding h3{margin:0 0 4px}
.finding p{margin:2px 0;max-width:80em;overflow-wrap:anywhere}
.finding .soft{color:var(--soft)}
svg.trend{width:100%;max-width:760px;height:auto;display:block}
.trend .clean{fill:var(--good)}.trend .violated{fill:var(--bad)}.trend .broken{fill:var(--broken)}.trend .unknown,.trend .interrupted{fill:var(--unknown)}
.trend text{font:11px system-ui,sans-serif;fill:var(--soft)}
.trend .to-come{fill:var(--panel)}
.trend line{stroke:var(--line)}
@media (forced-colors:active){.trend rect{forced-color-adjust:none}}
)css";

void fact(HtmlWriter& html, std::string_view label, std::string_view value) {
  html.open("div").element("dt", {}, label).value_element("dd", {}, value).close("div");
}

void write_facts(HtmlWriter& html, const CampaignReport& report) {
  const CampaignCounts counts = campaign_counts(report);
  html.open("dl", {{"class", "facts"}});
  fact(html, "campaign", outside(report.name));
  if (!report.shard.empty()) fact(html, "shard", outside(report.shard));
  fact(html, "runs", fmt::format("{} of {}", grouped(counts.done), grouped(counts.runs)));
  fact(html, "live · simulated",
       fmt::format("{} · {}", grouped(report.coverage.live_runs), grouped(report.coverage.simulated_runs)));
  fact(html, "took", time_text(report.seconds));
  if (report.hunt) fact(html, "CPU time", time_text(report.hunt->cpu_seconds));
  if (report.hunt && report.hunt->recovery_seconds > 0)
    fact(html, "recovery time", time_text(report.hunt->recovery_seconds));
  fact(html, "operations", grouped(report.coverage.operations));
  fact(html, "began", outside(report.utc));
  for (const auto& [target, version] : report.versions) fact(html, outside(target, 40), outside(version));
  std::optional<Duration> longest_outage;
  for (const Property& property : report.properties) {
    if (property.id == "outage") longest_outage = std::max(longest_outage.value_or(Duration()), property.slowest);
  }
  if (longest_outage)
    fact(html, "longest outage", *longest_outage > Duration() ? to_text(*longest_outage) : "under 500 ms");
  for (const auto& [name, text] : report.tool) {
    if (name != "compiler") fact(html, "faultline " + name, outside(text));
  }
  html.close("dl").line_break();
}

void write_canaries(HtmlWriter& html, const CampaignReport& report) {
  if (report.canaries.empty()) return;
  open_section(html, "Expected findings");
  open_table(html);
  heads(html, {"name", "expected", "result", "found in", "instead"});
  html.open("tbody");
  for (const CampaignCanary& c : report.canaries) {
    const bool judged = report.shard.empty();
    html.open("tr")
        .open("th", {{"scope", "row"}})
        .value(outside(c.name))
        .close("th")
        .value_element("td", {}, classes_text(c.expected));
    html.open("td").element("span",
                            {{"class", c.found > 0 ? "word valid"
                                       : judged    ? "word invalid"
                                                   : "word undecided"}},
                            fmt::format("{} {}",
                                        c.found > 0 ? "✓"
                                        : judged    ? "✗"
                                                    : "?",
                                        canary_word(c)));
    html.close("td")
        .element("td", {}, fmt::format("{} of {}", c.found, counted(c.runs, "run")))
        .value_element("td", {}, classes_text(c.otherwise))
        .close("tr");
  }
  close_table(html);
  if (campaign_counts(report).canaries_missed > 0) html.element("p", {{"class", "caveat"}}, advice_on_planted_bugs);
  html.close("section").line_break();
}

void write_matrix(HtmlWriter& html, const CampaignReport& report) {
  std::vector<std::string> mixes;
  std::vector<std::pair<std::string, std::string>> rows;
  for (const CampaignCell& c : report.cells) {
    if (c.canary) continue;
    if (std::find(mixes.begin(), mixes.end(), c.nemesis) == mixes.end()) mixes.push_back(c.nemesis);
    if (std::find(rows.begin(), rows.end(), std::pair(c.target, c.workload)) == rows.end())
      rows.emplace_back(c.target, c.workload);
  }
  if (rows.empty()) return;
  open_section(html, "Matrix");
  open_table(html, "matrix");
  html.open("thead")
      .open("tr")
      .element("th", {{"scope", "col"}}, "target")
      .element("th", {{"scope", "col"}}, "workload");
  for (const std::string& mix : mixes) html.value_element("th", {{"scope", "col"}}, outside(mix_text(report, mix), 60));
  html.close("tr").close("thead").open("tbody");
  for (const auto& [target, workload] : rows) {
    html.open("tr")
        .open("th", {{"scope", "row"}})
        .value(outside(target))
        .close("th")
        .value_element("td", {}, outside(workload));
    for (const std::string& mix : mixes) {
      const auto cell = std::find_if(report.cells.begin(), report.cells.end(), [&](const CampaignCell& c) {
        return !c.canary && c.target == target && c.workload == workload && c.nemesis == mix;
      });
      if (cell == report.cells.end()) {
        html.element("td", {}, "");
      } else {
        html.element("td", {{"class", "cell " + std::string(cell_tone(*cell))}}, cell_text(*cell));
      }
    }
    html.close("tr").line_break();
  }
  close_table(html);
  html.open("ul", {{"class", "legend"}});
  for (const auto& [glyph, word] :
       {std::pair{"✓", "valid"}, std::pair{"✗", "violated"}, std::pair{"k", "known failure"},
        std::pair{"?", "undecided"}, std::pair{"!", "broken"}, std::pair{"○", "valid, but its faults had no effect"},
        std::pair{"–", "not done"}})
    html.open("li").element("b", {}, glyph).text(fmt::format(" {}", word)).close("li");
  html.close("ul").close("section").line_break();
}

void write_gone(HtmlWriter& html, const CampaignReport& report) {
  if (report.gone.empty() && report.known_unseen.empty()) return;
  open_section(html, "Not seen this time");
  html.open("ul", {{"class", "others"}});
  for (const CampaignGone& g : report.gone) {
    html.open("li")
        .open("span", {{"class", "what"}})
        .value(cause_text(g.cause, g.anomaly) + " ")
        .close("span")
        .value(outside(g.target))
        .text(" × ")
        .value(outside(g.workload));
    html.text(" · not seen in " + counted(g.runs, "run") + " · last seen ").value(outside(g.last_seen)).close("li");
  }
  for (const CampaignKnownUnseen& k : report.known_unseen) {
    html.open("li")
        .open("span", {{"class", "what"}})
        .value(classes_text(k.anomaly) + " ")
        .close("span")
        .value(outside(k.target));
    if (!k.workload.empty()) html.text(" × ").value(outside(k.workload));
    html.text(" · listed as known until ").value(k.until).text(": ").value(spoken(k.why)).close("li");
  }
  html.close("ul").close("section").line_break();
}

void write_trend_picture(HtmlWriter& html, const std::vector<CampaignNight>& campaigns) {
  constexpr double width = 760, height = 104, base = 76;
  const std::size_t first = campaigns.size() > most_drawn_campaigns ? campaigns.size() - most_drawn_campaigns : 0;
  std::size_t most = 1;
  for (std::size_t n = first; n < campaigns.size(); ++n) most = std::max(most, campaigns[n].runs);
  const std::size_t places = std::max<std::size_t>(campaigns.size() - first, 30);
  const double step = width / static_cast<double>(places);
  html.open("svg", {{"class", "trend"},
                    {"viewBox", fmt::format("0 0 {:.0f} {:.0f}", width, height)},
                    {"width", coordinate(width)},
                    {"role", "img"},
                    {"aria-label", "runs per campaign, by verdict; the table below has the numbers"}});
  html.empty("line", {{"x1", "0"}, {"y1", coordinate(base)}, {"x2", coordinate(width)}, {"y2", coordinate(base)}});
  for (std::size_t n = first; n < campaigns.size(); ++n) {
    const CampaignNight& campaign = campaigns[n];
    const double tall = std::max(2.0, 60.0 * static_cast<double>(campaign.runs) / static_cast<double>(most));
    const bool ours = campaign.verdict == "clean" || campaign.verdict == "violated" || campaign.verdict == "broken";
    html.open("rect", {{"class", ours ? campaign.verdict : "unknown"},
                       {"x", coordinate(static_cast<double>(n - first) * step + 1)},
                       {"y", coordinate(base - tall)},
                       {"width", coordinate(step - 2)},
                       {"height", coordinate(tall)}});
    html.open("title")
        .text(outside(
            fmt::format("{}: {}, {} runs, {} new", campaign.utc, campaign.verdict, campaign.runs, campaign.fresh)))
        .close("title")
        .close("rect");
    const std::string_view glyph = campaign.verdict == "clean"      ? "✓"
                                   : campaign.verdict == "violated" ? "✗"
                                   : campaign.verdict == "broken"   ? "!"
                                                                    : "?";
    html.open("text", {{"x", coordinate(static_cast<double>(n - first) * step + step / 2)},
                       {"y", coordinate(base + 12)},
                       {"text-anchor", "middle"}})
        .text(glyph)
        .close("text");
  }
  html.element("text", {{"y", "10"}},
               "Each column is a campaign, and its height is the number of runs (at most " + grouped(most) + ")");
  for (std::size_t place = 0; place < places; ++place) {
    const std::string x = coordinate(static_cast<double>(place) * step + 1);
    if (first + place >= campaigns.size()) {
      html.empty("rect", {{"class", "to-come"},
                          {"x", x},
                          {"y", coordinate(base - 60)},
                          {"width", coordinate(step - 2)},
                          {"height", "60"}});
    } else if (place % 7 == 0 && place + 5 < places) {
      html.element("text", {{"x", x}, {"y", coordinate(base + 26)}},
                   outside(campaigns[first + place].utc.substr(0, 10)));
    }
  }
  html.close("svg");
}

void write_trend(HtmlWriter& html, const CampaignReport& report) {
  const CampaignCounts counts = campaign_counts(report);
  std::vector<CampaignNight> campaigns = report.nights;
  campaigns.push_back({.utc = report.utc,
                       .verdict = campaign_verdict(report),
                       .runs = counts.done,
                       .valid = counts.valid,
                       .findings = report.findings.size(),
                       .fresh = counts.fresh,
                       .known = counts.known,
                       .unknown = counts.unknown,
                       .broken = counts.broken,
                       .seconds = report.seconds,
                       .commit = report.commit});
  open_section(html, campaigns.size() == 1 ? "Trend: this is the first campaign"
                                           : fmt::format("Trend over {} campaigns", campaigns.size()));
  write_trend_picture(html, campaigns);
  open_table(html, "long");
  heads(html, {"campaign", "verdict", "runs", "valid", "findings", "new", "known", "undecided", "broken", "took"});
  html.open("tbody");
  constexpr std::size_t most_rows = 30;
  for (std::size_t i = 0; i < std::min(campaigns.size(), most_rows); ++i) {
    const CampaignNight& n = campaigns[campaigns.size() - 1 - i];
    html.open("tr")
        .open("th", {{"scope", "row"}})
        .value(outside(n.commit.empty() ? n.utc : n.utc + " · " + n.commit))
        .close("th")
        .value_element("td", {}, outside(n.verdict));
    for (const std::size_t number : {n.runs, n.valid, n.findings, n.fresh, n.known, n.unknown, n.broken})
      html.element("td", {}, grouped(number));
    html.element("td", {}, time_text(n.seconds)).close("tr");
  }
  close_table(html);
  html.close("section").line_break();
}

void write_coverage(HtmlWriter& html, const CampaignReport& report) {
  const CampaignCoverage& c = report.coverage;
  open_section(html, "Coverage: did the campaign test anything?");
  html.open("dl", {{"class", "config"}});
  fact(html, "operations", fmt::format("{} ({} ok)", grouped(c.operations), grouped(c.ok)));
  fact(html, "under a fault, live", grouped(c.under_fault));
  fact(html, "outcome unknown, live", grouped(c.info));
  if (c.leader_changes > 0) fact(html, "leader changes", grouped(c.leader_changes));
  fact(html, "runs whose faults had no effect", grouped(c.vacuous));
  html.close("dl");
  if (!c.faults.empty()) {
    open_table(html, "bites");
    heads(html, {"fault", "runs that requested it", "runs in which it had an effect"});
    html.open("tbody");
    for (const auto& [kind, f] : c.faults) {
      html.open("tr")
          .open("th", {{"scope", "row"}})
          .value(outside(kind))
          .close("th")
          .element("td", {}, grouped(f.runs));
      html.element("td", {},
                   fmt::format("{} ({}){}", grouped(f.bit), percent(f.bit, std::max<std::size_t>(f.runs, 1)),
                               f.bit == 0 ? " — no effect was confirmed" : ""))
          .close("tr");
    }
    close_table(html);
  }
  std::size_t gaps = 0;
  for (const auto& [name, hits] : c.probes) {
    if (hits == 0 && gaps++ < most_probes) html.value_element("p", {}, "No run reached " + outside(name));
  }
  if (c.probes.size() > gaps) {
    html.open("details").element("summary", {}, fmt::format("{} rare situations reached", c.probes.size() - gaps));
    open_table(html);
    heads(html, {"situation", "times"});
    html.open("tbody");
    std::size_t shown = 0;
    for (const auto& [name, hits] : c.probes) {
      if (hits > 0 && shown++ < most_probes)
        html.open("tr")
            .value_element("td", {}, outside(name))
            .element("td", {{"class", "num"}}, grouped(hits))
            .close("tr");
    }
    close_table(html);
    html.close("details");
  }
  html.close("section").line_break();
}

void write_situations(HtmlWriter& html, const HuntSummary& hunt) {
  if (hunt.situations.empty()) return;
  open_section(html, "Situations that were seen to happen");
  html.element("p", {}, "The hunt says nothing about a situation that never happened.");
  open_table(html, "");
  heads(html, {"situation", "seen"});
  html.open("tbody");
  for (const HuntSituation& one : hunt.situations)
    html.open("tr").element("td", {}, one.text).element("td", {}, frequency_text(one)).close("tr");
  close_table(html);
  html.close("section").line_break();
}

void write_notes(HtmlWriter& html, std::string_view title, const std::vector<CampaignRunNote>& notes,
                 std::string_view what, std::string_view seconds) {
  if (notes.empty()) return;
  open_section(html, title);
  open_table(html, "long");
  heads(html, {"run", what, seconds});
  html.open("tbody");
  for (const CampaignRunNote& note : notes) {
    html.open("tr").open("th", {{"scope", "row"}}).open("code").value(outside(note.run)).close("code").close("th");
    html.value_element("td", {}, spoken(note.text))
        .element("td", {{"class", "num"}}, time_text(note.seconds))
        .close("tr");
  }
  close_table(html);
  html.close("section").line_break();
}

}  // namespace

std::string render_campaign_html(const CampaignReport& report) {
  HtmlWriter html;
  html.doctype().open("html", {{"lang", "en"}}).line_break();
  write_head(html, {campaign_headline(report) + " · " + outside(report.name, 40) + " · Faultline", verdict_tone(report),
                    style_sheet() + (campaign_rules + 1), campaign_script()});
  html.open("body").open("div", {{"class", "page"}}).line_break();
  html.open("header", {{"class", "verdict " + std::string(verdict_tone(report))}})
      .element("h1", {}, campaign_headline(report));
  html.value_element("p", {}, outside(report.name) + " · " + date_and_commit(report.utc, report.commit))
      .close("header")
      .line_break()
      .open("main", {{"data-folder", outside(report.folder, 1000)}});
  html.open("p", {{"class", "sentence"}}).text(campaign_sentence(report)).close("p").line_break();
  write_changes(html, changes_of(report));
  if (report.hunt) write_findings_overview(html, report);
  write_checks(html, campaign_properties(report));
  write_facts(html, report);
  write_campaign_findings(html, report, FindingGroup::unmatched);
  write_campaign_findings(html, report, FindingGroup::matched);
  if (report.hunt) write_situations(html, *report.hunt);
  write_canaries(html, report);
  write_notes(html, "Broken runs", report.broken, "why", "took");
  write_campaign_findings(html, report, FindingGroup::accepted);
  write_known_tables(html, report.findings);
  write_matrix(html, report);
  write_gone(html, report);
  write_notes(html, "Undecided runs", report.unknowns, "why", "took");
  write_coverage(html, report);
  write_trend(html, report);
  write_notes(html, "Slowest checks", report.slowest, "of", "check took");
  write_notes(html, "Runs that were retried", report.retried, "why", "took");
  html.close("main");
  html.element("footer", {},
               "Faultline: fault injection and linearizability checking for distributed systems. This page loads "
               "nothing and sends nothing.");
  html.close("div").script(campaign_script()).close("body").close("html").line_break();
  return html.take();
}

}  // namespace faultline
