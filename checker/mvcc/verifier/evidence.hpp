// Evidence: the operations that a certificate cites, or all of them, and what they state outright. Pure.
#pragma once

#include <map>
#include <optional>
#include <set>

#include "history/mvcc/operations.hpp"

namespace faultline::mvcc::verifier {

// Where a transaction ran.
struct Position {
  Revision revision = 0;  // 0: not known, or it changed nothing
  bool took_else = false;
};

struct LeaseFacts {
  OperationIndex grant = none;   // the first that may have happened
  OperationIndex revoke = none;  // the first that was acknowledged
  std::size_t grants = 0;        // that may have happened
  bool is_reused = false;        // two grants or two revokes were acknowledged
  EventIndex ends_after = 0;
  Revision floor = 0;                 // its end takes a higher revision
  Revision revoked_by = no_revision;  // and at most this one
  Revision last_put = 0;
  std::set<KeyId> keys;  // that held it at some time
};

struct Evidence {
  // `cited`: ascending; empty: all.
  Evidence(const Operations& read, std::vector<OperationIndex> cited);

  const Operations& all;
  const bool is_whole;  // no write to these keys is left out
  std::vector<OperationIndex> operations;
  std::vector<bool> includes;       // by operation, as the next two
  std::vector<Revision> floors;     // the highest revision that a reply had shown before it began
  std::vector<Position> positions;  // by its own reply, else by the first reply that shows one of its values
  Revision newest = first_revision;
  std::multimap<Revision, EventIndex> compactions;  // all requests of the history, cited or not
  std::map<LeaseId, LeaseFacts> leases;

  [[nodiscard]] const LeaseFacts& lease(LeaseId id) const;
  [[nodiscard]] bool may_be_granted_by(LeaseId id, Revision revision) const;
  // Whether a put or a revoke took effect with a lease that did not exist.
  [[nodiscard]] bool uses_phantom_lease(OperationIndex o) const;
  // Whether the compaction for which this response cancels its watch was requested, and concerns that watch.
  [[nodiscard]] bool is_cancellation_justified(const WatchResponse& response, OperationIndex poll) const;
  [[nodiscard]] bool was_compaction_requested(Revision least, Revision most, OperationIndex before_reply_of) const;
  // Whether the refusal of this failed request is one that the store may give.
  [[nodiscard]] bool is_refusal_justified(OperationIndex o) const;
  // Whether this acknowledged request names a revision that did not exist yet, or lies below `compacted`.
  [[nodiscard]] bool is_out_of_bounds(const Request& request, Revision compacted) const;
  // The same of a branch of an indeterminate transaction, if it made that revision.
  [[nodiscard]] bool is_out_of_bounds(const Request& request, Position position, Revision compacted) const;
  // The floors of the operations and leases that may have made a revision unseen, sorted.
  [[nodiscard]] std::vector<Revision> floors_of_unseen_writers() const;
  [[nodiscard]] bool watches_everything(const Watch& watch) const {
    return watch.sees_puts && watch.sees_deletes && watch.keys.contains(all.used_keys);
  }

  // Calls visit(key_value) for each value that the reply shows.
  template <class Visit>
  void each_shown(const Request& request, const Visit& visit) const {
    for (const RequestStep& step : all.answered(request)) {
      for (const KeyValue& shown : all.found(step)) visit(shown);
    }
    for (const WatchResponse& response : all.responses_of(request)) {
      for (const WatchEvent& event : all.events_of(response)) {
        if (event.now.write != none) visit(event.now);
        if (event.previous.write != none) visit(event.previous);
      }
    }
  }

 private:
  void find_floors();
  void find_positions();
  void find_leases();
  [[nodiscard]] EventIndex last_event_before_expiry(OperationIndex grant) const;

  std::vector<Revision> shown_by_;  // by event: the highest revision that replies have shown after it
};

// Whether a range or delete lists as many keys as its count and limit say, in order and within its range.
bool lists_its_keys(const Operations& all, const RequestStep& step);

inline bool is_watched(const Watch& watch, KeyId key, bool is_delete) {
  return watch.keys.contains(key) && (is_delete ? watch.sees_deletes : watch.sees_puts);
}

// Follows the responses of each watch, to tell from which revision on it is owed every event.
class WatchPositions {
 public:
  explicit WatchPositions(const Operations& all) : all_(all), positions_(all.watches.size()) {}

  struct Place {
    Revision owed = 0;  // 0: not known
    Revision last_event = 0, last_progress = 0;
    std::int64_t number = 0;
  };
  // Before the response. The caller moves it on past events and bookmarks.
  Place& at(const WatchResponse& response);

 private:
  const Operations& all_;
  std::vector<Place> positions_;
};

}  // namespace faultline::mvcc::verifier
