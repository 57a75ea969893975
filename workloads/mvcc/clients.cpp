// Assigns requests, watches and maintenance to workers, and paces them.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cmath>

#include "mvcc.hpp"
#include "watchers.hpp"

namespace faultline {
namespace mvcc_workload {
namespace {

Duration some_time(Duration mean, Rng& rng) {
  return Duration(static_cast<Duration::rep>(2 * rng.unit() * static_cast<double>(mean.count())));
}

// The first workers watch, the others read and write. Worker w talks to node w % nodes, so each node has a witness.
struct MvccClients final : Generator::Node {
  // A request that recurs, one at a time.
  struct Maintenance {
    Instant due{};
    bool is_outstanding = false;
  };

  MvccClients(Rng r, const WorkloadOptions& options, const MvccSettings& sampled)
      : settings(std::make_shared<const MvccSettings>(sampled)),
        rng(std::move(r)),
        nodes(options.nodes),
        interval(std::llround(1e9 / options.rate)),
        view(options.keys, sampled) {}

  Step op(const Context& context) const override {
    WorkerSet ready = context.ready();
    ready.erase(nemesis_worker);
    if (ready.empty()) return Step::pending(never);
    if (!has_begun) return take(context, ready, [&](MvccClients& next) { return next.begin(context); });
    Instant soonest = never;
    const auto is_due = [&](Instant due) {
      soonest = std::min(soonest, due);
      return due <= context.now;
    };
    for (std::size_t w = 0; w < watchers.size(); ++w) {
      const auto worker = static_cast<Worker>(w);
      const bool is_free = ready.contains(worker);
      ready.erase(worker);
      if (!is_free || !is_due(watchers[w]->due())) continue;
      return take(context, WorkerSet::of(worker), [&](MvccClients& next) {
        return next.change(w).next(*settings, view, next.names, context.now, next.rng);
      });
    }
    if (ready.empty()) return Step::pending(soonest);
    const auto is_wanted = [&](Duration every, const Maintenance& request) {
      return every > Duration() && !request.is_outstanding && is_due(request.due);
    };
    if (compactable() > view.compacted && is_wanted(settings->compaction, compaction))
      return take(context, ready, [](MvccClients& next) { return next.compact(); });
    if (is_wanted(settings->defragmentation, defragmentation))
      return take(context, ready, [](MvccClients&) { return Invocation{"defragment", {}, {}}; });
    if (is_silent(context.now, soonest) || !is_due(next_request)) return Step::pending(soonest);
    return take(context, ready, [&](MvccClients& next) {
      next.next_request = std::max(next_request, context.now - interval) + some_time(interval, next.rng);
      return sample_request(*settings, next.view, context.now, next.rng);
    });
  }

  std::optional<Generator> update(const Context& context, const Event& event) const override {
    MvccClients next = *this;
    next.view.observe(event, context.now);
    const bool begins = event.type == EventType::invoke;
    if (const auto w = static_cast<std::size_t>(context.worker_of(event.process));
        w < watchers.size() && event.f != "begin")
      next.change(w).observe(event, context.now);
    if (event.f == "compact") next.compaction = {context.now + some_time(settings->compaction, next.rng), begins};
    if (event.f == "defragment")
      next.defragmentation = {context.now + some_time(settings->defragmentation, next.rng), begins};
    if (event.f == "start-action") next.is_in_action = begins;
    if (begins && (event.f == "compact" || event.f == "defragment" || event.f == "start-action"))
      next.lull_ends = context.now + std::chrono::seconds(1);
    return make_generator<MvccClients>(std::move(next));
  }

 private:
  template <class Decide>
  Step take(const Context& context, const WorkerSet& workers, const Decide& decide) const {
    MvccClients next = *this;
    Invocation invocation = decide(next);
    return Step::invoke(context.only(workers), std::move(invocation), make_generator<MvccClients>(std::move(next)));
  }

  // Successors share the watchers that they do not change.
  Watcher& change(std::size_t w) {
    const auto copy = std::make_shared<Watcher>(*watchers[w]);
    watchers[w] = copy;
    return *copy;
  }

  Invocation begin(const Context& context) {
    has_begun = true;
    const std::size_t workers = context.processes.size();
    const std::size_t witnesses = std::min(nodes, (workers + 1) / 3), explorers = (workers + 1) / 4;
    for (std::size_t w = 0; w < witnesses + explorers; ++w)
      watchers.push_back(std::make_shared<const Watcher>(w < witnesses));
    return {"begin",
            Value::map({{"others_write", settings->others_write},
                        {"others_compact", settings->others_compact},
                        {"settings", fmt::format("{}", fmt::join(pins_of(*settings), ","))}}),
            {}};
  }

  [[nodiscard]] std::int64_t compactable() const { return settings->compact_at_deletes ? view.newest : view.last_put; }

  Invocation compact() {
    const bool takes_newest = settings->compact_newest || !settings->compact_at_deletes;
    const std::int64_t revision = takes_newest ? compactable() : std::max(view.recent(rng), view.compacted + 1);
    return {"compact", Value::map({{"revision", revision}, {"physical", settings->physical}}), {}};
  }

  // A request to a member that is cut off must not silence the others for long.
  bool is_silent(Instant now, Instant& soonest) const {
    const bool is_in_flight = is_in_action || compaction.is_outstanding || defragmentation.is_outstanding;
    if (!settings->lull || !is_in_flight || now >= lull_ends) return false;
    soonest = std::min(soonest, lull_ends);
    return true;
  }

  std::shared_ptr<const MvccSettings> settings;
  Rng rng;
  std::size_t nodes;
  Duration interval;
  StoreView view;
  std::vector<std::shared_ptr<const Watcher>> watchers;  // by worker
  std::int64_t names = 0;
  Maintenance compaction, defragmentation;
  Instant next_request{}, lull_ends{};
  bool has_begun = false, is_in_action = false;
};

struct RecoveryGate final : Generator::Node {
  RecoveryGate(Generator f, Instant until) : faults(std::move(f)), closed_until(until) {}

  Step op(const Context& context) const override {
    Step step = faults.op(context);
    if (step.is_exhausted()) return step;
    if (step.is_invoke() && step.event.f.starts_with("start-") && context.now < closed_until)
      return Step::pending(closed_until);
    step.next = make_generator<RecoveryGate>(std::move(*step.next), closed_until);
    return step;
  }

  std::optional<Generator> update(const Context& context, const Event& event) const override {
    if (event.process == nemesis_process) {
      const bool has_healed = event.type != EventType::invoke && event.f.starts_with("stop-");
      return make_generator<RecoveryGate>(faults.update(context, event),
                                          has_healed ? context.now + std::chrono::seconds(3) : closed_until);
    }
    const bool has_written = event.type == EventType::ok && (event.f == "put" || event.f == "transaction");
    if (!has_written || context.now >= closed_until) return std::nullopt;
    return make_generator<RecoveryGate>(faults, Instant());
  }

  Generator faults;
  Instant closed_until;
};

}  // namespace

Generator clients(Rng rng, const WorkloadOptions& options, const MvccSettings& settings) {
  return make_generator<MvccClients>(std::move(rng), options, settings);
}

}  // namespace mvcc_workload

Generator with_nemesis_in_view(Generator clients, Generator nemesis, bool waits_for_recovery) {
  const Generator faults = on_nemesis(std::move(nemesis));
  return any({std::move(clients),
              waits_for_recovery ? make_generator<mvcc_workload::RecoveryGate>(faults, Instant()) : faults});
}

}  // namespace faultline
