#include "live_run.hpp"

#include <faultline/formats.hpp>

#include "adapters/platform/system.hpp"
#include "adapters/run/record/journal.hpp"
#include "parts/parts.hpp"
#include "probing.hpp"
#include "record/node_logs.hpp"
#include "record/run_properties.hpp"
#include "refusals.hpp"
#include "targets.hpp"

namespace faultline::runner {
namespace {

// Starts the nodes, and refuses the faults that they cannot take.
Result<void> set_up(LiveRun& run, const RunParts& parts) {
  const RunConfig& config = run.config;
  run.target.supervise(config.system.recovery_limit);
  if (auto ready = set_up_unless_interrupted(run.target, config.system); !ready) return ready;
  if (auto possible = refuse_unavailable(run.target, config, run.console); !possible) return possible;
  for (const auto& [name, text] : run.target.describe()) {
    if (name.starts_with("note on ")) run.console.note(text);
    if (name == "server settings") run.console.note(name + ": " + text);
  }
  for (const auto& part : parts) {
    if (auto prepared = part->prepare(); !prepared) return prepared;
  }
  return {};
}

// The workload beside the nemesis; then the faults are healed, the cluster must serve again, and each key is read.
Plan plan_of(const LiveRun& run) {
  return {.main = main_generator(run.config, run.plan),
          .heal = has_nemesis(run.config) ? run.plan.faults.heal : Generator(),
          .final = final_reads_for(run.plan.workload, run.config.check.consistency),
          .recovery = run.recovery};
}

RunOptions options_of(const RunConfig& config) {
  RunOptions options{.concurrency = static_cast<Worker>(config.concurrency),
                     .seed = config.seed,
                     .time_limit = config.time_limit,
                     .operation_timeout = config.operation_timeout};
  options.replace_after = config.replace_after;
  options.overlaps_faults = config.faults.schedule.has_value();
  options.holds_faults = may_hold_faults(config.faults);
  options.renews_clients = config.system.description && !config.system.description->client.run.empty();
  options.drain_limit = options.operation_timeout * 3 + std::chrono::seconds(1);
  // The target bounds its own wait for the nodes, and reports those that do not come back.
  options.heal_limit = std::chrono::minutes(2) + 4 * config.system.recovery_limit;
  return options;
}

// Each event goes to the parts and into the journal. The parts add their notes, and may end the run early.
void connect(RunLoop& loop, LiveRun& run, const RunParts& parts, Journal& journal) {
  const World& clock = loop.live;
  loop.options.on_phase = [&](Phase phase) {
    // Nobody performs scheduled faults any more, so nothing need wait for their triggers.
    if (phase != Phase::main && run.plan.events) run.plan.events->close();
    if (phase == Phase::recovery) run.probes.has_probed_recovery = true;
    for (const auto& part : parts) part->enter(phase);
  };
  loop.options.on_event = [&](const Event& event) {
    const Instant now = clock.now();
    for (const auto& part : parts) part->see(event, now);
    const auto appended = journal.append(event, now);
    // A note may be a finding, or the fault that excuses one. Neither may be lost if the run is killed.
    if (appended && event.process < 0) (void)journal.flush(now).ok();
    return appended;
  };
  loop.options.notes = [&] {
    std::vector<Event> notes;
    const Instant now = clock.now();
    for (const auto& part : parts) std::ranges::move(part->take_notes(now), std::back_inserter(notes));
    return notes;
  };
  // This is polled even while nothing completes, so what was recorded reaches the disk within a second.
  loop.options.stop = [&, interrupted = std::optional<Instant>()]() mutable {
    const Instant now = clock.now();
    if (!journal.flush_if_due(now)) return Stop::finish;  // The last flush names the failure.
    // After an interrupt the run heals and waits for its operations, but not for long. The teardown heals the rest.
    if (interrupts() > 0 && !interrupted) interrupted = now;
    if (interrupted)
      return interrupts() == 1 && now - *interrupted < std::chrono::seconds(2) ? Stop::finish : Stop::abandon;
    if (!run.lost) run.lost = run.target.lost();
    if (run.lost) return Stop::abandon;
    Stop stop = Stop::no;
    for (const auto& part : parts) stop = part->should_stop(stop, now);
    return stop;
  };
}

// Examines the nodes, and records what the parts have still to say. The first failure is kept.
void conclude(RunResult& result, LiveRun& run, const RunParts& parts, const World& clock, Journal& journal) {
  const auto keep_failure = [&result](const Result<void>& step) {
    if (!step && !result.failure) result.failure = step.error();
  };
  const auto record = [&](std::vector<Event> notes, Instant now) {
    for (Event& note : notes) {
      note.time = now;
      const auto appended = result.history.append(note);
      keep_failure(appended ? journal.append(note, now) : appended.error());
    }
  };
  for (const auto& part : parts) {
    std::vector<Event> notes = part->finish(result);
    record(std::move(notes), clock.now());
  }
  run.is_examined = !result.failure && !run.lost && interrupts() == 0;
  if (run.is_examined) keep_failure(examine_nodes(run, result.history));
  run.probes.was_interrupted = interrupts() > 0;
  for (const auto& part : parts) {
    const Instant now = clock.now();
    record(part->conclude(result, now), now);
  }
  keep_failure(journal.flush(clock.now()));
  if (!run.lost) run.lost = run.target.lost();
  if (run.lost) result.failure = run.lost;
}

// Once its data has been deleted, the system seems to have lost it. So the history ends where the data was last seen.
Result<void> end_history_at_deletion(RunResult& result, LiveRun& run, const World& clock) {
  const Instant now = clock.now();
  const auto since = run.target.time_since_deletion();
  if (!since) return {};
  result.failure = run.target.lost();
  run.online.reset();
  History kept;
  std::string lines;
  for (EventIndex index = 0; index < result.history.size() && result.history.time(index) < now - *since; ++index) {
    const Event event = result.history.event(index);
    lines += native_line(index, event);
    if (auto appended = kept.append(event); !appended) return appended.error();
  }
  result.history = std::move(kept);
  return write_file(run.directory.file("history.jsonl"), lines);
}

}  // namespace

Result<RunResult> run_live(LiveRun& run) {
  run.console.phase("setup");
  const RunParts parts = parts_of(run);
  if (auto ready = set_up(run, parts); !ready) return ready.error();
  if (auto probed = probe_before_faults(run); !probed) return probed.error();

  // The run's clock starts with its world.
  auto world = open_world(run, run.plan.events, run.config.concurrency);
  if (!world) return world.error();
  live::LiveWorld& live = *world.value();
  if (auto noted = write_run_clock(run.directory.path(), run_clock(live.now())); !noted) return noted.error();
  auto journal = Journal::open(run.directory.file("history.jsonl").string());
  if (!journal) return journal.error();
  if (run.plan.events) {
    if (auto watched = run.target.events()->watch(run.plan.events); !watched) return watched.error();
  }
  run.target.take_file_calls();  // Those of the setup do not count.

  RunLoop loop{.live = live, .world = &live, .plan = plan_of(run), .options = options_of(run.config)};
  connect(loop, run, parts, journal.value());
  for (const auto& part : parts) {
    if (auto begun = part->begin(loop); !begun) return begun.error();
  }
  RunResult result = faultline::run(std::move(loop.plan), *loop.world, loop.options);
  conclude(result, run, parts, live, journal.value());
  if (auto ended = end_history_at_deletion(result, run, live); !ended) return ended.error();
  return result;
}

}  // namespace faultline::runner
