#include "fault_goals.hpp"

#include <faultline/nemesis.hpp>
#include <faultline/text.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <span>

#include "checker/verdict_worth.hpp"
#include "extension.hpp"
#include "history/base/phrases.hpp"
#include "nemesis/effects.hpp"
#include "nemesis/unknown_request.hpp"
#include "schedule_file.hpp"

namespace faultline::runner {
namespace {

// A fault of the nemesis, as this run's goals count it.
struct FaultAttempt {
  FaultRecord fault;
  std::string group;      // the fault group that asks for such a fault
  std::string error;      // not empty: why it does not count as injected
  bool was_felt = false;  // the run ended before it could count the effect, but the leader or the clients showed one

  [[nodiscard]] bool took_effect() const { return error.empty() && (was_felt || fault.took_effect()); }
  // A partition that the nodes talked past says how they did.
  [[nodiscard]] const Value& bypass() const { return fault.stop.done.get("bypassed"); }
  [[nodiscard]] bool was_bypassed() const { return bypass().is_string(); }
};

struct FaultAttempts {
  std::vector<FaultAttempt> all;
  // Not empty: one step of the nemesis took half of the run, as "the clock fault blocked for 38 s".
  std::string blockage;
};

std::string first_line_of(std::string_view text) { return clip(text.substr(0, text.find('\n')), 300); }

std::string blockage_by(const FaultRecord& fault, const FaultStep& step, Duration time_limit) {
  // In a schedule, other faults begin while such a fault waits.
  if (fault.decision != 0 && fault.works_while_starting()) return {};
  if (step.took() < std::max<Duration>(time_limit / 2, std::chrono::seconds(5))) return {};
  return fmt::format("the {} fault blocked for {}", fault.kind_name, to_text(step.took()));
}

bool was_felt(const FaultRecord& fault, const reports::RunAccount& account) {
  const auto start = [](const reports::FaultAccount& one) { return one.band.from; };
  const auto own = std::ranges::lower_bound(account.faults, fault.start.invoked, {}, start);
  return own != account.faults.end() && start(*own) == fault.start.invoked &&
         (own->has_changed_leader || own->write_outage);
}

FaultAttempts fault_attempts(const History& history, const reports::RunAccount& account, Duration time_limit) {
  FaultAttempts made;
  for (const FaultRecord& fault : fault_records(history)) {
    const auto resolved = fault_from_value(fault.resolved);
    if (!resolved || !fault.start.is_complete()) continue;
    const Schedule alone{.decisions = {{.when = Duration(), .lasts = {}, .fault = resolved.value()}}};
    FaultAttempt attempt{fault, packages_of(alone).front(), first_line_of(fault.start.error)};
    attempt.was_felt = !fault.was_measured() && was_felt(fault, account);
    const std::string slow_start = blockage_by(fault, fault.start, time_limit);
    const std::string slow_stop = fault.lasted_until_healing ? "" : blockage_by(fault, fault.stop, time_limit);
    if (!slow_start.empty()) made.blockage = slow_start;
    if (!slow_stop.empty()) made.blockage = slow_stop;
    if (attempt.error.empty() && !fault.works_while_starting()) attempt.error = slow_start;
    if (attempt.was_bypassed()) attempt.error = first_line_of(attempt.bypass().as_text());
    made.all.push_back(std::move(attempt));
  }
  return made;
}

using Attempts = std::vector<const FaultAttempt*>;

// Some groups, such as `directed`, ask for faults that a history does not tell from those of another group.
bool belongs_to(const FaultAttempt& attempt, const std::string& group, const FaultConfig& faults) {
  if (attempt.group == group) return true;
  // A description may give its action the name of a built-in one.
  if (attempt.fault.kind == FaultKind::action) return group == actions_package && !faults.has(attempt.group);
  // An episode's kill or power loss at a file call is a crash point.
  if (attempt.fault.kind == FaultKind::crash_point && faults.schedule && !faults.schedule->episodes.empty())
    return group == (attempt.fault.parameter("disk") == Value("keep") ? "kill" : "power");
  if (attempt.group == "slow-sync" && faults.has_episodes()) return group == "power";
  const auto package = find_package(group);
  return package && attempt.fault.kind != FaultKind::kill && package.value()->kind == attempt.fault.kind_name;
}

bool was_injected(const FaultAttempt* attempt) { return attempt->error.empty(); }

// REQUIRES: there are attempts, and none took effect.
std::string why_in_vain(const Attempts& attempts) {
  const auto injected = std::ranges::find_if(attempts, was_injected);
  if (injected == attempts.end()) return "it could not be injected: " + attempts.front()->error;
  const std::string refusal = first_line_of((*injected)->fault.refusal());
  if (!refusal.empty()) return "it returned an error: " + refusal;
  if ((*injected)->fault.start.done.get("with_data").is_list())
    return "it had no effect, since its nodes had written no file in their data directories";
  return (*injected)->fault.was_measured() ? "it had no effect" : "the run ended before its effect was counted";
}

TestGoal goal_of_attempts(std::string name, const Attempts& attempts) {
  const auto effective = static_cast<std::uint64_t>(std::ranges::count(attempts, true, &FaultAttempt::took_effect));
  TestGoal goal{.area = TestGoal::Area::fault,
                .name = std::move(name),
                .attempts = attempts.size(),
                .count = effective,
                .id = TestGoal::Id::fault};
  if (!attempts.empty() && effective == 0) goal.reason = why_in_vain(attempts);
  return goal;
}

// The kinds of a group such as `disk`, and the actions of a description, can fail one by one.
std::vector<TestGoal> goals_within_group(const std::string& group, const Attempts& attempts) {
  std::map<std::string, Attempts> parts;
  const auto is_of_group = [&](const Kind& kind) { return kind.package == group; };
  const bool has_several_kinds = std::ranges::count_if(kinds(), is_of_group) > 1;
  for (const FaultAttempt* attempt : attempts) {
    const Value& action = attempt->fault.parameter("name");
    if (group == actions_package && action.is_string())
      parts[fmt::format("action {}", action.as_text())].push_back(attempt);
    if (has_several_kinds && attempt->fault.kind_name != group) parts[attempt->fault.kind_name].push_back(attempt);
  }
  std::vector<TestGoal> goals;
  goals.reserve(parts.size());
  for (const auto& [name, own] : parts) goals.push_back(goal_of_attempts(name, own));
  return goals;
}

bool waits_for_trigger(const std::string& group, const FaultConfig& faults) {
  return faults.schedule && std::ranges::any_of(faults.schedule->decisions, [&](const Decision& decision) {
           return std::holds_alternative<EventTrigger>(decision.when) &&
                  std::ranges::count(packages_of({.decisions = {decision}}), group) > 0;
         });
}

std::string never_injected(bool has_trigger, const FaultAttempts& made) {
  const char* const usual = has_trigger ? "its trigger did not occur" : "the run ended first";
  return "was never injected: " + (made.blockage.empty() ? usual : made.blockage);
}

std::vector<TestGoal> goals_of_group(const std::string& group, const RunConfig& config, const FaultAttempts& made) {
  const FaultConfig& faults = config.faults;
  Attempts attempts;
  for (const FaultAttempt& attempt : made.all) {
    if (belongs_to(attempt, group, faults)) attempts.push_back(&attempt);
  }
  // A test may have disks supervised only to watch them, and a walk may leave steps out. Both have goals of their own.
  if (attempts.empty() && faults.has_episodes() &&
      std::ranges::all_of(faults.schedule->episodes, &ComposedEpisode::is_scripted))
    return {};
  TestGoal goal = goal_of_attempts(group, attempts);
  const bool is_beyond_chance =
      std::ranges::none_of(attempts, was_injected) || goal.attempts >= TestGoal::faults_beyond_chance;
  if (attempts.empty()) goal.reason = "it " + never_injected(waits_for_trigger(group, faults), made);
  if (faults.required != RequiredFaults::none && (is_beyond_chance || goal.is_met()))
    goal.need = TestGoal::Need::required;
  const auto was_measured = [](const FaultAttempt* one) { return was_injected(one) && one->fault.was_measured(); };
  if (goal.count == 0 && !attempts.empty() && std::ranges::all_of(attempts, was_measured)) {
    for (const auto& extension : config.extensions) extension->explain_idle_group(config, goal);
  }
  std::vector<TestGoal> goals = goals_within_group(group, attempts);
  goals.insert(goals.begin(), std::move(goal));
  return goals;
}

// Why a scheduled fault did not happen as it was written; empty if it did.
std::string why_missing(const Decision& decision, const FaultAttempts& made) {
  const auto attempt =
      std::ranges::find(made.all, decision.id, [](const FaultAttempt& one) { return one.fault.decision; });
  if (attempt == made.all.end()) return never_injected(std::holds_alternative<EventTrigger>(decision.when), made);
  if (!attempt->error.empty()) return "could not be injected: " + attempt->error;
  if (attempt->fault.missed_by > Duration())
    return fmt::format("came {} after its trigger", to_text(attempt->fault.missed_by));
  return attempt->fault.kind == FaultKind::crash_point && !attempt->took_effect() ? "did not meet its call" : "";
}

TestGoal goal_of_schedule(const FaultConfig& faults, const FaultAttempts& made) {
  constexpr std::size_t most_named = 3;
  const std::vector<Decision>& decisions = faults.schedule->decisions;
  std::vector<std::string> missing;
  for (const Decision& decision : decisions) {
    if (const std::string why = why_missing(decision, made); !why.empty())
      missing.push_back(fmt::format("fault {}, {}, {}", decision.id, decision.fault.kind, why));
  }
  TestGoal goal{TestGoal::Area::fault, "the whole schedule", decisions.size(), decisions.size() - missing.size()};
  if (const std::size_t all = missing.size(); all > most_named) {
    missing.resize(most_named);
    missing.push_back(fmt::format("and {} more", all - most_named));
  }
  goal.reason = join(missing, "; ");
  // A generated schedule has triggers that may never come, and reaches beyond the end of its run.
  if (faults.is_sampled || !faults.prepared.empty()) goal.need = TestGoal::Need::listed;
  if (faults.required == RequiredFaults::each) goal.need = TestGoal::Need::required;
  return goal;
}

// A given schedule, such as a regression test, proves nothing if the system does not know one of its actions.
std::optional<TestGoal> goal_of_scheduled_actions(const FaultConfig& faults, const FaultAttempts& made) {
  if (!faults.schedule || faults.is_sampled) return std::nullopt;
  for (const FaultAttempt& attempt : made.all) {
    const FaultRecord& fault = attempt.fault;
    if (fault.kind != FaultKind::action || !is_unknown_request(fault)) continue;
    const auto shows_it_known = [&](const FaultAttempt& other) {
      return other.fault.parameter("name") == fault.parameter("name") && was_accepted(other.fault);
    };
    if (std::ranges::any_of(made.all, shows_it_known)) continue;
    return TestGoal{.area = TestGoal::Area::fault,
                    .name = "the scheduled actions",
                    .attempts = 1,
                    .reason = fmt::format("{} is unknown to the system: {}; correct it in [actions]",
                                          fault.parameter("name").to_string(), first_line_of(fault.refusal())),
                    .need = faults.required == RequiredFaults::none ? TestGoal::Need::noted : TestGoal::Need::required,
                    .id = TestGoal::Id::scheduled_actions};
  }
  return std::nullopt;
}

// Notes the faults that found no leader. The goal is also listed if it is met, because campaigns add up their runs.
std::optional<TestGoal> goal_of_each_aim(const FaultAttempts& made) {
  TestGoal goal{.area = TestGoal::Area::fault, .name = "each fault meant for the leader"};
  std::set<std::string> kinds;
  for (const FaultAttempt& attempt : made.all) {
    const bool has_missed = lacked_leader(attempt.fault);
    if (!attempt.error.empty() || !(has_missed || attempt.fault.found_leader())) continue;
    ++goal.attempts;
    if (has_missed) {
      kinds.insert(attempt.fault.name());
    } else {
      ++goal.count;
    }
  }
  if (goal.attempts == 0) return std::nullopt;
  if (!kinds.empty())
    goal.reason = fmt::format("{} of {} hit a random node, since no leader was known: {}", goal.attempts - goal.count,
                              goal.attempts, join({kinds.begin(), kinds.end()}, ", "));
  return goal;
}

// A fault for the leader hits another node while none claims to lead. That must not be all that a run has tested.
std::optional<TestGoal> goal_of_leader(const RunConfig& config, const FaultAttempts& made) {
  const auto& described = config.system.description;
  const bool names_leader =
      described && (described->node.leader || (described->node.status && !described->node.status->term.empty()));
  const auto aims = [](const FaultAttempt& one) { return one.error.empty() && one.fault.aims_at_leader(); };
  const auto hits = [](const FaultAttempt& one) { return one.fault.hit_leader(); };
  const auto aimed = static_cast<std::uint64_t>(std::ranges::count_if(made.all, aims));
  const bool is_asked_for = config.faults.required == RequiredFaults::each ||
                            (names_leader && config.faults.required != RequiredFaults::none);
  if (config.system.nodes < 2) return std::nullopt;
  if (!is_asked_for || aimed == 0 || std::ranges::any_of(made.all, hits)) return goal_of_each_aim(made);
  return TestGoal{TestGoal::Area::fault,
                  "a fault on the leader",
                  aimed,
                  0,
                  "no node claimed to lead; check [node] status or leader",
                  TestGoal::Need::required};
}

// Faults test little on data that does not change. This counts the faults that began after a second without any, and
// those of them with a successful write since the one before.
std::optional<TestGoal> goal_of_writes(const History& history, const FaultAttempts& made) {
  TestGoal goal{.area = TestGoal::Area::operation, .name = "writes between faults", .need = TestGoal::Need::required};
  std::vector<EventIndex> writes;
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    const std::string& f = history.functions()[history.operation_function(o)];
    if (history.outcome(o) == Outcome::ok && shows_recovery(f)) writes.push_back(history.invoked(o));
  }
  EventIndex previous = none, in_force_until = 0;
  for (const FaultAttempt& attempt : made.all) {
    const FaultRecord& fault = attempt.fault;
    if (!fault.was_injected()) continue;
    const bool follows_pause = previous != none && fault.start.invoked > in_force_until &&
                               fault.start.invoked_at - history.time(in_force_until) >= std::chrono::seconds(1);
    if (follows_pause) {
      ++goal.attempts;
      if (std::ranges::upper_bound(writes, previous) != std::ranges::upper_bound(writes, fault.start.invoked))
        ++goal.count;
    }
    if (follows_pause || previous == none) previous = fault.start.completed;
    in_force_until = std::max(in_force_until, fault.stop.completed);
  }
  if (writes.empty() || goal.attempts < 2 || 4 * goal.count >= goal.attempts) return std::nullopt;
  goal.reason = fmt::format("a write succeeded in {} of {} pauses; give the system more time between faults",
                            goal.count, goal.attempts);
  return goal;
}

// What the clock faults could not do as a real clock would.
std::vector<TestGoal> gaps_of_clock_faults(const FaultAttempts& made) {
  std::set<std::string> unadjusted, unskewed;
  std::string cause;
  const auto add = [](const Value& names, std::set<std::string>& all) {
    for (const Value& name : names.is_list() ? names.as_list() : std::span<const Value>()) all.emplace(name.as_text());
  };
  for (const FaultAttempt& attempt : made.all) {
    for (const Value* done : {&attempt.fault.start.done, &attempt.fault.stop.done}) {
      add(done->get("unadjusted_waits"), unadjusted);
      add(done->get("started_unskewed"), unskewed);
      if (const Value& because = done->get("unadjusted_because"); because.is_string())
        cause = first_line_of(because.as_text());
    }
  }
  const auto listed = [](const std::set<std::string>& names) { return join({names.begin(), names.end()}, ", "); };
  std::vector<TestGoal> goals;
  if (!unadjusted.empty())
    goals.push_back({.area = TestGoal::Area::fault,
                     .name = "timers and recovery under clock skew",
                     .reason = fmt::format("timed waits of {} kept to the true clock: {}", listed(unadjusted), cause)});
  if (!unskewed.empty())
    goals.push_back({.area = TestGoal::Area::fault,
                     .name = "a start under clock skew",
                     .reason = fmt::format("{} saw the true time while starting", listed(unskewed))});
  return goals;
}

// A process that reads a skewed wall clock need not time anything by it. Like others, this goal is also listed if it is met.
std::optional<TestGoal> goal_of_monotonic_clock(const RunConfig& config, const FaultAttempts& made) {
  const std::string_view note = config.system.row->wall_clock_note;
  if (note.empty() && config.faults.injected_by != InjectedBy::part) return std::nullopt;
  TestGoal goal{.area = TestGoal::Area::fault, .name = "the monotonic clock"};
  for (const FaultAttempt& attempt : made.all) {
    if (attempt.fault.kind != FaultKind::clock || !attempt.took_effect()) continue;
    const Value& clock = attempt.fault.parameter("clock");
    ++goal.attempts;
    if (clock == Value("mono") || clock == Value("both")) ++goal.count;
  }
  if (goal.attempts == 0) return std::nullopt;
  if (goal.count > 0) return goal;
  goal.reason = fmt::format("only the wall clock was skewed{}{}", note.empty() ? "" : ", which ", note);
  goal.remedy = {"nemesis.clock.clock", "mono"};
  return goal;
}

// A fault that blocks can stop the clients too, and then there are few operations, of which most succeeded.
std::string why_few_answers(const History& history, const FaultAttempts& made, Duration time_limit) {
  constexpr std::size_t enough = 100;
  if (const std::string few = hardly_answered(history); !few.empty())
    return fmt::format("{} ({})", few, causes_of_failure(history));
  if (made.blockage.empty()) return {};
  std::size_t succeeded = 0;
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    const bool is_poll = history.functions()[history.operation_function(o)] == "watch";
    if (!is_poll && history.outcome(o) == Outcome::ok && history.time(history.completed(o)) <= Instant(time_limit))
      ++succeeded;
  }
  if (succeeded >= enough) return {};
  return fmt::format("{}, and only {} operations succeeded within the time limit", made.blockage, succeeded);
}

}  // namespace

