// FailureRates: how often the runs of a hunt have had a finding, with each family of faults and without it. Pure.
//
// A shallow bug ends its runs early or keeps them waiting, and so hides the deeper ones. The hunt leaves the faults that
// cause it out of most later runs.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

namespace faultline::campaign {

// A family is a fault group, or this one, which stands for the faults of the group `disk` that make calls fail.
inline constexpr const char* failing_disk_family = "failing-disk";

class FailureRates {
 public:
  void add_run(const std::set<std::string>& families, bool has_finding);
  // The families with which a third of the runs fail, and at least three times as many as without them.
  [[nodiscard]] std::vector<std::string> frequent_causes() const;

 private:
  struct Count {
    std::size_t runs = 0, failed = 0;
  };

  Count all_;
  std::map<std::string, Count> by_family_;
};

}  // namespace faultline::campaign
