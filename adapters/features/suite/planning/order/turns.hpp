// Turns puts the waiting cases in order, so that a suite or hunt that ends early has tried every rule. Pure.
//
// The order has rounds, in each of which a test gets one case. A case that does not apply, that misses its situation or
// that a finding of another test has spoilt is no turn, and another variant of its test follows in the same round.
#pragma once

#include <map>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "adapters/features/suite/planning/suite_cases.hpp"

namespace faultline::campaign {

struct Turn {
  std::size_t index = 0;  // of the case
  std::size_t round = 0;  // from 0
};

class Turns {
 public:
  // Without marks, as in a hunt, a case has had its turn once it was played to its end, whatever came after it.
  // REQUIRES: `cases` outlives it.
  Turns(const SuiteCases& cases, bool gives_marks);

  // `running` has the number of runs of each case that have not ended.
  [[nodiscard]] std::vector<Turn> order(std::span<const std::size_t> waiting,
                                        std::span<const std::size_t> running) const;

  void add_run_without_finding(std::span<const std::size_t> played);
  // The finding came during the case at `position`, which has its incident already.
  void add_run_with_finding(std::span<const std::size_t> played, std::size_t position, const std::string& finding);

  // Whether so many tests have met it that it says little about the next.
  [[nodiscard]] bool is_frequent(const std::string& finding) const;
  // Whether a finding has ended a run before this case could begin.
  [[nodiscard]] bool was_cut_off(std::size_t index) const { return cut_off_.contains(index); }

 private:
  struct SettingsRuns {
    std::size_t all = 0, with_earlier_finding = 0;
  };

  [[nodiscard]] bool ends_most_runs(const Options& settings) const;
  [[nodiscard]] std::size_t turns_taken(std::size_t index) const;
  [[nodiscard]] std::size_t vain_tries(std::size_t index) const;

  const SuiteCases& cases_;
  const bool gives_marks_;
  std::vector<std::size_t> leader_;  // by case: the first of the cases with which it takes turns
  std::vector<std::size_t> spoilt_;  // by case: its plays in runs that had a finding later
  std::set<std::size_t> cut_off_;
  std::map<std::string, std::set<std::string>> tests_;  // by the id of a finding: those that have met it
  std::map<Options, SettingsRuns> runs_;                // by settings
};

// Only an even number of nodes shows a majority that is computed wrongly, so such a variant has turns of its own.
bool has_own_turns(const suite::Needs& needs);

}  // namespace faultline::campaign
