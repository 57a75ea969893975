// The revision log of an `mvcc` history, rebuilt from its replies, and the passes that check replies against it. Pure.
//
// Values are unique, so a reply that shows a value at a revision names the operation that made the revision. No order
// is searched for. A revision is *complete* if all its changes are known: from its acknowledged write, from the
// indeterminate operation that owns it and deletes nothing, or from a watch of all keys. Any other is *blank*, and may
// hide a change. Every rule holds for any subset of the operations that is marked as partial; shrinking relies on that.
// The rules are only necessary conditions. A history is valid once assignment/ has found a cause for every revision.
#pragma once

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <set>

#include <faultline/mvcc.hpp>

#include "violation.hpp"

namespace faultline::mvcc {

using ChangeId = std::uint32_t;  // an index into Log::changes

// A put or delete of one key at one revision.
struct Change {
  Revision revision = 0;
  KeyId key = 0;
  WriteId write = none;          // none: a delete
  OperationIndex source = none;  // its acknowledged write, else the first reply that shows it
  ChangeId previous = none;      // of the same key
  bool is_acknowledged = false;
  Revision create = 0;  // these two are 0 while they are not known
  std::int64_t version = 0;
  OperationIndex described_by = none;  // the reply that gave `create` and `version`
  Revision seen_until = 0;             // a reply shows it as current at this revision
  Revision gone_by = no_revision;      // a read shows that a blank revision deleted it by then

  [[nodiscard]] bool is_delete() const { return write == none; }
};

// A revision of which some change is known.
struct Entry {
  Revision revision = 0;
  Slice changes;                // by key
  OperationIndex owner = none;  // none: only deletes are known, and not who made them
  bool took_else = false;
};

struct Span {
  Revision first = 0, last = 0;
};

// The watch has received every matching change of these revisions.
struct WatchedSpan {
  WatchId watch = 0;
  Span span;
};

struct LeaseLife {
  OperationIndex grant = none;   // the first that may have happened
  OperationIndex revoke = none;  // the first that was acknowledged
  std::size_t grants = 0, acknowledged_grants = 0;
  Revision grant_floor = 0, end_floor = 0;  // Its first put and its end have higher revisions than these.
  Revision revoked_at = no_revision;        // in the reply to `revoke`
  std::vector<const Change*> puts;          // that the log has, by revision
  std::set<KeyId> keys;                     // that any request puts with it

  [[nodiscard]] bool may_be_attached_at(Revision revision) const {
    return grant_floor < revision && revision < revoked_at;
  }
  [[nodiscard]] bool may_end_at(Revision revision) const {
    const bool is_used_later = !puts.empty() && puts.back()->revision > revision;
    return end_floor < revision && !is_used_later && (revoked_at == no_revision || revoked_at == revision);
  }
};

// The known state of a key at a revision.
struct KeyState {
  const Change* put = nullptr;  // null: absent
  const Change* last = nullptr;
  bool is_certain = false;
};

// The operations that are looked at, the log that they imply, and the first violation of each rule.
struct Log {
  Log(const Operations& operations, Scope its_scope, std::span<const OperationIndex> chosen);

  const Operations& all;
  const History& history;
  const Scope scope;
  const std::span<const OperationIndex> operations;  // ascending
  std::vector<bool> includes;                        // by operation

  std::vector<Revision> floors;  // by operation: the highest revision that a reply had shown when it was invoked
  std::vector<OperationIndex>
      compacted_by;                // by operation: the highest compaction that was acknowledged by then, or none
  std::vector<Revision> shown_by;  // by event: the highest revision that replies have shown after it
  Revision newest = first_revision;
  std::multimap<Revision, EventIndex> compactions;  // that were requested, with the event of the request

  std::vector<Change> changes;  // by revision, then by key
  std::vector<Entry> entries;
  std::vector<std::vector<ChangeId>> chains;  // by key
  std::vector<Revision> placed;               // by operation: the revision of an indeterminate one; 0: not known
  std::vector<bool> is_threatened;            // by key: a blank revision may have changed it
  std::vector<Span> witnessed;                // passed by a watch of all keys
  std::vector<Span> complete;                 // sorted and merged, once close() was called
  std::vector<Revision> full_reads;           // ascending: a read has shown all keys at these revisions
  std::vector<WatchedSpan> watched;
  std::map<LeaseId, LeaseLife> leases;
  std::vector<MvccProof::Cause> causes;
  std::string undecided;  // why the log could neither be completed nor refuted

  std::map<Rule, Violation> violations;

  // Keeps the first of its rule. `sentence` is called only for that one.
  template <class Sentence>
  void report(Violation violation, const Sentence& sentence) {
    if (violations.contains(violation.rule)) return;
    violation.sentence = sentence();
    violations.emplace(violation.rule, std::move(violation));
  }

  // Merges everything that makes a revision complete.
  void close();
  // The last blank revision up to this one; first_revision if there is none.
  [[nodiscard]] Revision last_blank(Revision until) const;
  [[nodiscard]] Revision last_full_read(Revision until) const;
  [[nodiscard]] KeyState state_after(const Change* last, KeyId key, Revision at) const;
  [[nodiscard]] KeyState state_at(KeyId key, Revision at) const;
  // Whether the conditions held at that revision; nullopt if that is not known.
  [[nodiscard]] std::optional<bool> conditions_hold(const Request& request, Revision at) const;
  [[nodiscard]] std::span<const Change> changes_of(const Entry& entry) const {
    return std::span(changes).subspan(entry.changes.begin, entry.changes.size());
  }
  [[nodiscard]] std::span<const Change> changes_between(Revision first, Revision last) const;
  // The key that a delete of the branch has to remove at this complete revision, and that the log does not delete.
  [[nodiscard]] KeyId spared_key(std::span<const RequestStep> branch, const Entry& entry) const;
  // Whether a compaction at `least` or above was requested before this event.
  [[nodiscard]] bool was_compaction_requested(Revision least, EventIndex before) const;
  // The first reply that shows this revision or a later one. REQUIRES: there is one.
  [[nodiscard]] OperationIndex first_to_show(Revision revision) const;

  // --- for sentences; all escaped ---
  [[nodiscard]] std::string key_text(KeyId key) const;
  [[nodiscard]] std::string write_text(WriteId write) const;          // "k1 = 7"
  [[nodiscard]] std::string change_text(const Change& change) const;  // "the put of k1 = 7", "the delete of k1"
  [[nodiscard]] std::string place(OperationIndex operation) const;    // "(line 40, n2)"
  [[nodiscard]] std::string watch_text(WatchId watch, OperationIndex poll) const;  // "Watch 7 on n2"
};

inline bool deletes_key(std::span<const RequestStep> branch, KeyId key) {
  return std::ranges::any_of(branch, [key](const RequestStep& step) {
    return step.kind == RequestStep::Kind::remove && step.keys.contains(key);
  });
}

inline bool has_step(std::span<const RequestStep> branch, RequestStep::Kind kind) {
  return std::ranges::count(branch, kind, &RequestStep::kind) > 0;
}

// The passes, in this order. Each fills in its part of the log.
void check_real_time(Log& log);
void build_log(Log& log);
void check_watches(Log& log);
void check_reads(Log& log);
void check_changes(Log& log);
void check_leases(Log& log);
void match_causes(Log& log);
void assign_causes(Log& log, const std::function<bool()>& stop);

// All passes that the violations so far leave meaningful. False if `stop` ended it.
// Shrinking leaves out the search of assign_causes() where an earlier pass finds the violation.
bool analyse(Log& log, const std::function<bool()>& stop, bool searches = true);

}  // namespace faultline::mvcc
