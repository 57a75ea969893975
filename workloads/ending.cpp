// The end of a run after healing: the recovery check and the final reads.
#include <algorithm>
#include <functional>

#include "history/notes/fault_record.hpp"
#include "history/notes/node_cause.hpp"
#include "loop.hpp"
#include "maelstrom/workloads.hpp"
#include "workloads/analyses.hpp"

namespace faultline {
namespace {

using detail::Loop;
using EventKind = SystemEvent::Kind;

// So that no value is written twice, the probes before the faults count from 0 and those after them from here.
constexpr std::int64_t first_value_after_faults = 1'000'000;
// A client program may have to start first.
constexpr Duration time_for_new_clients = std::chrono::seconds(10);

bool may_continue(const Loop& loop) { return !loop.finished() && loop.stopped() < Stop::finish; }

// With fewer workers than nodes, some nodes have no client.
std::vector<std::string> nodes_with_clients(const RecoveryPlan& recovery, const RunOptions& options) {
  return {recovery.nodes.begin(),
          recovery.nodes.begin() + std::min<std::ptrdiff_t>(std::ssize(recovery.nodes), options.concurrency)};
}

// The nodes that have to serve again, with an empty name for one that is excused from restarting. None if the cluster
// is already known not to have recovered, or if so many are excused that no majority is left.
std::vector<std::string> nodes_to_probe(const History& history, const RecoveryPlan& recovery,
                                        const RunOptions& options) {
  std::vector<std::string> nodes = nodes_with_clients(recovery, options);
  std::size_t excused = 0;
  for (const SystemEvent& event : system_events(history)) {
    if (event.kind != EventKind::restart_failed && event.kind != EventKind::stalled &&
        event.kind != EventKind::inconclusive)
      continue;
    if (event.excuse.empty()) return {};
    for (const std::string& node : event.nodes) std::ranges::replace(nodes, node, std::string());
    ++excused;
  }
  const bool has_majority = 2 * excused < recovery.nodes.size();
  const bool has_client = std::ranges::any_of(nodes, [](const std::string& node) { return !node.empty(); });
  return has_majority && has_client ? nodes : std::vector<std::string>();
}

// The cluster is blamed only if it does not serve new clients either. Returns nothing if it does.
std::optional<SystemEvent> failure_with_new_clients(Loop& loop, const std::vector<std::string>& nodes,
                                                    const RecoveryPlan& recovery, const RunOptions& options) {
  loop.drain(loop.all(), options.drain_limit);
  loop.retire_processes();
  const Availability wanted = loop.watch().availability();
  ServiceProbe probe(recovery.workload, nodes, 2 * first_value_after_faults);
  const service::StepWait step{"recovery", "answers to new clients", std::min(recovery.limit, time_for_new_clients)};
  if (loop.probe(probe, step, [&] { return probe.shows(wanted); }) == WaitResult::met || probe.shows(wanted))
    return std::nullopt;
  if (probe.awaits_a_client())
    return SystemEvent{.kind = EventKind::inconclusive,
                       .what = "The recovery was not checked, because a client program did not start in time."};
  SystemEvent stall = probe.stall(wanted);
  stall.waited = recovery.limit;
  return stall;
}

// Why the run's clients were not served after healing.
SystemEvent explain_failed_recovery(Loop& loop, const std::vector<std::string>& nodes, const RecoveryPlan& recovery,
                                    const RunOptions& options) {
  if (!loop.watch().has_stalled() && loop.watch().was_step_starved())
    return {.kind = EventKind::inconclusive,
            .what = "The cluster did not recover, but this machine was starved of CPU time."};
  const auto failure = failure_with_new_clients(loop, nodes, recovery, options);
  if (failure) return *failure;
  loop.watch().withdraw_stall();
  return {.kind = EventKind::inconclusive,
          .what = fmt::format(
              "The cluster did not serve the run's clients within {} after healing, and then served new ones; "
              "check that the client reconnects, or raise recovers-within.",
              to_text(recovery.limit))};
}

// Such a node has its finding, and waiting for it would only use up the limit.
bool has_dead_node(const History& history) {
  return std::ranges::any_of(system_events(history, EventKind::restart_failed), &SystemEvent::is_finding);
}

// A node whose files stay damaged may refuse to serve, as it may refuse to start.
bool is_refusal_of_damaged_nodes(const SystemEvent& stall, const History& history) {
  const std::vector<FaultRecord> faults = fault_records(history);
  const auto is_damaged = [&](const std::string& node) {
    return std::ranges::any_of(faults, [&](const FaultRecord& fault) {
      return fault.parameter("lasting") == Value(true) && !fault.start.done.get("files").get(node).is_null();
    });
  };
  return stall.kind == EventKind::stalled && !stall.whole_cluster && std::ranges::all_of(stall.nodes, is_damaged);
}

// The workers of the nodes that were probed; none unless the cluster has recovered. The workers in `have_read`
// have just completed a read, and need not repeat it.
WorkerSet check_recovery(Loop& loop, const RecoveryPlan& recovery, const RunOptions& options,
                         const WorkerSet& have_read = {}) {
  std::vector<std::string> nodes = nodes_to_probe(loop.history(), recovery, options);
  if (nodes.empty()) return {};
  loop.enter(Phase::recovery);
  ServiceProbe probe(recovery.workload, nodes, first_value_after_faults);
  const Instant began = loop.now();
  for (Worker worker = 0; worker < probe.workers(); ++worker) {
    if (have_read.contains(worker)) probe.completed(worker, {.type = EventType::ok}, began);
  }
  service::ServiceWatch& watch = loop.watch();
  const Availability wanted = watch.availability();
  const bool had_stalled = watch.has_stalled();
  const service::StepWait step{"recovery", "reads and writes after the final healing", recovery.limit,
                               recovery.waited ? recovery.waited() : Duration()};
  const auto have_all_departed = [&] { return std::ranges::count(nodes, "") == std::ssize(nodes); };
  const WaitResult result = loop.probe(probe, step, [&] {
    for (const std::string& name : recovery.departed ? recovery.departed() : std::vector<std::string>()) {
      const auto node = std::ranges::find(nodes, name);
      if (node == nodes.end()) continue;
      node->clear();
      probe.dismiss(static_cast<Worker>(node - nodes.begin()));
    }
    return probe.shows(wanted) || watch.has_stalled() || has_dead_node(loop.history()) || have_all_departed();
  });
  if (have_all_departed()) {
    loop.note({.kind = EventKind::inconclusive,
               .what = "All members that had clients were removed, so nothing was read at the end."});
    return {};
  }
  bool has_recovered = probe.shows(wanted);
  // A probe that never worked shows nothing.
  if (has_recovered && result == WaitResult::met && wanted.writes != Availability::Level::nowhere)
    watch.end_step(result);
  std::optional<SystemEvent> failure;
  if (!has_recovered && may_continue(loop) && !has_dead_node(loop.history())) {
    // A stall of the main phase is a finding of the watch, even if it has ended since.
    failure = had_stalled ? failure_with_new_clients(loop, nodes, recovery, options)
                          : explain_failed_recovery(loop, nodes, recovery, options);
    has_recovered = !failure;
  }
  if (const std::string& reason = watch.reason_for_distrust(); failure && !reason.empty())
    failure = {.kind = EventKind::inconclusive, .what = "Not every node served at the end, but " + reason + "."};
  if (failure) {
    failure->time = watch.stalled_since().value_or(began);
    if (is_refusal_of_damaged_nodes(*failure, loop.history())) {
      failure->excuse = "its files were corrupted";
      for (const std::string& node : failure->nodes) std::ranges::replace(nodes, node, std::string());
      has_recovered = true;
    }
    if (may_continue(loop)) loop.note(std::move(*failure));
  }
  loop.drain(loop.all(), options.drain_limit);
  WorkerSet readers;
  for (Worker worker = 0; has_recovered && worker < options.concurrency; ++worker) {
    if (!nodes[static_cast<std::size_t>(worker) % recovery.nodes.size()].empty()) readers.insert(worker);
  }
  return readers;
}

// One replica may have lost a key that the workload has long stopped using.
void read_through_every_node(Loop& loop, const RecoveryPlan& recovery, const WorkerSet& readers,
                             const RunOptions& options) {
  WorkerSet one_for_each_node;
  for (Worker worker = 0; worker < std::ssize(recovery.nodes); ++worker) {
    if (readers.contains(worker)) one_for_each_node.insert(worker);
  }
  UnreadKeys all = unread_keys(recovery.workload, loop.history(), static_cast<EventIndex>(loop.history().size()));
  loop.generate(on_workers(one_for_each_node, each_worker(operations(std::move(all.reads)))),
                later(loop.now(), options.final_limit), Stop::finish);
  loop.drain(loop.all(), options.drain_limit);
}

// Where every node serves, a key that one of them has failed to read is asked for until it is served or the limit is broken.
void repeat_failed_reads(Loop& loop, const RecoveryPlan& recovery, const WorkerSet& readers,
                         const RunOptions& options) {
  // More keys that hang would leave pauses between the requests for each.
  constexpr std::size_t keys_at_once = 2;
  const Instant deadline = later(loop.now(), 2 * (recovery.limit + service::time_for_proof));
  std::vector<Value> previous;
  while (may_continue(loop) && !loop.watch().has_stalled() && loop.now() < deadline) {
    std::vector<Generator> reads;
    std::vector<Value> asked;
    for (Worker worker = 0; worker < std::ssize(recovery.nodes); ++worker) {
      std::vector<Value> keys = loop.watch().keys_unread_at(recovery.nodes[static_cast<std::size_t>(worker)]);
      if (keys.empty() || !readers.contains(worker)) continue;
      keys.resize(std::min(keys.size(), keys_at_once));
      std::ranges::copy(keys, std::back_inserter(asked));
      reads.push_back(on_workers(WorkerSet::of(worker), operations(reads_of_keys(recovery.workload, keys))));
    }
    if (reads.empty()) return;
    if (std::exchange(previous, asked) == asked)
      loop.generate(sleep(std::chrono::milliseconds(100)), deadline, Stop::finish);
    loop.generate(any(std::move(reads)), deadline, Stop::finish);
    loop.drain(loop.all(), options.drain_limit);
  }
}

void await_convergence(Loop& loop, const RecoveryPlan& recovery, const WorkerSet& readers, const RunOptions& options) {
  const Instant deadline = later(loop.now(), recovery.limit);
  for (Duration rest = std::chrono::seconds(1); may_continue(loop) && loop.now() < deadline; rest += rest / 2) {
    if (recovery.has_converged(loop.history())) return;
    loop.generate(sleep(rest), deadline, Stop::finish);
    read_through_every_node(loop, recovery, readers, options);
  }
}

// Repeats the reads of keys that have no final read yet, as long as some succeed within the limit of the final reads.
void read_remaining_keys(Loop& loop, const RecoveryPlan& recovery, const WorkerSet& readers, EventIndex since,
                         const RunOptions& options) {
  constexpr Duration rest = std::chrono::milliseconds(100);
  UnreadKeys unread = unread_keys(recovery.workload, loop.history(), since);
  // A key that no node serves is a finding once it has outlasted the limit of the recovery.
  const Duration patience = std::max(options.final_limit, recovery.limit + recovery.limit / 5);
  Instant deadline = later(loop.now(), patience);
  while (unread.count > 0 && may_continue(loop) && !loop.watch().has_stalled() && loop.now() < deadline) {
    loop.generate(on_workers(readers, operations(std::move(unread.reads))), deadline, Stop::finish);
    loop.drain(loop.all(), options.drain_limit);
    const std::size_t before = unread.count;
    unread = unread_keys(recovery.workload, loop.history(), since);
    if (unread.count < before) {
      deadline = later(loop.now(), patience);
    } else {
      loop.generate(sleep(rest), deadline, Stop::finish);
    }
  }
  if (unread.count == 0 || loop.watch().has_stalled() || !may_continue(loop)) return;
  loop.note(
      {.kind = EventKind::inconclusive,
       .what = fmt::format("{} of {} written keys could not be read at the end, although the cluster serves; check "
                           "that the client reconnects.",
                           unread.count, unread.written)});
}

// An append that is missing may only be stale: its key is read through every node for a while before it counts as lost.
void look_for_lost_appends(Loop& loop, const RecoveryPlan& recovery, const WorkerSet& readers,
                           const RunOptions& options) {
  constexpr Duration rest = std::chrono::milliseconds(500);
  constexpr int most_rounds = 10;
  LostAppends lost = lost_writes(recovery.workload, loop.history());
  for (int round = 0; round < most_rounds && lost.count > 0 && may_continue(loop); ++round) {
    const Generator reads = on_workers(readers, each_worker(operations(reads_of_keys(recovery.workload, lost.keys))));
    loop.generate(sequence({sleep(rest), reads}), later(loop.now(), options.final_limit), Stop::finish);
    loop.drain(loop.all(), options.drain_limit);
    lost = lost_writes(recovery.workload, loop.history());
  }
  if (lost.count == 0 || !may_continue(loop)) return;
  if (!recovery.is_durable) lost.event.excuse = "the description says durable = false";
  loop.note(std::move(lost.event));
}

WorkerSet workers_with_final_read(const History& history, const RunOptions& options) {
  WorkerSet workers;
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    if (history.outcome(o) == Outcome::ok && history.operation_extra(o, "final?") == Value(true))
      workers.insert(worker_of(history.process(history.invoked(o)), static_cast<std::size_t>(options.concurrency)));
  }
  return workers;
}

// A replica whose final read has failed could hide a loss.
void repeat_failed_final_reads(Loop& loop, const Plan& plan, WorkerSet readers, const RunOptions& options) {
  const Instant deadline = later(loop.now(), options.final_limit);
  while (may_continue(loop) && !loop.watch().has_stalled()) {
    const WorkerSet done = workers_with_final_read(loop.history(), options);
    for (Worker worker = 0; worker < options.concurrency; ++worker) {
      if (done.contains(worker)) readers.erase(worker);
    }
    if (readers.empty()) return;
    if (loop.now() >= deadline)
      return loop.note({.kind = EventKind::inconclusive, .what = "Not every client got an answer to its final read."});
    const Generator reads = on_workers(readers, plan.final(loop.history()));
    loop.generate(sequence({sleep(std::chrono::milliseconds(100)), reads}), deadline, Stop::finish);
    loop.drain(loop.all(), options.drain_limit);
  }
}

// An audit of the main phase has waited for this node as long as the recovery check would.
bool is_lag_before(Instant main_ended, const SystemEvent& event) {
  return event.is_finding() && is_lag(event) && event.time < main_ended;
}

// The workers whose nodes are not known to be stuck. At the others, each key would wait for a timeout.
WorkerSet workers_that_may_read(const Loop& loop, const RecoveryPlan& recovery, Instant main_ended,
                                const RunOptions& options) {
  WorkerSet workers = loop.all();
  for (const SystemEvent& event : system_events(loop.history())) {
    const bool refuses_reads = event.is_finding() && event.lacks_reads;
    if (!refuses_reads && !is_lag_before(main_ended, event)) continue;
    for (Worker worker = 0; worker < options.concurrency; ++worker) {
      const std::string& node = recovery.nodes[static_cast<std::size_t>(worker) % recovery.nodes.size()];
      if (std::ranges::count(event.nodes, node) > 0) workers.erase(worker);
    }
  }
  return workers;
}

void read_finally_through(const WorkerSet& workers, Loop& loop, const Plan& plan, const RunOptions& options) {
  if (!may_continue(loop) || !plan.final) return;
  loop.enter(Phase::final_reads);
  const Generator reads = plan.final(loop.history());
  loop.generate(on_clients(workers == loop.all() ? reads : on_workers(workers, reads)),
                later(loop.now(), options.final_limit), Stop::finish);
  loop.drain(loop.all(), options.drain_limit);
}

// No client sends anything between healing and the final reads, since any request could make the replicas exchange
// what they would otherwise have lost. So the recovery check comes last.
void end_as_maelstrom_does(Loop& loop, const Plan& plan, const RunOptions& options) {
  const RecoveryPlan& recovery = *plan.recovery;
  const bool converges = only_converges(recovery.workload);
  const Duration quiet = converges ? recovery.limit : std::min<Duration>(recovery.limit, std::chrono::seconds(10));
  loop.generate(sleep(quiet), never, Stop::finish);
  detail::read_finally(loop, plan, options);
  if (!may_continue(loop)) return;
  const WorkerSet readers = check_recovery(loop, recovery, options, workers_with_final_read(loop.history(), options));
  if (converges) repeat_failed_final_reads(loop, plan, readers, options);
}

}  // namespace

