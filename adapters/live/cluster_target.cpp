#include <faultline/live/cluster_target.hpp>
#include <faultline/live/programs.hpp>

#include <atomic>
#include <mutex>
#include <thread>

#include "history/base/phrases.hpp"

namespace faultline::live {

namespace {

TargetOptions completed(TargetOptions options) {
  FL_ASSERT(options.nodes > 0);
  if (options.run_id.empty()) options.run_id = fresh_run_id();
  while (options.names.size() < options.nodes + options.spares)
    options.names.push_back("n" + std::to_string(options.names.size() + 1));
  return options;
}

class BuiltInTarget final : public ClusterTarget {
 public:
  BuiltInTarget(const TargetFacts& facts, TargetOptions options, SystemControl system)
      : ClusterTarget(std::move(options)), facts_(facts), system_(std::move(system)) {
    cluster_.emplace(with_system(cluster_options()));
    if (options_.machines) options_.machines->set_service_probe(service_probe());
    daemons_.programs = {options_.binary.empty() ? std::string(facts_.program) : options_.binary};
    daemons_.programs.insert(daemons_.programs.end(), options_.upgrades.begin(), options_.upgrades.end());
  }
  ~BuiltInTarget() override { (void)tear_down().ok(); }

  Result<void> set_up() override {
    if (auto found = find_programs(); !found) return found;
    const auto checked = system_.check ? system_.check() : std::string();
    if (!checked) return checked.error();
    ignored_settings_ = checked.value();
    auto up = cluster_->set_up();
    if (up && system_.prepare) {
      const std::jthread in_client_network([&] {
        up = enter_client_network();
        if (up) up = system_.prepare(client_endpoint(nodes().front()), options_.ready_limit);
      });
    }
    has_keys_ = up && system_.remove_keys && options_.machines && options_.machines->keeps_data();
    return up;
  }
  Result<void> tear_down() override {
    Result<void> removed;
    for (const NodeName& node : has_keys_.exchange(false) ? nodes() : std::vector<NodeName>()) {
      removed = system_.remove_keys(client_endpoint(node));
      if (removed) break;
    }
    const Result<void> down = cluster_->tear_down();
    return down ? removed : down;
  }

  std::unique_ptr<Client> open_client(boost::asio::any_io_executor executor, Process process,
                                      const NodeName& node) override {
    const std::size_t worker = static_cast<std::size_t>(process) % options_.concurrency;
    return system_.client(std::move(executor), node, cluster_->client_route(node, worker));
  }

  std::map<std::string, std::string> describe() const override {
    Daemons known = daemons();
    if (known.version.empty()) known.version = "unknown";
    auto description = system_.describe(options_, known);
    if (!options_.server_flags.empty()) description["flags"] = join(options_.server_flags, " ");
    if (!ignored_settings_.empty()) description["ignored settings"] = ignored_settings_;
    description["network"] = cluster_->network_description();
    const std::lock_guard lock(mutex_);
    if (system_.status.compare) description[replica_summary_key] = replica_summary_;
    return description;
  }

  std::optional<Error> lost() const override {
    const auto reason = system_.lost ? system_.lost() : std::nullopt;
    return reason ? reason : ClusterTarget::lost();
  }

  std::map<std::string, std::string> unavailable_faults() const override {
    auto unavailable = ClusterTarget::unavailable_faults();
    if (facts_.is_one_server) unavailable["partition"] = "a single node cannot be partitioned";
    return unavailable;
  }

 private:
  // Not copies of the system's functions, which may own the machines.
  ServiceProbe service_probe() const {
    ServiceProbe probe{.serves = [this](const Endpoint& node, Duration limit) { return system_.ready(node, limit); }};
    if (system_.members)
      probe.members = [this](const Endpoint& node, Duration limit) { return system_.members(node, limit); };
    return probe;
  }

  // Other machines find their own.
  Result<void> find_programs() {
    if (options_.machines) return {};
    for (std::string& program : daemons_.programs) {
      auto found = find_daemon(facts_, program);
      if (!found) return found.error();
      program = std::move(found).value();
    }
    return {};
  }

