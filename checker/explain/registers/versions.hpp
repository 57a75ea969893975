// RecordedVersions: what the versions in the answers of a register say about it, such as etcd's mod_revision.
//
// They tell which write a read returned, and which of two values is older, where the values alone cannot. No verdict
// rests on them: they only choose among the explanations of a violation that the values prove.
#pragma once

#include <map>
#include <vector>

#include "explain/shrink.hpp"

namespace faultline {

class RecordedVersions {
 public:
  // `items`: all of one key. They outlive it.
  explicit RecordedVersions(const Items& items);

  // The write whose value the read returned, or that the cas replaced. Null if that is unknown, or the initial value.
  [[nodiscard]] const Item* source_of(const Item& observer) const;

  // The operation with the highest version that had completed when the read began, if the read has a lower one. An
  // acknowledged write is preferred to a read. Null also if the versions are not ordered.
  [[nodiscard]] const Item* missed_by(const Item& read) const;
  // Whether this operation had completed when the read began, and has a higher version.
  [[nodiscard]] bool is_missed_by(const Item& other, const Item& read) const;

 private:
  // Every acknowledged write has a version of its own, and none got a lower one than an earlier write. That fails after a
  // store has lost writes and used their versions again, and where keys are deleted, since versions may then begin anew.
  bool are_ordered_ = false;
  std::multimap<std::int64_t, const Item*> writes_;  // the acknowledged ones, by version
  std::multimap<Value, const Item*> open_writes_;    // by the value that they may have stored
  // In order of completion, each with a higher version than all before it.
  std::vector<const Item*> newest_writes_, newest_answers_;
};

bool has_versions(const Items& items);

// Adds the sources of the core's reads. If the versions show that one of these reads is stale, it becomes the culprit.
// `items`: all of the key.
Anomaly with_versions_applied(const History& history, const Items& items, const Core& core, Anomaly anomaly);

}  // namespace faultline
