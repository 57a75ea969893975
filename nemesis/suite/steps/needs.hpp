// What a story needs of a system. It follows from the story's steps, before any cluster runs. Pure.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "history/notes/raft/raft_situations.hpp"

namespace faultline::suite {

// What other tests cannot do without. Each has a test of its own, whose failure blocks them.
enum class Basic : std::uint8_t { reconnection, failover, reads, restart, power_loss, five_nodes, snapshots };

// Every variant takes these two words. The first leaves the decisive step out. The second has file calls supervised, so
// that snapshots can be seen.
inline constexpr std::string_view control_word = "control", watched_files_word = "watched-files";

// What the test of a slow clock reports of a lease, unless the system has promised to do without one.
inline constexpr std::string_view reads_depend_on_clock =
    "reads depend on the clock: a deposed leader with a slow clock served a stale read, as a lease may "
    R"((old-leader-read shows whether it needs the skew); to test that, set max-clock-drift or read-lease = "none")";

inline constexpr const char* no_snapshot =
    "the leader's status and files showed no snapshot; lower its threshold, and add `snapshot` to the status";

inline constexpr const char* no_writes_for_snapshot =
    " did not commit the writes for a snapshot in time; lower its threshold, or if it takes no snapshots, add "
    "`snapshots = false` to the description";

// What a variant needs of a system, beside the role and the term of each node.
struct Needs {
  std::size_t nodes = 3;              // exactly so many
  std::set<std::string> groups = {};  // the fault groups; the gate belongs to `partition`
  bool commit_index = false;          // in the status; an applied index will do
  bool snapshot = false;              // by ComposedEpisode::compaction, or else by its number of writes
  bool compaction = false;            // an action that makes one node take a snapshot
  bool threshold_will_do = false;     // Without that action, the story writes up to the node's threshold.
  bool avoids_action = false;         // The story is played without that action, which may hide a bug.
  bool spare = false;                 // a further node
  bool learner = false;               // a member is added without a vote
  bool working_transfer = false;      // It is tried once before the test.
  bool reads = false;                 // they are promised to be linearizable
  bool follower_reads = false;        // clients may send reads to a follower
  bool patient_clients = false;       // they wait through several elections
  bool resending_clients = false;     // The system promises to apply a write once, however often a client sends it.
  std::string_view function = {};     // "cas" or "append", which not every workload has
  bool large_values = false;
  bool steady_lease = false;  // The system admits no lease on the wall clock.
  bool rollback = false;      // The old version is promised to run on what the new one has stored.
  int stories = 1;            // It takes about as long as so many ordinary tests.
  // So many requests that nothing awaits may wait at once at the first leader, and at any other node.
  std::size_t leader_requests = 0, follower_requests = 0;
  std::set<Basic> basics = {};
  std::vector<std::string_view> facts = {};  // The variant is reached only if these are seen.
  // Where the messages are read, it is reached only if one of these is met. The first stands for all.
  std::vector<RaftSituationId> situations = {};
};

}  // namespace faultline::suite
