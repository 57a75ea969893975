// FindingTally counts the findings of a campaign, hunt or suite by their identity (identity.hpp). It is the part of
// result_of() that the engines also consult while they run, so that they and the pages agree on what counts.
//
// Its memory grows with the findings and the kinds of runs, not with the runs. Pure.
#pragma once

#include <set>
#include <span>

#include "record.hpp"
#include "reports/campaign_report.hpp"

namespace faultline::campaign {

// One finding of one run, as the tally sees it.
struct Sighting {
  Finding finding;
  std::string id;
  KnownMatch known;
  std::set<std::string> named_tests = {};  // by the tables that accept it
  bool is_limited_to_tests = false;        // Each of those tables names some.
  bool is_regression = false;              // see Regression
  bool is_expected = false;                // Its run is that of a canary which names it.

  [[nodiscard]] bool is_accounted_for() const { return is_expected || known.is_accepted; }
};

class FindingTally {
 public:
  // `today`, as "2026-11-20", decides which [[known]] tables have expired.
  // REQUIRES: `matrix` outlives the tally; a hunt's may grow meanwhile.
  FindingTally(const Matrix& matrix, std::string today);

  // Identifies the findings of a run without counting them, each once. REQUIRES: the run is in the matrix.
  [[nodiscard]] std::vector<Sighting> identify(const Record& record) const;
  // Whether the run has failed, and an expectation names each of its findings.
  [[nodiscard]] bool is_accounted_for(const Record& record) const;
  // The finding that a campaign shrinks and bisects: the first that no expectation names. REQUIRES: the run has one.
  [[nodiscard]] Finding leading_finding(const Record& record) const;
  // Counts a run, whether it failed or not, with the findings of all its attempts. The first attempt stands for the run.
  void add(std::span<const Record> attempts);
  void add(const Record& record) { add({&record, 1}); }

  [[nodiscard]] std::size_t runs_with(const std::string& id) const;
  // Whether it was seen, and a table accepted it each time.
  [[nodiscard]] bool is_accepted(const std::string& id) const;
  [[nodiscard]] bool was_matched(const KnownFinding& table) const { return matched_.contains(&table); }
  // The worst first.
  [[nodiscard]] std::vector<CampaignFinding> findings() const;
  // Those that the runs with a verdict have met, by cell.
  [[nodiscard]] std::vector<Conditions> conditions() const;
  // The programs that its runs have tested, with their releases, by the name of the target: "etcd 3.7.4".
  [[nodiscard]] std::map<std::string, std::string> programs() const;

 private:
  using Names = std::set<std::string>;
  using Frequencies = std::map<std::string, double>;  // the share of the runs that had each
  struct Entry {
    CampaignFinding shown;
    std::map<std::size_t, Names> faults_by_cell;  // those that all of its runs in that cell had
    Names workloads;
    Names common_faults, common_settings;  // those that all of its runs had
    bool needs_faults = true;
  };

  [[nodiscard]] FindingScope scope_of(const Record& record) const;
  [[nodiscard]] Conditions conditions_of(std::size_t cell, Names faults) const;
  [[nodiscard]] Sighting sighting_of(const Finding& finding, const std::string& id, const Record& record) const;
  [[nodiscard]] Entry first_entry(const Record& record, const Sighting& sighting) const;
  void count(const Record& record, const Sighting& sighting);
  // The entry's finding, with the runs that could have shown it.
  [[nodiscard]] CampaignFinding with_rate(const Entry& entry) const;
  [[nodiscard]] Frequencies setting_frequencies() const;
  [[nodiscard]] Frequencies fault_frequencies() const;

  const Matrix& matrix_;
  std::string today_;
  // The key is the id, and whether it is accepted: a table may accept a finding under one workload only.
  std::map<std::pair<std::string, bool>, Entry> entries_;
  // Findings that version 0.1 recorded, by target and id. Each takes the first cause that matches it and keeps its id,
  // so that a resumed hunt neither announces it as new nor files a second bug under it.
  std::map<std::pair<std::string, std::string>, Finding> inherited_;
  std::set<const KnownFinding*> matched_;
  std::map<std::string, Names> programs_;  // by the name of the target
  std::map<std::size_t, std::size_t> runs_by_cell_;
  std::map<std::size_t, Conditions> decided_by_cell_;
  std::map<std::pair<std::string, Names>, std::size_t> runs_by_workload_and_faults_;
  std::map<std::string, std::size_t> runs_by_setting_;  // by NAME=VALUE, and by NAME alone
};

}  // namespace faultline::campaign
