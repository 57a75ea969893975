// A SuiteCase is one variant of a test under one choice of settings, with what its runs have shown. Pure.
//
// The list of cases is the whole state of a suite. A hunt stores it, so that it can resume and its shards can be merged.
#pragma once

#include <faultline/value.hpp>

#include "adapters/campaign/ledger/matrix.hpp"

namespace faultline::campaign {

struct SuiteCase {
  std::string test, variant;
  std::string restart = {};     // of all nodes after the test: "kill", "power" or empty
  std::string compaction = {};  // see ComposedEpisode
  Options settings = {};        // the options of `run` that the suite has chosen
  std::size_t nodes = 3;
  bool changes_members = false;
  bool keeps_spare = false;  // Its learner stays in the cluster.
  std::size_t wanted_passes = 1;
  bool runs_alone = false;  // It has a cluster to itself, and is played several times there.
  std::string lack = {};    // why it does not apply; empty if it does

  // These count runs.
  std::size_t passes = 0, misses = 0;
  std::string missed_step = {};
  bool is_undecided = false;  // Its last run broke, or had no verdict.

  std::string finding = {};  // the id of the finding that it failed with
  bool is_known = false;
  std::string directory = {};  // of the run that shows the finding best
  // The runs of it alone that followed its failure, and those of them that failed too.
  std::size_t repeats = 0, recurrences = 0;
  bool has_failed_alone = false;

  [[nodiscard]] bool has_failed() const { return !finding.empty(); }
  // "figure-8:backlog-12:kill", as --test takes it.
  [[nodiscard]] std::string name() const;
};

using SuiteCases = std::vector<SuiteCase>;

// Of two results of one case, a failure counts before a pass, and a pass before a miss. Other cases are appended.
void merge_cases(SuiteCases& cases, const SuiteCases& others);
// Gives the planned cases the results that were stored for them.
SuiteCases resume_cases(SuiteCases planned, const SuiteCases& stored);

// Only the identity and the results of the cases are stored.
Value cases_to_value(const SuiteCases& cases);
SuiteCases cases_from_value(const Value& value);

}  // namespace faultline::campaign
