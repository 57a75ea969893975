// FindingsTable: findings.md of a campaign with [[finding]] rows: each known behaviour with the version that showed it,
// a command that shows it, and how its runs and those of its control ended. Pure.
#pragma once

#include "matrix.hpp"
#include "record.hpp"
#include "reports/campaign_report.hpp"

namespace faultline::campaign {

class FindingsTable {
 public:
  // REQUIRES: `matrix` outlives it.
  explicit FindingsTable(const Matrix& matrix) : matrix_(matrix), rows_(matrix.canaries.size()) {}

  void add(const Record& record);
  // Empty if the campaign has no such row.
  [[nodiscard]] std::string markdown() const;

 private:
  const Matrix& matrix_;
  std::vector<CampaignBehaviour> rows_;  // by canary
};

}  // namespace faultline::campaign