FaultEvidence fault_evidence(const RunConfig& config, const History& history, const reports::RunAccount& account) {
  const FaultConfig& faults = config.faults;
  const FaultAttempts made = fault_attempts(history, account, config.time_limit);
  FaultEvidence evidence{
      .goals = {},
      .vacuous = vacuous(history, faults.packages),
      .hardly_answered = why_few_answers(history, made, config.time_limit),
      .attempted = made.all.size(),
      .effective = static_cast<std::size_t>(std::ranges::count_if(made.all, &FaultAttempt::took_effect))};
  const auto has_failed = [](const FaultAttempt& attempt) { return !attempt.error.empty(); };
  if (evidence.vacuous.empty() && std::ranges::all_of(made.all, has_failed)) evidence.vacuous = made.blockage;
  if (const auto bypassed = std::ranges::find_if(made.all, &FaultAttempt::was_bypassed);
      bypassed != made.all.end() && !evidence.vacuous.empty())
    evidence.vacuous = bypassed->error;
  for (const std::string& group : faults.packages)
    std::ranges::move(goals_of_group(group, config, made), std::back_inserter(evidence.goals));
  if (faults.schedule && !faults.schedule->decisions.empty()) evidence.goals.push_back(goal_of_schedule(faults, made));
  for (const auto& extension : config.extensions) extension->add_fault_goals(config, history, evidence.goals);
  std::ranges::move(gaps_of_clock_faults(made), std::back_inserter(evidence.goals));
  if (const auto clock = goal_of_monotonic_clock(config, made)) evidence.goals.push_back(*clock);
  if (const auto actions = goal_of_scheduled_actions(faults, made)) evidence.goals.push_back(*actions);
  if (const auto leader = goal_of_leader(config, made)) evidence.goals.push_back(*leader);
  if (const auto writes = goal_of_writes(history, made)) evidence.goals.push_back(*writes);
  return evidence;
}

std::vector<TestGoal> dropped_disk_faults(const FaultConfig& faults) {
  std::vector<TestGoal> goals;
  const auto drop = [&](const std::string& name, const std::string& reason) {
    goals.push_back({.area = TestGoal::Area::fault, .name = name, .reason = reason});
  };
  const auto drop_if_sampled = [&](const std::string& group, const std::string& reason) {
    if (!faults.is_sampled || faults.has(group)) return;
    drop(group, reason);
    goals.back().id = TestGoal::Id::fault;
  };
  if (faults.uses_disk_images) {
    drop("torn and reordered writes", "the power losses were on disk images, which only lose what was not synced");
    const std::string reason = "it needs supervised disks, and the power losses were on disk images";
    for (const char* group : {"disk", "crash", "slow-sync"}) drop_if_sampled(group, reason);
  } else if (!faults.unseen_writes.empty()) {
    for (const char* group : {"power", "slow-sync"}) drop_if_sampled(group, faults.unseen_writes);
    if (faults.has("crash")) drop("power losses at crash points", faults.unseen_writes);
  }
  return goals;
}

}  // namespace faultline::runner
