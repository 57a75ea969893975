// Confirms one violation: by a look at the cited operations, or by a contradiction in the timeline of its key.
#include <algorithm>

#include "mvcc/violation.hpp"
#include "schedule.hpp"
#include "timeline.hpp"
#include "verify.hpp"

namespace faultline::mvcc::verifier {
namespace {

class ViolationCheck {
 public:
  ViolationCheck(const Evidence& evidence, const MvccProof::Violation& claim, const std::function<bool()>& stop)
      : evidence_(evidence),
        all_(evidence.all),
        claim_(claim),
        stop_(stop),
        culprit_(all_.requests[claim.culprit]),
        revision_(claim.revisions.front()),
        floor_(evidence.floors[claim.culprit]) {}

  bool holds(Rule rule) {
    using enum Rule;
    using Extra = KeyTimeline::Extra;
    const bool is_watch = culprit_.kind == Request::Kind::watch;
    switch (rule) {
      case refused_write_applied: return shows([&](const Write& write) { return was_refused(write); });
      case phantom_value:
        return !all_.scope.is_partial && shows([](const Write& write) { return write.writer == none; });
      case revision_went_back: return went_back();
      case duplicate_write: return shows([&](const Write& write) { return ran_elsewhere(write); });
      case revision_conflict: return has_two_owners() || is_contradictory(Extra::nothing);
      case stale_read: return !culprit_.is_serializable && culprit_.header > 0 && culprit_.header < floor_;
      case wrong_read:
      case wrong_metadata: return is_contradictory(Extra::nothing);
      case wrong_count:
        return std::ranges::any_of(all_.answered(culprit_), [&](auto& step) { return miscounts(step); });
      case wrong_compare: return took_wrong_branch();
      case revoked_lease_key: return outlives_lease();
      case phantom_lease: return evidence_.is_whole && evidence_.uses_phantom_lease(claim_.culprit);
      case no_legal_log: return evidence_.is_whole && lacks_schedule();
      case unexplained_delete: return evidence_.is_whole && lacks_deleters();
      case unexplained_revision: return evidence_.is_whole && !all_.scope.others_write && lacks_writers();
      case revision_out_of_bounds:
        return culprit_.is_ok() && evidence_.is_out_of_bounds(culprit_, compacted_before(claim_.culprit));
      case wrong_refusal: return !evidence_.is_refusal_justified(claim_.culprit) || is_cancelled_unasked();
      case watch_missed_event:
      case watch_split_revision: return is_watch && is_contradictory(Extra::nothing);
      case watch_missed_compacted_delete:
        return is_watch && evidence_.compactions.contains(revision_) &&
               (is_contradictory(Extra::bookmarks) || is_contradictory(Extra::deadlines));
      case watch_lacks_first_prev_kv:
      case watch_wrong_prev_kv: return is_watch && is_contradictory(Extra::missing_previous);
      case watch_stalled: return is_watch && is_contradictory(Extra::deadlines);
      case watch_out_of_order:
      case watch_event_before_start:
      case watch_outside_filter:
      case progress_went_back:
      case progress_before_start: return rules_that_streams_break().contains(rule);
      case progress_overtaken_below_start:
      case progress_overtaken:
        if (rules_that_streams_break().contains(progress_before_start)) return true;
        [[fallthrough]];
      case progress_before_events:
        return is_watch &&
               (rules_that_streams_break().contains(progress_before_events) || is_contradictory(Extra::bookmarks));
    }
    FL_ASSERT(false && "unknown rule");
  }

 private:
  [[nodiscard]] KeyId key() const {
    const auto found = std::ranges::lower_bound(all_.keys, claim_.key);
    return found != all_.keys.end() && *found == claim_.key ? static_cast<KeyId>(found - all_.keys.begin()) : none;
  }
  [[nodiscard]] bool is_contradictory(KeyTimeline::Extra extra) const {
    return key() != none && KeyTimeline(evidence_, key(), extra).is_contradictory();
  }
  // Nothing is known after `stop`.
  KeyTimeline::State state(KeyId of, Revision at) {
    if (!timelines_.contains(of) && stop_()) return {};
    return timelines_.try_emplace(of, evidence_, of, KeyTimeline::Extra::nothing).first->second.at(at);
  }

  // Whether the culprit shows such a write at the revision.
  template <class Test>
  [[nodiscard]] bool shows(const Test& test) const {
    bool found = false;
    evidence_.each_shown(
        culprit_, [&](const KeyValue& shown) { found |= shown.mod == revision_ && test(all_.writes[shown.write]); });
    return found;
  }

  [[nodiscard]] bool was_refused(const Write& write) const {
    if (write.writer == none) return false;
    const Request& writer = all_.requests[write.writer];
    if (writer.is_indeterminate())
      return evidence_.is_out_of_bounds(writer, {revision_, write.is_in_else}, compacted_before(write.writer));
    return writer.outcome == Outcome::fail || (writer.is_ok() && writer.took_else != write.is_in_else);
  }

