#include "probing.hpp"

#include <faultline/live/cluster_target.hpp>

#include <algorithm>

#include "checker/verdict_worth.hpp"
#include "record/run_properties.hpp"
#include "refusals.hpp"

namespace faultline::runner {
namespace {

bool is_stopping(const LiveRun& run) { return interrupts() > 0 || run.target.lost(); }

// Replicas that differ only in indeterminate updates leave the history undecided, and may still converge.
bool has_converged(const RunConfig& config, const History& history) {
  CheckOptions options{.consistency = config.check.consistency};
  options.explain = false;
  options.cancelled = [] { return interrupts() > 0; };
  const auto verdict = check(history, config.workload.model, options);
  return !verdict || searched(verdict.value()) == VerdictKind::valid;
}

// The probe has a world of its own, since its operations may be outstanding when it ends.
Result<Availability> probe_once(const LiveRun& run) {
  auto world = open_world(run, nullptr, run.recovery.nodes.size());
  if (!world) return world.error();
  const auto stop = [&run] { return is_stopping(run) ? Stop::abandon : Stop::no; };
  return probe_service(run.recovery, *world.value(),
                       {.concurrency = static_cast<Worker>(run.config.concurrency), .stop = stop});
}

// A cluster that has not recovered has its finding, and would only be waited for once more.
Result<void> check_final_state(LiveRun& run, const History& history) {
  const auto is_unrecovered = [](const SystemEvent& event) {
    using enum SystemEvent::Kind;
    return event.excuse.empty() &&
           (event.kind == stalled || event.kind == restart_failed || event.kind == inconclusive);
  };
  // It is empty for a target that does not compare its members.
  const auto replica_summary = [&run]() -> std::string { return run.target.describe()[live::replica_summary_key]; };
  const std::string summary_before = replica_summary();
  run.probes.can_compare_members = !summary_before.empty() && run.target.nodes().size() > 1;
  if (std::ranges::any_of(system_events(history), is_unrecovered)) return {};
  auto checked = run.target.check_final_state([&run] { return is_stopping(run); });
  run.probes.has_checked_final_state = checked.ok();
  run.probes.has_compared_members = replica_summary() != summary_before;
  return checked;
}

}  // namespace

Result<std::unique_ptr<live::LiveWorld>> open_world(const LiveRun& run, std::shared_ptr<live::EventBoard> events,
                                                    std::size_t workers) {
  const RunConfig& config = run.config;
  std::function<bool()> stops_preparing;
  if (config.system.is_described) stops_preparing = [&run] { return is_stopping(run); };
  return live::LiveWorld::open(run.target, {.concurrency = config.concurrency,
                                            .seed = config.seed,
                                            .operation_limit = config.operation_timeout * 3,
                                            .events = std::move(events),
                                            .nemesis_limit = std::chrono::seconds(1),
                                            .stops_preparing = std::move(stops_preparing),
                                            .burst_write = burst_writes_of(config.workload),
                                            .most_prepared = workers,
                                            .value_size = config.value_size});
}

Result<void> probe_before_faults(LiveRun& run) {
  const RunConfig& config = run.config;
  RecoveryPlan& recovery = run.recovery;
  recovery.workload = config.workload;
  recovery.nodes = run.target.nodes();
  recovery.limit = config.system.recovery_limit;
  recovery.is_durable = !config.system.description || config.system.description->is_durable;
  if (config.check.consistency == "eventual")
    recovery.has_converged = std::bind_front(has_converged, std::cref(config));
  const auto served = probe_once(run);
  if (!served) return served.error();
  recovery.before = run.probes.before_faults = served.value();
  recovery.watch = std::make_shared<service::ServiceWatch>(watch_options(config, recovery.nodes, recovery.before));
  // The probe has made the nodes write, so by now the supervisor knows how they do it.
  const auto seen = sees_all_writes(run.target, config.faults);
  run.is_given_up = !seen && run.on_unseen_writes && run.on_unseen_writes(seen.error().message);
  return run.is_given_up ? seen : Result<void>();
}

Result<void> examine_nodes(LiveRun& run, const History& history) {
  auto checked = check_final_state(run, history);
  run.target.observe_now();
  run.target.examine_stuck_nodes(system_events(history), [] { return interrupts() > 0; });
  return checked;
}

}  // namespace faultline::runner
