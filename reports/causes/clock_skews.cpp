#include "clock_skews.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <map>
#include <set>

#include "history/base/long_durations.hpp"
#include "history/base/phrases.hpp"
#include "history/notes/fault_record.hpp"
#include "run/fault_times.hpp"
#include "run/run_account.hpp"
#include "story.hpp"
#include "words.hpp"

namespace faultline::reports {
namespace {

// One clock fault, on the nodes that have looked at that clock.
struct InjectedSkew {
  std::set<std::string> nodes = {};
  std::string leader = {};  // the one of them that led when it began
  Instant began = {}, ended = Instant::max();
  std::string clock = {}, change = {};  // as the fault's parameters
  Duration by = {};
  double rate = 1;

  [[nodiscard]] bool is_step() const { return change == "jump"; }
  [[nodiscard]] bool changes_rate() const { return change == "rate" || change == "freeze"; }
  [[nodiscard]] Duration size_at(Instant time) const {
    if (!changes_rate()) return std::chrono::abs(by);
    return std::chrono::duration_cast<Duration>(std::abs(1 - rate) * (std::min(time, ended) - began));
  }
};

// The time in which a finding came about, and the nodes whose clocks may have had a part in it.
struct SkewScope {
  Instant from = Instant::max(), to = Instant::min();
  std::set<std::string> nodes = {};  // empty: all
  bool includes_leader = false;
};

bool is_named_among(std::string_view name, std::initializer_list<std::string_view> names) {
  return std::ranges::count(names, name) > 0;
}

bool has_ignored_clock(const FaultStep& step, const std::string& node) {
  const Value& unread = step.done.get("unread");
  return unread.is_list() && std::ranges::count(unread.as_list(), Value(node)) > 0;
}

std::string word_in(const Value& value) { return value.is_string() ? std::string(value.as_text()) : std::string(); }

InjectedSkew skew_of_fault(const FaultRecord& fault) {
  InjectedSkew skew{.began = fault.start.invoked_at,
                    .clock = word_in(fault.parameter("clock")),
                    .change = word_in(fault.parameter("change")),
                    .by = parse_clock_step(word_in(fault.parameter("by"))).value_or(Duration())};
  if (fault.stop.is_complete() && fault.parameter("stays") != Value(true)) skew.ended = fault.stop.completed_at;
  const Value& rate = fault.parameter("rate");
  if (rate.is_real()) skew.rate = rate.as_real();
  if (rate.is_integer()) skew.rate = static_cast<double>(rate.as_integer());
  if (skew.change == "freeze") skew.rate = 0;
  for (const auto& [node, role] : fault.victims) {
    // The start of a fault may complete before the node has had the time to look.
    const bool has_never_looked = has_ignored_clock(fault.start, node) && has_ignored_clock(fault.stop, node);
    if (fault.start.done.get("skewed").get(node).is_null() || has_never_looked) continue;
    skew.nodes.insert(node);
    if (NodeStatus{.role = role}.leads() || fault.found_leader()) skew.leader = node;
  }
  return skew;
}

std::vector<InjectedSkew> injected_skews(const History& history) {
  std::vector<InjectedSkew> skews;
  if (std::ranges::count(history.functions(), "start-clock") == 0) return skews;
  for (const FaultRecord& fault : fault_records(history)) {
    if (fault.kind == FaultKind::clock && fault.was_injected() && fault.start.invoked_at != no_time)
      skews.push_back(skew_of_fault(fault));
  }
  return skews;
}

// The start of the test, walk or episode that was playing. It is no_time in a run without those, and after the final
// restart of a test, which is the likelier cause.
Instant start_of_episode(const History& history, Instant time) {
  Instant start = no_time;
  for (const EventIndex note : history.notes()) {
    if (history.time(note) > time) break;
    const std::string& f = history.functions()[history.function(note)];
    if (f == "episode") start = history.time(note);
    if (f == "test-phase" && history.value(note).get("name") == Value("restart")) start = no_time;
  }
  return start;
}

SkewScope scope_of_anomaly(const History& history, const Anomaly& anomaly) {
  // Any node may decide that a lock or a lease has run out.
  const bool is_about_time =
      is_named_among(anomaly.name, {"two-holders", "not-held", "expired-early", "outlived", "revived"});
  const bool is_of_one_node = is_named_among(reported_cause(anomaly), {"follower", "new-leader"});
  SkewScope scope{.includes_leader = !is_of_one_node};
  for (const OperationIndex o : anomaly.core) {
    if (o >= history.operation_count()) continue;
    const Instant sent = history.time(history.invoked(o));
    scope.from = std::min(scope.from, sent);
    scope.to = std::max(scope.to, history.completed(o) == none ? sent : history.time(history.completed(o)));
    if (!is_about_time && (!is_of_one_node || o == anomaly.culprit)) scope.nodes.insert(node_text(history, o));
  }
  scope.nodes.erase("");
  return scope;
}

// A timer that was set by a wrong clock can stay stuck after the clock is right again.
SkewScope scope_of_node_finding(const Finding& finding) {
  constexpr Duration reaction_time = std::chrono::seconds(1);
  const bool is_stall = is_named_among(finding.detector, {"no-failover", "stalled"});
  SkewScope scope{.from = is_stall ? Instant::min() : finding.time - reaction_time, .to = finding.time};
  if (finding.detector != "diverged") scope.nodes.insert(finding.nodes.begin(), finding.nodes.end());
  return scope;
}

std::vector<InjectedSkew> skews_within(const std::vector<InjectedSkew>& all, const SkewScope& scope) {
  constexpr Duration least_size = std::chrono::milliseconds(20), least_lasting_step = std::chrono::seconds(5);
  std::vector<InjectedSkew> found;
  for (InjectedSkew skew : all) {
    if (skew.began > scope.to || skew.ended < scope.from || skew.size_at(scope.to) < least_size) continue;
    const bool is_long_past = scope.from == Instant::min() && skew.ended < scope.to;
    if (is_long_past && (!skew.is_step() || skew.size_at(scope.to) < least_lasting_step)) continue;
    std::erase_if(skew.nodes, [&](const std::string& node) {
      return !scope.nodes.empty() && !scope.nodes.contains(node) && !(scope.includes_leader && node == skew.leader);
    });
    if (!skew.nodes.empty()) found.push_back(std::move(skew));
  }
  return found;
}

bool does_outage_follow_skew(const History& history, Instant began) {
  const RunAccount account = run_account(history);
  const Outage* outage = account.write_outage_during(began, shortest_outage);
  if (outage == nullptr) return true;
  if (outage->fault) return account.faults[*outage->fault].band.kind == FaultKind::clock;
  const auto is_other_candidate = [&](const FaultAccount& fault) {
    return is_in_force(fault, began) && can_stop_service(fault.band);
  };
  return !outage->follows_end && std::ranges::none_of(account.faults, is_other_candidate);
}

// When the wrong operation was invoked, if a fault that can stop a cluster was in force then. Otherwise no_time.
Instant asked_under_other_fault(const History& history, const Anomaly& anomaly) {
  if (anomaly.culprit >= history.operation_count()) return no_time;
  const EventIndex invoked = history.invoked(anomaly.culprit);
  const auto is_other = [&](const FaultBand& band) { return band.covers(invoked) && can_stop_service(band); };
  return std::ranges::any_of(fault_bands(history), is_other) ? history.time(invoked) : no_time;
}

std::vector<InjectedSkew> skews_behind(const ReportInput& input, const std::vector<InjectedSkew>& all,
                                       const Finding& finding) {
  // Terms, votes and commits follow rules that hold whatever the clocks do.
  if (finding.time == no_time || finding.violation || finding.detector == "invariant") return {};
  if (finding.detector == "outage" && !does_outage_follow_skew(*input.history, finding.time)) return {};
  // A test or a walk has few faults, and its audit finds the harm only after they have ended.
  if (const Instant start = start_of_episode(*input.history, finding.time); start != no_time)
    return skews_within(all, {.from = start, .to = finding.time});
  if (finding.is_of_nodes()) return skews_within(all, scope_of_node_finding(finding));
  const auto explains_itself = [&](std::string_view cause) { return finding.cause.ends_with(cause); };
  if (finding.anomaly == nullptr || !caveat(input).empty() ||
      std::ranges::any_of(std::array{"amnesia", "restarted", "upgraded", "applied-twice"}, explains_itself))
    return {};
  const auto came_without_skew = [&](const Anomaly& anomaly) {
    return reported_cause(anomaly) == finding.cause &&
           skews_within(all, scope_of_anomaly(*input.history, anomaly)).empty();
  };
  if (std::ranges::any_of(input.verdict->anomalies, came_without_skew)) return {};
  std::vector<InjectedSkew> skews = skews_within(all, scope_of_anomaly(*input.history, *finding.anomaly));
  // A skew that had ended before the wrong answer was asked for does not outrank a fault that was in force.
  if (const Instant asked = asked_under_other_fault(*input.history, *finding.anomaly); asked != no_time)
    std::erase_if(skews, [asked](const InjectedSkew& skew) { return skew.ended < asked; });
  return skews;
}

std::string percent_of(double share) { return fmt::format("{:.4g} %", 100 * share); }

Finding::ClockSkew described_skew(const InjectedSkew& skew) {
  std::string clock = "clock", state, label;
  if (skew.clock == "wall") clock = "wall clock";
  if (skew.clock == "mono") clock = "monotonic clock";
  const std::string size = long_duration_text(std::chrono::abs(skew.by));
  if (skew.is_step()) {
    label = size + (skew.by < Duration() ? " behind" : " ahead");
    state = "was " + label;
  } else if (!skew.changes_rate()) {
    label = "±" + size;
    state = "kept jumping by " + size + " and back";
  } else if (skew.rate == 0) {
    label = "stopped";
    state = "stood still";
  } else {
    label = "at " + percent_of(skew.rate);
    state = "ran " + label + " of its speed";
  }
  return {.nodes = {skew.nodes.begin(), skew.nodes.end()},
          .label = "clock " + label,
          .clause = fmt::format("the {} of {} {}", clock, node_names(skew.nodes), state)};
}

bool exceeds_drift(const InjectedSkew& skew, double max_drift) {
  constexpr double rounding = 1e-9;
  return skew.clock != "wall" && (!skew.changes_rate() || std::abs(1 - skew.rate) > max_drift + rounding);
}

std::string advice_for_skew(const InjectedSkew& skew, const Finding& finding) {
  if (skew.clock != "wall" && skew.is_step() && skew.by < Duration())
    return "No real monotonic clock steps back, so this may be no bug.";
  if (skew.clock != "wall" && skew.changes_rate())
    return "Look for a lease or a timeout on which correctness relies. It holds only while clocks drift little.";
  const bool is_stall = is_named_among(finding.detector, {"no-failover", "stalled"});
  return fmt::format(
      "If it does not recur without the skew, look for {} from the wall clock, which steps when NTP corrects it or a "
      "virtual machine resumes.",
      is_stall ? "a timer that takes its time" : "a lease, an expiry or an id that takes its time");
}

std::string advice_for_skews(const std::vector<InjectedSkew>& skews, const Finding& finding, bool is_excessive) {
  // A system must bear a step of the wall clock, but may rely on the monotonic one.
  const auto of_wall_clock = static_cast<std::size_t>(std::ranges::count(skews, "wall", &InjectedSkew::clock));
  if (of_wall_clock > 0 && of_wall_clock < skews.size()) {
    return "Both clocks were wrong. Repeat the run with --set nemesis.clock.clock=wall: if it still fails, that is a "
           "bug, since a wall clock may step. Otherwise look for a lease, which holds only while clocks drift little.";
  }
  if (!is_excessive) return advice_for_skew(skews.front(), finding);
  return "A lease holds only within the drift that it assumes, so this need not be a bug. If your clocks can be that "
         "wrong, have a majority confirm each read.";
}

// Steps add up, and an earlier one may have stayed. A node whose clock was off by another amount gets its own entry.
std::vector<InjectedSkew> with_offsets_at(Instant time, const std::vector<InjectedSkew>& skews,
                                          const std::vector<ClockOffset>& offsets) {
  std::vector<InjectedSkew> measured;
  for (const InjectedSkew& skew : skews) {
    std::map<Duration, std::set<std::string>> by_offset;
    for (const std::string& node : skew.nodes) {
      Duration offset = skew.by;
      for (const ClockOffset& at : offsets) {
        if (at.time <= time && at.node == node && at.wall == (skew.clock != "mono"))
          offset = std::chrono::milliseconds(std::llround(std::clamp(at.seconds, -9e9, 9e9) * 1e3));
      }
      const bool differs = std::chrono::abs(offset - skew.by) > std::chrono::abs(skew.by) / 20 && offset != Duration();
      by_offset[skew.is_step() && skew.ended >= time && differs ? offset : skew.by].insert(node);
    }
    for (const auto& [offset, nodes] : by_offset) {
      InjectedSkew& one = measured.emplace_back(skew);
      one.by = offset;
      one.nodes = nodes;
    }
  }
  return measured;
}

void name_skews(Finding& finding, std::vector<InjectedSkew> skews, std::optional<double> max_drift) {
  constexpr std::size_t most_named = 3;
  std::ranges::stable_sort(skews, std::greater(), [&](const InjectedSkew& skew) {
    return std::pair(skew.ended >= finding.time, skew.size_at(finding.time));
  });
  const bool is_in_force = skews.front().ended >= finding.time;
  std::erase_if(skews, [&](const InjectedSkew& skew) { return is_in_force && skew.ended < finding.time; });
  skews.resize(std::min(skews.size(), most_named));
  std::vector<std::string> clauses;
  for (const InjectedSkew& skew : skews) {
    // The end of a step ahead is a step back, which may be what did the harm.
    const bool was_set_back = !is_in_force && skew.is_step() && skew.by > Duration();
    if (std::ranges::count(finding.skews, described_skew(skew).clause, &Finding::ClockSkew::clause) > 0) continue;
    clauses.push_back(finding.skews.emplace_back(described_skew(skew)).clause +
                      (was_set_back ? " and then stepped back" : ""));
  }
  finding.sentence = fmt::format("{}. {}, {}.", without_full_stop(finding.sentence),
                                 is_in_force ? "At the time" : "Before that", join(clauses, ", and "));
  const bool is_excessive = max_drift && std::ranges::any_of(skews, [&](const InjectedSkew& skew) {
                              return exceeds_drift(skew, *max_drift);
                            });
  if (is_excessive) {
    finding.sentence +=
        fmt::format(" That exceeds the drift of {} that the system assumes (max-clock-drift).", percent_of(*max_drift));
  }
  finding.follows_skew = true;
  finding.advice = advice_for_skews(skews, finding, is_excessive);
}

}  // namespace

std::vector<Finding> with_clock_skews_named(const ReportInput& input, std::vector<Finding> findings) {
  if (findings.empty()) return findings;
  const std::vector<InjectedSkew> all = injected_skews(*input.history);
  if (all.empty()) return findings;
  const std::vector<ClockOffset> offsets = clock_offsets(*input.history);
  for (Finding& finding : findings) {
    if (auto skews = skews_behind(input, all, finding); !skews.empty())
      name_skews(finding, with_offsets_at(finding.time, skews, offsets),
                 input.run ? input.run->max_clock_drift : std::nullopt);
  }
  return findings;
}

}  // namespace faultline::reports
