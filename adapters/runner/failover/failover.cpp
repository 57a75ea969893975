#include "failover.hpp"

#include <faultline/nemesis.hpp>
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

bool may_have_lasting_effect(const Fault& fault) {
  const Value& action = fault.parameters.get("name");
  if (fault.kind == "action")
    return !action.is_string() || !is_one_of(action.as_text(), {"transfer", "compact", "defragment"});
  return !is_one_of(
      fault.kind, {"partition", "kill", "pause", "restart", "packet", "clog", "swizzle_clog", "slow_disk", "pressure"});
}

// Returns nothing unless the faults leave a majority untouched, and remove all other nodes from it.
std::vector<NodeName> untouched_majority(const std::vector<Fault>& faults, const std::vector<NodeName>& nodes) {
  std::set<std::pair<NodeName, NodeName>> dropped;
  std::vector<NodeName> running = nodes;
  for (const Fault& fault : faults) {
    if (!is_one_of(fault.kind, {"partition", "kill", "pause"}) || !fault.parameters.get("clients").is_null()) return {};
    for (const auto& [deaf, sources] : fault.grudge) {
      for (const NodeName& source : sources) dropped.emplace(deaf, source);
    }
    if (fault.kind != "partition")
      std::erase_if(running, [&](const NodeName& node) { return std::ranges::count(fault.nodes, node) > 0; });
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

// Follows the notes of the nemesis. A window closes when a fault is asked to begin or end, and opens when that is done.
class WindowReader {
 public:
  WindowReader(const std::vector<NodeName>& nodes, Duration limit) : nodes_(nodes), limit_(limit) {}

  // Returns false once nothing more can be judged.
  bool read(const Event& note) {
    const bool starts = note.f.starts_with("start-");
    if ((!starts && !note.f.starts_with("stop-") && note.f != "heal-all") || note.f.ends_with("-load")) return true;
    if (note.type == EventType::invoke) {
      close(note.time);
      ++in_flight_;
      return note.f != "heal-all";
    }
    const auto fault = fault_of_note(note.value);
    if (!fault || !note.error().is_null() || may_have_lasting_effect(fault.value()) || in_flight_ == 0) return false;
    if (starts) {
      active_.push_back(fault.value());
      began_.push_back(note.time);
    } else {
      end(fault.value(), note.time);
    }
    if (--in_flight_ == 0) open_ = {untouched_majority(active_, nodes_), std::max(note.time, settled_), {}};
    return true;
  }

  void close(Instant end) {
    if (!open_.majority.empty() && open_.begin < end) windows_.push_back({open_.majority, open_.begin, end});
    open_ = {};
  }
  std::vector<MajorityWindow> take() && { return std::move(windows_); }

 private:
  // TCP and most retry loops back off exponentially, so a link may stay silent for as long again as it was cut.
  void end(const Fault& fault, Instant now) {
    const auto index = std::ranges::find(active_, fault) - active_.begin();
    if (index == std::ssize(active_)) return;
    settled_ = std::max(settled_, now + std::max(now - began_[static_cast<std::size_t>(index)], limit_));
    active_.erase(active_.begin() + index);
    began_.erase(began_.begin() + index);
  }

  const std::vector<NodeName>& nodes_;
  const Duration limit_;
  std::vector<Fault> active_;
  std::vector<Instant> began_;  // of each active fault
  std::size_t in_flight_ = 0;
  Instant settled_{};  // when the nodes have had their time to recover from earlier faults
  MajorityWindow open_;
  std::vector<MajorityWindow> windows_;
};

std::vector<MajorityWindow> majority_windows(const History& history, const std::vector<NodeName>& nodes,
                                             Duration limit) {
  Instant first_crash = Instant::max();
  for (const SystemEvent& event : system_events(history)) {
    if (event.kind == SystemEvent::Kind::exited || event.kind == SystemEvent::Kind::logged)
      first_crash = std::min(first_crash, event.time);
  }
  WindowReader reader(nodes, limit);
  for (const EventIndex note : history.notes()) {
    if (history.time(note) > first_crash) reader.close(first_crash);
    if (history.time(note) > first_crash || !reader.read(history.event(note))) break;
  }
  return std::move(reader).take();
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
    } else if (history.functions()[history.operation_function(o)] != "cas") {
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
