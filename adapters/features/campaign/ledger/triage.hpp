// Triage: from the records of a campaign, in the order of its matrix, to what the morning page says.
//
// Its FindingTally groups the failures by cause. A finding that is listed as known is no failure before its date has passed.
// Runs of a canary are apart: what they find is what was planted. Memory: findings and cells, not runs. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "goal_sums.hpp"
#include "matrix.hpp"
#include "record.hpp"
#include "reports/campaign_report.hpp"
#include "shard.hpp"
#include "tally.hpp"

namespace faultline::campaign {

class Triage {
 public:
  // `today`, "2026-11-20", decides which known failures are overdue; `folder` is the campaign's, as the user would name it.
  // REQUIRES: `matrix` outlives it.
  Triage(const Matrix& matrix, const Shard& shard, std::string today, std::string folder);

  // REQUIRES: `record` is of the matrix, and comes after all of smaller index.
  void add(const Record& record);

  // Cells, findings, canaries, coverage, slowest, unknowns, broken; name and times are the caller's.
  [[nodiscard]] CampaignReport report() const;

 private:
  void add_coverage(const Record& record, bool simulated);
  void add_note(std::vector<CampaignRunNote>& notes, const Record& record, const std::string& text) const;
  void add_slow(const Record& record);

  const Matrix& matrix_;
  FindingTally tally_;
  GoalSums goals_;
  CampaignReport report_;
  std::vector<std::size_t> done_;  // per cell
  bool shard_whole_;
  double begin_ms_ = 0, end_ms_ = 0;
};

// campaign.json, the result that is the same whatever the split and the order: everything of the matrix and its records but what was
// measured, which is left to live runs. `runs` holds the lines of all done runs in order, by to_line().
std::string result_json(const Matrix& matrix, const CampaignReport& report, const std::vector<std::string>& runs);

}  // namespace faultline::campaign
