#include "playing.hpp"

#include <deque>

#include "adapters/features/suite/presets/episode_options.hpp"
#include "adapters/live/gate/gate.hpp"
#include "congestion.hpp"
#include "message_reading.hpp"
#include "nemesis/suite/player/player.hpp"
#include "workloads/addressed.hpp"
#include "workloads/padding.hpp"

namespace faultline::runner {
namespace {

constexpr std::size_t large_value_of_built_ins = 1 << 20;  // etcd refuses requests beyond 1.5 MiB.

class EpisodeDriver final : public Generator::Node, public World, public std::enable_shared_from_this<EpisodeDriver> {
 public:
  EpisodeDriver(const RunConfig& config, composed::PlayerOptions options, Generator workload, PlayedCluster cluster,
                service::ServiceWatch& watch, World& world)
      : world_(world),
        watch_(watch),
        cluster_(std::move(cluster)),
        can_pace_(takes_load_faults(config.workload)),
        player_(config.faults.schedule.value_or(Schedule()), std::move(options), watch),
        workload_(std::move(workload)) {}

  Step op(const Context& context) const override {
    constexpr Duration between_looks = std::chrono::milliseconds(8);
    if (take_messages(context.now) || context.now >= next_look_) {
      observe(context.now);
      next_look_ = context.now + between_looks;
      has_news_ = true;
    }
    if (due_.empty() && std::exchange(has_news_, false)) {
      std::ranges::move(player_.advance(context.now), std::back_inserter(due_));
      give_gate_orders();
    }
    if (due_.empty() && player_.is_done()) return Step::exhausted();
    Step step = due_.empty() ? ask_workload(context) : take_due();
    step.next = Generator(shared_from_this());
    return step;
  }

  std::optional<Generator> update(const Context& context, const Event& event) const override {
    const bool is_addressed = event.process >= first_addressed_process;
    if (event.type != EventType::invoke) {
      player_.complete(event);
      has_news_ = has_news_ || is_addressed || event.process == nemesis_process;
    }
    if (!is_addressed) workload_ = workload_.update(context, event);
    return std::nullopt;
  }

  [[nodiscard]] Instant now() const override { return world_.now(); }
  void dispatch(const Event& invocation) override { world_.dispatch(invocation); }
  std::optional<Event> next_completion(Instant until) override {
    std::optional<Event> completion = world_.next_completion(until);
    if (completion) completion = player_.as_recorded(std::move(*completion));
    return completion;
  }

 private:
  void observe(Instant now) const {
    std::vector<NodeView> views = cluster_.view(now);
    player_.observe(views);
    if (cluster_.gate == nullptr) return;
    if (cluster_.reader != nullptr) player_.see_situations(cluster_.reader->situation_tally());
    for (NodeView& view : views) {
      const auto age = cluster_.reader == nullptr ? std::nullopt : cluster_.reader->age_of_last_answer(view.name);
      if (age) view.sampled = world_.now() - *age;
      congestion_.see(view, now);
    }
    // Under a partition, a node may be slow because it waits for a peer under its lock.
    const bool stalls_without_fault = watch_.is_late() && watch_.duty().kind == service::Duty::Kind::recovery;
    if (stalls_without_fault && congestion_.has_congested_node()) cluster_.gate->note_overload();
  }

  // Returns whether a message or a status that was requested has come.
  bool take_messages(Instant now) const {
    if (cluster_.gate == nullptr || !cluster_.gate->take_news()) return false;
    for (const suite::GatedMessage& message : cluster_.gate->take_arrivals(now)) player_.see_message(message);
    for (const std::uint64_t id : cluster_.gate->take_undeliverable()) player_.see_undeliverable(id);
    return true;
  }

  void give_gate_orders() const {
    if (cluster_.gate == nullptr) return;
    const suite::GateOrders orders = player_.take_gate_orders();
    if (orders.free_links) cluster_.gate->set_free_links(*orders.free_links);
    if (orders.holds_new_connections) cluster_.gate->hold_new_connections();
    for (const std::uint64_t id : orders.reset_senders) cluster_.gate->reset_sender(id);
    for (const std::uint64_t id : orders.lose) cluster_.gate->decide(id, false);
    for (const std::uint64_t id : orders.pass) cluster_.gate->decide(id, true);
    for (const NodeName& node : orders.ask) cluster_.request_status(node);
  }

  Step take_due() const {
    Step step{.kind = Step::Kind::invoke, .event = std::move(due_.front()), .until = never, .next = {}};
    due_.pop_front();
    return step;
  }

