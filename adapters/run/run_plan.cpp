#include "run_plan.hpp"

#include <faultline/isolation.hpp>

#include <fmt/format.h>

#include "checker/consistency.hpp"
#include "nemesis/load.hpp"
#include "nemesis/short_run.hpp"
#include "refusals.hpp"
#include "sampling.hpp"
#include "targets.hpp"
#include "workloads/proposed.hpp"

namespace faultline::runner {
namespace {

// How often a clock fault is about wall, mono or both. Our Raft never looks at the wall clock. etcd orders leases by one and ends them by
// the other, so that only both together show it anything (etcd 3.4, lease/lessor.go).
std::vector<std::uint64_t> clocks_of(const live::TargetFacts& facts) {
  return facts.reads_wall_clock ? std::vector<std::uint64_t>{1, 0, 1} : std::vector<std::uint64_t>{0, 1, 1};
}

// The skewed leader is left out if the user has pinned a parameter that it would contradict.
ClockSkewOptions clock_skew_of(const RunConfig& config) {
  const auto allows = [&](const char* group, const char* parameter, std::initializer_list<std::string_view> words) {
    const auto pinned = config.faults.pinned.find({group, parameter});
    return pinned == config.faults.pinned.end() || std::ranges::count(words, pinned->second) > 0;
  };
  const bool cuts_off_leader = config.faults.skews_cut_off_leader && config.system.nodes > 1 &&
                               allows("partition", "shape", {"primaries"}) &&
                               allows("clock", "target", {"primaries"}) && allows("clock", "size", {"large"});
  return {.size = config.faults.clock_skew,
          .slows_leader = cuts_off_leader && allows("clock", "clock", {"mono"}) && allows("clock", "change", {"rate"}),
          .steps_leader = cuts_off_leader && allows("clock", "clock", {"wall"}) && allows("clock", "change", {"jump"})};
}

// A skew of a given size is a jump, and of the wall clock if the system reads that.
void prefer_jumps(Weights& weights, const live::TargetFacts& facts) {
  const Package& clock = *find_package("clock").value();
  weights.try_emplace("change", only_choice(clock, "change", "jump"));
  if (facts.reads_wall_clock) weights.try_emplace("clock", only_choice(clock, "clock", "wall"));
}

Result<Nemesis> drawn_faults(const RunConfig& config) {
  NemesisOptions options{.seed = config.seed};
  options.drawing = drawing_of(config);
  options.tastes = pinned_weights(config.faults);
  // An election begins within two timeouts, and a fault should outlast it.
  options.interval = std::max(options.interval, 3 * options.drawing.scale);
  if (config.mvcc) options.interval = config.mvcc->fault_interval;
  options.intervals.insert(config.faults.intervals.begin(), config.faults.intervals.end());
  if (config.faults.clock_skew) prefer_jumps(options.tastes["clock"], config.system.row->facts);
  if (config.faults.has("clock")) options.tastes["clock"].try_emplace("clock", clocks_of(config.system.row->facts));
  return make_nemesis(config.faults.packages, options, config.time_limit, clock_skew_of(config));
}

Result<Nemesis> scheduled_faults(const RunConfig& config, const std::shared_ptr<live::EventBoard>& events) {
  if (config.faults.has_episodes()) return Nemesis{.faults = {}, .heal = Invocation{"heal-all", {}, {}}};
  HasHappened happened;
  if (events) happened = [events](std::uint64_t decision) { return events->when(decision); };
  auto performed = replay_with_checks(*config.faults.schedule, std::move(happened), node_names(config.system));
  if (!performed) return performed.error();
  return Nemesis{.faults = std::move(performed).value(), .heal = Invocation{"heal-all", {}, {}}};
}

std::shared_ptr<live::EventBoard> board_of(const Schedule& schedule) {
  auto board = std::make_shared<live::EventBoard>(schedule);
  return board->watched().empty() ? nullptr : board;
}

Result<void> check_level(const RunConfig& config) {
  if (config.mvcc && config.check.is_online)
    return Error::bad_input("--online cannot be used with the workload mvcc",
                            "remove it: the check after the run needs no search");
  const std::string& level = config.check.consistency;
  if (level.empty()) return {};
  if (auto known = refuse_level(config.workload.model, level); !known) return known;
  if (config.check.is_online && level != consistency_levels[0] && find_level(level) != &levels().front())
    return Error::bad_input("--online checks only the strictest level", "remove --online or --consistency");
  return {};
}

// The same gaps, but counted from the cluster's recovery, as the workload mvcc has it.
void pace_by_recovery(Schedule& schedule) {
  Duration last_start{}, last_end{};
  for (Decision& decision : schedule.decisions) {
    const Duration at = std::get<Duration>(decision.when);
    if (at < last_end) {
      decision.when = EventTrigger{HealTrigger{.decision = decision.id - 1, .at_start = true}, at - last_start};
    } else if (decision.id > 1) {
      decision.when = EventTrigger{RecoveryTrigger{std::chrono::seconds(3)}, at - last_end};
    }
    last_start = at;
    last_end = std::max(last_end, at + decision.lasts.value_or(Duration()));
  }
}

Result<Workload> chosen_workload(const RunConfig& config, const WorkloadOptions& options) {
  if (config.proposed) return config.proposed->workload(options);
  if (config.make_workload) return config.make_workload(config.workload, options);
  return make_workload(config.workload.name, options);
}

}  // namespace

Result<Schedule> drawn_schedule(const RunConfig& config) {
  const auto nemesis = drawn_faults(config);
  if (!nemesis) return nemesis.error();
  Generator faults = nemesis.value().faults;
  Context context{.workers = WorkerSet::of(nemesis_worker), .free = WorkerSet::of(nemesis_worker)};
  Schedule schedule{.seed = config.seed};
  std::vector<Decision>& decisions = schedule.decisions;
  for (std::size_t ended = 0;
       context.now < Instant(config.time_limit) || decisions.size() < config.faults.packages.size();) {
    Step step = faults.op(context);
    faults = std::move(step.next).value_or(faults);
    if (!step.is_invoke()) {
      context.now = std::chrono::ceil<std::chrono::milliseconds>(step.until);
      continue;
    }
    const Duration at = context.now.time_since_epoch();
    if (step.event.f.starts_with("start-")) {
      auto fault = fault_from_value(step.event.value);
      if (!fault) return fault.error();
      decisions.push_back({.id = decisions.size() + 1, .when = at, .lasts = {}, .fault = std::move(fault).value()});
    } else {
      Decision& oldest = decisions[ended++];
      oldest.lasts = at - std::get<Duration>(oldest.when);
    }
    step.event.type = EventType::info;
    faults = faults.update(context, step.event);
  }
  if (config.mvcc) pace_by_recovery(schedule);
  return schedule;
}

Generator main_generator(const RunConfig& config, const RunPlan& plan) {
  const Generator &clients = plan.workload.clients, &faults = plan.faults.faults;
  if (!has_nemesis(config)) return on_clients(clients);
  // Such a schedule sees the clients' events, to know when the cluster serves.
  const bool sees_clients = config.faults.schedule && follows_history(*config.faults.schedule);
  if (config.mvcc)
    return sees_clients ? any({clients, faults}) : with_nemesis_in_view(clients, faults, !config.faults.schedule);
  const Generator load = config.faults.has("load") ? under_load_faults(on_clients(clients)) : on_clients(clients);
  return any({load, sees_clients ? faults : on_nemesis(faults)});
}

Result<Workload> plan_workload(const RunConfig& config, std::size_t nodes) {
  const bool is_keyed = config.workload.only_key.empty();
  // Each node keeps a worker that writes, because only the leader may serve.
  const std::size_t spare_workers = config.concurrency - std::min(config.concurrency, nodes);
  const WorkloadOptions options{.seed = config.seed,
                                .keys = is_keyed ? config.keys : 1,
                                .rate = config.rate,
                                .ops_per_key = is_keyed ? std::nullopt : std::optional<std::uint64_t>(0),
                                .readers = std::min(config.concurrency / 3, spare_workers),
                                .ttl = config.ttl,
                                .nodes = nodes,
                                .mvcc = config.mvcc,
                                .wide_reads = true,
                                .cold_keys = config.has_cold_keys,
                                .deletes = config.deletes_cold_keys};
  auto workload = chosen_workload(config, options);
  if (!workload) return workload.error();
  if (config.silence > Duration())
    workload.value().clients = in_bursts(Rng(config.seed).fork("bursts"), config.silence, workload.value().clients);
  return workload;
}

Result<RunPlan> plan_run(const RunConfig& config) {
  if (config.faults.has("load") && !takes_load_faults(config.workload))
    return Error::bad_input(fmt::format("the fault 'load' cannot be used with the workload {}", config.workload.name),
                            "remove the fault, or choose a built-in workload without leases and watches");
  if (auto checked = check_mechanisms(config); !checked) return checked.error();
  auto workload = plan_workload(config, config.system.endpoint_count());
  if (!workload) return workload.error();
  if (auto checked = check_level(config); !checked) return checked.error();
  if (auto possible = config.is_deterministic ? Result<void>() : refuse_impossible(config); !possible)
    return possible.error();
  const auto& schedule = config.faults.schedule;
  const auto events = schedule ? board_of(*schedule) : nullptr;
  auto faults = schedule ? scheduled_faults(config, events) : drawn_faults(config);
  if (!faults) return faults.error();
  return RunPlan{.workload = std::move(workload).value(), .faults = std::move(faults).value(), .events = events};
}

}  // namespace faultline::runner
