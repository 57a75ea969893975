// HuntState: what a hunt knows besides the records of its runs. It is stored as hunt.json, so that the hunt can resume and
// its shards can be merged. Pure.
#pragma once

#include <faultline/finding.hpp>

#include "adapters/features/suite/planning/walk_planner.hpp"
#include "nemesis/suite/episodes/experience.hpp"
#include "reports/campaign_report.hpp"

namespace faultline::campaign {

// The work that a hunt has done on one finding. How often it was seen, and whether it is known, is the tally's to say.
struct HuntFinding {
  Finding finding;
  std::string directory;                     // of the run to bundle, relative to the hunt's
  std::string stage;                         // of the hunt's run that it comes from
  double cpu_seconds = 0;                    // that the hunt had used when it was first seen
  std::set<std::string> common_groups = {};  // the fault groups that all its runs had
  std::optional<std::size_t> faults = {};    // how many came before the finding in the run to bundle
  bool is_bundled = false;                   // findings/ID exists
  bool is_outdated = false;                  // findings/ID is of an earlier, larger run
  bool was_shrunk = false;
  bool has_recurred = false;  // during shrinking
  std::string shrunk = {};    // "2 of 9 faults needed (kill); fails in 2 of 3 runs"
  std::string steps = {};     // one numbered sentence a line
  std::string schedule = {};  // the faults of the bundle, in words
};

struct HuntState {
  std::uint64_t seed = 0;
  std::uint64_t runs_begun = 0;
  double seconds = 0, cpu_seconds = 0;
  double shrinking_seconds = 0;  // summed over its processes
  bool is_finished = false;      // its budget was used up
  Duration recovery_time{};      // zero: not measured
  std::set<std::string> injected_groups = {};
  std::map<std::string, HuntFinding> findings = {};  // by id
  std::vector<std::string> workloads = {};           // that the system offers
  composed::Experience episodes = {};
  SuiteCases suite = {};  // empty unless the system is a Raft
  WalkTally walks = {};

  void merge(const HuntState& shard);
  // Adds the situations, the suite, and each finding's directory, steps and smallest schedule.
  void amend(CampaignReport& report) const;
};

std::string to_json(const HuntState& state);
Result<HuntState> hunt_state_from(std::string_view json);

}  // namespace faultline::campaign
