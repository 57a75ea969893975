// The cards of a campaign's page that say what was tested, what was not, and which checks have held.
#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "campaign_lines.hpp"
#include "campaign_parts.hpp"
#include "history/base/phrases.hpp"
#include "html/frame.hpp"
#include "html/html_checks.hpp"
#include "target_situations.hpp"
#include "words.hpp"

namespace faultline::reports {
namespace {

struct Amount {
  std::string label, number, meaning;
};

std::string share_text(std::size_t part, std::size_t whole) {
  return part == whole ? grouped(part) : grouped(part) + " of " + grouped(whole);
}

void add_parts_of_runs(std::vector<Amount>& amounts, const CampaignReport& report) {
  if (!report.test_marks.empty()) {
    const auto has_result = [](const auto& mark) { return mark.second != "untested"; };
    const auto with_result = static_cast<std::size_t>(std::ranges::count_if(report.test_marks, has_result));
    amounts.push_back({"Tests of the Raft suite", share_text(with_result, std::max(with_result, report.applying_tests)),
                       "Each is a script for one rule of Raft. One that was only begun does not count."});
  }
  if (report.hunt && report.hunt->episodes > 0)
    amounts.push_back({"Random fault sequences", grouped(report.hunt->episodes),
                       "Each is a few faults in a row. A run has several, and may end within one."});
}

Amount workloads_amount(const CampaignReport& report) {
  std::set<std::string> planned, run;
  if (report.hunt) planned.insert_range(report.hunt->workloads_never_run);
  for (const CampaignCell& cell : report.cells) {
    planned.insert(cell.workload);
    if (cell.runs > cell.not_run) run.insert(cell.workload);
  }
  return {"Workloads", share_text(run.size(), planned.size()),
          "Each is one kind of client traffic: " + with_commas({run.begin(), run.end()})};
}

std::vector<Amount> tested_amounts(const CampaignReport& report) {
  const CampaignCounts counts = campaign_counts(report);
  std::vector<Amount> amounts{
      {"Runs", share_text(counts.done, counts.runs), "In each, clients use a cluster, and their answers are checked."}};
  add_parts_of_runs(amounts, report);
  amounts.push_back(workloads_amount(report));
  std::vector<std::string> effective;
  for (const auto& [kind, fault] : report.coverage.faults) {
    if (fault.bit > 0) effective.push_back(kind);
  }
  if (!report.coverage.faults.empty())
    amounts.push_back({"Kinds of faults that took effect", std::to_string(effective.size()), with_commas(effective)});
  const CampaignCoverage& coverage = report.coverage;
  amounts.push_back({"Operations that succeeded", share_text(coverage.ok, coverage.operations),
                     coverage.ok < coverage.operations ? "The others failed or timed out, which is allowed." : ""});
  return amounts;
}

}  // namespace

void write_tested_card(HtmlWriter& html, const CampaignReport& report) {
  const char* subject = report.hunt ? "hunt" : "campaign";
  write_card(html, {fmt::format("What this {} tested", report.nights.empty() ? subject : "night")},
             [&report](HtmlWriter& card) {
               card.open("ul", {{"class", "rows amounts"}});
               for (const auto& [label, number, meaning] : tested_amounts(report)) {
                 card.open("li").element("span", {}, label).text(" ").element("span", {}, number);
                 if (!meaning.empty()) card.text(" ").value_element("small", {}, meaning);
                 card.close("li");
               }
               card.close("ul");
               for (const std::string& line : raft_situations_lines(report))
                 card.open("p", {{"class", "advice"}}).value_element("a", {{"href", "#coverage"}}, line).close("p");
               if (leading_finding(report) != nullptr && !report.stopped.empty())
                 card.value_element("p", {{"class", "caveat"}}, spoken(report.stopped));
             });
}

void write_checks_cards(HtmlWriter& html, const CampaignReport& report) {
  std::vector<Property> checks = campaign_properties(report);
  std::vector<MarkedLine> uncovered = uncovered_lines(report, checks);
  if (report.hunt && !report.hunt->workloads_never_run.empty())
    uncovered.push_back({"–", "not tested: the workloads " + with_commas(report.hunt->workloads_never_run)});
  // A tick stands only over what was tested.
  std::erase_if(checks, [](const Property& check) {
    return check.state() == Property::State::not_tested && !check.makes_unknown();
  });
  for (Property& check : checks) std::erase_if(check.gaps, [](const TestGoal& gap) { return !gap.makes_unknown(); });
  write_card(html, {"Checks"}, [&checks](HtmlWriter& card) { write_checks(card, checks); });
  if (uncovered.empty()) return;
  write_card(html, {"What was left out"}, [&uncovered](HtmlWriter& card) {
    card.element("p", {{"class", "advice"}}, "None of this is a failure, but the result says nothing about it.");
    card.open("ul", {{"class", "rows"}});
    for (const MarkedLine& line : uncovered) card.open("li").value_element("span", {}, line.text).close("li");
    card.close("ul");
  });
}

}  // namespace faultline::reports