void detail::add_last_element(Loop& loop, const WorkloadInfo& workload, const RunOptions& options) {
  if (!only_converges(workload) || workload.objects != Objects::sets || !may_continue(loop)) return;
  std::int64_t unused = 0;
  for (OperationIndex o = 0; o < loop.history().operation_count(); ++o) {
    const Value& element = loop.history().value(loop.history().invoked(o));
    if (element.is_integer()) unused = std::max(unused, element.as_integer() + 1);
  }
  loop.generate(on_clients(Invocation{"add", unused, workload.only_key}), later(loop.now(), options.operation_timeout),
                Stop::settle);
}

std::shared_ptr<service::ServiceWatch> detail::watch_for(const RecoveryPlan& recovery) {
  if (recovery.watch) return recovery.watch;
  return std::make_shared<service::ServiceWatch>(
      service::WatchOptions{.nodes = recovery.nodes, .before = recovery.before, .blindness = "the run has no watch"});
}

void detail::read_finally(Loop& loop, const Plan& plan, const RunOptions& options) {
  read_finally_through(loop.all(), loop, plan, options);
}

void detail::end_with_recovery(Loop& loop, const Plan& plan, Instant main_ended, const RunOptions& options) {
  if (!may_continue(loop)) return;
  const WorkloadInfo& workload = plan.recovery->workload;
  if (plan.final && (only_converges(workload) || workload.name == "kafka"))
    return end_as_maelstrom_does(loop, plan, options);
  // Waiting costs nothing in the simulator, whose runs have no watch.
  const bool is_live = plan.recovery->watch != nullptr;
  const bool has_lagged =
      is_live && std::ranges::any_of(system_events(loop.history()), std::bind_front(is_lag_before, main_ended));
  const WorkerSet readers = has_lagged ? WorkerSet() : check_recovery(loop, *plan.recovery, options);
  const auto since = static_cast<EventIndex>(loop.history().size());
  const bool may_be_stuck = is_live && readers.empty();
  read_finally_through(may_be_stuck ? workers_that_may_read(loop, *plan.recovery, main_ended, options) : loop.all(),
                       loop, plan, options);
  if (!plan.final || readers.empty()) return;
  if (plan.recovery->nodes.size() > 1) read_through_every_node(loop, *plan.recovery, readers, options);
  repeat_failed_reads(loop, *plan.recovery, readers, options);
  read_remaining_keys(loop, *plan.recovery, readers, since, options);
  if (plan.recovery->has_converged) await_convergence(loop, *plan.recovery, readers, options);
  look_for_lost_appends(loop, *plan.recovery, readers, options);
}