  [[nodiscard]] bool went_back() const {
    return (culprit_.made_revision && culprit_.header <= floor_) || shows([&](const Write& write) {
             return write.writer != none && revision_ <= evidence_.floors[write.writer];
           });
  }

  [[nodiscard]] bool ran_elsewhere(const Write& write) const {
    bool found =
        write.writer != none && all_.requests[write.writer].is_ok() && all_.requests[write.writer].header != revision_;
    for (const OperationIndex o : evidence_.operations) {
      evidence_.each_shown(all_.requests[o], [&](const KeyValue& shown) {
        const Write& other = all_.writes[shown.write];
        const bool is_same_request = &other == &write || (write.writer != none && other.writer == write.writer);
        found |= is_same_request && (shown.mod != revision_ || other.is_in_else != write.is_in_else);
      });
    }
    return found;
  }

  [[nodiscard]] bool has_two_owners() const {
    return std::ranges::count(evidence_.positions, revision_, &Position::revision) > 1 && revision_ > 0;
  }

  bool miscounts(const RequestStep& step) {
    if (step.kind == RequestStep::Kind::put) return false;
    if (!lists_its_keys(all_, step)) return true;
    if (!evidence_.is_whole) return false;
    std::int64_t least = 0, most = 0;
    for (KeyId of = step.keys.begin; of < step.keys.end; ++of) {
      const auto is_present = state(of, step.revision > 0 ? step.revision : revision_seen_by(step, of)).is_present;
      least += is_present == true;
      most += is_present != false;
    }
    return step.count < least || step.count > most;
  }

  [[nodiscard]] Revision revision_seen_by(const RequestStep& step, KeyId of) const {
    for (const RequestStep* earlier = all_.answered(culprit_).data(); earlier != &step; ++earlier) {
      if (earlier->kind != RequestStep::Kind::range && earlier->keys.contains(of)) return culprit_.header;
    }
    return culprit_.header - (culprit_.made_revision ? 1 : 0);
  }

  std::optional<bool> conditions_hold(const Request& request, Revision at) {
    bool is_known = true;
    for (const Condition& condition : all_.conditions_of(request)) {
      const KeyTimeline::State found = state(condition.key, at);
      const auto actual = found.is_present == false ? 0 : condition.is_on_version ? found.version : found.mod;
      if (actual && actual != condition.number) return false;
      is_known &= actual.has_value();
    }
    return is_known ? std::optional(true) : std::nullopt;
  }

  bool took_wrong_branch() {
    const Position position = evidence_.positions[claim_.culprit];
    if (position.revision > 0) return conditions_hold(culprit_, position.revision - 1) == position.took_else;
    return culprit_.is_ok() && culprit_.kind == Request::Kind::transaction &&
           conditions_hold(culprit_, culprit_.header) == culprit_.took_else;
  }

  bool lacks_schedule() {
    const auto hold = [&](const Request& request, Revision at) { return conditions_hold(request, at); };
    return first_unplaced(evidence_, {.others_compact = all_.scope.others_compact, .conditions_hold = hold})
        .has_value();
  }

  bool outlives_lease() {
    return culprit_.kind == Request::Kind::revoke && culprit_.header > 0 && culprit_.lease != 0 &&
           revision_ >= culprit_.header && key() != none && state(key(), revision_).lease == culprit_.lease;
  }

  [[nodiscard]] Revision compacted_before(OperationIndex later) const {
    Revision compacted = 0;
    for (const OperationIndex o : evidence_.operations) {
      if (all_.requests[o].is_ok() && all_.history->completed(o) < all_.history->invoked(later))
        compacted = std::max(compacted, all_.requests[o].compact_at);
    }
    return compacted;
  }

  [[nodiscard]] bool is_cancelled_unasked() const {
    return std::ranges::any_of(all_.responses_of(culprit_), [&](const WatchResponse& response) {
      return response.kind == WatchResponse::Kind::compacted &&
             !evidence_.is_cancellation_justified(response, claim_.culprit);
    });
  }

  // The rules that a watch's own responses can break.
  [[nodiscard]] std::set<Rule> rules_that_streams_break() const {
    std::set<Rule> broken;
    WatchPositions watches(all_);
    for (const OperationIndex o : evidence_.operations) {
      for (const WatchResponse& response : all_.responses_of(all_.requests[o])) {
        const Watch& watch = all_.watches[response.watch];
        WatchPositions::Place& place = watches.at(response);
        if (watch.creator == none) continue;
        if (response.kind == WatchResponse::Kind::progress) {
          if (response.revision + 1 < watch.start) broken.insert(Rule::progress_before_start);
          if (response.revision < std::max(place.last_event, place.last_progress))
            broken.insert(Rule::progress_went_back);
          place.last_progress = std::max(place.last_progress, response.revision);
        }
        std::set<KeyId> keys;  // of the last event's revision, in this response
        for (const WatchEvent& event : all_.events_of(response)) {
          const KeyValue& now = event.now;
          if (now.mod != place.last_event) keys.clear();
          const bool is_new = now.mod > place.last_event || (now.mod == place.last_event && !keys.empty());
          if (!keys.insert(now.key).second || !is_new) broken.insert(Rule::watch_out_of_order);
          if (now.mod < watch.start) broken.insert(Rule::watch_event_before_start);
          if (now.mod <= place.last_progress) broken.insert(Rule::progress_before_events);
          if (!is_watched(watch, now.key, now.write == none)) broken.insert(Rule::watch_outside_filter);
          place.last_event = now.mod;
        }
      }
    }
    return broken;
  }

