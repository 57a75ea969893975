// The one function that makes the result of a campaign, a resume, a merge, a hunt and a suite. Pure.
// docs/internals/architecture.md has its laws. They hold because it sorts the attempts, and counts the findings of all.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include <functional>
#include <optional>

#include "attempts.hpp"
#include "earlier.hpp"
#include "shard.hpp"

namespace faultline::campaign {

// All that a result depends on beside the plan and the attempts.
struct Circumstances {
  Shard shard = {};
  bool going_on = false;  // More attempts will come.
  bool interrupted = false;
  std::string stopped = {};
  bool takes_options_of_run = false;                      // The command does, so a remedy is no key of a file.
  std::optional<std::vector<PastCampaign>> earlier = {};  // the nights before it, oldest first, if it has a history

  // Only a hunt has these.
  std::function<void(CampaignReport&)> amend = {};
  TestMarks marks = {};
  std::set<std::string> lost_faults = {};  // that its tests show, also against nights that stored no faults
  std::function<Comparison(const Baseline&)> compare_tests = {};
  std::function<void(PastCampaign&, const Comparison&)> record_tests = {};
};

struct CampaignResult {
  CampaignReport report;          // It does not say where it is shown.
  std::vector<Record> runs = {};  // for each run, the attempt that stands for it; in the order of the matrix
  std::vector<reports::FindingTrend> trends = {};
  PastCampaign night = {};  // for the history
};

// A hunt's or suite's runs follow from its records, so its plan need not have any. Bad input: different builds.
// REQUIRES: there is a shard, and each record is of this plan.
Result<CampaignResult> result_of(Matrix plan, std::vector<Attempts> shards, const Circumstances& circumstances = {});

// The fields that campaign.json and the printed result share.
nlohmann::ordered_json counts_json(const CampaignReport& report);
// campaign.json. It has nothing that was measured of a simulated run, so its bytes are the same on every machine.
std::string result_json(const Matrix& plan, const CampaignResult& result);
// findings.md; empty without a [[finding]].
std::string findings_table(const Matrix& plan, const CampaignResult& result);

}  // namespace faultline::campaign
