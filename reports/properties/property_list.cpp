// Completes the properties that a run has stated with its goals, findings and excuses.
#include "property_list.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "campaign/campaign_words.hpp"
#include "finding_title.hpp"
#include "program_properties.hpp"
#include "run/goal_list.hpp"
#include "story.hpp"
#include "words.hpp"

namespace faultline {
namespace reports {
namespace {

Property& property_in(std::vector<Property>& list, std::string_view id) {
  const auto found = std::ranges::find(list, id, &Property::id);
  return found == list.end() ? list.emplace_back(usual_property(id)) : *found;
}

std::string_view property_of_goal(const TestGoal& goal, const std::vector<Property>& list) {
  // Only some runs make these claims, and a gap does not add them.
  const bool is_optional = goal.check == "command" || goal.check == "effect" || goal.check == "replicas";
  if (is_optional ? std::ranges::count(list, goal.check, &Property::id) > 0 : !goal.check.empty()) return goal.check;
  if (goal.area == TestGoal::Area::operation) return "operations";
  return goal.area == TestGoal::Area::fault ? "faults" : "observation";
}

// A machine lacks several faults for one reason, which is told once.
void add_gaps(std::vector<Property>& list, const std::vector<TestGoal>& goals) {
  for (const TestGoal& goal : goals) {
    if (!goal.is_shown()) continue;
    std::vector<TestGoal>& gaps = property_in(list, property_of_goal(goal, list)).gaps;
    const auto same = std::ranges::find_if(gaps, [&goal](const TestGoal& gap) {
      return goal.is_missing_fault && gap.reason == goal.reason && gap.scope == goal.scope && gap.need == goal.need;
    });
    if (same == gaps.end()) {
      gaps.push_back(goal);
    } else {
      same->name += ", " + goal.name;
    }
  }
}

// A write that the checker has proved lost is also an anomaly of the history.
void add_finding(std::vector<Property>& list, const Finding& finding, const std::string& text) {
  const std::string id =
      finding.is_of_program() ? std::string(program_id_prefix) + finding.signature : std::string(property_of(finding));
  Property& broken = property_in(list, id);
  broken.findings.push_back(text);
  if (!finding.is_of_nodes() && broken.id == "durability") property_in(list, "consistency").findings.push_back(text);
}

// `report` checks a history again, so the stored verdict on it does not count.
void add_history_verdict(std::vector<Property>& list, const ReportInput& input) {
  if (has_only_properties(input)) return;
  if (std::ranges::count(list, "consistency", &Property::id) == 0)
    list.insert(list.begin(), usual_property("consistency"));
  const bool is_valid = input.verdict->kind == VerdictKind::valid;
  property_in(list, "consistency") = {.id = "consistency",
                                      .claim = consistency_claim(input),
                                      .count = is_valid ? input.history->operation_count() : 0,
                                      .unit = "operation"};
  const auto durability = std::ranges::find(list, "durability", &Property::id);
  if (durability == list.end() || is_valid) return;
  durability->count = durability->attempts = 0;
  durability->lack = "only a consistent history can show that";
}

Property decided_runs(const CampaignReport& report) {
  const CampaignCounts counts = campaign_counts(report);
  Property runs = usual_property("runs");
  runs.count = counts.valid + counts.violated + counts.known;
  runs.attempts = runs.count + counts.unknown + counts.idle + counts.broken + counts.not_run;
  runs.unit = "run";
  runs.lack = "no run was meant to pass";
  const auto took_effect = [](const auto& fault) { return fault.second.bit > 0; };
  const bool has_hunted =
      runs.count > counts.unknown + counts.idle && std::ranges::any_of(report.coverage.faults, took_effect);
  if (report.hunt && (report.going_on || !report.stopped.empty())) {
    runs.doubt = "the hunt has not used its budget";
  } else if (report.hunt && !has_hunted) {
    runs.doubt = "too few runs with faults have a verdict; read the reasons in index.html";
  } else if (!report.hunt && counts.unknown + counts.not_run > 0) {
    runs.doubt = fmt::format("{} without a verdict, {} not done; read the reasons in index.html", counts.unknown,
                             counts.not_run);
  } else if (counts.done == 0 && report.shard.empty()) {
    // A shard may be left without a run; a whole campaign without one has shown nothing.
    runs.doubt = "nothing was run";
  }
  return runs;
}

// Runs of several workloads make several claims of consistency, and a finding does not say which of them it breaks.
void merge_consistency_claims(std::vector<Property>& list) {
  if (std::ranges::count(list, "consistency", &Property::id) < 2) return;
  std::vector<Property> merged;
  for (Property property : list) {
    if (property.id == "consistency") property.claim = "Each workload's operations are consistent";
    add_property(merged, property);
  }
  list = std::move(merged);
}

// Stored lists also have the rows that only a gap or a finding had added.
void drop_empty_rows(std::vector<Property>& list) {
  std::erase_if(
      list, [](const Property& one) { return !one.is_required && one.count == 0 && property_details(one).empty(); });
}

}  // namespace

std::vector<Property> run_properties(const ReportInput& input, const std::vector<Finding>& found) {
  if (input.properties.empty() || !input.verdict) return {};
  std::vector<Property> list = input.properties;
  add_history_verdict(list, input);
  for (const Finding& finding : found)
    add_finding(list, finding, outside(finding.is_of_program() ? finding.signature : finding.detector));
  if (Property& consistency = property_in(list, "consistency");
      input.verdict->kind == VerdictKind::invalid && consistency.findings.empty() && !found.empty())
    consistency.findings.push_back(outside(found.front().detector));  // The anomalies follow from that finding.
  // A run that has its finding may have stopped before the rest was tried.
  if (found.empty()) add_gaps(list, test_goals(input));
  if (auto excused = excused_failures(*input.history); !excused.empty())
    property_in(list, "crashes").excused = std::move(excused);
  drop_empty_rows(list);
  return list;
}

std::vector<Property> undecided_properties(const ReportInput& input) {
  std::vector<Property> list = input.properties;
  add_gaps(list, unmet_requirements(input));
  std::erase_if(list, [](const Property& one) { return !one.makes_unknown(); });
  return list;
}

}  // namespace reports

std::vector<Property> campaign_properties(const CampaignReport& report) {
  using namespace reports;
  std::vector<Property> list = report.properties;
  merge_consistency_claims(list);
  std::vector<Property> fresh = list;  // with only the findings that are not known
  for (Property& property : fresh) {
    if (property.is_known) property.findings.clear();
  }
  for (const CampaignFinding& one : report.findings) {
    const Finding finding{.detector = one.anomaly, .sentence = {}, .signature = one.is_of_nodes ? one.shape : ""};
    const std::string title = finding_title(one) + (one.state == FindingState::known ? " (known)" : "");
    const auto add = [&](const Finding& seen) {
      add_finding(list, seen, title);
      if (one.state != FindingState::known) add_finding(fresh, seen, title);
    };
    add(finding);
    for (const Finding& symptom : one.symptoms) {
      if (symptom.origin != Origin::simulator &&
          (property_of(symptom) != property_of(finding) || symptom.is_of_nodes() != one.is_of_nodes))
        add(symptom);
    }
  }
  // Runs with different limits make different claims, and a finding does not say which of them it breaks.
  for (Property& property : list) {
    property.findings = property_in(list, property.id).findings;
    property.is_known = !property.findings.empty() && property_in(fresh, property.id).findings.empty();
  }
  for (auto [cell, goals] : report.tested) {
    for (TestGoal& goal : goals) goal.scope = cell;
    add_gaps(list, goals);
  }
  if (!report.excused.empty()) property_in(list, "crashes").excused = campaign_excuses(report);
  drop_empty_rows(list);
  list.push_back(decided_runs(report));
  return list;
}

}  // namespace faultline
