#include <faultline/live/local_cluster.hpp>

#include "faults/actions.hpp"
#include "faults/clock.hpp"
#include "faults/daemons.hpp"
#include "faults/disk_calls.hpp"
#include "faults/gate.hpp"
#include "faults/load.hpp"
#include "faults/members.hpp"
#include "faults/network.hpp"
#include "faults/procedures.hpp"
#include "faults/restarts.hpp"
#include "faults/rot.hpp"
#include "history/notes/node_cause.hpp"
#include "supervision/supervisor.hpp"

namespace faultline::live {

namespace {

// The error: this cluster cannot take the fault.
Result<std::unique_ptr<FaultHandler>> handler_of(Cluster& cluster, const Fault& fault) {
  const auto asked = action::read(fault, cluster.all_names());
  if (!asked) return asked.error();
  const auto make = [&]<class Action>(const Action& one) -> std::unique_ptr<FaultHandler> {
    return std::make_unique<Handler<Action>>(cluster, fault, one);
  };
  auto handler = procedure_handler(cluster, fault);
  if (!handler) handler = std::visit(make, asked.value());
  if (auto possible = handler->check(); !possible) return possible.error();
  return handler;
}

Error not_set_up() { return Error::environment("the cluster is not set up"); }

// While it exists, the cluster's waits release the lock. A procedure first waits for the one before it.
// REQUIRES: the lock is held.
class Overlappable {
 public:
  Overlappable(Cluster& cluster, bool is_procedure) : cluster_(cluster), is_procedure_(is_procedure) {
    cluster_.await_exclusive_step();
    cluster_.may_unlock = true;
    while (is_procedure_ && cluster_.is_in_procedure) cluster_.sleep_unlocked(std::chrono::milliseconds(5));
    if (is_procedure_) cluster_.is_in_procedure = true;
  }
  ~Overlappable() {
    cluster_.may_unlock = false;
    if (is_procedure_) cluster_.is_in_procedure = false;
  }
  Overlappable(const Overlappable&) = delete;
  Overlappable& operator=(const Overlappable&) = delete;

