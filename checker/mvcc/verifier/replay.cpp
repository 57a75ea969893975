// Confirms a valid history: it runs the writes and the certificate's causes on a plain store, in the order of their
// revisions, and compares every reply and every watch with what that store would have said.
//
// After a revision of unknown content, a key is *loose* until it is written or read again: the next reply is believed.
#include <fmt/format.h>

#include <algorithm>
#include <tuple>

#include "verify.hpp"

namespace faultline::mvcc::verifier {
namespace {

// A step that does not replay. Caught in replay().
struct Mismatch {
  std::string what;
};

void expect(bool holds, std::string_view what, Revision revision) {
  if (!holds) throw Mismatch{fmt::format("at revision {}, {}", revision, what)};
}

// In the order in which they happen within one revision.
struct Happening {
  enum class Kind : std::uint8_t { write, cause, deletion, event, read, comparison, revoke, previous };
  Revision revision = 0;
  Kind kind = Kind::write;
  OperationIndex operation = none;
  std::uint32_t index = 0;  // of the cause, event or step
};

class StoreReplay {
 public:
  StoreReplay(const Evidence& whole, std::span<const MvccProof::Cause> causes)
      : evidence_(whole), all_(whole.all), causes_(causes), slots_(all_.keys.size()) {}

  void run() {
    check_real_time();
    gather();
    for (auto at = happenings_.begin(); at != happenings_.end();) {
      const auto end =
          std::ranges::find_if(at, happenings_.end(), [&](auto& next) { return next.revision != at->revision; });
      play({at, end});
      at = end;
    }
    pass_to(evidence_.newest);
    check_watches();
  }

 private:
  struct Slot {
    KeyValue value;  // `write` is none while the key is absent
    Revision known_at = first_revision;
  };
  struct Logged {
    Revision revision = 0;
    KeyId key = 0;
    bool is_delete = false;
  };

  void check_real_time() const {
    const History& history = *all_.history;
    Revision compacted = 0;
    std::vector<Revision> compacted_before(all_.requests.size());
    for (EventIndex event = 0; event < history.size(); ++event) {
      const OperationIndex o = history.operation_of(event);
      if (o == none) continue;
      const Request& request = all_.requests[o];
      const Revision floor = evidence_.floors[o], made = evidence_.positions[o].revision;
      if (history.type(event) == EventType::invoke) {
        compacted_before[o] = compacted;
        expect(!request.is_indeterminate() || !evidence_.is_out_of_bounds(request, evidence_.positions[o], compacted),
               "a transaction should have been refused", evidence_.positions[o].revision);
        expect(made == 0 || made > floor, "a write is ordered before a reply that preceded it", made);
      } else if (request.is_ok()) {
        expect(request.header == 0 || request.header >= floor || request.is_serializable, "a reply is stale",
               request.header);
        expect(!evidence_.is_out_of_bounds(request, compacted_before[o]), "a request should have been refused",
               request.header);
        compacted = std::max(compacted, request.compact_at);
      } else {
        expect(evidence_.is_refusal_justified(o), "a refusal has no reason", floor);
      }
    }
  }

  void gather() {
    using enum Happening::Kind;
    for (std::uint32_t i = 0; i < causes_.size(); ++i) happenings_.push_back({causes_[i].revision, cause, none, i});
    WatchPositions watches(all_);
    for (const OperationIndex o : evidence_.operations) {
      const Request& request = all_.requests[o];
      if (request.made_revision) happenings_.push_back({request.header, write, o});
      if (request.is_ok() && !request.made_revision && (request.conditions.size() > 0 || request.took_else))
        happenings_.push_back({request.header, comparison, o});
      if (request.kind == Request::Kind::revoke && request.header > 0)
        happenings_.push_back({request.header, revoke, o});
      for (const RequestStep& step : all_.answered(request)) {
        if (step.revision == 0 && request.made_revision) continue;
        happenings_.push_back({step.revision > 0 ? step.revision : request.header, read, o,
                               static_cast<std::uint32_t>(&step - all_.steps.data())});
      }
      for (const WatchResponse& response : all_.responses_of(request)) gather(response, o, watches.at(response));
    }
    std::ranges::sort(happenings_, {}, [](const Happening& h) { return std::tuple(h.revision, h.kind, h.index); });
    std::ranges::sort(witnessed_);
    unseen_writers_ = evidence_.floors_of_unseen_writers();
  }

