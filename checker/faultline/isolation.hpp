// Isolation levels, and the evidence that one holds or is broken: the part of a Verdict and a Certificate that is about transactions.
//
// Plain data. check(history, "txn") fills it in; docs/checking/consistency.md defines the levels. Transactions are named by their OperationIndex.
// Edges are those of Adya, "Weak Consistency" (1999); snapshot isolation follows Cerone and Gotsman (PODC 2016), read atomic and causal
// Biswas and Enea (OOPSLA 2019).
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include <faultline/event.hpp>

namespace faultline {

inline constexpr std::string_view transactions_model = "txn";

struct Level {
  enum Rule : std::uint8_t {
    uncommitted,
    committed,
    atomic,
    causal,
    snapshot,
    serial,
    read_your_writes,
    monotonic_reads,
    monotonic_writes,
    writes_follow_reads
  };
  // What else the order has to respect: each client's own order, or real time.
  enum Timing : std::uint8_t { any, session, strict };

  std::string_view name;
  Rule rule;
  Timing timing;
  std::string_view definition;
};

// None stands before one that is stronger.
std::span<const Level> levels();
// Null: there is none. Jepsen's names, with "strong-session-" and "strong-", count too.
const Level* find_level(std::string_view name);
bool implies(const Level& stronger, const Level& weaker);

// Why `from` has to come before `to`.
struct Dependency {
  enum Kind : std::uint8_t {
    ww,         // `to` wrote the key later
    wr,         // `to` read what `from` wrote
    rw,         // `from` read the key as `via` had left it, and `to` wrote it later
    session,    // one client did both
    real_time,  // `from` completed before `to` was invoked
    known       // `via` knew of the write of `from`, and then read that of `to`, or is `to` and wrote
  };
  Kind kind = ww;
  OperationIndex from = none, to = none;  // `to` and `via` may be none: the beginning
  Value key;
  OperationIndex via = none;
  // ww, rw of lists: who read the earlier element without the later one before it. known: the way from `from` to `via`, without those two.
  std::vector<OperationIndex> witnesses;

  friend bool operator==(const Dependency&, const Dependency&) = default;
};
std::string_view to_string(Dependency::Kind kind);
using Cycle = std::vector<Dependency>;

// Why a level is broken: one or two transactions whose accesses to a key refute it, or a cycle. Where the order of some writes is not
// known, there are several cycles, and each choice of those orders closes one.
struct Refutation {
  std::string anomaly;  // "G1a", "G-single-realtime"
  Value key;
  std::vector<OperationIndex> transactions;
  std::vector<Cycle> cycles;

  friend bool operator==(const Refutation&, const Refutation&) = default;
};

// Of one level. Others follow by implies().
struct LevelProof {
  std::string level;
  std::optional<Refutation> refutation;  // else it holds:
  std::vector<OperationIndex> order;     // of commits
  std::vector<std::uint32_t>
      snapshots;  // of snapshot isolation: for each of these, how many had committed when it began
  std::vector<std::pair<OperationIndex, OperationIndex>> sources =
      {};  // of registers: reads, and the writes that they are taken to see

  friend bool operator==(const LevelProof&, const LevelProof&) = default;
};

struct Isolation {
  std::string asked;  // the level that the verdict is about
  std::vector<LevelProof> proofs;

  // The one that decides the level; null: it is undecided.
  [[nodiscard]] const LevelProof* proof_of(const Level& level) const;
  friend bool operator==(const Isolation&, const Isolation&) = default;
};

}  // namespace faultline
