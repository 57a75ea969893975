#include "run.hpp"

#include <fmt/format.h>

#include "loop.hpp"

namespace faultline {

namespace {

using detail::Loop;

// Heals, and makes sure that it worked: the completion of the last operation of `heal` must carry no error.
Result<void> heal(Loop& loop, Generator generator, World& world, const RunOptions& options) {
  const WorkerSet nemesis = WorkerSet::of(nemesis_worker);
  const Instant deadline = later(world.now(), options.heal_limit);
  bool healed = loop.drain(nemesis, options.heal_limit);
  if (healed) {
    loop.take_last_of_nemesis();  // a fault's own
    loop.generate(on_nemesis(std::move(generator)), deadline, Stop::abandon);
    healed = loop.drain(nemesis, deadline - world.now());
  }
  if (loop.finished()) return {};
  if (!healed) {
    return Error::environment(fmt::format("the faults could not be healed within {}", to_text(options.heal_limit)),
                              "look for nodes that did not restart; their logs are in the run directory");
  }
  if (const Event last = loop.take_last_of_nemesis(); !last.error().is_null()) {
    const Value& error = last.error();
    return Error::environment(
        "the faults could not be healed: " + (error.is_string() ? std::string(error.as_text()) : error.to_string()),
        "look for nodes that did not restart; their logs are in the run directory");
  }
  return {};
}

}  // namespace

std::string_view to_string(Phase phase) {
  switch (phase) {
    case Phase::main: return "run";
    case Phase::heal: return "heal";
    case Phase::drain: return "drain";
    case Phase::final_reads: return "final reads";
    case Phase::recovery: return "recovery";
    case Phase::done: return "done";
  }
  FL_ASSERT(false && "unknown phase");
}

RunResult run(Plan plan, World& world, const RunOptions& options) {
  if (options.concurrency < 1 || options.concurrency > max_workers) {
    RunResult refused;
    refused.failure = Error::bad_input(fmt::format("concurrency = {} is out of range", options.concurrency),
                                       fmt::format("choose 1 to {}", max_workers));
    return refused;
  }
  Loop loop(world, options, plan.recovery ? detail::watch_for(*plan.recovery) : nullptr);
  Instant healed = never;
  bool heal_failed = false;
  loop.enter(Phase::main);
  loop.generate(std::move(plan.main), later(world.now(), options.time_limit), Stop::settle, options.replace_after);
  if (plan.recovery) add_last_element(loop, plan.recovery->workload, options);
  const Instant main_ended = world.now();
  if (!loop.finished() && !plan.heal.empty()) {  // before draining: what is outstanding may then still succeed
    loop.enter(Phase::heal);
    if (auto done = heal(loop, std::move(plan.heal), world, options); !done) {
      loop.fail(done.error());
      heal_failed = true;
    }
    if (!loop.finished()) healed = world.now();
  }
  if (!loop.finished()) {
    loop.enter(Phase::drain);
    loop.drain(loop.all(), options.drain_limit);
  }
  plan.recovery ? end_with_recovery(loop, plan, main_ended, options) : read_finally(loop, plan, options);
  loop.enter(Phase::done);
  RunResult result = std::move(loop).result();
  result.main_ended = main_ended;
  result.healed = healed;
  result.heal_failed = heal_failed;
  return result;
}

}  // namespace faultline