  void gather(const WatchResponse& response, OperationIndex poll, WatchPositions::Place& place) {
    using enum Happening::Kind;
    const Watch& watch = all_.watches[response.watch];
    for (std::uint32_t i = response.events.begin; i < response.events.end; ++i) {
      const WatchEvent& shown = all_.events[i];
      const Revision revision = shown.now.mod;
      happenings_.push_back({revision, shown.now.write == none ? deletion : event, poll, i});
      if (shown.previous.write != none ||
          (watch.wants_previous && !evidence_.was_compaction_requested(revision, no_revision, poll)))
        happenings_.push_back({revision - 1, previous, poll, i});
      if (evidence_.watches_everything(watch) && revision >= place.owed) {
        const Revision first = place.owed == 0 ? revision : place.owed;
        !witnessed_.empty() && witnessed_.back().second + 1 == first ? void(witnessed_.back().second = revision)
                                                                     : void(witnessed_.emplace_back(first, revision));
      }
      place.owed = std::max(place.owed, revision + 1);
    }
  }

  // REQUIRES: revisions are asked for in ascending order.
  bool is_witnessed(Revision revision) {
    for (; next_witnessed_ < witnessed_.size() && witnessed_[next_witnessed_].first <= revision; ++next_witnessed_)
      witnessed_until_ = std::max(witnessed_until_, witnessed_[next_witnessed_].second);
    return revision <= witnessed_until_ && !evidence_.compactions.contains(revision);
  }

  // Without other writers, a revision without an owner takes the earliest operation that is left for it.
  void count_unowned(Revision revision) {
    if (all_.scope.others_write) return;
    expect(unowned_ < unseen_writers_.size() && unseen_writers_[unowned_++] < revision, "no write is left to make it",
           revision);
  }

  // No change of the revisions up to this one is known.
  void pass_to(Revision last) {
    while (revision_ < last) {
      const bool is_empty = is_witnessed(++revision_);
      expect(!is_empty || all_.scope.others_write, "nothing changed", revision_);
      count_unowned(revision_);
      if (all_.scope.others_write) {
        // Another client's revisions may be any number: go on to the last one that is like this one.
        const auto compaction = evidence_.compactions.upper_bound(revision_);
        const Revision next_witness =
            next_witnessed_ < witnessed_.size() ? witnessed_[next_witnessed_].first : no_revision;
        const Revision alike =
            is_empty                        ? std::min(witnessed_until_,
                                compaction == evidence_.compactions.end() ? no_revision : compaction->first - 1)
            : revision_ <= witnessed_until_ ? revision_
                                            : next_witness - 1;
        revision_ = std::min(last, alike);
      }
      if (!is_empty) last_unknown_ = revision_;
    }
  }

