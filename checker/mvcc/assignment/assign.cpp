// The last pass of the analysis: it completes the log, or reports why that cannot be done.
#include <fmt/format.h>

#include "mvcc/verifier/schedule.hpp"
#include "search.hpp"

namespace faultline::mvcc {
namespace {

// What the instruction demands, to follow "implies".
std::string demand_text(const Log& log, const Assignment& failure) {
  using enum Instruction::Kind;
  const Instruction& demand = failure.furthest;
  const std::string key = failure.key == none ? "" : log.key_text(failure.key);
  switch (demand.kind) {
    case put: {
      std::string text = log.write_text(demand.change->write);
      if (demand.change->version > 0) text += fmt::format(", version {}", demand.change->version);
      if (demand.change->create > 0) text += fmt::format(", create revision {}", demand.change->create);
      return text;
    }
    case count:
      if (listed_keys(log.all, *demand.step).contains(failure.key)) return "no key " + key;
      return fmt::format("a count of {}", demand.step->count);
    case erase: return "a delete of " + key + ", which other replies rule out,";
    case branch:
    case refusal: return demand.is_else ? "a false comparison" : "a true comparison";
    case deletable:
    case present: return "that " + key + " exists";
    case absent: return "no key " + key;
    case modified: return "a put of " + key;
    case lease_gone: return fmt::format("no key with lease {}", log.all.requests[demand.operation].lease);
    case open: break;
  }
  return "a change";
}

void report_no_legal_log(Log& log, const Assignment& failure) {
  const Revision revision = failure.furthest.revision;
  const bool lacks_cause = failure.furthest.kind == Instruction::Kind::open;
  const OperationIndex culprit = lacks_cause ? log.first_to_show(revision) : failure.furthest.operation;
  const std::string demand = demand_text(log, failure);
  const Change* last = failure.key == none ? nullptr : log.state_at(failure.key, revision).last;
  Violation violation{Rule::no_legal_log, culprit, last == nullptr ? none : last->source, revision, failure.key};
  violation.observed = demand;
  violation.needs_search = true;
  log.report(std::move(violation), [&] {
    if (lacks_cause) {
      return fmt::format(
          "A reply {} shows that the store reached revision {}, but no indeterminate request or lease can have made "
          "that revision without contradicting a reply.",
          log.place(culprit), revision);
    }
    return fmt::format(
        "An operation {} implies {} at revision {}, but no log leads to that and gives the other replies, whichever "
        "indeterminate requests took effect.",
        log.place(culprit), demand, revision);
  });
}

// The first poll in which the watch reached the revision.
OperationIndex poll_that_passed(const Log& log, WatchId watch, Revision revision) {
  for (const OperationIndex o : log.operations) {
    for (const WatchResponse& response : log.all.responses_of(log.all.requests[o])) {
      if (response.watch != watch || response.kind == WatchResponse::Kind::created) continue;
      const auto events = log.all.events_of(response);
      if ((events.empty() ? response.revision : events.back().now.mod) >= revision) return o;
    }
  }
  return log.all.watches[watch].creator;
}

// Gives etcd's known bug its own class also where no other reply shows the delete. False if it is not that bug.
bool report_lost_delete(Log& log, Revision failed_at, const std::function<bool()>& stop) {
  if (log.compactions.empty() || log.watched.empty()) return false;
  std::vector<Change> lost = search_assignment(log, CompactedDeletes::lost, stop).unseen_deletes;
  std::ranges::stable_sort(lost, {}, [&](const Change& change) { return std::abs(change.revision - failed_at); });
  for (const Change& change : lost) {
    const auto missed = std::ranges::find_if(log.watched, [&](const WatchedSpan& watched) {
      const Watch& watch = log.all.watches[watched.watch];
      const bool has_passed = watched.span.first <= change.revision && change.revision <= watched.span.last;
      return has_passed && watch.sees_deletes && watch.keys.contains(change.key);
    });
    if (missed == log.watched.end()) continue;
    const OperationIndex poll = poll_that_passed(log, missed->watch, change.revision);
    Violation violation{Rule::watch_missed_compacted_delete, poll, none, change.revision, change.key, missed->watch};
    violation.needs_search = true;
    log.report(std::move(violation), [&] {
      return fmt::format(
          "{} passed revision {} {} without {}. No log gives all replies, unless a compaction took such a delete from "
          "a watch.",
          log.watch_text(missed->watch, poll), change.revision, log.place(poll), log.change_text(change));
    });
    return true;
  }
  return false;
}

// Reports a compaction or refusal that has no place in the log, whatever the open revisions hold.
void check_known_schedule(Log& log) {
  if (!verifier::needs_schedule(log.all)) return;
  const verifier::Evidence evidence(log.all, {log.operations.begin(), log.operations.end()});
  const auto hold = [&](const Request& request, Revision at) { return log.conditions_hold(request, at); };
  const auto unplaced =
      verifier::first_unplaced(evidence, {.others_compact = log.scope.others_compact, .conditions_hold = hold});
  if (!unplaced) return;
  const char* const outcome = log.all.requests[unplaced->operation].is_ok() ? "acknowledged" : "refused";
  Violation violation{Rule::no_legal_log, unplaced->operation, none, unplaced->revision, none, none, outcome};
  violation.needs_search = true;
  log.report(std::move(violation), [&] {
    return fmt::format(
        "A request {} was {}, but at no time while it ran do the log, the compactions and the reads of old revisions "
        "allow that.",
        log.place(unplaced->operation), outcome);
  });
}

}  // namespace

void assign_causes(Log& log, const std::function<bool()>& stop) {
  Assignment assignment = search_assignment(log, CompactedDeletes::delivered, stop);
  if (assignment.outcome == Assignment::Outcome::found) {
    log.causes = std::move(assignment.causes);
    return;
  }
  check_known_schedule(log);
  if (!log.violations.empty()) return;
  // The search gives each lease one life, and a second grant may have begun another.
  const bool may_reuse_lease =
      std::ranges::any_of(log.leases, [](const auto& one) { return one.first != 0 && one.second.grants > 1; });
  const Revision revision = assignment.furthest.revision;
  if (assignment.outcome == Assignment::Outcome::undecided || may_reuse_lease) {
    log.undecided = fmt::format(
        "the search could not tell which indeterminate requests took effect around revision {}. Record a watch of all "
        "keys, and end with a read of all keys",
        revision);
  } else if (!report_lost_delete(log, revision, stop)) {
    report_no_legal_log(log, assignment);
  }
}

}  // namespace faultline::mvcc
