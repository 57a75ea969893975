// What an assignment of causes to revisions has to satisfy, as a list of instructions for a store. Pure.
//
// A revision is *open* if no write owns it. The earlier passes have compared every shown value with the known changes,
// so all that remains of such a value is a ban on changes between its put and the reply.
#pragma once

#include "bans.hpp"

namespace faultline::mvcc {

struct Instruction {
  enum class Kind : std::uint8_t {
    open,        // The revisions from `revision` to `last` need causes. No constraint tells them apart.
    put,         // Applies `change`, and checks its version and create revision.
    erase,       // Deletes `keys`.
    count,       // `step` lists the first live keys of its range, and counts all of them.
    branch,      // The conditions of `operation` lead to the branch `is_else`.
    refusal,     // The same, at some revision since `operation` was invoked.
    deletable,   // The key exists, and the next revision deletes it.
    present,     // The key exists.
    absent,      // The key does not exist.
    modified,    // This revision has put the key.
    lease_gone,  // No key holds the lease that `operation` revoked.
  };

  Revision revision = 0;
  Kind kind = Kind::open;
  OperationIndex operation = none;  // whose reply demands it
  KeyRange keys = {};
  bool is_else = false;
  const Change* change = nullptr;
  const RequestStep* step = nullptr;
  Revision last = 0;
};

// Released versions of etcd drop the deletes at a compaction point from watches. `lost` allows for that.
enum class CompactedDeletes : std::uint8_t { delivered, lost };

struct Constraints {
  // REQUIRES: the log is not partial, and has passed all other checks.
  Constraints(const Log& log, CompactedDeletes compacted_deletes);

  std::vector<Instruction> instructions;               // in the order of their execution
  Bans puts, deletes;                                  // They apply to the changes that the log does not have.
  std::set<std::pair<Revision, KeyId>> demanded_puts;  // by the instructions `modified`

  [[nodiscard]] bool may_change(KeyId key, Revision at) const {
    return !puts.covers(key, at) || !deletes.covers(key, at);
  }
};

// The keys that the reply to a range or delete would have listed if they had existed.
KeyRange listed_keys(const Operations& all, const RequestStep& step);
bool lists_key(const Operations& all, const RequestStep& step, KeyId key);

}  // namespace faultline::mvcc