  void play(std::span<const Happening> happenings) {
    using enum Happening::Kind;
    const Revision revision = happenings.front().revision;
    const auto observations = std::ranges::find_if(happenings, [](const Happening& h) { return h.kind > deletion; });
    if (observations != happenings.begin()) {
      expect(revision > revision_ && happenings.front().kind != deletion, "a change has no cause", revision);
      pass_to(revision - 1);
      make_revision({happenings.begin(), observations});
    }
    pass_to(revision);
    for (const Happening& happening : std::span(observations, happenings.end())) {
      const Request& request = all_.requests[happening.operation];
      if (happening.kind == event) {
        compare(all_.events[happening.index].now);
      } else if (happening.kind == read) {
        const RequestStep& step = all_.steps[happening.index];
        compare(step);
        if (step.count == step.found.size() && step.keys.contains(all_.used_keys)) last_full_read_ = revision;
      } else if (happening.kind == comparison) {
        compare_conditions(request, request.took_else);
      } else if (happening.kind == revoke) {
        expect_lease_gone(request.lease, revision);
      } else {
        const WatchEvent& shown = all_.events[happening.index];
        expect(shown.previous.write == none || shown.previous.key == shown.now.key, "a previous value has another key",
               revision);
        shown.previous.write != none ? compare(shown.previous)
                                     : expect(!live_.contains(shown.now.key) || is_loose(shown.now.key),
                                              "a previous value is missing", revision);
      }
    }
  }

  // The write or the cause, then the deletes that watches show.
  void make_revision(std::span<const Happening> happenings) {
    const Revision revision = happenings.front().revision;
    std::set<KeyId> deleted;
    for (const Happening& shown : happenings.subspan(1)) {
      expect(shown.kind == Happening::Kind::deletion, "there are two owners", revision);
      deleted.insert(all_.events[shown.index].now.key);
    }
    const std::size_t logged_before = log_.size();
    bool is_complete = true;
    if (happenings.front().kind == Happening::Kind::write) {
      run_acknowledged(all_.requests[happenings.front().operation], deleted);
    } else {
      is_complete = run_cause(causes_[happenings.front().index], deleted);
    }
    expect(log_.size() > logged_before, "nothing changed", revision);
    revision_ = revision;
    if (!is_complete) last_unknown_ = revision;
  }

  void run_acknowledged(const Request& request, std::set<KeyId> deleted) {
    compare_conditions(request, request.took_else);
    for (const RequestStep& step : all_.answered(request)) {
      if (step.kind == RequestStep::Kind::put) put(step.write);
      if (step.kind != RequestStep::Kind::put && step.revision == 0) compare(step);
      for (const KeyId key : all_.deleted_by(step)) {
        erase(key);
        deleted.erase(key);
      }
    }
    expect(deleted.empty(), "a watch shows a delete that the write did not make", request.header);
  }

  // Whether all changes of the revision are known.
  bool run_cause(const MvccProof::Cause& cause, const std::set<KeyId>& deleted) {
    const Revision revision = cause.revision;
    const OperationIndex o = cause.operation;
    expect(used_causes_.emplace(o, o == none ? cause.lease : 0).second, "a cause is used again", revision);
    if (o == none) return end_lease(cause, deleted), is_witnessed(revision);
    expect(o < all_.requests.size() && all_.requests[o].is_indeterminate() && evidence_.floors[o] < revision,
           "the cause cannot have happened then", revision);
    const bool is_seen = evidence_.positions[o].revision != 0, is_complete = is_witnessed(revision);
    if (!is_seen) count_unowned(revision);
    compare_conditions(all_.requests[o], cause.took_else);
    std::set<KeyId> left = deleted;
    bool deletes = false;
    for (const RequestStep& step : all_.branch(all_.requests[o], cause.took_else)) {
      if (step.kind == RequestStep::Kind::put && (is_seen || is_complete)) put(step.write);
      if (step.kind != RequestStep::Kind::remove) continue;
      deletes = true;
      for (auto key = left.lower_bound(step.keys.begin); key != left.end() && *key < step.keys.end;
           key = left.erase(key))
        erase(*key);
      for (auto key = live_.lower_bound(step.keys.begin); is_complete && key != live_.end() && *key < step.keys.end;
           ++key)
        expect(is_loose(*key), "a delete spared a key", revision);
    }
    expect(left.empty(), "the cause does not delete that key", revision);
    return is_complete || (is_seen && !deletes);
  }

