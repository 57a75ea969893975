#include "wait_events.hpp"

#include <fmt/format.h>

#include "history/base/phrases.hpp"
#include "history/notes/node_cause.hpp"

namespace faultline::service {
namespace {

std::string key_name(const Value& key) { return key.is_string() ? std::string(key.as_text()) : key.to_string(); }

// "write", "read of r7"
std::string request_name(const Subject& subject) {
  const std::string kind = subject.need == Need::reads ? "read" : "write";
  return subject.key.is_null() ? kind : kind + " of " + key_name(subject.key);
}

const char* property_at_stake(const Expectation& expectation) {
  if (expectation.subject.need == Need::progress) return "catch-up";
  if (expectation.duty->kind == Duty::Kind::outage) return "outage";
  return expectation.duty->kind == Duty::Kind::failover ? "failover" : "recovery";
}

// As the clients saw it, with the time that does not count against the limit.
Duration whole_wait(const Expectation& expectation, Instant now) {
  return std::max(std::min(now, expectation.ended) - expectation.since, Duration());
}

SystemEvent as_missing_failover(SystemEvent event, const Expectation& expectation) {
  event.what = "failover";
  event.cause = "no failover: a connected majority served no write";
  event.line =
      fmt::format("{} were a connected majority{}, but served no {} for at least {} ({} is {}).",
                  join(event.nodes, ", "), expectation.duty->has_stepped_clock ? "" : " that no fault touched",
                  request_name(expectation.subject), to_text(event.waited),
                  expectation.duty->is_limit_assumed ? "without fails-over-within, the limit" : "fails-over-within",
                  to_text(expectation.duty->limit));
  if (expectation.waited(expectation.leaderless_until) > expectation.duty->limit)
    event.line += " None of them had become the leader.";
  for (const std::string& node : event.nodes) {
    if (const auto failed = expectation.failures.find(node); failed != expectation.failures.end())
      event.log.push_back(fmt::format("{} answered: {}", node, failed->second.last_answer));
  }
  return event;
}

SystemEvent as_lag_of(const std::string& follower, SystemEvent event) {
  event.kind = SystemEvent::Kind::diverged;
  event.what = lag_signature;
  event.nodes = {follower};
  event.cause = stall_cause(event, {.leads = {{follower, false}, {"", true}}});
  return event;
}

SystemEvent as_lag(SystemEvent event, const Expectation& expectation) {
  const std::string& node = expectation.subject.node;
  event.line = fmt::format("{} stood still for {} while the leader advanced (recovers-within is {})", node,
                           to_text(event.waited), to_text(expectation.duty->limit));
  event.log = {node + ": " + expectation.failures.at(node).last_answer};
  return as_lag_of(node, std::move(event));
}

SystemEvent as_stall(SystemEvent event, const Expectation& expectation) {
  const std::string kind = request_name({expectation.subject.need});
  event.what = kind + "s";
  event.lacks_reads = expectation.subject.need == Need::reads;
  if (event.lacks_reads) event.failure = FailureKind::partial_stall;
  event.whole_cluster = expectation.subject.node.empty();
  event.waited = expectation.duty->limit;
  event.line = expectation.failures.at(event.nodes.front()).last_answer;
  for (const std::string& node : event.nodes)
    event.log.push_back(fmt::format("{} {}: {}", node, kind, expectation.failures.at(node).last_answer));
  event.cause = stall_cause(event, {.node_names = expectation.duty->nodes});
  if (!expectation.subject.key.is_null()) event.what += " of some keys";
  std::vector<std::string> keys;
  std::ranges::transform(expectation.failed_keys, std::back_inserter(keys), key_name);
  if (!keys.empty()) event.detail = fmt::format("The keys that failed include {}.", join(keys, ", "));
  return event;
}

}  // namespace

std::string awaited_text(const Subject& subject) {
  const std::string what = subject.need == Need::progress ? "progress" : "a " + request_name(subject);
  return subject.node.empty() ? what : what + " at " + subject.node;
}

SystemEvent wait_note(const Expectation& expectation, WaitResult result, Instant now) {
  const bool is_progress = expectation.subject.need == Need::progress;
  SystemEvent note{.kind = SystemEvent::Kind::expectation,
                   .nodes = expectation.candidates(),
                   .time = expectation.since,
                   .what = property_at_stake(expectation),
                   .line = is_progress ? "progress" : "a " + request_name(expectation.subject),
                   .waited = whole_wait(expectation, now),
                   .result = result,
                   .limit = expectation.duty->limit};
  if (result == WaitResult::met) {
    if (note.waited > note.limit && expectation.lost > Duration())
      note.detail = fmt::format("Faultline itself did not run for {} of it", to_text(expectation.lost));
    return note;
  }
  note.detail = fmt::format("{} was awaited from {} for {}", note.line, join(note.nodes, ", "), to_text(note.waited));
  if (result == WaitResult::not_owed) note.detail += "; " + expectation.duty->excuse;
  if (result == WaitResult::undecided)
    note.detail +=
        ", but too few requests were answered after the limit to blame them; raise --concurrency and --rate, or "
        "shorten the clients' "
        "timeout";
  return note;
}

SystemEvent lag_behind_failover(const Expectation& expectation, const std::string& laggard, Instant now) {
  SystemEvent event = breach_event(expectation, now);
  event.line = fmt::format("{} stayed behind its leader, and the majority {} served no write for at least {}", laggard,
                           join(event.nodes, ", "), to_text(event.waited));
  return as_lag_of(laggard, std::move(event));
}

SystemEvent breach_event(const Expectation& expectation, Instant now) {
  SystemEvent event{.kind = SystemEvent::Kind::stalled,
                    .nodes = expectation.candidates(),
                    .time = expectation.since,
                    .waited = whole_wait(expectation, now)};
  if (expectation.subject.need == Need::progress) return as_lag(std::move(event), expectation);
  if (expectation.duty->kind == Duty::Kind::recovery) return as_stall(std::move(event), expectation);
  if (expectation.duty->kind == Duty::Kind::failover) return as_missing_failover(std::move(event), expectation);
  event.nodes.clear();
  event.what = event.cause = "outage";
  event.line = fmt::format("No write succeeded for {}. The limit is {} (max-outage).", to_text(event.waited),
                           to_text(expectation.duty->limit));
  return event;
}

}  // namespace faultline::service
