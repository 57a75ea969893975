#include "probe_goals.hpp"

#include <faultline/system_event.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <ranges>

#include "history/base/phrases.hpp"
#include "results/reply_goals.hpp"
#include "workloads/analyses.hpp"
#include "workloads/service/service_watch.hpp"

namespace faultline::runner {
namespace {

TestGoal goal_with_count(TestGoal::Area area, const char* name, std::uint64_t count, const std::string& why_none,
                         const char* check = "") {
  return {.area = area,
          .name = name,
          .attempts = std::max<std::uint64_t>(count, 1),
          .count = count,
          .reason = count == 0 ? why_none : "",
          .check = check};
}

std::string why_recovery_is_unknown(const History& history, const ProbeRecord& record) {
  if (!record.has_probed_recovery) {
    const bool lacks_nodes = !system_events(history, SystemEvent::Kind::restart_failed).empty();
    return record.why_unchecked(lacks_nodes ? "too few nodes came back" : "the run ended before that check");
  }
  const bool was_served = record.before_faults.writes != Availability::Level::nowhere;
  return was_served ? "" : "its write did not succeed even before the faults";
}

bool has_status_probe(const SystemConfig& system) {
  if (!system.placement.is_supervised || system.row->facts.infers_status) return false;
  return system.description ? system.description->node.status.has_value() : !system.row->facts.is_one_server;
}

std::optional<TestGoal> goal_of_redirects(const History& history) {
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    const Value& location = history.operation_extra(o, systems::pathless_location_field);
    if (!location.is_string()) continue;
    return goal_with_count(TestGoal::Area::probe, "redirects as other clients follow them", 0,
                           "the Location " + std::string(location.as_text()) +
                               " has no path, so they would ask for /; this run kept the path");
  }
  return std::nullopt;
}

// A client waits for its answer, so slow nodes or a busy machine lower the rate. Faults lower it too, but only for a while.
std::optional<TestGoal> goal_of_rate(const RunConfig& config, const History& history) {
  constexpr Duration shortest_run = std::chrono::seconds(2);
  constexpr double fewest_expected = 50;
  const Objects objects = config.workload.objects;
  const bool is_steady = config.silence == Duration() && !config.faults.has("load") && !config.faults.has_episodes() &&
                         !are_held(objects) && objects != Objects::revisions;
  std::map<std::int64_t, std::uint64_t> by_second;
  for (OperationIndex o = 0; is_steady && o < history.operation_count(); ++o) {
    const Duration time = history.time(history.invoked(o)).time_since_epoch();
    if (time < config.time_limit) ++by_second[time / std::chrono::seconds(1)];
  }
  if (by_second.empty() || std::chrono::seconds(by_second.rbegin()->first) < shortest_run) return std::nullopt;
  const std::uint64_t best = std::ranges::max(by_second | std::views::values);
  if (config.rate < fewest_expected || 2 * static_cast<double>(best) >= config.rate) return std::nullopt;
  return TestGoal{.area = TestGoal::Area::operation,
                  .name = "the requested rate",
                  .reason = fmt::format("the clients sent at most {} of {:.0f} operations a second", best, config.rate),
                  .check = "operations",
                  .id = TestGoal::Id::rate};
}

// A failover that is not promised is never tested. One that took long gets a line all the same.
std::optional<TestGoal> goal_of_failover(const RunConfig& config, const History& history) {
  const SystemConfig& system = config.system;
  if (config.faults.packages.empty() || !system.expects_failover() ||
      !service::blindness_under(config.workload).empty())
    return std::nullopt;
  TestGoal goal{
      .area = TestGoal::Area::analysis, .name = "failover", .need = TestGoal::Need::listed, .check = "failover"};
  for (const SystemEvent& wait : system_events(history, SystemEvent::Kind::expectation)) {
    if (wait.what != "failover" || wait.nodes.empty()) continue;
    if (wait.result == WaitResult::not_owed) {
      const char* const remedy = system.failover_limit ? "a clock fault or an action had suspended the limit"
                                                       : "set fails-over-within to make that a finding";
      return goal_with_count(goal.area, "failover", 0,
                             fmt::format("{} were a connected majority, but served no write for {}; {}",
                                         join(wait.nodes, ", "), to_text(wait.waited), remedy),
                             "failover");
    }
    if (wait.result == WaitResult::met && system.failover_limit) goal.attempts = ++goal.count;
  }
  if (!system.failover_limit && !system.server_flags.empty())
    return TestGoal{.name = "failover",
                    .reason = "it has no limit with server flags of your own",
                    .check = "failover",
                    .remedy = {"fails-over-within"}};
  if (goal.count == 0)
    goal.reason = system.failover_limit ? "no untouched majority was on its own for long enough" : "it has no limit";
  return goal;
}

// etcd ignores its flags beside a configuration file, and only that file can shorten the log of every release.
std::vector<TestGoal> goals_turned_off_by_flags(const RunConfig& config) {
  const SystemConfig& system = config.system;
  if (system.server_flags.empty()) return {};
  std::vector<TestGoal> goals;
  if (system.row->facts.name != "etcd") return goals;
  if (system.nodes > 1 && (config.mvcc || config.faults.is_sampled))
    goals.push_back(goal_with_count(TestGoal::Area::fault, "snapshots", 0,
                                    "with server flags of your own, faultline does not shorten etcd's log"));
  if (config.mvcc)
    goals.push_back(goal_with_count(TestGoal::Area::fault, "small compaction batches and periodic progress", 0,
                                    "they are not sampled with server flags of your own"));
  return goals;
}

}  // namespace

