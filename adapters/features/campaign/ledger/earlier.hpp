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

struct PastFinding {
  std::string id, target, workload, anomaly;
  bool known = false;
  std::size_t failed = 0, runs = 0;
  std::string cause = {};  // empty in the files of version 0.1
};

struct PastCampaign {
  std::string name;  // of the campaign
  CampaignNight counts;
  std::vector<PastFinding> findings;
  std::vector<std::string> cells;                             // "target × workload × nemesis" that ran
  double seconds_per_simulated = 0, seconds_beside_live = 0;  // for the next campaign's estimate; 0: none ran
  TestMarks marks = {};                                       // of a hunt of a Raft
  std::set<std::string> played = {};     // its cases of the suite, by case_key(); empty up to version 0.6
  std::set<std::string> workloads = {};  // that ran; empty up to version 0.6
  std::set<std::string> faults = {};     // see faults_had_by(); empty up to version 0.7
};

Result<PastCampaign> past_from(std::string_view json);
std::string to_json(const PastCampaign& past);
// What this campaign leaves for the next ones.
PastCampaign past_of(const CampaignReport& report);

// `earlier` is oldest first.
Baseline baseline_of(const std::vector<PastCampaign>& earlier);

// Marks what is new, seen before or back after clean nights, adds the trend and what was not seen again. `earlier` is oldest first and all of this campaign.
void compare(CampaignReport& report, const std::vector<PastCampaign>& earlier);

// Tonight's findings over the nights that its page shows, and then those of these nights that tonight lacks.
std::vector<reports::FindingTrend> finding_trends(const CampaignReport& report,
                                                  const std::vector<PastCampaign>& earlier);

}  // namespace faultline::campaign
