#include "failure_rates.hpp"

namespace faultline::campaign {

void FailureRates::add_run(const std::set<std::string>& families, bool has_finding) {
  const auto add_to = [&](Count& count) {
    ++count.runs;
    count.failed += has_finding ? 1 : 0;
  };
  add_to(all_);
  for (const std::string& family : families) add_to(by_family_[family]);
}

std::vector<std::string> FailureRates::frequent_causes() const {
  constexpr std::size_t least_runs = 5;  // that fail with a family, and that do not have it
  std::vector<std::string> families;
  for (const auto& [family, with] : by_family_) {
    const Count without{.runs = all_.runs - with.runs, .failed = all_.failed - with.failed};
    const bool is_frequent = with.failed >= least_runs && 3 * with.failed >= with.runs;
    const bool is_cause = without.runs >= least_runs && with.failed * without.runs >= 3 * without.failed * with.runs;
    if (is_frequent && is_cause) families.push_back(family);
  }
  return families;
}

}  // namespace faultline::campaign
