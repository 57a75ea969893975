// GoalSums adds up what the live runs of a campaign set out to test: for each cell, or for a whole hunt. Pure.
//
// One run makes up for what another lacked. What no run has met is required if the user asked for it by name.
#pragma once

#include <map>

#include "record.hpp"
#include "reports/campaign_report.hpp"

namespace faultline::campaign {

class GoalSums {
 public:
  // REQUIRES: `matrix` outlives it.
  explicit GoalSums(const Matrix& matrix) : matrix_(matrix) {}

  // REQUIRES: the run is in the matrix.
  void add(const Record& record);
  // A shard requires nothing, since another shard may make up for it.
  [[nodiscard]] std::vector<CampaignGoals> sums(bool is_whole) const;
  // The properties of all cells together. No run makes up for the doubt of another.
  [[nodiscard]] std::vector<Property> properties(bool is_whole) const;

 private:
  struct Sum {
    std::vector<TestGoal> goals;
    std::vector<std::string> named_groups;  // the faults that the user asked for
  };

  const Matrix& matrix_;
  std::map<std::size_t, Sum> by_cell_;  // a hunt has only the first
  std::vector<Property> properties_;
};

}  // namespace faultline::campaign
