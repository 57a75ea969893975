// A Record is what one attempt at a run showed, as one line of results.jsonl.
//
// A campaign appends one line per finished run and syncs it: a run is done when its line is there, and not before. A line that has no end
// is of a process that was killed while it wrote; it does not count. What depends on the machine and the hour stands apart, in
// `measured`: of a simulated run everything else is the same wherever and whenever it runs.
//
// The shape of a failure describes its smallest scenario: for a simulated run the kinds of faults that the shrunk
// schedule still has, and for a live one the operations of the minimal history in order of invocation.
#pragma once

#include <faultline/finding.hpp>
#include <faultline/goals.hpp>
#include <faultline/properties.hpp>
#include <faultline/result.hpp>
#include <faultline/time.hpp>

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "matrix.hpp"
#include "reports/run/timings.hpp"

namespace faultline::campaign {

enum class Outcome : std::uint8_t { valid, invalid, unknown, broken };
std::string_view to_string(Outcome outcome);

struct FaultSeen {
  std::string kind;
  std::uint64_t count = 0;
  bool bit = false;
};

struct Measured {
  double seconds = 0, seconds_check = 0;  // of the last attempt
  std::uint64_t attempts = 1, peak_rss_bytes = 0;
  std::string directory;                     // of the run, relative to the campaign's; empty: not kept
  std::string earlier;                       // why an earlier attempt broke
  std::uint64_t began_ms = 0, ended_ms = 0;  // since 1970
  double cpu_seconds = 0;                    // of all its processes
  std::string system = {};                 // the description of a failed run, as it is named from the working directory
  std::optional<std::uint64_t> seed = {};  // if the run has chosen a fresh one
};

// How a hunt planned a run: all that its matrix needs to know.
struct Planned {
  std::uint64_t seed = 0;
  std::string stage;  // "no faults", "sampled", "suite", …
  Options options;
  Options sampled = {};  // the settings of the system that the run's seed chose
};

// The known findings that one run does not accept, because it has confirmed that they fail a further test.
struct Regression {
  std::string test = {};
  std::vector<std::string> findings = {};  // their ids; empty in all other runs
  friend bool operator==(const Regression&, const Regression&) = default;
};

struct Record {
  std::size_t index = none;
  std::string run;  // its id
  Outcome outcome = Outcome::broken;
  // The most telling first. A cause is listed with each class that it showed as, and its first entry stands for it. All
  // detectors of a simulated run have the first one as their cause.
  std::vector<Finding> findings;
  std::string sentence;  // the reason, if not valid
  bool vacuous = false;  // the outcome is unknown only because of faults that had no effect
  std::uint64_t operations = 0, ok = 0, info = 0, under_fault = 0, leader_changes = 0;
  std::vector<FaultSeen> faults;
  std::map<std::string, std::uint64_t> probes;  // those that were hit
  std::string hash;                             // of a simulated run: the same steps
  std::string shape, shrunk, story;             // of a failure
  std::string first_failing;                    // version
  Measured measured;
  std::string version;                  // of a live system, as it says itself
  std::optional<Planned> planned = {};  // of a hunt
  bool printed_nothing = false;         // of a broken run; not stored
  std::string printed_directory = {};   // of the run, as it has printed it; not stored
  std::vector<TestGoal> goals = {};     // of a live run
  std::vector<Property> properties = {};
  std::vector<std::string> excused_causes = {};  // of failures of nodes that are no findings
  Regression regression = {};
  std::map<std::string, std::uint64_t> raft_situations = {};  // see MessageSummary
  // Only in a campaign with several targets.
  reports::Timings timings = {};
  Options settings = {};  // of the server, as the run has recorded them: "etcd.election-timeout"

  bool is_partial = false;      // It has a finding, and was broken off; its sentences store that.
  bool is_unchecked = false;    // It broke, and left a history that no check has finished.
  bool has_shrunk_run = false;  // Its directory has `shrunk`, the run with the fewest faults.
  std::string stored_id = {};   // of its finding, if that is all that the shard of an earlier suite has stored

  // The classes of its findings, each once.
  [[nodiscard]] std::vector<std::string> classes() const;
};

// Whether the canary expects the class or the cause of this finding, or of one that the run has.
bool expects(const Canary& canary, const Finding& finding);
bool shows(const Record& record, const Canary& canary);

// Adds the run's excused causes to those that were seen, and returns whether one is new.
bool add_excused_causes(std::set<std::string>& seen, const Record& record);

// One line, with its end. Without `measured` the line of a simulated run is reproducible.
std::string to_line(Record record, bool with_measured);
Result<Record> record_from(std::string_view line);
// For a simulated run, from the names of its detectors.
std::vector<Finding> simulated_findings(const std::vector<std::string>& detectors, const std::string& sentence);

// What a run printed (one JSON object) and its exit code, as a record without shape. A broken run says so: exit codes 3, 64 and any that
// does not belong to what was printed, and output that cannot be read.
Record read_outcome(const Matrix& matrix, const RunSpec& run, int exit_code, std::string_view printed);
// The same for the upgraded verdict of a live run.
Record record_of_verdict(const Matrix& matrix, const RunSpec& run, int exit_code, const Value& object);

// The run with the seed that it had in this attempt.
RunSpec with_seed_of(const Record& record, RunSpec run);

// Adds the run of a hunt's record to the matrix, and gives the record its index. REQUIRES: it has `planned`.
void add_planned_run(Matrix& matrix, Record& record);

// From what `faultline shrink` printed and the scenario it wrote (simulated) or the minimal history (live).
void add_scenario(Record& record, std::string_view printed, std::string_view scenario);
void add_minimal(Record& record, std::string_view history);
// From what `faultline shrink --faults` printed of a live run. The shape stays that of the history: which faults are left is partly luck.
// Findings with other causes that the smaller schedules showed are added to the record.
void add_faults(Record& record, std::string_view printed);

}  // namespace faultline::campaign
