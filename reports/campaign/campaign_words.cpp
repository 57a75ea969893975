#include "campaign_words.hpp"

#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "changes.hpp"
#include "reports/outcome.hpp"
#include "words.hpp"

namespace faultline {

using namespace reports;

namespace reports {

std::string_view state_word(FindingState state) {
  return std::array{"new", "again", "known", "overdue"}.at(std::to_underlying(state));
}

FindingGroup group_of(const CampaignFinding& finding) {
  if (finding.state == FindingState::known) return FindingGroup::accepted;
  return finding.example.known_bug.name.empty() ? FindingGroup::unmatched : FindingGroup::matched;
}

std::string repeat_line(const CampaignReport& report, const CampaignFinding& finding) {
  return command_line(report.called_as, finding.repeat, report.folder);
}

std::string state_text(const CampaignFinding& finding) {
  const std::string tests = finding.is_regression ? " in " + with_commas(finding.tests) : "";
  const std::string& since = finding.back_since.empty() ? finding.since : finding.back_since;
  if (finding.state == FindingState::again) return "still failing since " + outside(since.substr(0, 10)) + tests;
  if (finding.clean_nights > 0) return "back after " + counted(finding.clean_nights, "clean night") + tests;
  if (finding.state == FindingState::fresh && group_of(finding) == FindingGroup::matched) return "known issue" + tests;
  return std::string(state_word(finding.state)) + tests;
}

std::string cause_text(const std::string& cause, const std::string& anomaly) {
  return cause.empty() || cause == anomaly ? class_text(anomaly) : outside(cause, 300);
}

std::string with_commas(const std::vector<std::string>& words) {
  return spoken(fmt::to_string(fmt::join(words, ", ")));
}

std::string mix_text(const CampaignReport& report, const std::string& mix) {
  return report.hunt ? stage_text(mix) : mix;
}

std::string classes_text(std::string_view names) {
  std::string text;
  for (std::size_t end = 0; (end = names.find(", ")) != std::string_view::npos; names.remove_prefix(end + 2))
    text += class_text(names.substr(0, end)) + ", ";
  return cut(text + class_text(names), 500);
}

std::string rate_text(const CampaignFinding& finding) {
  std::string text =
      fmt::format("{}{} of {}", finding.flaky ? "intermittent: " : "", finding.failed, counted(finding.runs, "run"));
  if (!finding.common_faults.empty()) text += " with " + with_commas(finding.common_faults);
  if (finding.nights > 0)
    text += fmt::format(", {} of {}", finding.nights_seen, counted(finding.nights, "earlier campaign"));
  return text;
}

std::string_view canary_word(const CampaignCanary& canary) {
  if (canary.found > 0) return "found";
  return canary.done == 0 ? "not run" : "not found";
}

std::string time_text(double seconds) {
  if (seconds < 1) return fmt::format("{:.0f} ms", seconds * 1000);
  if (seconds < 10) return fmt::format("{:.1f} s", seconds);
  if (seconds < 120) return fmt::format("{:.0f} s", seconds);
  if (seconds < 7200) return fmt::format("{:.0f} min", seconds / 60);
  return fmt::format("{:.1f} h", seconds / 3600);
}

std::string cell_text(const CampaignCell& cell) {
  std::string text;
  const auto add = [&](std::string_view glyph, std::size_t n) {
    if (n > 0) text += fmt::format("{}{} {}", text.empty() ? "" : "  ", glyph, n);
  };
  add("✗", cell.violated);
  add("!", cell.broken);
  add("?", cell.unknown);
  add("k", cell.known);
  add("✓", cell.valid);
  add("○", cell.idle);
  add("–", cell.not_run);
  return text;
}

std::string_view cell_tone(const CampaignCell& cell) {
  if (cell.violated > 0) return cell.canary && cell.unexpected == 0 ? "planted" : "bad";
  if (cell.broken > 0) return "broken";
  if (cell.unknown > 0 || cell.not_run > 0) return "unknown";
  return cell.known > 0 ? "known" : cell.canary ? "planted" : "good";
}

std::vector<std::string> required_gaps(const CampaignReport& report) {
  std::vector<std::string> lines;
  for (const Property& property : campaign_properties(report)) {
    // The cells already say which runs were not decided.
    if (!property.makes_unknown() || property.id == "runs") continue;
    if (std::ranges::none_of(property.gaps, &TestGoal::makes_unknown)) lines.push_back(outside(property.claim));
    for (const TestGoal& gap : property.gaps) {
      if (gap.makes_unknown() && !gap.is_missing_fault) lines.push_back(gap_text(gap));
    }
  }
  return lines;
}

std::vector<TestGoal> missing_faults(const std::vector<Property>& checks) {
  std::vector<TestGoal> gaps;
  for (const Property& check : checks)
    std::ranges::copy_if(check.gaps, std::back_inserter(gaps), &TestGoal::is_missing_fault);
  return gaps;
}

std::vector<std::string> campaign_excuses(const CampaignReport& report) {
  constexpr std::size_t most_excuses = 10;
  std::vector<std::string> lines;
  for (const auto& [cause, seen] : report.excused) {
    if (lines.size() == most_excuses) {
      lines.push_back(fmt::format("and {} more, in campaign.json", report.excused.size() - most_excuses));
      break;
    }
    const std::string example = seen.example.empty() ? "" : ", such as " + outside(seen.example, 300);
    lines.push_back(fmt::format("{} ({}{})", outside(cause, 300), counted(seen.runs, "run"), example));
  }
  return lines;
}

bool has_taken_effect(const CampaignReport& report, const std::string& fault) {
  const auto shows_it = [&fault](const TestGoal& goal) {
    return goal.area == TestGoal::Area::fault && goal.name == fault && (goal.is_met() || goal.count > 0);
  };
  const auto has_such_goal = [&](const CampaignGoals& cell) { return std::ranges::any_of(cell.goals, shows_it); };
  const auto& kinds = report.coverage.faults;
  return std::ranges::any_of(report.tested, has_such_goal) || (kinds.contains(fault) && kinds.at(fault).bit > 0);
}

std::string frequency_text(const HuntSituation& situation) {
  if (situation.times == 0) return "not seen" + (situation.lack.empty() ? "" : ": " + outside(situation.lack, 200));
  std::string text = situation.times == 1 ? "once" : grouped(situation.times) + " times";
  if (situation.name != leader_change_situation) text.insert(0, "at least ");
  if (situation.calls > 0)
    text += fmt::format("; struck at {} of {} {}", situation.calls_struck,
                        situation.knows_all_calls ? "its" : "at least", counted(situation.calls, "file call"));
  return text;
}

std::string_view verdict_tone(const CampaignReport& report) {
  const std::string verdict = campaign_verdict(report);
  return verdict == "violated" ? "bad" : verdict == "broken" ? "broken" : verdict == "clean" ? "good" : "unknown";
}

}  // namespace reports

namespace {

// "3 findings, 1 new, 2 matching known issues". Without an earlier result, none is called new.
std::string findings_phrase(const CampaignReport& report, std::size_t findings) {
  std::size_t fresh = 0, matched = 0;
  for (const CampaignFinding& finding : report.findings) {
    if (group_of(finding) == FindingGroup::matched) {
      ++matched;
    } else if (finding.state == FindingState::fresh && !report.nights.empty()) {
      ++fresh;
    }
  }
  const auto share = [findings](std::size_t count, std::string_view what) -> std::string {
    if (count == 0) return {};
    if (count < findings) return fmt::format(", {} {}", count, what);
    return fmt::format(", {}{}", count == 1 ? "" : "all ", what);
  };
  return counted(findings, "finding") + share(fresh, "new") +
         share(matched, matched == 1 ? "matching a known issue" : "matching known issues");
}

bool has_had_faults(const CampaignReport& report) {
  const auto counted_faults = std::ranges::find(report.properties, "faults", &Property::id);
  if (counted_faults != report.properties.end() && counted_faults->count > 0) return true;
  return std::ranges::any_of(report.coverage.faults, [](const auto& kind) { return kind.second.bit > 0; });
}

// It says how much was tried, since that is all that a result without findings means.
std::string passing_headline(const CampaignReport& report) {
  const std::string effort = report.hunt ? time_text(report.seconds) : counted(campaign_counts(report).done, "run");
  const std::string_view faults = has_had_faults(report) ? "" : " without faults";
  if (report.findings.empty()) return fmt::format("✓ No finding in {}{}", effort, faults);
  return fmt::format("✓ No new finding in {}{}, and {} known", effort, faults, report.findings.size());
}

std::string unknown_headline(const CampaignReport& report) {
  const CampaignCounts counts = campaign_counts(report);
  if (report.hunt && !report.stopped.empty()) return "? Cut short; no finding so far";
  const bool are_runs_decided = report.hunt || (counts.not_run == 0 && counts.unknown == 0);
  const auto is_in_doubt = [](const Property& property) { return !property.doubt.empty(); };
  if (are_runs_decided && std::ranges::any_of(report.properties, is_in_doubt)) return "? A check may have failed";
  if (std::ranges::any_of(missing_faults(campaign_properties(report)), &TestGoal::is_lost_fault))
    return "? Faults of an earlier night were not tested";
  // Without a valid run no episode can have passed, which says nothing more.
  const auto is_untested = [&](const Property& property) {
    return property.makes_unknown() && property.id != "runs" &&
           (property.id != "episodes" || counts.valid > 0 || !report.hunt);
  };
  if (are_runs_decided && std::ranges::any_of(campaign_properties(report), is_untested))
    return "? Not everything that was requested was tested";
  if (report.hunt) return "? Too few runs with faults have a verdict";
  if (counts.not_run == 0 && counts.unknown == 0) return "? Nothing was run";
  std::vector<std::string> parts;
  if (counts.unknown > 0) parts.push_back(counted(counts.unknown, "run") + " without a verdict");
  if (counts.not_run > 0) parts.push_back(counted(counts.not_run, "run") + " not done");
  return fmt::format("? {}", fmt::join(parts, "; "));
}

// "10 runs: 8 passed, 2 had a finding". The parts add up to the runs that were done.
std::string runs_phrase(const CampaignReport& report) {
  const CampaignCounts counts = campaign_counts(report);
  std::size_t meant_to_fail = 0;
  for (const CampaignCell& cell : report.cells)
    meant_to_fail += cell.canary ? cell.runs - cell.not_run - cell.broken - cell.unexpected : 0;
  std::vector<std::string> parts;
  const auto add = [&parts](std::size_t runs, std::string_view words) {
    if (runs > 0) parts.push_back(fmt::format("{} {}", grouped(runs), words));
  };
  add(counts.valid, "passed");
  add(counts.violated, "had a finding");
  add(counts.known, "had a known finding");
  add(counts.unknown, "had no verdict");
  add(counts.idle, "left a requested fault untested");
  add(counts.broken, "broke");
  add(meant_to_fail, meant_to_fail == 1 ? "was meant to fail" : "were meant to fail");
  const std::string done = counts.done < counts.runs ? grouped(counts.done) + " of " : "";
  return fmt::format("{}{}{}{}", done, counted(counts.runs, "run"), parts.empty() ? "" : ": ", fmt::join(parts, ", "));
}

// The kinds of faults that some run asked for, and that took effect in none.
std::set<std::string> untested_faults(const CampaignReport& report) {
  std::set<std::string> untested;
  for (const CampaignGoals& cell : report.tested) {
    for (const TestGoal& goal : cell.goals) {
      if (goal.id == TestGoal::Id::fault && goal.is_shown()) untested.insert(goal.name);
    }
  }
  // Simulated runs have no goals.
  for (const auto& [kind, fault] : report.coverage.faults) {
    if (report.tested.empty()) untested.insert(kind);
  }
  std::erase_if(untested, [&report](const std::string& kind) { return has_taken_effect(report, kind); });
  return untested;
}

// "; 49 of 59 faults took effect; 6 kinds of fault were not tested". Only live runs count single faults.
std::string faults_clauses(const CampaignReport& report) {
  std::string text;
  const auto faults = std::ranges::find(report.properties, "faults", &Property::id);
  if (faults != report.properties.end() && faults->attempts > 0) {
    const std::string part = faults->count < faults->attempts ? grouped(faults->count) + " of " : "";
    text = fmt::format("; {}{} took effect{}", part, counted(faults->attempts, "fault"),
                       report.coverage.simulated_runs > 0 ? " in live runs" : "");
  }
  const std::size_t untested = untested_faults(report).size();
  if (untested > 0) text += "; " + counted(untested, "kind of fault was", "kinds of fault were") + " not tested";
  return text;
}

std::string expected_findings_clause(const CampaignReport& report) {
  if (report.canaries.empty()) return {};
  if (!report.shard.empty()) return "; the merged result shows whether the expected findings were found";
  const auto found = std::ranges::count_if(report.canaries, [](const CampaignCanary& one) { return one.found > 0; });
  return fmt::format("; {} of {} found", found,
                     counted(report.canaries.size(), "expected finding was", "expected findings were"));
}

// Each begins with a space.
std::string closing_sentences(const CampaignReport& report) {
  constexpr double seconds_of_short_hunt = 300;
  std::string text;
  if (!report.gone.empty())
    text += " " + counted(report.gone.size(), "earlier finding was", "earlier findings were") + " not seen.";
  if (!report.not_retested.empty())
    text += " " + counted(report.not_retested.size(), "earlier finding was", "earlier findings were") + " not tested.";
  if (report.hunt && report.seconds < seconds_of_short_hunt &&
      std::ranges::contains(std::array{0, 2}, campaign_exit_code(report)))
    text += " A hunt this short covers little; give it 10 min or more.";
  return report.stopped.empty() ? text : text + " " + spoken(report.stopped);
}

}  // namespace

std::string stage_text(const std::string& stage) {
  if (stage == "sampled") return "random faults";
  if (stage == "aimed") return "faults at an event";  // Only stored hunts have this stage.
  if (stage == "episodes") return "composed faults";
  if (stage == "walks") return "random steps";
  if (stage == "suite") return "the Raft suite";
  return stage == "shrinking" ? "shrinking another finding" : stage;
}

CampaignCounts campaign_counts(const CampaignReport& report) {
  CampaignCounts counts;
  for (const CampaignCell& cell : report.cells) {
    counts.runs += cell.runs;
    counts.done += cell.runs - cell.not_run;
    counts.not_run += cell.not_run;
    counts.broken += cell.broken;
    counts.violated += cell.unexpected;
    if (cell.canary) continue;
    counts.valid += cell.valid;
    counts.violated += cell.violated;
    counts.known += cell.known;
    counts.unknown += cell.unknown;
    counts.idle += cell.idle;
  }
  // Of a part of the campaign only the whole can say.
  if (report.shard.empty() && !report.going_on) {
    for (const CampaignCanary& canary : report.canaries) counts.canaries_missed += canary.found == 0 ? 1 : 0;
  }
  for (const CampaignFinding& finding : report.findings) counts.fresh += finding.state == FindingState::fresh ? 1 : 0;
  return counts;
}

int campaign_exit_code(const CampaignReport& report) {
  const CampaignCounts counts = campaign_counts(report);
  return exit_code(
      OutcomeFlags{.is_interrupted = report.interrupted,
                   .has_finding = counts.violated > 0 || !refused_tests(report).empty(),
                   .has_harness_error = counts.broken > 0 || counts.canaries_missed > 0,
                   .is_undecided = std::ranges::any_of(campaign_properties(report), &Property::makes_unknown)});
}

CampaignNight campaign_night(const CampaignReport& report) {
  const CampaignCounts counts = campaign_counts(report);
  return {.utc = report.utc,
          .verdict = campaign_verdict(report),
          .runs = counts.done,
          .valid = counts.valid,
          .findings = report.findings.size(),
          .fresh = counts.fresh,
          .known = counts.known,
          .unknown = counts.unknown,
          .broken = counts.broken,
          .seconds = report.seconds,
          .commit = report.commit};
}

std::string campaign_verdict(const CampaignReport& report) {
  switch (campaign_exit_code(report)) {
    case 0: return "clean";
    case 1: return "violated";
    case 3: return "broken";
    case 130: return "interrupted";
    default: return "unknown";
  }
}

std::string campaign_headline(const CampaignReport& report) {
  const CampaignCounts counts = campaign_counts(report);
  std::size_t findings = 0;
  for (const CampaignFinding& finding : report.findings) findings += finding.state == FindingState::known ? 0 : 1;
  const std::string found = findings_phrase(report, findings);
  const std::string verdict = campaign_verdict(report);
  if (findings == 0 && !report.going_on && !report.interrupted && !refused_tests(report).empty())
    return "✗ " + refusal_headline(refused_tests(report));
  if (report.going_on) return findings > 0 ? "✗ Still running; so far " + found : "… Still running; no finding so far";
  if (verdict == "violated") return "✗ " + found;
  if (verdict == "interrupted") return findings > 0 ? "✗ Interrupted; " + found : "? Interrupted";
  if (verdict == "broken") {
    std::string text = "! ";
    if (counts.canaries_missed > 0) text += counted(counts.canaries_missed, "expected finding") + " missed";
    if (counts.canaries_missed > 0 && counts.broken > 0) text += "; ";
    if (counts.broken > 0) text += counted(counts.broken, "run") + " broke";
    return text;
  }
  return verdict == "clean" ? passing_headline(report) : unknown_headline(report);
}

std::string campaign_sentence(const CampaignReport& report) {
  const CampaignCoverage& coverage = report.coverage;
  std::string text =
      fmt::format("{}. {} of {} succeeded{}{}.", runs_phrase(report), grouped(coverage.ok),
                  counted(coverage.operations, "operation"), faults_clauses(report), expected_findings_clause(report));
  if (report.hunt && !report.hunt->workloads_never_run.empty()) {
    const std::vector<std::string>& missing = report.hunt->workloads_never_run;
    text += fmt::format(" {} never ran: {}.", counted(missing.size(), "workload"), with_commas(missing));
  }
  return text + closing_sentences(report);
}

std::string reports::brief_campaign_sentence(const CampaignReport& report) {
  const bool has_known = campaign_counts(report).known > 0;
  return fmt::format("{}{}.{}{}", runs_phrase(report), expected_findings_clause(report),
                     has_known ? " A known finding is one that the campaign file accepts." : "",
                     closing_sentences(report));
}

}  // namespace faultline