  Step ask_workload(const Context& context) const {
    const auto interval = can_pace_ ? player_.workload_interval() : Duration();
    if (!interval || context.now < last_of_workload_ + *interval) return Step::pending(next_look_);
    Step step = workload_.op(context);
    workload_ = step.next.value_or(Generator());
    if (!step.is_invoke()) return Step::pending(std::min(step.until, next_look_));
    last_of_workload_ = context.now;
    return step;
  }

  World& world_;
  const service::ServiceWatch& watch_;
  const PlayedCluster cluster_;
  const bool can_pace_;
  mutable composed::Player player_;
  mutable Congestion congestion_;
  mutable Generator workload_;
  mutable std::deque<Event> due_;
  mutable Instant next_look_{}, last_of_workload_{};
  mutable bool has_news_ = false;
};

class EpisodePlaying final : public RunPart {
 public:
  explicit EpisodePlaying(LiveRun& run) : run_(run) {}

  Result<void> begin(RunLoop& loop) override {
    live::Target& target = run_.target;
    PlayedCluster cluster{.nodes = target.nodes(),
                          .spares = target.faults().spares(),
                          .view = std::bind_front(&live::Target::view_nodes, &target),
                          .gate = target.gate(),
                          .request_status = std::bind_front(&live::Target::request_status, &target),
                          .reader = reader_of(target)};
    played_ =
        play_episodes(run_.config, run_.plan.workload.clients, std::move(cluster), *run_.recovery.watch, *loop.world);
    loop.plan.main = played_.generator;
    loop.world = played_.world.get();
    return {};
  }

  // An online check decides that by itself, since the user may want the run to continue.
  Stop should_stop(Stop so_far, Instant /*now*/) override {
    return run_.has_finding && !run_.config.check.is_online ? Stop::settle : so_far;
  }

  std::vector<Event> finish(RunResult& /*result*/) override {
    played_ = {};
    return {};
  }

 private:
  LiveRun& run_;
  PlayedEpisodes played_;
};

}  // namespace

std::unique_ptr<RunPart> play_episodes(LiveRun& run) { return std::make_unique<EpisodePlaying>(run); }

Duration longest_failover(const SystemConfig& system) {
  return system.failover_limit.value_or(service::notable_outage) + std::chrono::seconds(8);
}

PlayedEpisodes play_episodes(const RunConfig& config, Generator workload, PlayedCluster cluster,
                             service::ServiceWatch& watch, World& world) {
  const auto& description = config.system.description;
  const Drawing drawing = drawing_of(config);
  composed::PlayerOptions options{
      .nodes = cluster.nodes,
      .spares = cluster.spares,
      .workload = config.workload,
      .deletes = config.deletes_cold_keys || (description && can_check_deletes(*description, config.check.consistency)),
      .recovery_limit = config.system.recovery_limit,
      .failover_limit = longest_failover(config.system),
      .actions = drawing.actions,
      .files = drawing.files,
      .preload_value_size = preload_value_size(config),
      .longest_election = config.system.failover_limit.value_or(config.system.recovery_limit),
      .first_election_limit = std::min<Duration>(config.system.recovery_limit, config.time_limit / 2)};
  options.takes_snapshots_often = is_tuned_for_suite(config.system) && !config.system.log_entries;
  const auto status = description ? description->node.status : std::nullopt;
  const bool is_built_in = config.system.is_built_in();
  options.compares_digests = is_built_in || (status && !status->digest.empty());
  options.compares_members = is_built_in || (status && !status->members.empty());
  options.changes_members_directly = is_built_in;
  options.versions = drawing.versions;
  options.clock_promise = clock_promise_of(config.system);
  if (takes_value_size(config.workload) && !has_maelstrom_nodes(config.system))
    options.large_value_size = description ? description->client.largest_value : large_value_of_built_ins;
  // Until then it answers "unhealthy cluster".
  if (is_built_in && config.system.row->facts.name == "etcd")
    options.calm_before_change = std::chrono::milliseconds(5500);
  options.are_clients_programs = description && !description->client.run.empty();
  options.do_clients_resend = description && description->client.resends;
  // The clients of mvcc follow the faults.
  if (!config.mvcc) workload = on_clients(std::move(workload));
  const auto driver = std::make_shared<EpisodeDriver>(config, std::move(options), std::move(workload),
                                                      std::move(cluster), watch, world);
  return {Generator(driver), driver};
}

}  // namespace faultline::runner
