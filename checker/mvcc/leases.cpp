// Finds between which revisions each lease can have lived, and reports the use of one that did not exist.
#include <fmt/format.h>

#include <ranges>

#include "log.hpp"

namespace faultline::mvcc {
namespace {

// The highest revision that was shown within half of the TTL. The workload `lease` checks the exact time.
Revision expiry_floor(const Log& log, OperationIndex grant) {
  const EventIndex invoked = log.history.invoked(grant);
  const Instant granted = log.history.time(invoked);
  if (log.all.has_clock_faults || granted == no_time) return log.floors[grant];
  const std::int64_t ttl = std::min<std::int64_t>(log.all.requests[grant].ttl_seconds, 1'000'000);
  const Duration half = std::chrono::milliseconds(500 * ttl);
  const auto later = std::views::iota(invoked + 1, static_cast<EventIndex>(log.history.size()));
  const auto first_late = std::ranges::partition_point(later, [&](EventIndex event) {
    return log.history.time(event) != no_time && log.history.time(event) - half < granted;
  });
  return log.shown_by[invoked + static_cast<EventIndex>(first_late - later.begin())];
}

void gather_leases(Log& log) {
  for (const Write& write : log.all.writes) {
    if (write.lease != 0) log.leases[write.lease].keys.insert(write.key);
  }
  for (const OperationIndex o : log.operations) {
    const Request& request = log.all.requests[o];
    if (request.kind != Request::Kind::grant || request.outcome == Outcome::fail) continue;
    LeaseLife& life = log.leases[request.lease];
    life.acknowledged_grants += request.is_ok();
    if (++life.grants > 1) continue;
    life.grant = o;
    life.grant_floor = log.floors[o];
    life.end_floor = expiry_floor(log, o);
  }
  for (const OperationIndex o : log.operations) {
    const Request& request = log.all.requests[o];
    if (request.kind != Request::Kind::revoke || request.outcome == Outcome::fail) continue;
    LeaseLife& life = log.leases[request.lease];
    if (life.revoke != none) continue;
    life.end_floor = std::min(life.end_floor, log.floors[o]);
    if (!request.is_ok()) continue;
    life.revoke = o;
    life.end_floor = log.floors[o];
    if (request.header > 0) life.revoked_at = request.header;
  }
  // Where there are other clients, a lease without a grant may be theirs.
  for (auto& [id, life] : log.leases) {
    if (life.grant == none && !log.scope.others_write) life.grant_floor = no_revision;
  }
}

void check_revoke(Log& log, OperationIndex o) {
  const Request& request = log.all.requests[o];
  const LeaseLife& life = log.leases.at(request.lease);
  const bool is_repeated = life.revoke != o;
  if (is_repeated && life.grants != 1 && life.grant_floor != no_revision) {
    log.undecided = fmt::format("lease {} is revoked twice. Give each lease a new id", request.lease);
    return;
  }
  const bool ended_before_grant = life.grant != none && log.history.completed(o) < log.history.invoked(life.grant);
  const Revision latest = request.header > 0 ? request.header : log.newest;
  if (!is_repeated && !ended_before_grant && life.grant_floor <= latest) return;
  const OperationIndex other = is_repeated ? life.revoke : life.grant;
  const Revision revision = std::max(request.header, log.floors[o]);
  log.report({Rule::phantom_lease, o, other, revision, none, none, "a revoke"}, [&] {
    return fmt::format("A revoke of lease {} {} succeeded, although {}.", request.lease, log.place(o),
                       is_repeated ? "another did too " + log.place(other) : "that lease had not been granted");
  });
}

}  // namespace

void check_leases(Log& log) {
  if (log.scope.is_partial) return;
  gather_leases(log);
  for (const Change& change : log.changes) {
    if (change.is_delete() || log.all.writes[change.write].lease == 0) continue;
    const Write& write = log.all.writes[change.write];
    LeaseLife& life = log.leases.at(write.lease);
    life.puts.push_back(&change);
    if (life.grant_floor < change.revision) continue;
    const std::string put = log.change_text(change);
    log.report({Rule::phantom_lease, write.writer, life.grant, change.revision, change.key, none, put}, [&] {
      return fmt::format("Revision {} has {} {} with lease {}, although that lease had not been granted.",
                         change.revision, put, log.place(write.writer), write.lease);
    });
  }
  for (const OperationIndex o : log.operations) {
    if (log.all.requests[o].kind == Request::Kind::revoke && log.all.requests[o].is_ok()) check_revoke(log, o);
  }
  for (const auto& [id, life] : log.leases) {
    if (id != 0 && life.acknowledged_grants > 1)
      log.undecided = fmt::format("lease {} is granted twice. Give each lease a new id", id);
  }
}

}  // namespace faultline::mvcc
