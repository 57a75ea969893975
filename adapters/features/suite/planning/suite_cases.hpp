// A SuiteCase is one variant of a test under one choice of settings, with what its runs have shown. Pure.
//
// The list of cases is the whole state of a suite. A hunt stores it, so that it can resume and its shards can be merged.
#pragma once

#include <faultline/value.hpp>

#include <memory>

#include "adapters/features/campaign/ledger/matrix.hpp"
#include "history/notes/raft/violation.hpp"
#include "nemesis/suite/scripts/catalogue.hpp"
#include "reports/suite/drop_reason.hpp"

namespace faultline::campaign {

// One run's first finding, which came while a case was being played.
struct Incident {
  enum class Circumstance : std::uint8_t {
    fitting,     // after the decisive step, and either of a kind that the test's rule prevents or recurring alone
    unrelated,   // before that step, or of another kind
    control,     // in a play without that step
    restart,     // after the test's own audit, when all nodes had been killed
    power_loss,  // the same after a power loss
    snapshots,   // A lag or a stall, in a story that can also be played with fewer snapshots.
  };
  std::string finding;                      // its id
  std::set<std::string> all_findings = {};  // of that run
  bool is_known = false;
  std::optional<suite::Harm> harm = {};
  Circumstance circumstance = Circumstance::fitting;
  bool was_alone = false;  // No other case had been played on that cluster, and no final restart.
  std::string directory = {}, sentence = {};
  bool repeats_write = false;  // Its run shows a write that was applied twice.
};

// A rule that the messages broke while a case was being played. It may be that of any test.
struct RuleSighting {
  std::shared_ptr<const RuleViolation> violation;
  Incident incident;  // Its finding is empty if the violation rests on a guess, and explains no harm.
  bool is_after_decisive_step = false;
  bool follows_restart = false;  // It may show only the damage of a restart that no test of its rule had made.
};

// Whether a case's incidents are the doing of its rule.
enum class Blame : std::uint8_t {
  cleared,    // It has none, or only an unrelated one, after which it has passed alone.
  suspected,  // Further runs will tell.
  own,
  unproved,  // The harm fits the rule, but has not recurred alone, or its controls met other findings.
  foreign,   // The harm keeps coming, but not from the decisive step.
};

// The further runs of a case that has met a known finding unexpectedly; see compare/rechecks.hpp.
struct Recheck {
  static constexpr std::size_t needed_failures = 3;

  bool is_due = false;
  std::size_t runs = 0, failures = 0, passes = 0;  // A run that misses the test's situation is neither.

  [[nodiscard]] bool is_confirmed() const { return failures >= needed_failures; }
};

struct SuiteCase {
  std::string test, variant;
  std::string restart = {};     // of all nodes after the test: "kill", "power" or empty
  std::string compaction = {};  // see ComposedEpisode
  Options settings = {};        // the options of `run` that the suite has chosen
  // The parameters that make snapshots rare; empty if there are none, or if its story needs snapshots.
  Options rare_snapshots = {};
  bool avoids_snapshots = false;  // It is played with those, and only once on a cluster.
  suite::Needs needs = {};
  bool watches_files = false;  // see suite::watched_files_word
  // Not zero: the clients' usual timeout, which is raised for this case if elections are slow.
  Duration client_timeout = {};
  bool is_named = false;  // by --test, so one failure alone is enough
  std::size_t wanted_passes = 1;
  bool runs_alone = false;  // It has a cluster to itself, and is played several times there.
  std::string lack = {};    // why it cannot be played; empty if it can
  // The group that the machine cannot inject, if that is all that it lacks. Any other lack means that it does not apply.
  std::string missing_fault = {};
  // These three are set by --failed; see compare/failed_cases.hpp.
  bool has_failed_before = false;
  bool is_optional = false;  // It is played only while its test has no result.
  bool is_extra = false;     // Its test has passed before, so it is reported only if it gets a result.
  bool has_lease = false;    // see composed::TestResult

  // The number of the last night that played its test. It is 0 if none did, or if the case is due every night.
  std::size_t last_night = 0;

  reports::DropReason why_dropped = {};  // absent while it is open, or if it needs none

  // These count runs.
  std::size_t passes = 0, misses = 0;
  std::string missed_step = {};
  std::size_t refusals = 0;       // the misses at a step that the server turned down
  std::string refused_step = {};  // the last of those, with the server's answer
  bool is_undecided = false;      // Its last run broke, or had no verdict.

  std::vector<Incident> incidents = {};
  Blame blame = Blame::cleared;
  // The runs of it alone that followed its first incident, and those of them that had one of the same findings.
  std::size_t repeats = 0, recurrences = 0;
  bool has_recurred_at_once = false;  // in the first play of the first of them
  // The runs without its decisive step, and those of them that were played to the end without harm.
  std::size_t controls = 0, clean_controls = 0;
  std::vector<RuleSighting> rule_sightings = {};
  // The ids of the findings that it has met on a new cluster, and of the broken rules that it is about.
  std::set<std::string> findings_met = {};
  Recheck recheck = {};
  double seconds = 0;  // its share of all its runs

  [[nodiscard]] bool changes_members() const { return needs.groups.contains("membership"); }
  // Timers can stay stuck after such a case, so nothing follows it on its cluster.
  [[nodiscard]] bool skews_clocks() const { return needs.groups.contains("clock"); }
  [[nodiscard]] bool is_minor() const;  // see suite::Test
  // Its settings, with those that avoid snapshots.
  [[nodiscard]] Options options() const;
  // Whether its test's rule prevents that kind of harm.
  [[nodiscard]] bool fits_rule(const Incident& incident) const;
  // The incident that shows best what has happened to it. REQUIRES: it has one.
  [[nodiscard]] const Incident& main_incident() const;
  // "figure-8:backlog-12:kill", as --test takes it.
  [[nodiscard]] std::string name() const;
};

using SuiteCases = std::vector<SuiteCase>;

// Of two results of one case, a failure counts before a pass, and a pass before a miss. Other cases are appended.
void merge_cases(SuiteCases& cases, const SuiteCases& others);
// Gives the planned cases the results that were stored for them.
SuiteCases resume_cases(SuiteCases planned, const SuiteCases& stored);

}  // namespace faultline::campaign
