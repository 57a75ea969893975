// The page of a run: its picture over time, its table of faults, its checks and its commands.
#include "markup.hpp"
#include "samples.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "reports/commands.hpp"
#include "reports/html/html_checks.hpp"
#include "reports/pictures/run_chart.hpp"
#include "reports/run/run_account.hpp"

namespace faultline {
namespace {

using reports::RunChart;
using Texts = std::vector<std::string>;

RunChart chart_of(const samples::Sample& sample) {
  return reports::run_chart(Conclusion(sample.input), reports::run_account(*sample.history)).value_or(RunChart());
}

// "killed 3-8", with the times rounded to seconds.
Texts spans_in_lane(const RunChart& chart, std::size_t lane) {
  const auto second = [&chart](double share) { return std::to_string(std::lround(share * chart.seconds)); };
  Texts texts;
  for (const RunChart::Span& span : chart.lanes.at(lane).spans)
    texts.push_back(span.labels.front() + " " + second(span.from) + "-" + second(span.to));
  return texts;
}

// The texts of the elements with this tag, from the element with the id `from` up to that with the id `to`.
Texts texts_between(const markup::Document& page, std::string_view tag, std::string_view from, std::string_view to) {
  Texts texts;
  const markup::Element* const end = page.by_id(to);
  for (const markup::Element* element = page.by_id(from); element != nullptr && element < end; ++element) {
    if (element->tag == tag) texts.push_back(element->text);
  }
  return texts;
}

TEST(RunChart, ShowsWhoLedAndWhatHitEachNode) {
  const RunChart chart = chart_of(samples::survived());
  ASSERT_EQ(chart.lanes.size(), 3U);
  EXPECT_EQ(spans_in_lane(chart, 0), (Texts{"leader, term 1 0-3", "leader, term 4 27-30", "killed 3-8"}));
  EXPECT_EQ(spans_in_lane(chart, 1), (Texts{"leader, term 2 5-21", "slow disk 13-17", "paused 19-24"}));
  EXPECT_EQ(spans_in_lane(chart, 2), (Texts{"leader, term 3 21-27"}));
  ASSERT_EQ(chart.skews.size(), 1U);
  EXPECT_EQ(chart.skews[0].label, "n3 -40 s");
  EXPECT_NEAR(chart.skews[0].points.front().at * chart.seconds, 10, 0.01);
  EXPECT_NEAR(chart.skews[0].points.back().at * chart.seconds, 12, 0.01);
}

TEST(RunChart, LabelsTheTimeBetweenTheEndOfTheWorkloadAndTheFinalReads) {
  History history;
  for (int tenth = 0; tenth < 120; ++tenth) {
    if (tenth > 60 && tenth < 110) continue;
    for (const EventType type : {EventType::invoke, EventType::ok})
      ASSERT_TRUE(history.append({.type = type, .f = "read", .time = Instant(tenth * std::chrono::milliseconds(100))}));
  }
  ReportInput input{.history = &history};
  EXPECT_FALSE(render_html(input).contains("no requests were sent"));
  input.online = OnlineInfo{.stopped = Instant(std::chrono::seconds(6))};
  const Texts labels = texts_between(markup::parse(render_html(input)), "text", "chart-for-laptop", "chart-for-tablet");
  EXPECT_EQ(std::ranges::count(labels, "the workload has ended: no requests"), 1);
}

TEST(RunChart, CountsEachSuccessOnce) {
  const samples::Sample sample = samples::survived();
  std::size_t drawn = 0;
  for (const std::size_t count : chart_of(sample).successes) drawn += count;
  EXPECT_EQ(drawn, 2999U - 150 - 200 - 100);
}

TEST(RunChart, AMemberThatAnswersWithAnErrorIsNotCalledAway) {
  const samples::Sample sample = samples::deployment();
  const RunChart chart = chart_of(sample);
  ASSERT_EQ(chart.lanes.size(), 4U);
  EXPECT_EQ(chart.lanes[0].name, "command");
  EXPECT_EQ(spans_in_lane(chart, 0), (Texts{"sh upgrade 1.1 2-14"}));
  EXPECT_EQ(spans_in_lane(chart, 1), (Texts{"leader, 1.0 0-6", "follower, 1.1 6-20", "not serving 3-6"}));
  EXPECT_NE(chart.lanes[1].spans.back().tooltip.find("HTTP 500"), std::string::npos);
  const std::string page = render_html(sample.input);
  EXPECT_EQ(page.substr(0, page.find("<script")).find("away"), std::string::npos);
}

TEST(RunChart, AHistoryWithoutTimesHasNoRatesOrLatencies) {
  const samples::Sample sample = samples::without_times();
  const RunChart chart = chart_of(sample);
  EXPECT_FALSE(chart.has_times);
  EXPECT_TRUE(chart.latencies.empty());
  ASSERT_EQ(chart.lanes.size(), 1U);
  EXPECT_NEAR(chart.lanes[0].spans.at(0).from, 0.4, 0.01);
  EXPECT_NEAR(chart.lanes[0].spans.at(0).to, 0.6, 0.01);
  const Texts labels = texts_between(markup::parse(render_html(sample.input)), "text", "summary", "history");
  EXPECT_EQ(std::ranges::count(labels, "a second"), 0);
  EXPECT_EQ(std::ranges::count(labels, "successes"), 3);
}

TEST(RunPage, TellsEachOutageInOneRowWithTheFigureOfTheAccount) {
  const samples::Sample sample = samples::survived();
  const std::vector<reports::Outage> outages = reports::run_account(*sample.history).outages;
  const markup::Document page = markup::parse(render_html(sample.input));
  const Texts cells = texts_between(page, "td", "summary", "history");
  const Texts labels = texts_between(page, "text", "chart-for-laptop", "chart-for-tablet");
  ASSERT_EQ(std::ranges::count(outages, false, &reports::Outage::of_reads), 3);
  ASSERT_EQ(cells.size(), 5U * 4);
  Texts stopped;
  for (std::size_t row = 0; row < 5; ++row) stopped.push_back(cells[row * 4 + 3]);
  for (const reports::Outage& outage : outages) {
    if (outage.of_reads) continue;
    EXPECT_EQ(std::ranges::count(stopped, outage.length()), 1) << outage.sentence();
    EXPECT_GE(std::ranges::count(labels, outage.length()), 1) << outage.sentence();
  }
  EXPECT_EQ(std::ranges::count(stopped, "–"), 2);
  EXPECT_EQ(cells[16], "No write succeeded After n2 was resumed");
}

TEST(RunPage, OfHundredsOfFaultsShowsTheWorstAndCountsTheRest) {
  const samples::Sample sample = samples::long_run(15);
  const std::string html = render_html(sample.input);
  const markup::Document page = markup::parse(html);
  const std::string longest = reports::run_account(*sample.history).outages.at(0).length();
  const Texts tables = texts_between(page, "table", "summary", "history");
  EXPECT_NE(tables.at(0).find(longest), std::string::npos);
  EXPECT_EQ(std::ranges::count(texts_between(page, "summary", "summary", "history"), "442 more"), 1);
  EXPECT_EQ(std::ranges::count(texts_between(page, "text", "summary", "history"), "no writes for " + longest), 2);
  EXPECT_NE(html.find("3 more nodes are not drawn"), std::string::npos);
  EXPECT_LT(html.find("<script"), 700'000U);
}

TEST(RunPage, FailedChecksComeFirstAndMostPassedOnesAreFolded) {
  std::vector<Property> checks;
  for (const char* claim : {"a", "b", "c", "d", "e"}) checks.push_back({.id = claim, .claim = claim, .count = 1});
  checks.push_back({.id = "untested", .claim = "untested"});
  checks.push_back({.id = "excused", .claim = "excused", .count = 1, .excused = {"n1 exited"}});
  checks.push_back({.id = "required", .claim = "required", .is_required = true});
  checks.push_back({.id = "failed", .claim = "failed", .findings = {"crashed"}});
  reports::HtmlWriter html;
  reports::write_checks(html, checks);
  Texts shown, folded;
  const markup::Document list = markup::parse(html.take());
  for (const markup::Element* claim : list.all("span"))
    (std::ranges::count(claim->path, "details") > 0 ? folded : shown).push_back(claim->text);
  EXPECT_EQ(shown, (Texts{"Not true: failed", "required", "a", "b", "excused"}));
  EXPECT_EQ(folded, (Texts{"c", "d", "e", "untested"}));
}

Texts page_command_lines(const ReportInput& input) {
  Texts lines;
  for (const reports::CommandLine& command : reports::commands_from_page(input).lines) lines.push_back(command.line);
  return lines;
}

TEST(PageCommands, AreRelativeToThePage) {
  samples::Sample sample = samples::survived();
  ReportInput& input = sample.input;
  input.folder = "/home/ann/it's my store";
  input.program = "../bin/faultline";
  EXPECT_EQ(page_command_lines(input), (Texts{"faultline replay .", "faultline check history.jsonl --model register",
                                              "faultline verify history.jsonl certificate.json"}));
  EXPECT_EQ(reports::commands_from_page(input).directory,
            "Run it in the directory of this page. The program was /home/ann/bin/faultline.");
  EXPECT_TRUE(reports::commands_from_anywhere(input).lines.front().line.ends_with("my store/runs/1'"));
}

TEST(PageCommands, OfABundleReplayItsOwnCopyOfTheSystem) {
  samples::Sample sample = samples::survived();
  if (sample.input.run) sample.input.run->repeat = {"replay", "/home/ann/store/runs/1", {"--confirm"}, "kv.toml"};
  EXPECT_EQ(page_command_lines(sample.input).at(0), "faultline replay . --confirm");
}

TEST(PageCommands, RepeatADeploymentWhereItsCommandWorks) {
  const samples::Sample sample = samples::deployment();
  const Texts lines = page_command_lines(sample.input);
  EXPECT_EQ(lines.at(0), "faultline replay /home/ann/store/runs/1");
  EXPECT_EQ(lines.at(1), "faultline check history.jsonl --model register");
  EXPECT_NE(reports::commands_from_page(sample.input).directory.find("where this run began"), std::string::npos);
}

TEST(PageCommands, NameAHistoryElsewhereByItsWholePath) {
  samples::Sample sample = samples::without_times();
  sample.input.folder = "/data";
  sample.input.report_path = "page.html";
  EXPECT_EQ(page_command_lines(sample.input).at(0), "faultline check history.edn --model register");
  sample.input.report_path = "pages/page.html";
  EXPECT_EQ(page_command_lines(sample.input).at(0), "faultline check /data/history.edn --model register");
}

}  // namespace
}  // namespace faultline