  void end_lease(const MvccProof::Cause& cause, const std::set<KeyId>& deleted) {
    const auto lease = evidence_.leases.find(cause.lease);
    expect(lease != evidence_.leases.end() && lease->second.floor < cause.revision &&
               cause.revision <= lease->second.revoked_by,
           "the lease cannot have ended then", cause.revision);
    count_unowned(cause.revision);
    for (const KeyId key : deleted) {
      expect(is_loose(key) || slots_[key].value.lease == cause.lease, "a key without that lease is deleted",
             cause.revision);
      erase(key);
    }
    if (!is_witnessed(cause.revision)) last_unknown_ = cause.revision;
    expect_lease_gone(cause.lease, cause.revision);
  }

  void expect_lease_gone(LeaseId id, Revision revision) const {
    const LeaseFacts& lease = evidence_.leases.at(id);
    expect(lease.last_put <= revision, "a lease that has ended is used again", revision);
    for (const KeyId key : lease.keys)
      expect(!live_.contains(key) || is_loose(key) || slots_[key].value.lease != id, "a key outlives its lease",
             revision);
  }

  [[nodiscard]] bool is_loose(KeyId key) const {
    return last_unknown_ > std::max(slots_[key].known_at, last_full_read_);
  }

  // These two belong to the revision that is being made.
  void put(WriteId id) {
    const Write& write = all_.writes[id];
    const KeyValue before = slots_[write.key].value;
    KeyValue now{.key = write.key, .write = id, .mod = revision_ + 1, .lease = write.lease};
    if (!is_loose(write.key)) {
      now.create = before.write == none ? now.mod : before.create;
      now.version = before.write == none ? 1 : before.version == 0 ? 0 : before.version + 1;
    }
    slots_[write.key] = {now, now.mod};
    live_.insert(write.key);
    log_.push_back({now.mod, write.key, false});
  }
  void erase(KeyId key) {
    expect(live_.erase(key) == 1 || is_loose(key), "an absent key is deleted", revision_ + 1);
    slots_[key] = {{}, revision_ + 1};
    log_.push_back({revision_ + 1, key, true});
  }

  void compare(const KeyValue& shown) {
    Slot& slot = slots_[shown.key];
    expect(slot.value.write == shown.write && slot.value.mod == shown.mod && slot.value.lease == shown.lease,
           "a reply shows another value than the store has", revision_);
    for (const auto field : {&KeyValue::create, &KeyValue::version}) {
      if (slot.value.*field == 0) slot.value.*field = shown.*field;
      expect(shown.*field == 0 || shown.*field == slot.value.*field, "a version or create revision is wrong",
             revision_);
    }
    slot.known_at = std::max(slot.known_at, revision_);
  }

  void compare(const RequestStep& step) {
    expect(lists_its_keys(all_, step), "a reply does not fit its range and limit", revision_);
    const auto found = all_.found(step);
    if (step.kind == RequestStep::Kind::remove && step.count > std::ssize(found)) return;
    const KeyId listed_until = step.count > std::ssize(found) ? found.back().key : step.keys.end;
    for (const KeyValue& shown : found) compare(shown);
    std::int64_t count = 0;
    for (auto key = live_.lower_bound(step.keys.begin); key != live_.end() && *key < step.keys.end;) {
      if (*key >= listed_until || std::ranges::binary_search(found, *key, {}, &KeyValue::key)) {
        ++count, ++key;
        continue;
      }
      expect(is_loose(*key), "a reply lacks a key", revision_);
      slots_[*key] = {{}, revision_};
      key = live_.erase(key);
    }
    expect(count == step.count || last_unknown_ > last_full_read_, "a count is wrong", revision_);
  }

  void compare_conditions(const Request& request, bool took_else) const {
    bool may_hold = true, may_fail = false;
    for (const Condition& condition : all_.conditions_of(request)) {
      const KeyValue& value = slots_[condition.key].value;
      const std::int64_t actual = condition.is_on_version ? value.version : value.mod;
      const bool is_open = is_loose(condition.key) || (value.write != none && actual == 0);
      may_hold &= is_open || actual == condition.number;
      may_fail |= is_open || actual != condition.number;
    }
    expect(took_else ? may_fail : may_hold, "a transaction took the wrong branch", revision_);
  }