std::vector<TestGoal> probe_goals(const RunConfig& config, const History& history, const ProbeRecord& record) {
  using enum TestGoal::Area;
  const SystemConfig& system = config.system;
  const bool is_supervised = system.placement.is_supervised;
  const std::vector<SystemEvent> samples = system_events(history, SystemEvent::Kind::status);
  const std::string unrecovered = why_recovery_is_unknown(history, record);
  std::vector<TestGoal> goals{goal_with_count(probe, "recovery", unrecovered.empty() ? 1 : 0, unrecovered, "recovery")};
  if (has_status_probe(system))
    goals.push_back(goal_with_count(probe, "status", samples.size(), "no node answered the probe", "raft"));
  if (record.can_compare_members) {
    goals.push_back(goal_with_count(probe, "member comparison", record.has_compared_members ? 1 : 0,
                                    record.why_unchecked("too few members were sound and answered at the end"),
                                    "replicas"));
  }
  if (system.description && !system.description->checks.empty() && is_supervised) {
    const std::size_t checks = record.has_checked_final_state ? system.description->checks.size() : 0;
    goals.push_back(goal_with_count(probe, "check commands", checks,
                                    record.why_unchecked("the cluster had not recovered"), "assertions"));
  }
  if (const auto redirects = system.description ? goal_of_redirects(history) : std::nullopt)
    goals.push_back(*redirects);
  goals.append_range(goals_of_replies(history));
  if (const auto rate = goal_of_rate(config, history)) goals.push_back(*rate);
  if (is_supervised && config.concurrency < system.nodes)
    goals.push_back(goal_with_count(probe, "final reads through every node", 0, "there are fewer clients than nodes"));
  std::ranges::copy(record.of_deployment, std::back_inserter(goals));
  if (const auto failover = goal_of_failover(config, history)) goals.push_back(*failover);
  std::ranges::move(goals_turned_off_by_flags(config), std::back_inserter(goals));
  for (const Analysis one : analyses_of(config.workload, config.check.consistency)) {
    switch (one) {
      case Analysis::model: break;  // The verdict has its evidence.
      case Analysis::durability:
        goals.push_back(
            goal_with_count(analysis, "durability", record.has_probed_recovery ? 1 : 0, unrecovered, "durability"));
        break;
      case Analysis::nodes:
        if (config.faults.injected_by == InjectedBy::part) break;  // Its rows say which members were watched.
        goals.push_back(goal_with_count(analysis, "exits and logs", is_supervised ? system.nodes : 0,
                                        "faultline did not start these nodes"));
        goals.back().need = TestGoal::Need::listed;
        break;
      case Analysis::raft: {
        if (system.row->facts.infers_status) break;
        const auto has_term = [](const SystemEvent& sample) { return sample.status.term.has_value(); };
        const auto with_term = static_cast<std::uint64_t>(std::ranges::count_if(samples, has_term));
        goals.push_back(goal_with_count(analysis, "Raft invariants", with_term, "no status sample has a term"));
        goals.back().need = TestGoal::Need::listed;
        break;
      }
    }
  }
  return goals;
}

}  // namespace faultline::runner
