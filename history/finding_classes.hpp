// The classes of findings. A row has all that reports, campaigns and the suite need to know of a class, and
// `faultline reference findings` prints its meaning. Code that detects a class names it by a ClassName. Pure.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <string>
#include <string_view>

namespace faultline {

struct FindingClass {
  enum class Part : std::uint8_t { nodes, program, linearizability, transactions, weaker_levels, mvcc, simulator };
  // The suite compares this with the harm that a test can do. An anomaly of a history is wrong data.
  enum class Family : std::uint8_t { anomaly, wrong_data, crash, stall };

  Part part;  // of Faultline that reports it
  std::string_view name;
  std::string_view title;                  // empty if an earlier row has the class, and this one only adds a meaning
  std::string_view meaning = {};           // in Markdown; empty if the title says it all
  std::string_view check = "consistency";  // the id of the property that it breaks

  // The rest is for classes that are observed, and not proved from a history.
  Family family = Family::anomaly;
  std::string_view headline = {};
  std::string_view label = {};           // on the lifelines of its nodes
  std::string_view evidence_title = {};  // empty: the evidence is a log
  bool has_free_cause = false;           // Its cause says more than its title, such as the place of a crash.

  [[nodiscard]] constexpr bool is_observed() const { return part <= Part::program; }
};

inline constexpr auto finding_class_parts =
    std::to_array<std::string_view>({"Nodes of a live run", "Model programs", "Linearizability", "Transactions",
                                     "Weaker consistency levels", "Revisions and watches (mvcc)", "The simulator"});

namespace class_rows {

using enum FindingClass::Part;
using enum FindingClass::Family;

inline constexpr FindingClass all[] = {
    {nodes, "crashed", "A node crashed",
     "A daemon ended without being asked to, with any status. It is restarted after 0.5 s, up to 20 times. "
     "Signature: its status or signal, and the template of its last fatal line",
     "crashes", crash, "Node crashed", "crashes", "", true},
    {nodes, "no-restart", "A node did not start again",
     "With all faults healed, a node exits at two starts in a row or three times in all, or is not ready within "
     "`recovers-within`. Signature: the template of its last error line",
     "recovery", crash, "Node did not restart", "does not start", "", true},
    {nodes, "logged", "A node logged a fatal error",
     "A log line matches a fatal pattern, and the node keeps running. Signature: the template of that line", "crashes",
     crash, "Fatal error in a log", "fatal error", "", true},
    {nodes, "stalled", "The cluster did not recover",
     "With all faults healed, the cluster does not serve as it did before them. Signature: reads or writes, and "
     "some nodes or all",
     "recovery", stall, "Did not recover", "does not serve", "Last answer to each probe", true},
    {nodes, "no-failover", "A connected majority served no write",
     "A connected majority that no fault touched was asked for writes, and served none for longer than "
     "`fails-over-within`",
     "failover", stall, "No failover", "no write", "Last answer to a write"},
    {nodes, "outage", "An outage was too long",
     "No write through any of the `--endpoints` succeeded for longer than `--max-outage`", "outage", stall,
     "Outage too long", "outage", "The longest outage of each member"},
    {nodes, "voters", "The cluster ended with the wrong number of voters",
     "A running cluster ends with fewer voters than it had, with a new one that never started, or with another "
     "number than `--expect-voters`",
     "voters", stall, "Wrong number of voters", "voters", "The members before and after"},
    {nodes, "crash-loop", "A member kept crashing",
     "A member of a running cluster keeps stopping and coming back after your command or action", "quiet", crash,
     "Member in a crash loop", "crash loop", "When it was found down"},
    {nodes, "lost-write", "An acknowledged write was lost",
     "An acknowledged append, addition or new key is in no final read. Signature: `appends`, `additions` or `keys "
     "written once`",
     "durability", wrong_data, "Writes were lost", "lost write", "The first lost writes"},
    {nodes, "invariant", "The nodes' status contradicts Raft",
     "The status probe shows two leaders in a term, or a term or commit index that went back. Signature: which of "
     "these",
     "raft", wrong_data, "Raft invariant broken", "contradicts Raft", "Answers to the status probe"},
    {nodes, "broken-rule", "A message broke a rule of Raft",
     "A [message between the nodes](../your-store/messages.md) breaks a rule of Raft. Signature: the rule, and "
     "whether a restart, a power loss or a disk error lay between the messages",
     "messages", wrong_data, "Rule of Raft broken", "breaks the rule", "The message"},
    {nodes, "diverged", "The replicas differ",
     "With all faults healed, nodes have different digests at one position or different members, or a node never "
     "catches up; or etcd's members differ in revision, keys, HashKV or lists of members. Signature: which of "
     "these",
     "replicas", wrong_data, "Replicas diverged", "differs", "What the nodes answered", true},
    {nodes, "revision", "The revisions in replies contradict each other",
     "The revisions in etcd's replies contradict each other. Signature: `went back` or `used twice`", "consistency",
     wrong_data, "Revisions conflict", "revision", "What the nodes answered", true},
    {nodes, "damaged-reply", "A successful reply had no readable value",
     "A node answered with success, but no value could be read from its complete reply", "consistency", wrong_data,
     "Damaged reply", "damaged reply"},
    {nodes, "asserted", "An assertion failed",
     "The system or a `check` command reports a broken property. Signature: the property's name, or the command",
     "assertions", crash, "Assertion failed", "assertion fails", "What it reported", true},

    {program, "broken-property", "The model program reported a broken property",
     "A model program says that one of its properties is broken. There is no certificate. Signature: the "
     "property's name",
     "broken-property", wrong_data, "Property broken", "broken property", "The operations that the program names",
     true},

    {linearizability, "stale-read", "A read returned old data",
     "A read returned a value that had been overwritten before the read began"},
    {linearizability, "lost-write", "", "An acknowledged write is missing, and no operation sees it again"},
    {linearizability, "inversion", "A read contradicts an earlier read",
     "A read returned an older value than an earlier read had, or one of two reads that disagree did"},
    {linearizability, "alternating-values", "A value came back more often than it was written",
     "A register's value came back more often than operations can have written it, as in a split brain"},
    {linearizability, "non-monotonic", "A key's revision went back",
     "A read reported an older revision of a key than an earlier operation had"},
    {linearizability, "never-written", "A read returned a value that was never written"},
    {linearizability, "future-read", "A read returned a value before it was written",
     "A read returned a value before its write began"},
    {linearizability, "failed-write", "A write was refused, and yet took effect",
     "A read returned the value of a write that is recorded as `fail`"},
    {linearizability, "lost-update", "An update was lost",
     "Two compare-and-sets replaced the same value, or a counter lacks an acknowledged addition"},
    {linearizability, "cas-impossible", "A compare-and-set gave an impossible answer",
     "A compare-and-set succeeded or failed although the value cannot have allowed that"},
    {linearizability, "double-apply", "A write was applied twice",
     "An operation that was issued once took effect twice"},
    {linearizability, "lost-element", "An element that was added is missing",
     "An element that was added is missing from a set, list, queue or stack", "durability"},
    {linearizability, "unexpected", "An operation returned something that cannot be there",
     "An operation returned an element, count or token that cannot be there"},
    {linearizability, "duplicate", "An element, id or token was returned twice"},
    {linearizability, "out-of-order", "Elements were returned in the wrong order",
     "A queue or stack returned its elements in the wrong order"},
    {linearizability, "reordered", "Two reads of a list show different orders"},
    {linearizability, "fractured-read", "A read saw only a part of what was written",
     "Each of two reads of a set has an element that the other lacks, although nothing was removed"},
    {linearizability, "two-holders", "Two clients held a lock at once"},
    {linearizability, "reentry", "A client acquired a lock that it already held"},
    {linearizability, "not-held", "A free lock was released", "A lock was released while it was free"},
    {linearizability, "decreasing-token", "A fencing token went back",
     "A lock gave out a smaller fencing token than before"},
    {linearizability, "stale-token", "An outdated fencing token was accepted",
     "A write with an outdated fencing token was accepted"},
    {linearizability, "expired-early", "A lease ended early", "A lease ended before its TTL"},
    {linearizability, "outlived", "A lease outlived its TTL"},
    {linearizability, "revived", "A lease came back after it had ended",
     "A lease was alive after it had been seen gone"},
    {linearizability, "no-legal-order", "No order of the operations explains the answers",
     "No linearization exists, and no more specific class could be proved"},

    {transactions, "G0", "Transactions overwrote each other in a cycle (G0)",
     "A cycle of write-write dependencies. The name of a cycle ends in `-process` or `-realtime` if it needs a "
     "client's order or real time"},
    {transactions, "G1a", "A transaction read a write of a failed one (G1a)",
     "A transaction read a write of a failed transaction (aborted read)"},
    {transactions, "G1b", "A transaction read an intermediate write (G1b)",
     "A transaction read a value that its writer later overwrote (intermediate read)"},
    {transactions, "G1c", "Transactions saw each other's writes in a cycle (G1c)",
     "A cycle of write-write and write-read dependencies"},
    {transactions, "G-single", "A transaction missed a write that it depends on (G-single)",
     "A cycle with one read-write dependency (read skew)"},
    {transactions, "G-nonadjacent", "Transactions saw writes in conflicting orders (G-nonadjacent)",
     "A cycle with several read-write dependencies, none next to another (long fork)"},
    {transactions, "G2-item", "Transactions missed each other's writes (G2-item)",
     "A cycle with two adjacent read-write dependencies (write skew)"},
    {transactions, "lost-update", "", "Two transactions read the same version of a key, and both changed it"},
    {transactions, "internal", "A transaction did not see its own write"},
    {transactions, "non-repeatable-read", "A key changed between two reads of one transaction",
     "A transaction saw a key change between two of its reads"},
    {transactions, "fractured-read", "", "A transaction saw one write of another, and missed a second"},
    {transactions, "future-read", "", "A transaction read a value before it was written"},
    {transactions, "unwritten-read", "A read returned a value that was never written",
     "A transaction read a value that no transaction wrote"},
    {transactions, "duplicate-elements", "A list or set has an element twice", "A list has an element twice"},
    {transactions, "incompatible-order", "Two reads of a list show different orders"},
    {transactions, "split-appends", "The appends of one transaction were separated or reordered",
     "The appends of one transaction to a key are not together and in their order"},
    {transactions, "causality-violation", "A transaction missed a write that causally precedes it"},
    {transactions, "missed-write", "A transaction missed an earlier write",
     "At `read-atomic` with sessions or real time, a transaction missed an earlier write"},
    {transactions, "missed-own-write", "A client missed its own write",
     "A client read a value older than its own last write of the key"},
    {transactions, "non-monotonic-read", "A client read older data than it had read before",
     "A client read a value older than its last read of the key"},
    {transactions, "reordered-writes", "A client's writes took effect out of order",
     "A client's writes to a key took effect out of order"},
    {transactions, "write-behind-read", "A client's write was ordered before what it had read"},

    {weaker_levels, "not-LEVEL", "The operations do not meet the level",
     "No order satisfies the level, as in `not-sequential` or `not-causal`"},
    {weaker_levels, "stale-read", "", "At `regular`, a read returned a value that had been replaced before it began"},
    {weaker_levels, "future-read", "", "A read returned a value that was only written later"},
    {weaker_levels, "unwritten-read", "", "A read returned a value that was never written"},
    {weaker_levels, "duplicate-elements", "", "A set has an element twice"},
    {weaker_levels, "divergence", "The replicas still differ at the end"},
    {weaker_levels, "lost-write", "", "At the end, a replica lacks an acknowledged update"},
    {weaker_levels, "inconsistent-offset", "One offset has two messages", "In a log, one offset has two messages"},
    {weaker_levels, "duplicate-message", "One message has two offsets", "In a log, one message has two offsets"},
    {weaker_levels, "non-monotonic-send", "A producer's offsets went back",
     "A producer got a lower offset than for its last send"},
    {weaker_levels, "non-monotonic-poll", "A consumer's offsets did not advance",
     "A consumer got an offset no higher than its last"},
    {weaker_levels, "poll-skip", "A consumer skipped a message"},
    {weaker_levels, "lost-message", "An acknowledged message was lost",
     "No poll returned an acknowledged message, though one returned a later one or reached the end of the log"},
    {weaker_levels, "commit-ahead", "An offset was committed before it was polled",
     "A committed offset is beyond a message that no consumer had polled"},
    {weaker_levels, "wrong-echo", "A reply does not match its request",
     "A reply does not hold the payload of its request"},

    {mvcc, "refused-write-applied", "A refused or skipped write took effect",
     "A reply shows the value of a request that was refused or had to be, or of the branch that was not taken"},
    {mvcc, "phantom-value", "A reply shows a value that was never written"},
    {mvcc, "revision-went-back", "A write got an old revision",
     "A write got a revision no higher than one shown before it began"},
    {mvcc, "duplicate-write", "A write was applied twice", "One request took effect at two revisions"},
    {mvcc, "revision-conflict", "One revision has two writers or two contents"},
    {mvcc, "stale-read", "", "A linearizable read has a revision lower than one shown before it began"},
    {mvcc, "wrong-read", "A request returned the wrong keys",
     "A range or delete returns other keys than the log has at its revision"},
    {mvcc, "wrong-count", "A request returned the wrong count",
     "A range or delete returns another count than the log has at its revision"},
    {mvcc, "wrong-compare", "A transaction took the wrong branch"},
    {mvcc, "wrong-metadata", "A key has wrong metadata", "A key's create revision, version or lease is wrong"},
    {mvcc, "revoked-lease-key", "A key outlived its lease", "A key outlives the revocation of its lease"},
    {mvcc, "unexplained-delete", "A key was deleted without a request",
     "No request or lease can have made this delete"},
    {mvcc, "phantom-lease", "A lease was used before its grant, or revoked twice"},
    {mvcc, "no-legal-log", "No log of the requests explains the revisions",
     "No choice of the indeterminate requests explains the revisions that nobody saw"},
    {mvcc, "unexplained-revision", "A revision appeared without a request",
     "No request or lease can have made this revision"},
    {mvcc, "revision-out-of-bounds", "A compacted or future revision was served"},
    {mvcc, "wrong-refusal", "A request was wrongly refused for its revision",
     "A request or watch was refused for a compaction that was not requested or does not affect it, or for a "
     "future revision that existed"},
    {mvcc, "watch-missed-event", "A watch missed an event", "A watch advanced past a matching event"},
    {mvcc, "watch-missed-compacted-delete", "A watch missed a delete at a compaction",
     "A watch advanced past a delete at the revision of a compaction"},
    {mvcc, "watch-split-revision", "A watch got only a part of a revision",
     "A response has only a part of a revision's events"},
    {mvcc, "watch-out-of-order", "A watch got an event twice or late", "An event is repeated or late"},
    {mvcc, "watch-event-before-start", "A watch got an event from before its start",
     "An event is below the watch's start revision"},
    {mvcc, "watch-outside-filter", "A watch got an event that it had not asked for",
     "An event is outside the watched range, or of a filtered type"},
    {mvcc, "watch-wrong-prev-kv", "An event has the wrong previous value", "An event's previous value is wrong"},
    {mvcc, "watch-stalled", "A watch stalled",
     "After healing, an open watch got no event in 10 s of reading, although its member has a matching write"},
    {mvcc, "progress-before-events", "A progress notification came before its events",
     "A progress notification came before the events up to its revision"},
    {mvcc, "progress-before-start", "A progress notification is from before the watch's start"},
    {mvcc, "progress-overtaken", "A new watch got an earlier progress notification",
     "One of the two classes above, for a watch that was created after the progress request"},
    {mvcc, "progress-went-back", "A progress notification went back",
     "A progress notification is below a revision that the watch had already received"},

    {simulator, "I:ES", "Two leaders in one term", "Two leaders in one term (election safety)"},
    {simulator, "I:LA", "A leader rewrote its log", "A leader rewrote its log (leader append-only)"},
    {simulator, "I:LM", "Logs do not match", "Logs do not match (log matching)"},
    {simulator, "I:LC", "A leader lacks a committed entry", "A leader lacks a committed entry (leader completeness)"},
    {simulator, "I:SMS", "Nodes committed different entries",
     "Nodes committed different entries (state machine safety)"},
    {simulator, "I:MON", "A term, vote or commit index went back"},
    {simulator, "I:D", "Replicas are in different states"},
    {simulator, "I:RD", "A node answered from old data"},
    {simulator, "I:AP", "An answer contradicts the log"},
    {simulator, "I:CFG", "Members were changed unsafely"},
    {simulator, "I:CQ", "An entry was committed without a majority"},
    {simulator, "I:FS", "A node mishandled its files",
     "A node keeps snapshots that it does not need, or a file call fails without a fault"},
    {simulator, "I:NAME", "An invariant is violated", "The invariant of this name, in another protocol"},
    {simulator, "L", "The nodes did not converge", "A healed group of nodes did not converge, or kept no leader"},
    {simulator, "H:CLASS", "The history has an anomaly",
     "The clients' history has an anomaly of one of the classes above"},
};

}  // namespace class_rows

// Null for a name that a user's protocol or a later version has made.
constexpr const FindingClass* find_class(std::string_view name) {
  const auto* const row = std::ranges::find(class_rows::all, name, &FindingClass::name);
  return row == std::end(class_rows::all) ? nullptr : row;
}

static_assert(std::ranges::all_of(class_rows::all, [](const FindingClass& row) {
  const bool can_be_shown = row.family != FindingClass::Family::anomaly && !row.headline.empty() && !row.label.empty();
  return !find_class(row.name)->title.empty() && (can_be_shown || !row.is_observed());
}));

// The name of a class that has a row. Any other name does not compile.
struct ClassName {
  // NOLINTNEXTLINE(google-explicit-constructor): A detector passes a literal.
  consteval ClassName(const char* name) : text(find_class(name)->name) {}
  // NOLINTNEXTLINE(google-explicit-constructor): Anomalies and findings hold their class as text.
  operator std::string() const { return std::string(text); }

  std::string_view text;
};

}  // namespace faultline