  Daemons daemons() const {
    const std::lock_guard lock(mutex_);
    return daemons_;
  }

  LocalClusterOptions with_system(LocalClusterOptions cluster) {
    cluster.framer = system_.framer;
    cluster.versions = 1 + options_.upgrades.size();
    cluster.roles = system_.roles;
    cluster.status = system_.status;
    if (system_.status.compare) {
      cluster.status.compare = [this](const std::vector<NodePlace>& nodes, const std::function<bool()>& is_stopping) {
        ReplicaReport report = system_.status.compare(nodes, is_stopping);
        const std::lock_guard lock(mutex_);
        replica_summary_ = report.summary;
        return report;
      };
    }
    cluster.membership = system_.membership;
    cluster.actions = system_.actions;
    cluster.procedures = system_.procedures;
    cluster.node_spec = [this](const NodePlace& self, std::span<const NodePlace> all) {
      NodeSpec spec = system_.node_spec(options_, self, all);
      spec.command.insert(spec.command.begin(), daemons_.programs[self.version]);
      spec.command.insert(spec.command.end(), options_.server_flags.begin(), options_.server_flags.end());
      return spec;
    };
    cluster.ready = [this](const NodePlace& node, Duration limit) -> Result<void> {
      if (node.is_learner && system_.procedures.learner_ready) return system_.procedures.learner_ready(node, limit);
      auto version = system_.ready(node.addresses.client, limit);
      if (!version) return version.error();
      const std::lock_guard lock(mutex_);
      daemons_.version = std::move(version).value();
      return {};
    };
    if (system_.leads != nullptr)
      cluster.leads = [this](const NodePlace& node, Duration limit) {
        return system_.leads(node.addresses.client, limit);
      };
    return cluster;
  }

  const TargetFacts facts_;
  const SystemControl system_;
  mutable std::mutex mutex_;  // guards daemons_.version and replica_summary_, which the cluster's threads set
  Daemons daemons_;
  std::string replica_summary_ = "not reached";
  std::string ignored_settings_;
  std::atomic<bool> has_keys_ = false;
};

}  // namespace

ClusterTarget::ClusterTarget(TargetOptions options) : options_(completed(std::move(options))) {}

LocalClusterOptions ClusterTarget::cluster_options() const {
  const auto spare = options_.names.begin() + static_cast<std::ptrdiff_t>(options_.nodes);
  return {.nodes = {options_.names.begin(), spare},
          .spares = {spare, spare + static_cast<std::ptrdiff_t>(options_.spares)},
          .run_id = options_.run_id,
          .run_directory = options_.run_directory,
          .network = options_.network,
          .needs = options_.needs,
          .machines = options_.machines,
          .ready_limit = options_.ready_limit,
          .disks = options_.disks,
          .environment = options_.environment};
}

// Of the kinds that need nothing of the run but a system and machines that can take them.
std::map<std::string, std::string> ClusterTarget::unavailable_faults() const {
  const std::pair<const char*, Value> samples[] = {{"partition", {}},
                                                   {"clog", {}},
                                                   {"swizzle_clog", {}},
                                                   {"wipe", {}},
                                                   {"packet", Value::map({{"delay", "1ms"}})},
                                                   {"membership", Value::map({{"change", "shrink"}})},
                                                   {"clock", Value::map({{"clock", "wall"}, {"change", "freeze"}})}};
  std::map<std::string, std::string> unavailable;
  for (const auto& [kind, parameters] : samples) {
    const auto supported = cluster_->supports({.kind = kind, .parameters = parameters});
    if (!supported) unavailable.emplace(kind, supported.error().message);
  }
  return unavailable;
}

std::unique_ptr<Target> make_cluster_target(const TargetFacts& facts, TargetOptions options, SystemControl system) {
  if (facts.is_one_server) options.nodes = 1;
  if (options.reads.empty()) options.reads = facts.reads.substr(0, facts.reads.find('|'));
  return std::make_unique<BuiltInTarget>(facts, std::move(options), std::move(system));
}

}  // namespace faultline::live