Availability probe_service(const RecoveryPlan& recovery, World& world, const RunOptions& options) {
  if (only_converges(recovery.workload)) return {Availability::Level::everywhere, Availability::Level::somewhere};
  if (!recovery.workload.only_key.empty()) return {Availability::Level::nowhere, Availability::Level::somewhere};
  // Nodes that have not served this long after the first are taken for followers that refuse clients.
  constexpr Duration wait_for_the_others = std::chrono::seconds(2);
  Loop loop(world, options, detail::watch_for(recovery));
  ServiceProbe probe(recovery.workload, nodes_with_clients(recovery, options), 0);
  // The history has not begun, so it could not have the writes. Then some node is taken to serve them.
  if (probe.is_recorded()) probe.skip_writes();
  const auto seen = [&]() -> Availability {
    const Availability::Level reads = probe.seen().reads;
    return probe.is_recorded() ? Availability{reads, std::min(reads, Availability::Level::somewhere)} : probe.seen();
  };
  const service::StepWait step{"recovery", "the first answers", std::min(recovery.limit, time_for_new_clients)};
  Instant enough = never;
  // Nothing is owed yet, and what the probe has seen is the answer.
  std::ignore = loop.probe(probe, step, [&] {
    if (enough == never && seen() != Availability()) enough = loop.now() + wait_for_the_others;
    return probe.shows(probe.most()) || loop.now() >= enough;
  });
  return seen();
}

}  // namespace faultline
