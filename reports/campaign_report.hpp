// The campaign's report: from what a campaign showed to the morning page, junit.xml, summary.md and annotations.
//
// A CampaignReport is plain data that somebody else has counted, sorted and compared with earlier campaigns; nothing is decided here but
// how it is said and, from the counts, the verdict of the campaign. Pure: same input, same bytes. As in report.hpp every text may come from
// a hostile system, and each format escapes it in its own way.
//
// The verdict of a campaign, the worst that holds: a violation that is not a known one (exit code 1); a canary that was not found, or a run
// that the harness could not finish (3); a run that is undecided or was not done (2); else clean (0). A hunt's faults are so dense
// that some runs are undecided: it is clean if most runs were decided and a fault took effect. A required property that no run
// has tested, or one that a run has left in doubt, makes either of them undecided.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <faultline/command.hpp>
#include <faultline/finding.hpp>
#include <faultline/goals.hpp>
#include <faultline/properties.hpp>

#include "reports/run/timings.hpp"

namespace faultline {

// One target under one workload and one mix of faults; as many runs as seeds.
struct CampaignCell {
  std::string target, workload, nemesis;
  bool simulated = false, canary = false;
  std::size_t runs = 0, valid = 0, violated = 0, known = 0, unknown = 0, broken = 0, not_run = 0;
  std::size_t idle = 0;        // valid, but none of their faults had an effect
  std::size_t unexpected = 0;  // of a canary: the violated runs with a finding that it does not expect
};

// The circumstances of some runs of one cell: those that a night has tested, or those in which a finding appeared.
struct Conditions {
  std::string target, workload, mix;  // Without a workload, any will do.
  // Kinds of faults, NAME=VALUE from the lists of the matrix, and test=NAME. Versions up to 0.9 stored only the mix.
  std::optional<std::set<std::string>> parts = {};
  std::size_t runs = 0;
};

enum class FindingState : std::uint8_t {
  fresh,   // in no earlier campaign, or back after one without it, or there is none to compare with
  again,   // in an earlier campaign too
  known,   // listed as known, until a date that has not passed
  overdue  // listed as known until a date that has passed
};

// A read that asks no majority may be stale on a node in any of these roles.
inline constexpr std::string_view causes_of_unconfirmed_reads[] = {"follower", "deposed-leader", "new-leader",
                                                                   "restarted"};

// All failing runs of one target that have the same cause.
struct CampaignFinding {
  std::string id;  // short, the same every time
  std::string target, workload;
  Finding example;    // from its first run. It follows a skew only if all its runs do.
  std::string shape;  // see Record; of a finding of the nodes, its signature
  FindingState state = FindingState::fresh;
  bool flaky = false;                // of a live target, and not in every run: a simulated run fails always or never
  std::size_t failed = 0, runs = 0;  // failing runs, of all runs that could have shown it
  std::size_t nights_seen = 0, nights = 0;            // of the earlier campaigns
  std::string since;                                  // the first campaign it was seen in, if that is an earlier one
  std::vector<std::string> mixes;                     // the faults under which it was seen
  std::string why, until;                             // of a known one
  std::string story;                                  // of its smallest run: one numbered sentence a line
  Command repeat, repeat_shrunk;                      // Their paths are relative to the result's directory.
  std::string shrunk;                                 // "1 decision, 3 nodes"; empty if it was not
  std::string page;                                   // relative path of its smallest run's report; empty if not kept
  std::string first_failing;                          // the first version that fails; empty if none were named
  std::vector<std::string> run_ids;                   // in order, at most 20
  std::vector<std::string> classes = {};              // all that it appeared as
  std::vector<std::string> former_ids = {};           // see identity.hpp
  std::map<std::string, std::string> run_pages = {};  // the relative paths of the reports that were kept, by run
  std::vector<Conditions> needs = {};                 // A night that has met one of these has tested it.
  std::string canary = {};                            // the name of the canary whose runs had it, if no others did
  std::string unconfirmed_reads = {};  // "serializable" or "local", if its first run asked for reads that may be stale

