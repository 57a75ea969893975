#include "failover.hpp"

#include <faultline/fault_record.hpp>
#include <faultline/recovery.hpp>
#include <faultline/text.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "history/base/phrases.hpp"

namespace faultline::runner {
namespace {

// A time during which the same majority was on its own.
struct MajorityWindow {
  std::vector<NodeName> majority;
  Instant begin, end;
};

bool is_one_of(std::string_view word, std::initializer_list<std::string_view> words) {
  return std::ranges::count(words, word) > 0;
}

bool may_have_lasting_effect(const FaultRecord& fault) {
  const Value& action = fault.parameter("name");
  if (fault.kind == FaultKind::action)
    return !action.is_string() || !is_one_of(action.as_text(), {"transfer", "compact", "defragment"});
  return !fault.is_one_of({FaultKind::partition, FaultKind::kill, FaultKind::pause, FaultKind::restart,
                           FaultKind::packet, FaultKind::clog, FaultKind::swizzle_clog, FaultKind::slow_disk,
                           FaultKind::pressure});
}

// Returns nothing unless the faults leave a majority untouched, and remove all other nodes from it.
std::vector<NodeName> untouched_majority(const std::vector<const FaultRecord*>& faults,
                                         const std::vector<NodeName>& nodes) {
  std::set<std::pair<NodeName, NodeName>> dropped;
  std::vector<NodeName> running = nodes;
  for (const FaultRecord* fault : faults) {
    if (!fault->is_one_of({FaultKind::partition, FaultKind::kill, FaultKind::pause}) ||
        !fault->parameter("clients").is_null())
      return {};
    for (const auto& [deaf, sources] : fault->grudge) {
      for (const NodeName& source : sources) dropped.emplace(deaf, source);
    }
    // A kill also keeps a node down that it skipped, because that was down already.
    const auto is_stopped = [&](const NodeName& node) {
      return fault->victims.contains(node) || !fault->start.done.get("skipped").get(node).is_null();
    };
    if (fault->kind != FaultKind::partition) std::erase_if(running, is_stopped);
  }
  const auto directions = [&](const NodeName& a, const NodeName& b) {
    return a == b ? 2 : 2 - dropped.count({a, b}) - dropped.count({b, a});
  };
  for (const NodeName& first : running) {
    std::vector<NodeName> side;
    std::ranges::copy_if(running, std::back_inserter(side),
                         [&](const NodeName& node) { return directions(first, node) > 0; });
    const auto is_clean = [&](const NodeName& inside) {
      return std::ranges::all_of(running, [&](const NodeName& node) {
        return directions(inside, node) == (std::ranges::count(side, node) > 0 ? 2 : 0);
      });
    };
    if (2 * side.size() > nodes.size() && side.size() < nodes.size() && std::ranges::all_of(side, is_clean))
      return side;
  }
  return {};
}

Instant first_crash_in(const History& history) {
  Instant first = Instant::max();
  for (const SystemEvent& event : system_events(history)) {
    if (event.kind == SystemEvent::Kind::exited || event.kind == SystemEvent::Kind::logged)
      first = std::min(first, event.time);
  }
  return first;
}

// The windows lie between the steps of the nemesis, while none is in flight.
std::vector<MajorityWindow> majority_windows(const History& history, const std::vector<NodeName>& nodes,
                                             Duration limit) {
  const std::vector<FaultRecord> faults = fault_records(history);
  std::map<EventIndex, const FaultRecord*> steps;  // by their invocation
  for (const FaultRecord& fault : faults) {
    if (fault.is_one_of({FaultKind::load, FaultKind::mark})) continue;
    steps.emplace(fault.start.invoked, &fault);
    if (fault.stop.invoked != none) steps.emplace(fault.stop.invoked, &fault);
  }
  const Instant first_crash = first_crash_in(history);
  std::vector<MajorityWindow> windows;
  std::vector<const FaultRecord*> in_force;
  Instant settled{};  // when the earlier steps were done, and the nodes had had their time to recover
  for (const auto& [invocation, fault] : steps) {
    const bool starts = invocation == fault->start.invoked;
    const FaultStep& step = starts ? fault->start : fault->stop;
    MajorityWindow window{untouched_majority(in_force, nodes), settled, std::min(step.invoked_at, first_crash)};
    if (!window.majority.empty() && window.begin < window.end) windows.push_back(std::move(window));
    const bool is_final = !starts && fault->lasted_until_healing;
    if (is_final || !step.is_complete() || !step.error.empty() || may_have_lasting_effect(*fault)) break;
    settled = std::max(settled, step.completed_at);
    if (starts) {
      in_force.push_back(fault);
    } else {
      std::erase(in_force, fault);
      // TCP and most retry loops back off exponentially, so a link may stay silent for as long again as it was cut.
      settled = std::max(settled, step.completed_at + std::max(step.completed_at - fault->start.completed_at, limit));
    }
  }
  return windows;
}

struct WriteAttempt {
  Instant invoked, completed;
  OperationIndex operation;
};

struct Writes {
  std::vector<Instant> served;         // when, in order
  std::vector<WriteAttempt> unserved;  // in order of invocation
};

bool changes_something(const History& history, OperationIndex o) {
  const std::string& f = history.functions()[history.operation_function(o)];
  if (f != "txn") return is_one_of(f, {"write", "put", "append", "add", "enqueue", "cas"});
  const Value steps = history.copy_of_value(history.invoked(o));
  return std::ranges::any_of(steps.as_list(), [](const Value& step) { return step.as_list()[0] != Value("r"); });
}

Writes writes_of(const History& history) {
  Writes writes;
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    if (history.completed(o) == none || !changes_something(history, o)) continue;
    const Value& error = history.operation_extra(o, "error");
    const Instant completed = history.time(history.completed(o));
    if (history.outcome(o) == Outcome::ok || error == Value("precondition-failed") || error == Value("conflict")) {
      writes.served.push_back(completed);
    } else if (history.functions()[history.operation_function(o)] != "cas" &&
               history.operation_extra(o, silent_client_field).is_null()) {
      writes.unserved.push_back({history.time(history.invoked(o)), completed, o});
    }
  }
  std::ranges::sort(writes.served);
  return writes;
}

// Returns the outage if each node of the majority failed a write that began after the limit, and nobody served one.
std::optional<SystemEvent> outage_in(const History& history, const Writes& writes, const MajorityWindow& gap,
                                     Duration limit) {
  constexpr Duration long_wait = std::chrono::seconds(2);
  std::map<NodeName, std::string> answers;
  auto write = std::ranges::lower_bound(writes.unserved, gap.begin + limit, {}, &WriteAttempt::invoked);
  for (; write != writes.unserved.end() && write->invoked < gap.end; ++write) {
    if (write->completed > gap.end && gap.end - write->invoked < long_wait) continue;
    const Value& error = history.operation_extra(write->operation, "error");
    for (const char* field : {"node", "via"}) {
      const Value& node = history.operation_extra(write->operation, field);
      if (!node.is_string() || std::ranges::count(gap.majority, node.as_text()) == 0) continue;
      answers[std::string(node.as_text())] = error.is_string() ? clip(error.as_text(), 200) : "no answer";
    }
  }
  if (answers.size() < gap.majority.size()) return std::nullopt;
  SystemEvent outage{.kind = SystemEvent::Kind::stalled,
                     .nodes = gap.majority,
                     .time = gap.begin,
                     .what = "failover",
                     .waited = gap.end - gap.begin,
                     .cause = "no failover: a connected majority served no write"};
  outage.line = fmt::format(
      "{} were a connected majority that no fault touched, but served no write for {} (fails-over-within is {}).",
      join(gap.majority, ", "), to_text(outage.waited), to_text(limit));
  for (const auto& [node, answer] : answers) outage.log.push_back(fmt::format("{} answered: {}", node, answer));
  return outage;
}

}  // namespace

