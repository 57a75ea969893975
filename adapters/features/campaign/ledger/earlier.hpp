// PastCampaign: what earlier campaigns of one name found, from a plain folder with one small JSON file per campaign.
//
// The folder may live in a branch of git, in an artefact store, on a share; <utc>-<id>-<name>.json sorts by time, files of other campaigns and
// files that cannot be read are passed over (and named). A campaign's file holds its counts, and of every finding its id and its failing and
// all runs, so that the next campaign knows what is new, what went away and how often a flaky failure comes. Pure; private to the
// command line.
#pragma once

#include <faultline/result.hpp>

#include <string>
#include <string_view>
#include <vector>

#include "marks.hpp"
#include "reports/campaign/campaign_page.hpp"
#include "reports/campaign_report.hpp"

namespace faultline::campaign {

// Only its identity, its counts and what it needs are stored.
struct PastFinding : CampaignFinding {
  bool known = false;
};

struct PastCampaign {
  std::string name;  // of the campaign
  CampaignNight counts;
  std::vector<PastFinding> findings;
  std::vector<Conditions> conditions;                         // that it has tested
  double seconds_per_simulated = 0, seconds_beside_live = 0;  // for the next campaign's estimate; 0: none ran
  TestMarks marks = {};                                       // of a hunt of a Raft
  std::set<std::string> played = {};     // its cases of the suite, by case_key(); empty up to version 0.6
  std::set<std::string> workloads = {};  // that ran; empty up to version 0.6
  std::set<std::string> faults = {};     // that it had or has lost: "clock", "clock in CELL"; empty up to version 0.7
  std::set<std::uint64_t> parts = {};    // see ResultsHeader; empty up to version 0.9
};

Result<PastCampaign> past_from(std::string_view json);
std::string to_json(const PastCampaign& past);
// What this campaign leaves for the next ones.
PastCampaign past_of(const CampaignReport& report);

// `earlier` is oldest first.
Baseline baseline_of(const std::vector<PastCampaign>& earlier);

// Marks what is new, seen before or back after clean nights, and lists what was not seen again or not tested. A night
// counts as free of a finding only if it has met the conditions in which that appeared. `earlier` is oldest first.
// Returns tonight's findings over the nights that its page shows, and then those of these nights that tonight lacks.
std::vector<reports::FindingTrend> compare(CampaignReport& report, const std::vector<PastCampaign>& earlier);

// Makes each missing fault required that an earlier night had. The result is then unknown, and so is the next one, until
// the machine has the fault again or the user leaves it out.
void require_lost_faults(std::vector<CampaignGoals>& tested, const std::set<std::string>& earlier);

// The one entry for a night that was merged again with other shards. It keeps the findings of those that it now lacks.
PastCampaign with_earlier_merge(PastCampaign night, const PastCampaign& earlier);

}  // namespace faultline::campaign