  bool branch_can_make(const Request& request, bool is_else, Revision revision, const std::set<KeyId>& deleted) {
    const auto branch = all_.branch(request, is_else);
    const auto is_covered = [&](KeyId of) {
      return std::ranges::any_of(
          branch, [of](auto& step) { return step.kind == RequestStep::Kind::remove && step.keys.contains(of); });
    };
    if (!std::ranges::all_of(deleted, is_covered) || conditions_hold(request, revision - 1) == is_else) return false;
    for (const RequestStep& step : branch) {
      for (KeyId of = step.keys.begin; step.kind != RequestStep::Kind::range && of < step.keys.end; ++of) {
        const bool is_present = state(of, revision).is_present == true;
        if (step.kind == RequestStep::Kind::remove
                ? is_present
                : timelines_.contains(of) && !timelines_.at(of).may_be_put_at(revision))
          return false;
      }
    }
    return true;
  }

  bool lease_can_make(LeaseId id, const LeaseFacts& lease, Revision revision, const std::set<KeyId>& deleted) {
    const auto may_hold_it = [&](KeyId of) {
      const KeyTimeline::State before = state(of, revision - 1);
      return before.is_present != false && before.lease.value_or(id) == id;
    };
    return lease.floor < revision && revision <= lease.revoked_by && lease.last_put <= revision &&
           std::ranges::all_of(deleted, may_hold_it) &&
           std::ranges::none_of(lease.keys, [&](KeyId of) { return state(of, revision).lease == id; });
  }

  // Hall's theorem: these revisions of deletes have fewer possible causes than there are of them.
  bool lacks_deleters() {
    std::map<Revision, std::set<KeyId>> deleted;
    for (const WatchEvent& event : all_.events) {
      if (event.now.write == none && std::ranges::count(claim_.revisions, event.now.mod) > 0)
        deleted[event.now.mod].insert(event.now.key);
    }
    for (const Position& position : evidence_.positions) deleted.erase(position.revision);
    std::size_t causes = 0;
    for (const OperationIndex o : evidence_.operations) {
      const Request& request = all_.requests[o];
      if (!request.is_indeterminate() || evidence_.positions[o].revision != 0) continue;
      causes += std::ranges::any_of(deleted, [&](const auto& one) {
        return evidence_.floors[o] < one.first && (branch_can_make(request, false, one.first, one.second) ||
                                                   branch_can_make(request, true, one.first, one.second));
      });
    }
    for (const auto& lease : evidence_.leases)
      causes += std::ranges::any_of(
          deleted, [&](auto& one) { return lease_can_make(lease.first, lease.second, one.first, one.second); });
    return causes < deleted.size();
  }

  bool lacks_writers() {
    if (revision_ <= first_revision || revision_ > evidence_.newest) return false;
    const auto is_by_then = [&](const Position& position) {
      return position.revision > 0 && position.revision <= revision_;
    };
    const std::vector<Revision> unseen = evidence_.floors_of_unseen_writers();
    const auto writers = std::ranges::count_if(evidence_.positions, is_by_then) +
                         (std::ranges::lower_bound(unseen, revision_) - unseen.begin());
    return writers < revision_ - first_revision || is_witnessed_empty();
  }

  [[nodiscard]] bool is_witnessed_empty() const {
    WatchPositions watches(all_);
    for (const WatchResponse& response : all_.responses) {
      WatchPositions::Place& place = watches.at(response);
      for (const WatchEvent& event : all_.events_of(response)) {
        if (evidence_.watches_everything(all_.watches[response.watch]) && place.owed > 0 && place.owed <= revision_ &&
            revision_ < event.now.mod)
          return true;
        place.owed = event.now.mod + 1;
      }
    }
    return false;
  }

  const Evidence& evidence_;
  const Operations& all_;
  const MvccProof::Violation& claim_;
  const std::function<bool()>& stop_;
  const Request& culprit_;
  const Revision revision_, floor_;
  std::map<KeyId, KeyTimeline> timelines_;
};

}  // namespace

bool confirms(const Evidence& evidence, const MvccProof::Violation& violation, const std::function<bool()>& stop) {
  const auto name = std::ranges::find(rule_names, violation.name, &ClassName::text);
  if (name == rule_names.end() || violation.revisions.empty() || violation.culprit >= evidence.includes.size() ||
      !evidence.includes[violation.culprit])
    return false;
  return ViolationCheck(evidence, violation, stop).holds(static_cast<Rule>(name - rule_names.begin()));
}

}  // namespace faultline::mvcc::verifier
