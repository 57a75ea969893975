#include "campaign_lines.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <map>
#include <ranges>
#include <utility>

#include "finding_title.hpp"
#include "history/base/phrases.hpp"
#include "properties/property_list.hpp"
#include "target_situations.hpp"
#include "words.hpp"

namespace faultline::reports {
namespace {

// " with kill, power"; empty if the faults do not narrow it down.
std::string faults_of_runs(const CampaignReport& report, const CampaignFinding& finding) {
  constexpr std::size_t most_mixes = 3;
  if (report.hunt) return finding.common_faults.empty() ? "" : " with " + with_commas(finding.common_faults);
  if (finding.mixes.empty() || finding.mixes.size() > most_mixes) return {};
  std::vector<std::string> mixes = finding.mixes;
  std::ranges::replace(mixes, std::string("none"), std::string("no faults"));
  return " with " + spoken(join(mixes, " or "));
}

void add_broken_lines(std::vector<MarkedLine>& lines, const CampaignReport& report) {
  if (campaign_counts(report).canaries_missed > 0) {
    for (const CampaignCanary& canary : report.canaries) {
      if (canary.found > 0) continue;
      const std::string instead = canary.otherwise.empty() ? "" : "; instead: " + spoken(canary.otherwise);
      lines.push_back({"!", fmt::format("The expected finding \"{}\" was {}: expected {}{}", outside(canary.name),
                                        canary_word(canary), outside(canary.expected), instead)});
    }
  }
  for (const CampaignRunNote& run : report.broken)
    lines.push_back({"!", fmt::format("The run {} broke: {}", outside(run.run), spoken(run.text))});
}

// Goals that were missed for one reason share a line.
void add_goal_lines(std::vector<MarkedLine>& lines, const std::vector<Property>& checks, bool are_required) {
  std::map<std::pair<std::string, std::string>, std::vector<TestGoal>> by_reason;
  for (const Property& check : checks) {
    for (const TestGoal& gap : check.gaps) {
      if (gap.makes_unknown() == are_required && !gap.is_missing_fault)
        by_reason[{gap.reason + remedy_text(gap.remedy), gap.scope}].push_back(gap);
    }
  }
  for (const auto& [key, gaps] : by_reason) {
    const auto names = std::ranges::to<std::vector>(std::views::transform(gaps, &TestGoal::name));
    const auto is_fault = [](const TestGoal& gap) { return gap.id == TestGoal::Id::fault; };
    const char* const kind = gaps.size() > 1 && std::ranges::all_of(gaps, is_fault) ? "each of the faults " : "";
    const auto& [reason, scope] = key;
    const std::string place = scope.empty() ? "" : " in " + spoken(scope);
    lines.push_back({are_required ? "?" : "–",
                     fmt::format("not tested: {}{} ({}){}", kind, with_commas(names), spoken(reason), place),
                     names.size()});
  }
}

std::string whether_it_holds(const Property& check) {
  std::string claim = outside(check.claim);
  if (!claim.empty()) claim.front() = static_cast<char>(std::tolower(static_cast<unsigned char>(claim.front())));
  return "whether " + claim;
}

// A check that has gaps is told by those. The headline and the count of runs tell the check of the runs.
void add_check_lines(std::vector<MarkedLine>& lines, const std::vector<Property>& checks, bool are_required) {
  for (const Property& check : checks) {
    if (check.makes_unknown() != are_required || check.id == "runs" || check.id == "suite") continue;
    if (!check.doubt.empty()) {
      lines.push_back({"?", fmt::format("It is unknown {}: {}", whether_it_holds(check), spoken(check.doubt))});
    } else if (check.state() == Property::State::not_tested && check.gaps.empty()) {
      const std::string reason = check.lack.empty() ? "" : " (" + spoken(check.lack) + remedy_text(check.remedy) + ")";
      lines.push_back({are_required ? "?" : "–", "not tested: " + whether_it_holds(check) + reason});
    }
  }
}

// A hunt expects a few such runs, but each of a campaign's makes its result unknown.
void add_unknown_run_lines(std::vector<MarkedLine>& lines, const CampaignReport& report) {
  for (const CampaignRunNote& run : report.unknowns)
    lines.push_back({"?", fmt::format("No verdict for {}: {}", outside(run.run), spoken(run.text))});
}

void add_unseen_situations(std::vector<MarkedLine>& lines, const HuntSummary& hunt) {
  constexpr std::size_t most_examples = 2;
  std::vector<std::string> unseen;
  for (const HuntSituation& situation : hunt.situations) {
    if (situation.times == 0) unseen.push_back(outside(situation.text));
  }
  if (unseen.empty()) return;
  const std::size_t count = unseen.size();
  unseen.resize(std::min(count, most_examples));
  lines.push_back({"–", fmt::format("The random faults were not seen to reach {} of {}{}: {}", count,
                                    counted(hunt.situations.size(), "situation"),
                                    count > most_examples ? ", such as" : "", join(unseen, "; "))});
}

void add_coverage_lines(std::vector<MarkedLine>& lines, const CampaignReport& report,
                        const std::vector<Property>& checks) {
  const auto suite = std::ranges::find(checks, "suite", &Property::id);
  if (suite != checks.end() && suite->state() == Property::State::not_tested)
    lines.push_back({"–", "not tested: " + spoken(suite->lack)});
  if (report.hunt && report.raft_situations.empty()) add_unseen_situations(lines, *report.hunt);
}

void add_uncovered_lines(std::vector<MarkedLine>& lines, const CampaignReport& report,
                         const std::vector<Property>& checks) {
  add_coverage_lines(lines, report, checks);
  add_goal_lines(lines, checks, /*are_required=*/false);
  add_check_lines(lines, checks, /*are_required=*/false);
}

}  // namespace

std::vector<const CampaignFinding*> findings_in(const CampaignReport& report, FindingGroup group) {
  std::vector<const CampaignFinding*> findings;
  for (const CampaignFinding& finding : report.findings) {
    if (group_of(finding) == group) findings.push_back(&finding);
  }
  std::ranges::stable_sort(findings, {}, &CampaignFinding::state);
  return findings;
}

std::vector<const CampaignFinding*> findings_in_order(const CampaignReport& report) {
  std::vector<const CampaignFinding*> ordered;
  for (const FindingGroup group : {FindingGroup::unmatched, FindingGroup::matched, FindingGroup::accepted})
    std::ranges::copy(findings_in(report, group), std::back_inserter(ordered));
  return ordered;
}

std::string state_suffix(const CampaignReport& report, const CampaignFinding& finding) {
  const bool is_merely_first = finding.state == FindingState::fresh && group_of(finding) == FindingGroup::unmatched &&
                               report.nights.empty() && !finding.is_regression;
  return is_merely_first ? "" : " (" + state_text(finding) + ")";
}

std::vector<std::string> account_lines(const CampaignReport& report, const CampaignFinding& finding) {
  constexpr std::size_t longest_schedule = 3 * screen_columns;
  std::vector<std::string> lines{spoken(finding.example.sentence)};
  // A long schedule is easier to follow on the page.
  if (!finding.schedule.empty() && finding.schedule.size() <= longest_schedule)
    lines.push_back("The faults: " + spoken(finding.schedule) + ".");
  lines.push_back(fmt::format("It came in {} of {} of {}{}.", finding.failed, counted(finding.runs, "run"),
                              outside(finding.target), faults_of_runs(report, finding)));
  if (!finding.canary.empty())
    lines.back() += fmt::format(" These are runs of \"{}\", whose `expect` does not name {}.", outside(finding.canary),
                                outside(finding.example.detector));
  if (!finding.first_failing.empty()) lines.back() += " First failing version: " + outside(finding.first_failing) + ".";
  if (finding.state == FindingState::overdue) lines.back() += " It was accepted until " + outside(finding.until) + ".";
  return lines;
}

std::vector<MarkedLine> old_finding_lines(const CampaignReport& report) {
  std::map<std::string, std::vector<std::string>> titles_by_issue;
  for (const CampaignFinding* finding : findings_in(report, FindingGroup::matched)) {
    const KnownBug& issue = finding->example.known_bug;
    titles_by_issue[outside(issue.name + ", " + issue.fix)].push_back(finding_title(*finding));
  }
  std::vector<MarkedLine> lines;
  lines.reserve(titles_by_issue.size());
  for (const auto& [issue, titles] : titles_by_issue)
    lines.push_back({"✗", fmt::format("{} ({})", join(titles, ". "), issue), titles.size()});
  for (const CampaignFinding* finding : findings_in(report, FindingGroup::accepted)) {
    const KnownBug& issue = finding->example.known_bug;
    const std::string note = issue.name.empty() ? "accepted until " + finding->until : issue.name + ", " + issue.fix;
    lines.push_back({"–", fmt::format("Known: {} ({})", finding_title(*finding), outside(note))});
  }
  return lines;
}

std::vector<MarkedLine> check_counts(const std::vector<Property>& checks) {
  const auto count = [&checks](Property::State state) {
    return static_cast<std::size_t>(std::ranges::count(checks, state, &Property::state));
  };
  std::vector<MarkedLine> counts;
  const auto add = [&counts](std::string_view glyph, std::size_t number, std::string_view words) {
    const std::string amount = counts.empty() ? counted(number, "check") : grouped(number);
    if (number > 0) counts.push_back({glyph, fmt::format("{} {}", amount, words)});
  };
  add("✓", count(Property::State::held), "passed");
  const auto known = static_cast<std::size_t>(std::ranges::count_if(checks, &Property::is_known));
  add("✗", count(Property::State::broken) - known, "failed");
  add("–", known, "known to fail");
  return counts;
}

std::vector<MarkedLine> uncovered_lines(const CampaignReport& report, const std::vector<Property>& checks) {
  std::vector<MarkedLine> lines;
  for (const TestGoal& gap : missing_faults(checks)) {
    if (!gap.makes_unknown()) lines.push_back({"–", std::string(not_tested_label) + gap_text(gap)});
  }
  add_uncovered_lines(lines, report, checks);
  return lines;
}

std::vector<MarkedLine> limit_lines(const CampaignReport& report, const std::vector<Property>& checks) {
  const bool decide_verdict = !report.hunt || campaign_verdict(report) == "unknown";
  std::vector<MarkedLine> lines;
  add_broken_lines(lines, report);
  // A full screen drops the last lines, and no longer run makes up for these.
  for (const TestGoal& gap : missing_faults(checks))
    lines.push_back({gap.makes_unknown() ? "?" : "–", std::string(not_tested_label) + gap_text(gap)});
  add_goal_lines(lines, checks, /*are_required=*/true);
  add_check_lines(lines, checks, /*are_required=*/true);
  if (decide_verdict) add_unknown_run_lines(lines, report);
  for (std::string& line : raft_situations_lines(report)) lines.push_back({"–", std::move(line)});
  add_uncovered_lines(lines, report, checks);
  // Such a failure of a node can hide a bug.
  if (const std::size_t kinds = report.excused.size(); kinds > 0) {
    const std::string all = fmt::format("{} kinds of expected node failure; the report lists them", kinds);
    lines.push_back({"–", std::string(excused_label) + (kinds == 1 ? campaign_excuses(report).front() : all)});
  }
  return lines;
}

}  // namespace faultline::reports
