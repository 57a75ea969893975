// Records a run against a FakeCluster, with the real player, run loop and watch.
#pragma once

#include <gtest/gtest.h>

#include <functional>

#include "adapters/features/suite/playing/playing.hpp"
#include "adapters/run/record/run_properties.hpp"
#include "adapters/run/run_plan.hpp"
#include "fake_cluster.hpp"
#include "workloads/run.hpp"

namespace faultline::runner {

inline Plan plan_for(const RunConfig& config, FakeCluster& cluster, const RecoveryPlan& recovery) {
  RunPlan generators{.workload = plan_workload(config, 3).value()};
  Plan plan{.heal = Invocation{"heal-all", {}, {}}, .final = generators.workload.final_reads, .recovery = recovery};
  if (config.faults.has_episodes()) {
    const PlayedCluster played{cluster.nodes(), {}, [&cluster](Instant) { return cluster.views(); }};
    plan.main = play_episodes(config, generators.workload.clients, played, *recovery.watch, cluster).generator;
    return plan;
  }
  const auto& schedule = config.faults.schedule;
  generators.faults.faults =
      schedule ? replay(*schedule, {}).value()
               : make_nemesis(config.faults.packages, {.seed = config.seed, .intervals = config.faults.intervals})
                     .value()
                     .faults;
  plan.main = main_generator(config, generators);
  return plan;
}

inline History record_run(const RunConfig& config, const FakeStore& store, FakeCluster& cluster,
                          std::function<Stop()> stop = {}) {
  using namespace std::chrono_literals;
  RunOptions options{.concurrency = 6,
                     .seed = config.seed,
                     .time_limit = config.time_limit,
                     .final_limit = 5s,
                     .replace_after = config.replace_after,
                     .overlaps_faults = config.faults.schedule.has_value(),
                     .holds_faults = may_hold_faults(config.faults)};
  RecoveryPlan recovery{.workload = config.workload, .nodes = cluster.nodes(), .limit = config.system.recovery_limit};
  FakeCluster before({.style = store.style});
  recovery.before = probe_service(recovery, before, options);
  recovery.watch = std::make_shared<service::ServiceWatch>(watch_options(config, cluster.nodes(), recovery.before));
  options.stop = std::move(stop);
  options.notes = [&, next_view = Instant()]() mutable {
    if (cluster.now() >= next_view) {
      next_view = cluster.now() + 50ms;
      show_nodes(*recovery.watch, cluster.views(), cluster.now());
    }
    std::vector<Event> notes;
    std::ranges::transform(cluster.take_events(), std::back_inserter(notes), to_note);
    std::ranges::transform(recovery.watch->take_notes(), std::back_inserter(notes), to_note);
    return notes;
  };
  RunResult result = run(plan_for(config, cluster, recovery), cluster, options);
  EXPECT_FALSE(result.failure.has_value());
  for (const SystemEvent& event : recovery.watch->finish(result.history)) {
    Event note = to_note(event);
    note.time = cluster.now();
    EXPECT_TRUE(result.history.append(note).ok());
  }
  return std::move(result.history);
}

}  // namespace faultline::runner
