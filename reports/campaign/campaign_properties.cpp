// Completes the properties that the runs of a campaign have stated with its findings, gaps and excuses.
#include <fmt/format.h>

#include <algorithm>

#include "campaign_words.hpp"
#include "finding_title.hpp"
#include "history/base/phrases.hpp"
#include "properties/property_list.hpp"

namespace faultline {
namespace reports {
namespace {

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

std::string title_with_reason(const CampaignFinding& finding) {
  std::vector<std::string> reasons;
  if (!finding.unconfirmed_reads.empty()) reasons.push_back("--reads " + finding.unconfirmed_reads + " allows that");
  if (finding.state == FindingState::known)
    reasons.push_back(finding.why.empty() ? "known" : "known: " + outside(finding.why));
  return finding_title(finding) + (reasons.empty() ? "" : " (" + join(reasons, "; ") + ")");
}

}  // namespace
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
    const Finding& finding = one.example;
    const std::string title = title_with_reason(one);
    const auto add = [&](const Finding& seen) {
      add_finding(list, seen, title);
      if (one.state != FindingState::known) add_finding(fresh, seen, title);
    };
    add(finding);
    for (const Finding& symptom : one.symptoms) {
      if (symptom.origin != Origin::simulator &&
          (property_of(symptom) != property_of(finding) || symptom.is_of_nodes() != finding.is_of_nodes()))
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
