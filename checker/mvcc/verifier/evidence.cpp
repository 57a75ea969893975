#include "evidence.hpp"

#include <algorithm>
#include <ranges>

namespace faultline::mvcc::verifier {

Evidence::Evidence(const Operations& read, std::vector<OperationIndex> cited)
    : all(read),
      is_whole(cited.empty() && !read.scope.is_partial),
      operations(std::move(cited)),
      includes(all.requests.size(), operations.empty()),
      floors(all.requests.size()),
      positions(all.requests.size()) {
  for (const OperationIndex o : operations) includes[o] = true;
  const bool takes_all = operations.empty();
  for (OperationIndex o = 0; o < all.requests.size(); ++o) {
    if (takes_all) operations.push_back(o);
    if (all.requests[o].kind == Request::Kind::compact && all.requests[o].outcome != Outcome::fail)
      compactions.emplace(all.requests[o].compact_at, all.history->invoked(o));
  }
  for (const NotedCompaction& noted : all.noted_compactions) compactions.emplace(noted.revision, noted.invoked);
  find_floors();
  find_positions();
  find_leases();
}

void Evidence::find_floors() {
  for (EventIndex event = 0; event < all.history->size(); ++event) {
    const OperationIndex o = all.history->operation_of(event);
    const bool is_cited = o != none && includes[o];
    if (is_cited && all.history->type(event) == EventType::invoke) floors[o] = newest;
    if (is_cited && all.history->type(event) == EventType::ok) newest = std::max(newest, all.requests[o].highest);
    shown_by_.push_back(newest);
  }
}

void Evidence::find_positions() {
  for (const OperationIndex o : operations) {
    const Request& request = all.requests[o];
    if (request.made_revision) positions[o] = {request.header, request.took_else};
    each_shown(request, [&](const KeyValue& shown) {
      const Write& write = all.writes[shown.write];
      if (write.writer == none || !includes[write.writer] || !all.requests[write.writer].is_indeterminate()) return;
      if (positions[write.writer].revision == 0) positions[write.writer] = {shown.mod, write.is_in_else};
    });
  }
}

// A lease lives for half of its TTL at least, unless a revoke ends it or a clock was changed.
EventIndex Evidence::last_event_before_expiry(OperationIndex grant) const {
  const History& history = *all.history;
  const EventIndex invoked = history.invoked(grant);
  if (all.has_clock_faults || history.time(invoked) == no_time) return invoked;
  const Duration ttl = std::chrono::seconds(std::min<std::int64_t>(all.requests[grant].ttl_seconds, 1'000'000));
  const auto is_early = [&](EventIndex event) {
    return history.time(event) != no_time && history.time(event) - ttl / 2 < history.time(invoked);
  };
  const auto later = std::views::iota(invoked + 1, static_cast<EventIndex>(history.size()));
  return invoked + static_cast<EventIndex>(std::ranges::partition_point(later, is_early) - later.begin());
}

void Evidence::find_leases() {
  std::set<LeaseId> granted;
  for (const OperationIndex o : operations) {
    const Request& request = all.requests[o];
    for (const RequestStep& step : all.branch(request, positions[o].took_else)) {
      if (step.kind != RequestStep::Kind::put || positions[o].revision == 0 || all.writes[step.write].lease == 0)
        continue;
      LeaseFacts& lease = leases[all.writes[step.write].lease];
      lease.last_put = std::max(lease.last_put, positions[o].revision);
      lease.keys.insert(step.keys.begin);
    }
    if (request.kind != Request::Kind::grant || request.outcome == Outcome::fail) continue;
    LeaseFacts& facts = leases[request.lease];
    facts.is_reused |= request.is_ok() && !granted.insert(request.lease).second;
    if (++facts.grants > 1) continue;
    facts.grant = o;
    facts.ends_after = last_event_before_expiry(o);
  }
  for (const OperationIndex o : operations) {
    const Request& request = all.requests[o];
    if (request.kind != Request::Kind::revoke || request.outcome == Outcome::fail) continue;
    LeaseFacts& facts = leases[request.lease];
    facts.is_reused |= request.is_ok() && facts.revoke != none;
    if (facts.revoke != none) continue;
    facts.ends_after = std::min(facts.ends_after, all.history->invoked(o));
    if (!request.is_ok()) continue;
    facts.revoke = o;
    facts.ends_after = all.history->invoked(o);
    if (request.header > 0) facts.revoked_by = request.header;
  }
  for (auto& [id, facts] : leases) facts.floor = shown_by_[facts.ends_after];
}

const LeaseFacts& Evidence::lease(LeaseId id) const {
  static const LeaseFacts unmentioned;
  const auto found = leases.find(id);
  return found == leases.end() ? unmentioned : found->second;
}

bool Evidence::may_be_granted_by(LeaseId id, Revision revision) const {
  const OperationIndex grant = lease(id).grant;
  return grant == none ? all.scope.others_write : floors[grant] <= revision;
}

bool Evidence::uses_phantom_lease(OperationIndex o) const {
  const Request& request = all.requests[o];
  if (request.kind == Request::Kind::revoke && request.is_ok()) {
    const LeaseFacts& facts = lease(request.lease);
    if (facts.revoke != o && facts.grants == 1) return true;
    if (facts.grant != none && all.history->completed(o) < all.history->invoked(facts.grant)) return true;
    return !may_be_granted_by(request.lease, request.header > 0 ? request.header : newest);
  }
  const Position position = positions[o];
  const auto lacks_lease = [&](const RequestStep& step) {
    const LeaseId id = step.kind == RequestStep::Kind::put ? all.writes[step.write].lease : 0;
    return id != 0 && !may_be_granted_by(id, position.revision - 1);
  };
  return position.revision > 0 && std::ranges::any_of(all.branch(request, position.took_else), lacks_lease);
}

bool Evidence::is_cancellation_justified(const WatchResponse& response, OperationIndex poll) const {
  const Revision start = all.watches[response.watch].start;
  const bool needs_older = start == 0 || start < response.revision;
  return needs_older && was_compaction_requested(response.revision, response.revision, poll);
}

bool Evidence::was_compaction_requested(Revision least, Revision most, OperationIndex before_reply_of) const {
  if (all.scope.others_compact) return true;
  for (auto at = compactions.lower_bound(least); at != compactions.end() && at->first <= most; ++at) {
    if (at->second < all.history->completed(before_reply_of)) return true;
  }
  return false;
}

bool Evidence::is_refusal_justified(OperationIndex o) const {
  const Request& request = all.requests[o];
  if (request.refusal == Request::Refusal::other) return true;
  const auto justifies = [&](Revision asked, Revision least_compaction) {
    return request.refusal == Request::Refusal::future ? asked > (request.is_serializable ? 0 : floors[o])
                                                       : was_compaction_requested(least_compaction, no_revision, o);
  };
  const auto step_justifies = [&](const RequestStep& step) {
    return step.revision > 0 && justifies(step.revision, step.revision + 1);
  };
  if (request.kind == Request::Kind::compact) return justifies(request.compact_at, request.compact_at);
  return std::ranges::any_of(all.branch(request, false), step_justifies) ||
         std::ranges::any_of(all.branch(request, true), step_justifies);
}

bool Evidence::is_out_of_bounds(const Request& request, Revision compacted) const {
  const Revision current = request.header == 0 ? no_revision : request.header - (request.made_revision ? 1 : 0);
  if (request.kind == Request::Kind::compact)
    return request.compact_at > current || (compacted > 0 && request.compact_at <= compacted);
  return std::ranges::any_of(all.answered(request), [&](const RequestStep& step) {
    return step.revision > current || (step.revision > 0 && step.revision < compacted && !request.is_serializable);
  });
}

bool Evidence::is_out_of_bounds(const Request& request, Position position, Revision compacted) const {
  return position.revision > 0 &&
         std::ranges::any_of(all.branch(request, position.took_else), [&](const RequestStep& step) {
           return step.revision >= position.revision || (step.revision > 0 && step.revision < compacted);
         });
}

std::vector<Revision> Evidence::floors_of_unseen_writers() const {
  std::vector<Revision> found;
  const auto writes = [](const RequestStep& step) { return step.kind != RequestStep::Kind::range; };
  for (const OperationIndex o : operations) {
    const Request& request = all.requests[o];
    if (request.is_indeterminate() && positions[o].revision == 0 &&
        (std::ranges::any_of(all.branch(request, false), writes) ||
         std::ranges::any_of(all.branch(request, true), writes)))
      found.push_back(floors[o]);
  }
  for (const auto& [id, lease] : leases) found.push_back(lease.floor);
  std::ranges::sort(found);
  return found;
}

bool lists_its_keys(const Operations& all, const RequestStep& step) {
  const auto found = all.found(step);
  if (step.kind == RequestStep::Kind::remove && found.empty()) return step.count == std::ssize(all.deleted_by(step));
  for (std::size_t i = 0; i < found.size(); ++i) {
    if (!step.keys.contains(found[i].key) || (i > 0 && found[i - 1].key >= found[i].key)) return false;
  }
  return std::ssize(found) == (step.limit == 0 ? step.count : std::min(step.count, step.limit));
}

WatchPositions::Place& WatchPositions::at(const WatchResponse& response) {
  Place& place = positions_[response.watch];
  const Revision start = all_.watches[response.watch].start;
  if (response.number != place.number) {
    place.owed = 0;
  } else if (response.number == 0) {
    using enum WatchResponse::Kind;
    const bool tells_start = (response.kind == created || response.kind == progress) && response.revision > 0;
    place.owed = start == 0 && tells_start ? response.revision + 1 : start;
  }
  place.number = response.number + 1;
  return place;
}

}  // namespace faultline::mvcc::verifier
