// Finding: one way in which the system under test failed. An anomaly of the history is one kind; a crash, a node that
// cannot restart and a cluster that does not recover are others. Any finding makes a run invalid. Pure.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <faultline/analysis.hpp>
#include <faultline/history.hpp>
#include <faultline/system_event.hpp>
#include <faultline/verdict.hpp>

namespace faultline {

struct RuleViolation;

// What detected a finding.
enum class Origin : std::uint8_t {
  history,    // the checker, in the clients' operations
  nodes,      // a live run, in the exits, logs and status of the nodes
  simulator,  // a detector inside a simulated run
  program     // a model program
};

// The class of a property that a model program calls broken. Its signature is the property's name. Like a finding of the
// nodes it is not proved, and is_of_nodes() holds for it.
inline constexpr std::string_view broken_property_class = "broken-property";

// Where to look for the bug if a follower never catches up, whichever test or fault has shown that.
inline constexpr std::string_view lag_advice =
    "Look at what the leader sends a follower that is behind. If it has dropped the entries that the follower lacks, "
    "it must send a snapshot.";

// A bug that the tested release is known to have.
struct KnownBug {
  std::string name = {}, fix = {};  // "etcd issue #15220", "fixed in 3.4.25, 3.5.8"
  friend bool operator==(const KnownBug&, const KnownBug&) = default;
};

struct Finding {
  std::string detector;  // its class: "stale-read", "crashed"; of the simulator "I:SMS", "L"
  std::string sentence;
  std::size_t count = 1;  // how many of this cause there were

  // Of the history.
  Value key = {};
  const Anomaly* anomaly = nullptr;  // the first, in the verdict; null if an invalid key was not explained

  // Of what a live run observed of its nodes. These are not proved: `evidence` quotes what was seen.
  std::string signature = {};  // not empty; it tells findings of one class apart, and is the same in every run
  std::vector<std::string> nodes = {};
  Instant time = no_time;
  std::string fault_before = {};  // "1.2 s after n1 was killed"
  std::vector<std::string> evidence = {};
  std::string key_line = {};  // the line of the evidence that matters most

  Origin origin = Origin::history;
  // The identity of the finding: a short text that is the same in every run of one bug, whatever the class, and holds
  // no line number or address. Empty in what version 0.1 stored. See identity.hpp.
  std::string cause = {};
  std::vector<std::string> stack = {};         // of a crash, or of the nodes of a stalled cluster, line by line
  std::vector<std::string> consequences = {};  // a sentence for each failure that followed from this one
  // The cause of another finding of the same episode and node, under which hunts and campaigns file this one.
  std::string symptom_of = {};
  std::string outlier = {};                             // the one node that differs, if all others agree
  std::shared_ptr<const RuleViolation> violation = {};  // of the class `broken-rule`, unless it was read from a result
  std::string own_cause = {};                           // of a symptom that a campaign has filed under a broken rule
  std::vector<OperationIndex> operations = {};          // those that a model program names for a broken property

  // The clock skews that its sentence names, and where to look for the bug then.
  struct ClockSkew {
    std::vector<std::string> nodes;
    std::string label, clause;  // "clock 1 h behind", "the wall clock of n1 was 1 h behind"
  };
  std::vector<ClockSkew> skews = {};
  std::string advice = {};

  Duration rolled_back = {};  // of a rollback: the writes of this long before `time` are gone
  FailureKind kind = {};
  bool follows_skew = false;  // It has `skews`, or had them before it was stored.
  KnownBug known_bug = {};    // that it matches; without a name if there is none

  // Programs written for version 0.1 mark such a finding by its signature alone.
  [[nodiscard]] bool is_of_nodes() const { return origin == Origin::nodes || !signature.empty(); }
  [[nodiscard]] bool is_of_program() const { return detector == broken_property_class; }
  [[nodiscard]] bool is_lag() const { return detector == "diverged" && signature == lag_signature; }
  [[nodiscard]] bool is_of_digests() const { return detector == "diverged" && signature == digests_signature; }
};

// The findings in the SystemEvents of a history, the earliest first, with the invariants that its status samples
// break. docs/concepts/findings.md has the classes.
std::vector<Finding> node_findings(const History& history);
std::vector<Finding> node_findings(const History& history, std::vector<SystemEvent> events);
// Only those of these analyses. `unrecorded` are events that the history lacks, because its run was killed.
std::vector<Finding> observed_findings(const History& history, const std::vector<Analysis>& analyses,
                                       const std::vector<SystemEvent>& unrecorded = {});

// A log line with its numbers, addresses, ids, dates and paths masked.
std::string log_template(std::string_view line);

}  // namespace faultline