FailoverRecord check_failover(const History& history, const std::vector<NodeName>& nodes, Duration limit) {
  const std::vector<MajorityWindow> windows = majority_windows(history, nodes, limit);
  if (windows.empty()) return {};
  const Writes writes = writes_of(history);
  FailoverRecord record;
  for (const MajorityWindow& window : windows) {
    auto next = std::ranges::upper_bound(writes.served, window.begin);
    const auto last = std::ranges::upper_bound(writes.served, window.end);
    // A write that was already on its way may complete just after the fault began.
    if (next != last && *std::prev(last) - window.begin > std::chrono::milliseconds(100)) ++record.served;
    for (Instant since = window.begin; !record.outage; since = *next++) {
      const Instant until = next == last ? window.end : *next;
      if (until - since > limit) record.outage = outage_in(history, writes, {window.majority, since, until}, limit);
      if (next == last) break;
    }
  }
  return record;
}

TestGoal failover_goal(const FailoverRecord& record, bool is_promised) {
  TestGoal goal{.area = TestGoal::Area::analysis,
                .name = "failover",
                .attempts = record.served,
                .count = record.served,
                .need = TestGoal::Need::listed};
  if (record.outage && !is_promised) {
    goal.need = TestGoal::Need::noted;
    goal.reason = fmt::format(
        "{} were a connected majority, but served no write for {}; set fails-over-within to make that a finding",
        join(record.outage->nodes, ", "), to_text(record.outage->waited));
  } else if (record.served == 0 && !record.outage) {
    goal.reason = "no untouched majority was on its own for long enough";
  }
  return goal;
}

}  // namespace faultline::runner