  // How many changes of these revisions the watch has to deliver.
  [[nodiscard]] std::size_t owed_between(const Watch& watch, Revision first, Revision last) const {
    std::size_t owed = 0;
    for (auto at = std::ranges::lower_bound(log_, first, {}, &Logged::revision);
         at != log_.end() && at->revision <= last; ++at)
      owed += is_watched(watch, at->key, at->is_delete);
    return owed;
  }

  void check_watches() const {
    WatchPositions watches(all_);
    for (const OperationIndex o : evidence_.operations) {
      for (const WatchResponse& response : all_.responses_of(all_.requests[o])) {
        const Watch& watch = all_.watches[response.watch];
        WatchPositions::Place& place = watches.at(response);
        const Revision revision = response.revision;
        if (response.kind == WatchResponse::Kind::compacted)
          expect(evidence_.was_compaction_requested(revision, revision, o), "no compaction was requested", revision);
        if (response.kind == WatchResponse::Kind::progress) {
          expect(revision + 1 >= watch.start, "a watch has not started", revision);
          place.bookmark = std::max(place.bookmark, revision);
        }
        if ((response.kind == WatchResponse::Kind::progress || response.kind == WatchResponse::Kind::due) &&
            place.owed > 0) {
          expect(owed_between(watch, place.owed, revision) == 0, "a watch is still owed an event", revision);
          place.owed = std::max(place.owed, revision + 1);
        }
        check_events(watch, all_.events_of(response), place);
      }
    }
  }

  void check_events(const Watch& watch, std::span<const WatchEvent> events, WatchPositions::Place& place) const {
    std::vector<KeyId> keys;
    for (std::size_t i = 0; i < events.size(); ++i) {
      const KeyValue& now = events[i].now;
      expect(is_watched(watch, now.key, now.write == none), "a watch gets an event that it did not ask for", now.mod);
      keys.push_back(now.key);
      if (i + 1 < events.size() && events[i + 1].now.mod == now.mod) continue;
      std::ranges::sort(keys);
      expect(now.mod >= watch.start && now.mod > std::max(place.last_event, place.bookmark) &&
                 std::ranges::adjacent_find(keys) == keys.end(),
             "an event is out of order", now.mod);
      const Revision first = place.owed == 0 ? now.mod : std::min(place.owed, now.mod);
      expect(owed_between(watch, first, now.mod) == keys.size(), "a watch lacks an event", now.mod);
      keys.clear();
      place.last_event = now.mod;
      place.owed = std::max(place.owed, now.mod + 1);
    }
  }

  const Evidence& evidence_;
  const Operations& all_;
  const std::span<const MvccProof::Cause> causes_;
  std::vector<Happening> happenings_;
  std::vector<std::pair<Revision, Revision>> witnessed_;  // spans that a watch of all keys has passed
  std::size_t next_witnessed_ = 0;
  Revision witnessed_until_ = 0;
  std::vector<Revision> unseen_writers_;
  std::size_t unowned_ = 0;
  std::set<std::pair<OperationIndex, LeaseId>> used_causes_;

  Revision revision_ = first_revision, last_unknown_ = first_revision, last_full_read_ = first_revision;
  std::vector<Slot> slots_;  // by key
  std::set<KeyId> live_;
  std::vector<Logged> log_;
};

}  // namespace

std::string replay(const Evidence& whole, std::span<const MvccProof::Cause> causes) {
  try {
    StoreReplay(whole, causes).run();
  } catch (const Mismatch& mismatch) {
    return mismatch.what;
  }
  return {};
}

}  // namespace faultline::mvcc::verifier
