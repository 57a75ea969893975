// The operations of an `mvcc` history, read once into flat typed arrays. docs/internals/etcd.md describes the format.
//
// The checker and the verifier share this reading and nothing else. Pure; not installed.
#pragma once

#include <cstdint>
#include <limits>
#include <span>
#include <string>
#include <vector>

#include <faultline/history.hpp>

namespace faultline::mvcc {

using Revision = std::int64_t;
using LeaseId = std::int64_t;   // 0: no lease
using KeyId = std::uint32_t;    // an index into Operations::keys, so ids sort as keys do
using WriteId = std::uint32_t;  // an index into Operations::writes
using WatchId = std::uint32_t;  // an index into Operations::watches

inline constexpr Revision first_revision = 1;  // of an empty store
inline constexpr Revision no_revision = std::numeric_limits<Revision>::max();

// The elements [begin, end) of one of the arrays of Operations.
struct Slice {
  std::uint32_t begin = 0, end = 0;

  [[nodiscard]] std::uint32_t size() const { return end - begin; }
};

struct KeyRange {
  KeyId begin = 0, end = 0;

  [[nodiscard]] bool contains(KeyId key) const { return begin <= key && key < end; }
  [[nodiscard]] bool contains(KeyRange other) const { return begin <= other.begin && other.end <= end; }
};

// One put of a value to a key. No two have the same key and value, unless Scope::values_repeat is set.
struct Write {
  KeyId key = 0;
  OperationIndex writer = none;  // none: a reply shows it, and no operation writes it
  bool is_in_else = false;
  LeaseId lease = 0;
  Value value;
};

// A key as a reply shows it. A `create` or `version` of 0 was not recorded.
struct KeyValue {
  KeyId key = 0;
  WriteId write = none;  // none: the key was deleted at `mod`
  Revision create = 0, mod = 0;
  std::int64_t version = 0;
  LeaseId lease = 0;
};

struct RequestStep {
  enum class Kind : std::uint8_t { put, range, remove };
  Kind kind = Kind::range;
  KeyRange keys;
  WriteId write = none;    // put
  std::int64_t limit = 0;  // range; 0: all keys
  Revision revision = 0;   // range; 0: the newest
  // The result, in the branch that an acknowledged request took.
  std::int64_t count = 0;  // keys in the range, or keys deleted
  Slice found = {};        // of Operations::key_values; a delete of a single key need not list it
};

// Holds if the key's mod revision, or its version, equals the number. Both are 0 for an absent key.
struct Condition {
  KeyId key = 0;
  bool is_on_version = false;
  std::int64_t number = 0;
};

struct Watch {
  std::int64_t name = 0;
  OperationIndex creator = none;  // none: left out of a partial history
  KeyRange keys = {};
  Revision start = 0;  // 0: after the revision of its `created` response
  bool sees_puts = true, sees_deletes = true, wants_previous = false;
  OperationIndex earlier_progress_request = none;  // the last one on its stream before its create request
};

struct WatchEvent {
  KeyValue now, previous;  // `previous.write` is none if the event has no previous value
  bool is_update = false;  // the event says that the key existed before
};

struct WatchResponse {
  // `due` is the client's own: it has waited for all events up to the revision.
  enum class Kind : std::uint8_t { created, events, progress, compacted, canceled, due };
  Kind kind = Kind::canceled;
  bool is_requested = false;  // progress
  WatchId watch = 0;
  std::int64_t number = 0;  // among the responses of its watch, from 0; a gap means that some are left out
  Revision revision = 0;
  Slice events = {};
};

struct Request {
  // `transaction` includes a single put, range or delete.
  enum class Kind : std::uint8_t { other, transaction, grant, revoke, compact, watch };
  enum class Refusal : std::uint8_t { other, compacted, future };
  Kind kind = Kind::other;
  Outcome outcome = Outcome::open;
  Refusal refusal = Refusal::other;
  bool is_serializable = false;
  bool is_keys_only = false;
  bool took_else = false;
  bool made_revision = false;  // an acknowledged transaction that changed a key
  Slice conditions, then_steps, else_steps, responses;
  Revision header = 0;   // of an acknowledged request; 0: not recorded
  Revision highest = 0;  // of all revisions that its reply shows
  LeaseId lease = 0;
  std::int64_t ttl_seconds = 0;
  Revision compact_at = 0;

  [[nodiscard]] bool is_ok() const { return outcome == Outcome::ok; }
  [[nodiscard]] bool is_indeterminate() const { return outcome == Outcome::info || outcome == Outcome::open; }
};

// A compaction that the nemesis asked for.
struct NotedCompaction {
  EventIndex invoked = none, completed = none;
  Revision revision = 0;
};

// The premises about other clients, from the history's `begin` operation.
struct Scope {
  bool others_write = false;  // to other keys, so revisions may be missing
  bool others_compact = false;
  bool is_partial = false;     // operations are left out, also writes to these keys
  bool values_repeat = false;  // a client may put a value again, as a retry does
};

struct Operations {
  // Bad input: an operation that does not follow the format, or a value that is written twice to one key.
  static Result<Operations> of(const History& history);

  const History* history = nullptr;
  Scope scope;
  bool has_clock_faults = false;
  std::size_t unresolved_ranges = 0;  // see resolve_keys_only()
  std::vector<std::string> keys;      // sorted; with the bounds of ranges
  KeyRange used_keys;                 // covers every key that is written, shown or compared
  std::vector<Request> requests;      // by OperationIndex
  std::vector<Write> writes;
  std::vector<Watch> watches;
  std::vector<NotedCompaction> noted_compactions;
  std::vector<Condition> conditions;
  std::vector<RequestStep> steps;
  std::vector<KeyValue> key_values;
  std::vector<WatchResponse> responses;
  std::vector<WatchEvent> events;

  [[nodiscard]] std::span<const Condition> conditions_of(const Request& r) const {
    return part(conditions, r.conditions);
  }
  [[nodiscard]] std::span<const RequestStep> branch(const Request& r, bool is_else) const {
    return part(steps, is_else ? r.else_steps : r.then_steps);
  }
  // The steps that have results. Empty unless the request is an acknowledged transaction.
  [[nodiscard]] std::span<const RequestStep> answered(const Request& r) const {
    return r.is_ok() ? branch(r, r.took_else) : std::span<const RequestStep>();
  }
  [[nodiscard]] std::span<const KeyValue> found(const RequestStep& step) const { return part(key_values, step.found); }
  [[nodiscard]] std::span<const WatchResponse> responses_of(const Request& r) const {
    return part(responses, r.responses);
  }
  [[nodiscard]] std::span<const WatchEvent> events_of(const WatchResponse& r) const { return part(events, r.events); }
  // The keys that an answered delete removed.
  [[nodiscard]] std::vector<KeyId> deleted_by(const RequestStep& step) const;

 private:
  template <class T>
  static std::span<const T> part(const std::vector<T>& all, Slice slice) {
    return std::span(all).subspan(slice.begin, slice.size());
  }
};

// Whether the operation has the shape of this format. It does not look at the other operations.
bool is_mvcc_operation(const Operation& operation);
// "put k1 = 7 → revision 12". Not escaped. REQUIRES: is_mvcc_operation(operation).
std::string describe(const Operation& operation);

}  // namespace faultline::mvcc
