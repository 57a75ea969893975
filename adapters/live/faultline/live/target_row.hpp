// TargetRow: all that the command line and campaigns know of a built-in system: its facts, and how a Target of it is made.
//
// Constant data. adapters/options/catalogue.hpp lists the rows. Lists of words are separated by '|', and their first is the default.
#pragma once

#include <memory>
#include <span>
#include <string_view>
#include <vector>

#include <faultline/result.hpp>

namespace faultline {
class History;
struct SystemEvent;
}  // namespace faultline

namespace faultline::live {

struct Target;
struct TargetOptions;

struct TargetFacts {
  std::string_view name;     // as in --target
  std::string_view feature;  // that starts it; empty: the core does
  std::string_view program;  // its daemon
  std::string_view package;  // of Debian, that has the program; empty: it is built with faultline and lies beside it
  bool is_optional = true;   // whether an installation of faultline is whole without that package
  std::string_view reads = "linearizable";
  std::string_view fsync = "always";
  std::string_view models;     // of the workloads that its client can perform; empty: all
  bool is_one_server = false;  // on this machine, in one version
  bool changes_members = false;
  bool reads_wall_clock = true;
  bool reads_gomaxprocs = true;
  bool is_simulated = false;     // `faultline sim` runs it, too
  bool infers_status = false;    // A node's role and term are known only from its messages.
  bool may_lack_leader = false;  // so a failover is expected only if the user has given it a limit

  // Of a cluster that is already running.
  std::string_view speaks_as;  // the target whose protocol it has; empty: its own
  std::string_view scheme;     // that tells its URLs from those of others: "redis://"
  std::string_view variables;  // what its tool's CACERT, CERT, KEY and USER begin with; empty: it has none
  std::string_view password_variable;
  bool has_password_without_user = false;
};

// A count for the report: the lines in one log file of each node that contain one of these texts.
struct LogCounter {
  std::string_view what;   // "snapshots sent"
  std::string_view file;   // "daemon.log"
  std::string_view texts;  // separated by '|'
};

// A finding, as far as it is needed to recognise a known bug.
struct Symptom {
  std::string_view cause, sentence;
  std::span<const std::string> evidence = {};
  // What had happened before it. A fault that the user has marked may have been anything but a power loss.
  bool has_lost_power = false;  // one of its own nodes
  bool follows_restart = false, follows_stall = false, follows_fault = false;
  bool follows_defragmentation = false;
  bool is_confirmed_after_pause = false;  // A node was paused, and the run's reads ask a majority.
};

struct MatchedBug {
  std::string_view name, fixed_in, affects;  // Without a name, no bug matches.
};

struct TargetRow {
  TargetFacts facts;
  std::unique_ptr<Target> (*start)(TargetOptions options) = nullptr;  // null: its feature makes the target
  // Checks what the system's replies promise beyond the workload's model, on the read path `reads`. Null: nothing.
  std::vector<SystemEvent> (*check_replies)(const History& history, std::string_view reads) = nullptr;
  std::span<const LogCounter> counters = {};
  // `versions` is the target's entry under its own name in Target::describe().
  MatchedBug (*match_known_bug)(const Symptom& symptom, std::string_view versions) = nullptr;
  // What a skew of the wall clock cannot reach in it, as in "times neither Raft nor leases". Empty if that is not known.
  std::string_view wall_clock_note = {};
};

}  // namespace faultline::live
