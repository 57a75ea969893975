// HuntState: what a hunt knows besides the records of its runs. It is stored as hunt.json, so that the hunt can resume and
// its shards can be merged. Pure.
#pragma once

#include <faultline/finding.hpp>

#include "coverage.hpp"

namespace faultline::campaign {

struct HuntFinding {
  Finding finding;         // class, signature and sentence
  std::string directory;   // of the first run that showed it, relative to the hunt's
  std::string stage;       // of that run
  double cpu_seconds = 0;  // that the hunt had used when that run ended
  std::uint64_t runs = 0;
  std::set<std::string> common_groups = {};  // the faults that all those runs had
  bool is_known = false, is_bundled = false, was_shrunk = false;
  std::string shrunk = {};  // "2 of 9 faults needed (kill); fails in 2 of 3 runs"
  std::string steps = {};   // one numbered sentence a line
};

struct HuntState {
  std::uint64_t seed = 0;
  std::uint64_t runs_begun = 0;
  double seconds = 0, cpu_seconds = 0;
  double shrinking_seconds = 0;  // summed over its processes
  bool is_finished = false;      // its budget was used up
  Duration recovery_time{};      // zero: not measured
  Coverage coverage = {};
  std::map<std::string, HuntFinding> findings = {};  // by id

  void merge(const HuntState& shard);
  // Adds the landmarks, and each finding's directory, steps and smallest schedule. `directory` is the hunt's.
  void amend(CampaignReport& report, const std::string& directory) const;
};

std::string to_json(const HuntState& state);
Result<HuntState> hunt_state_from(std::string_view json);

}  // namespace faultline::campaign