 private:
  Cluster& cluster_;
  const bool is_procedure_;
};

// Takes the lock once no fault is in the middle of a step.
std::unique_lock<std::mutex> lock_without_faults(Cluster& cluster) {
  std::unique_lock lock(cluster.mutex);
  cluster.wait_ended.wait(lock, [&] { return cluster.waiting_faults == 0; });
  return lock;
}

}  // namespace

bool is_traffic_fault(std::string_view kind) { return kind == "packet" || kind == "clog" || kind == "swizzle_clog"; }

LocalCluster::LocalCluster(LocalClusterOptions options) : cluster_(std::make_unique<Cluster>(std::move(options))) {}
LocalCluster::~LocalCluster() { (void)tear_down().ok(); }

// Without the lock, which a fault may hold for long: none of this changes between set_up() and tear_down().
void LocalCluster::stop_waiting() {
  cluster_->stopping = true;
  cluster_->machines->stop_waiting();
}
std::vector<NodeName> LocalCluster::nodes() const { return cluster_->options.nodes; }
std::vector<NodeName> LocalCluster::spares() const { return cluster_->options.spares; }
std::span<const NodePlace> LocalCluster::places() const { return cluster_->places; }
const NodePlace& LocalCluster::place(const NodeName& node) const { return cluster_->places[cluster_->index_of(node)]; }
NodeAddresses LocalCluster::addresses(const NodeName& node) const { return cluster_->network->addresses(node); }
bool LocalCluster::is_stopping() const { return cluster_->stopping; }
std::vector<NodeName> LocalCluster::known_leaders() const {
  return cluster_->supervisor ? cluster_->supervisor->known_leaders() : std::vector<NodeName>();
}
std::optional<Error> LocalCluster::lost() const {
  if (auto machine = cluster_->machines->lost()) return machine;
  if (auto network = cluster_->network ? cluster_->network->lost() : std::nullopt) return network;
  if (const Gate* gate = cluster_->network ? cluster_->network->gate() : nullptr;
      gate != nullptr && gate->was_overloaded())
    return Error::environment("the machine could not keep up with the messages between the nodes",
                              "try --parallel 1, or the optimised build (./faultline --optimised)");
  return cluster_->supervisor ? cluster_->supervisor->harness_error() : std::nullopt;
}
std::optional<Error> LocalCluster::denial_of_clocks() const {
  const std::scoped_lock lock(cluster_->mutex);
  return cluster_->has_changed_a_clock ? std::nullopt : cluster_->denial_of_clocks;
}
Result<void> LocalCluster::can_watch(const EventTrigger& trigger) const { return cluster_->can_watch(trigger); }

ClientRoute LocalCluster::client_route(const NodeName& node, std::size_t worker) const {
  FL_ASSERT(cluster_->network != nullptr);
  return cluster_->network->client_route(node, worker);
}

Result<void> LocalCluster::supports(const Fault& fault) const {
  const auto handler = handler_of(*cluster_, fault);
  return handler ? Result<void>() : handler.error();
}

void LocalCluster::supervise(Duration recovery_limit) {
  cluster_->supervisor = std::make_unique<Supervisor>(*cluster_, recovery_limit);
}

void LocalCluster::observe_now() {
  const std::lock_guard lock(cluster_->mutex);
  for (std::size_t node = 0; cluster_->supervisor && node < cluster_->nodes.size(); ++node)
    cluster_->supervisor->observe(node, /*is_last_look=*/true);
  if (cluster_->supervisor) cluster_->supervisor->fetch_assertions();
}

Result<void> LocalCluster::check_final_state(const std::function<bool()>& is_stopping) {
  const auto lock = lock_without_faults(*cluster_);
  const ExclusiveStep step(*cluster_);
  return cluster_->supervisor ? cluster_->supervisor->check_final_state(is_stopping) : Result<void>();
}

void LocalCluster::examine_stuck_nodes(const std::vector<SystemEvent>& events,
                                       const std::function<bool()>& is_stopping) {
  const auto lock = lock_without_faults(*cluster_);
  const ExclusiveStep step(*cluster_);
  if (cluster_->supervisor) cluster_->supervisor->examine_stuck_nodes(events, is_stopping);
}

namespace {

// A node is not blamed for a wait that a clock fault may have made hang.
void doubt_if_stuck(SystemEvent& event) {
  using Kind = SystemEvent::Kind;
  if (!event.is_finding() || !(event.hangs || event.kind == Kind::stalled || is_lag(event))) return;
  event = {.kind = Kind::inconclusive,
           .nodes = event.nodes,
           .time = event.time,
           .what = "A node made no progress, but a clock fault may have made a timed wait hang."};
}

}  // namespace

std::vector<SystemEvent> LocalCluster::take_events(Instant now) {
  if (!cluster_->supervisor) return {};
  std::vector<SystemEvent> events = cluster_->supervisor->take();
  for (SystemEvent& event : events) event.time = std::max(Instant(), now - (steady_now() - event.time));
  if (cluster_->has_unadjusted_waits) std::ranges::for_each(events, doubt_if_stuck);
  return events;
}

Gate* LocalCluster::gate() { return cluster_->network->gate(); }

void LocalCluster::request_status(const NodeName& node) {
  if (gate() == nullptr) return;
  const StatusProbe& probe = cluster_->options.status;
  if (!cluster_->supervisor || (!probe.ask && !probe.in_log)) return gate()->announce();
  cluster_->supervisor->request_status(cluster_->index_of(node));
}

std::vector<NodeView> LocalCluster::view_nodes(Instant now) const {
  const Instant steady = steady_now();
  std::vector<NodeView> views = cluster_->supervisor ? cluster_->supervisor->views() : std::vector<NodeView>();
  for (std::size_t node = 0; node < views.size(); ++node) {
    views[node].sampled = now - (steady - views[node].sampled);
    if (const auto& disk = cluster_->nodes[node].disk) views[node].disk = disk->activity();
    // This goes past the supervisor, which would compare the replicas by it.
    if (const auto& reader = cluster_->options.needs.reader) reader->complete(views[node], now);
  }
  return views;
}

FileCalls LocalCluster::take_file_calls() {
  const std::lock_guard lock(cluster_->mutex);
  FileCalls all;
  for (const ClusterNode& node : cluster_->nodes) {
    for (const auto& [kind, count] : node.disk ? node.disk->take_calls() : FileCalls()) all[kind] += count;
  }
  return all;
}

Result<void> LocalCluster::set_up() {
  const std::lock_guard lock(cluster_->mutex);
  const ExclusiveStep step(*cluster_);
  return cluster_->set_up();
}

Result<void> LocalCluster::finish_forming() {
  const auto lock = lock_without_faults(*cluster_);
  const ExclusiveStep step(*cluster_);
  auto started = cluster_->repeat_failed_starts();
  cluster_->is_forming = false;
  return started;
}

Result<void> LocalCluster::tear_down() {
  stop_waiting();
  const auto lock = lock_without_faults(*cluster_);
  return cluster_->tear_down();
}

std::vector<NodeName> LocalCluster::take_stubborn() {
  const std::lock_guard lock(cluster_->mutex);
  return std::exchange(cluster_->stubborn, {});
}

Result<void> LocalCluster::enter_client_network() const {
  const std::lock_guard lock(cluster_->mutex);
  return cluster_->network ? cluster_->network->enter() : not_set_up();
}

std::string LocalCluster::network_description() const {
  const std::lock_guard lock(cluster_->mutex);
  return cluster_->network ? cluster_->network->describe() : "none";
}

std::vector<FailedNode> LocalCluster::failed_nodes() {
  const std::lock_guard lock(cluster_->mutex);
  std::vector<FailedNode> failed;
  for (const std::size_t node : cluster_->members()) {
    const NodeDaemon& daemon = *cluster_->nodes[node].daemon;
    std::string end = cluster_->supervisor ? cluster_->supervisor->last_end(node) : "";
    if (daemon.ended_unasked()) end = daemon.end();
    const bool has_fatal_line = !cluster_->fatal_excerpt(node).empty();
    if (end.empty() && !has_fatal_line) continue;
    failed.push_back(
        {.name = cluster_->places[node].name,
         .has_exited = !end.empty(),
         .has_fatal_line = has_fatal_line,
         .error = cluster_->node_error(node, end.empty() ? "it logged a fatal error" : "its process " + end)});
  }
  return failed;
}

std::vector<std::string> LocalCluster::unexpected_exits() {
  const std::lock_guard lock(cluster_->mutex);
  cluster_->note_exits();
  return cluster_->unexpected_exits;
}

std::vector<NodeName> LocalCluster::nodes_with_data() const {
  std::vector<NodeName> writers = nodes();
  const std::lock_guard lock(cluster_->mutex);
  std::erase_if(writers, [this](const NodeName& node) { return !cluster_->may_have_data(cluster_->index_of(node)); });
  return writers;
}

std::vector<NodeName> LocalCluster::primaries() {
  const std::lock_guard lock(cluster_->mutex);
  const Overlappable scope(*cluster_, /*is_procedure=*/false);
  const LocalClusterOptions& options = cluster_->options;
  if (options.leads) return cluster_->primaries();
  const std::vector<NodeName> by_messages = known_leaders();
  return by_messages.empty() && options.inferred_leaders ? options.inferred_leaders() : by_messages;
}

Result<Value> LocalCluster::apply(const Fault& fault) {
  const std::lock_guard lock(cluster_->mutex);
  auto made = handler_of(*cluster_, fault);
  if (!made) return made.error();
  if (!cluster_->is_set_up()) return not_set_up();
  const Overlappable scope(*cluster_, made.value()->is_procedure());
  cluster_->note_exits();
  cluster_->faults_begun += fault.kind == "load" ? 0 : 1;
  FaultHandler* const handler = cluster_->active.emplace_back(std::move(made).value()).get();
  auto done = handler->apply();
  handler->is_applied = true;
  if (!done && !handler->holds_any())
    std::erase_if(cluster_->active, [handler](const auto& each) { return each.get() == handler; });
  return done;
}

Result<Value> LocalCluster::heal(const Fault& fault) {
  const std::lock_guard lock(cluster_->mutex);
  auto& active = cluster_->active;
  const auto is_it = [&](const auto& each) { return each->is_applied && each->fault() == fault; };
  auto found = std::ranges::find_if(active, is_it);
  const Overlappable scope(*cluster_, found != active.end() && (*found)->is_procedure());
  cluster_->note_exits();
  found = std::ranges::find_if(active, is_it);  // it may have waited for another procedure
  if (found == active.end()) return Value::map({});
  const std::unique_ptr<FaultHandler> healed = std::move(*found);
  active.erase(found);
  return healed->end();
}

Result<Value> LocalCluster::heal_all() {
  const auto lock = lock_without_faults(*cluster_);
  const ExclusiveStep step(*cluster_);
  return cluster_->is_set_up() ? cluster_->heal_all() : not_set_up();
}

Result<Value> LocalCluster::await_replicas() {
  const std::lock_guard lock(cluster_->mutex);
  if (!cluster_->is_set_up()) return not_set_up();
  const Overlappable scope(*cluster_, /*is_procedure=*/false);
  return cluster_->supervisor ? cluster_->supervisor->await_replicas() : Value();
}

Result<void> LocalCluster::watch(std::shared_ptr<EventBoard> board) {
  const std::lock_guard lock(cluster_->mutex);
  return cluster_->is_set_up() ? cluster_->watch(board) : not_set_up();
}

}  // namespace faultline::live
