// Script: the acknowledged writes of a whole history and everything that its replies show, sorted by revision. Pure.
#pragma once

#include "evidence.hpp"

namespace faultline::mvcc::verifier {

// A step that does not replay. It is thrown and caught within this directory.
struct Mismatch {
  std::string_view what;
  Revision revision = 0;
};

inline void expect(bool holds, std::string_view what, Revision revision) {
  if (!holds) throw Mismatch{what, revision};
}

struct Happening {
  // In the order in which they happen within one revision.
  enum class Kind : std::uint8_t { write, event, read, comparison, revoke, previous, update, watch_ends, watch_begins };
  Revision revision = 0;
  Kind kind = Kind::write;
  OperationIndex operation = none;
  std::uint32_t index = 0;  // of the event, step or watch
};

struct Script {
  // Throws Mismatch if the history breaks a rule that needs no store: real time, or the order within a watch.
  explicit Script(const Evidence& whole);

  const Evidence& evidence;
  // A watch has received every matching change after the revision of `watch_begins`, up to that of `watch_ends`.
  std::vector<Happening> happenings;
  std::vector<Revision> compacted_before;         // by operation: the highest compaction acknowledged before it began
  std::map<LeaseId, std::set<KeyId>> lease_keys;  // that some request puts with the lease
  std::vector<bool> is_written;                   // by key: some request puts it
};

}  // namespace faultline::mvcc::verifier