  // Only a hunt fills these in.
  std::vector<std::string> common_faults = {};    // the kinds that all its runs had; `runs` counts runs with them
  std::vector<std::string> common_settings = {};  // the sampled NAME=VALUE that all its runs had
  std::vector<std::string> only_with = {};        // for an anomaly: the causes of node failures that all its runs had
  std::optional<std::size_t> faults = {};         // how many came before it in its smallest run
  std::string schedule = {};                      // its smallest schedule in words

  std::vector<Finding> symptoms = {};   // one for each property that it has broken in any of its runs
  std::vector<std::string> tests = {};  // of the Raft suite, which have met it
  // Its cause is accepted, but not in these tests. The runs of the other tests are a known finding with another id.
  bool is_regression = false;

  // Not zero: it was seen before, but not in so many campaigns since then that could have shown it. It is fresh again.
  std::size_t clean_nights = 0;
  std::string back_since = {};  // the earlier campaign in which it returned, if it had been gone
};

struct CampaignCanary {
  std::string name, expected;
  std::size_t runs = 0, done = 0, found = 0;
  std::string otherwise;  // what its runs failed with instead, or why they did not run
};

// A finding that tonight lacks, and that the last night which tested it had.
struct CampaignGone {
  Finding example;
  std::string target, workload, last_seen;
  std::size_t runs = 0;  // that could have shown it tonight
};
struct CampaignKnownUnseen {
  std::string target, workload, anomaly, until, why;
};

struct CampaignNight {
  std::string utc, verdict;  // verdict: violated, broken, unknown, clean
  std::size_t runs = 0, valid = 0, findings = 0, fresh = 0, known = 0, unknown = 0, broken = 0;
  double seconds = 0;
  std::string commit = {};  // of the tested system
};

struct CampaignFault {
  std::size_t runs = 0, bit = 0;  // runs that had this kind among their faults, and those in which it had an effect
};

struct CampaignCoverage {
  std::uint64_t operations = 0, ok = 0, info = 0, under_fault = 0, leader_changes = 0;
  std::size_t live_runs = 0, simulated_runs = 0, vacuous = 0;
  std::map<std::string, CampaignFault> faults;
  std::map<std::string, std::uint64_t> probes;  // how often each situation occurred; 0: an assertion was never reached
};

struct CampaignRunNote {  // of a slow, undecided, broken or retried run
  std::string run, text;
  double seconds = 0;
};

// A situation that composed episodes bring about, and how often it was seen to happen.
struct HuntSituation {
  std::string name, text;  // "return-by-snapshot", "a follower returned by snapshot"
  std::uint64_t times = 0;
  std::uint64_t calls = 0, calls_struck = 0;  // the file calls that a node makes in it
  bool knows_all_calls = false;
  std::string lack = {};  // why it could not happen or be seen
};

struct HuntSummary {
  double cpu_seconds = 0, recovery_seconds = 0;  // the latter is 0 if it was not measured
  std::vector<std::string> workloads_never_run = {};
  std::uint64_t episodes = 0;
  std::vector<HuntSituation> situations = {};
};
// The stage of a hunt's run, such as "sampled", in words that need no manual.
std::string stage_text(const std::string& stage);

// The sum of the goals of a cell's live runs, or of all runs of a hunt.
struct CampaignGoals {
  std::string cell;  // "etcd × register × kill"; empty for a hunt
  std::vector<TestGoal> goals;
};

// A test of the Raft suite that has passed before, and now ends at a step that the server refuses.
struct RefusedTest {
  std::string name, step;  // The step quotes the server's error.
  std::vector<std::string> variants = {};
  bool is_new = true;  // No earlier night has reported it.
};

// The tests of the Raft suite, by how their results differ from an earlier night or from a baseline.
struct Comparison {
  std::string earlier_utc = {}, earlier_commit = {};
  std::vector<std::string> newly_failing = {}, fixed = {}, still_failing = {};
  std::vector<std::string> unconfirmed = {};  // They passed before, and have met a finding that is not shown to recur.
  std::vector<std::string> failing_without_earlier_result = {}, no_longer_tested = {};
  std::vector<std::string> accepted =
      {};  // They passed before, and now meet a finding whose [[known]] table names them.
  std::size_t still_passing = 0;
  std::vector<RefusedTest> refused = {};  // They fail the night, and are also listed as newly or still failing.
};

// What the runs of one target have shown, beside those of the others. Canaries and controls are left out.
struct ComparedTarget {
  std::string name;
  std::map<std::string, std::string> settings = {};          // all that are known, by their names as options
  std::set<std::pair<std::string, std::string>> cells = {};  // the workloads and faults of its runs
  std::size_t runs = 0, without_verdict = 0;
  reports::Timings timings = {};
};

struct CampaignReport {
  std::string name, utc, shard;  // shard: "2/4"; empty: the whole campaign
  bool interrupted = false;
  std::string stopped;  // why not every run was done; empty: all were
  std::vector<CampaignCell> cells;
  std::vector<CampaignFinding> findings;  // worst first
  std::vector<CampaignCanary> canaries;
  std::vector<CampaignGone> gone, not_retested;  // The latter have no runs.
  std::vector<CampaignKnownUnseen> known_unseen;
  std::vector<CampaignNight> nights;  // earlier ones, oldest first
  CampaignCoverage coverage;
  std::vector<CampaignRunNote> slowest, unknowns, broken, retried;
  double seconds = 0;                       // from the first run's begin to the last one's end, on all machines
  std::map<std::string, std::string> tool;  // "version", "commit", "compiler"
  std::vector<std::string> unwritten;       // pages that could not be written, with the reason
  bool going_on = false;                    // more runs will be added; planted bugs may still be found
  std::map<std::string, std::string> versions = {};  // of the systems tested, by target
  std::string folder = {};                           // of the result, as it is named from the working directory
  std::optional<HuntSummary> hunt = {};
  std::vector<CampaignGoals> tested = {};
  // Failures of nodes that are no findings, by cause. An excuse can hide a bug, so one run of each is kept.
  struct Excused {
    std::size_t runs = 0;
    std::string example;  // the directory of a run, relative to the campaign's; empty if none was kept
  };
  std::map<std::string, Excused> excused = {};
  std::vector<Property> properties = {};               // the sum over its live runs
  std::string commit = {};                             // of the tested system
  std::map<std::string, std::string> test_marks = {};  // by the name of a test of the Raft suite
  std::optional<Comparison> comparison = {};           // if there is an earlier night
  // By target and id: how many of Raft's messages have met each situation. Reports show these instead of a hunt's.
  std::map<std::string, std::map<std::string, std::uint64_t>> raft_situations = {};
  std::size_t applying_tests = 0;            // of the Raft suite, to this system
  std::vector<Conditions> conditions = {};   // of its runs with a verdict, by cell
  std::vector<ComparedTarget> targets = {};  // empty unless there are several
  std::string called_as = "faultline";       // the first word of its commands
};

struct CampaignCounts {
  std::size_t runs = 0, done = 0, valid = 0, violated = 0, known = 0, unknown = 0, broken = 0, not_run = 0, idle = 0;
  std::size_t canaries_missed = 0, fresh = 0;
};
CampaignCounts campaign_counts(const CampaignReport& report);
// The sum of its runs' properties, with its findings, goals and excuses, and whether enough runs were decided.
std::vector<Property> campaign_properties(const CampaignReport& report);
CampaignNight campaign_night(const CampaignReport& report);
// 0, 1, 2 or 3 as above; 130 if it was interrupted.
int campaign_exit_code(const CampaignReport& report);
std::string campaign_verdict(const CampaignReport& report);   // violated, broken, unknown, clean, interrupted
std::string campaign_headline(const CampaignReport& report);  // "✗ 2 violations, 1 of them new"
std::string campaign_sentence(const CampaignReport& report);  // what was done, and whether it tested anything

std::string render_campaign_badge(const CampaignReport& report);  // SVG
std::string render_campaign_markdown(const CampaignReport& report);
// One testcase per cell, one per finding that no cell reports, and one per canary.
std::string render_campaign_junit(const CampaignReport& report);
// Workflow commands of GitHub Actions, at most 10 lines; empty for a clean campaign.
std::string render_campaign_annotations(const CampaignReport& report);

}  // namespace faultline
