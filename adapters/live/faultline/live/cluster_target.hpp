// A Target whose daemons faultline starts, made of the little that is a system's own: how a node is started and asked, and its client.
//
// Thread rules: see Target and LocalCluster, whose threads call the functions of a SystemControl.
#pragma once

#include <faultline/live/access.hpp>
#include <faultline/live/local_cluster.hpp>
#include <faultline/live/target.hpp>
#include <faultline/live/target_row.hpp>
#include <faultline/workload.hpp>

namespace faultline::live {

// Machines that must first be reached call it once can() has their answers, before any service is touched. Their open()
// fails with its error.
using OnReached = std::function<Result<void>(const Machines&)>;

// What a run asks of a system; each takes what it has.
struct TargetOptions {
  std::size_t nodes = 3;                // named n1, n2, …
  std::size_t spares = 0;               // further ones, that a change of membership may take in
  std::filesystem::path run_directory;  // logs go to <run directory>/nodes/<name>/
  std::string run_id;                   // short, [a-z0-9-]; empty: a fresh one
  NetworkKind network = NetworkKind::automatic;
  NetworkNeeds needs;
  std::size_t concurrency = 1;  // process p is of worker p mod concurrency
  DiskOptions disks;
  std::shared_ptr<Machines> machines;  // where the nodes live; null: on this machine
  std::vector<NodeName> names;         // with machines: of nodes and spares, instead of n1, n2, …
  std::string binary;                  // empty: the usual one, see find_daemon()
  std::vector<std::string> upgrades;   // further versions of it, that the fault `upgrade` goes on to
  Duration heartbeat_interval = std::chrono::milliseconds(100);
  Duration election_timeout = std::chrono::milliseconds(1000);
  std::string reads;              // one of TargetFacts::reads; empty: the first
  double max_clock_drift = 0.01;  // that reads by lease may rely on
  Objects objects = Objects::values;
  std::string fsync = "always";           // one of TargetFacts::fsync
  std::uint64_t snapshot_entries = 1000;  // small enough that a short run takes snapshots too
  Duration operation_timeout = std::chrono::seconds(5);
  Duration ready_limit = std::chrono::seconds(60);
  EndpointsOptions access;                     // its user, password and certificates. REQUIRES: they can be used
  std::optional<MvccSettings> mvcc = {};       // server settings, for that workload
  std::vector<std::string> server_flags = {};  // the user's own, after all others
  std::optional<std::uint64_t> catch_up_entries = {};   // that the log keeps after a snapshot
  std::map<std::string, std::string> environment = {};  // see LocalClusterOptions
  OnReached on_reached = {};
};

// What all targets on a LocalCluster share. The derived class makes the cluster, and tears it down while its callbacks still work.
class ClusterTarget : public Target {
 public:
  Result<void> enter_client_network() override { return cluster_->enter_client_network(); }
  [[nodiscard]] std::vector<NodeName> nodes() const override { return cluster_->nodes(); }
  FaultPort& faults() override { return *cluster_; }
  EventPort* events() override { return &*cluster_; }
  [[nodiscard]] Endpoint client_endpoint(const NodeName& node) const override {
    return cluster_->place(node).addresses.client;
  }
  [[nodiscard]] std::map<std::string, std::string> unavailable_faults() const override;
  [[nodiscard]] std::optional<Error> denial_of_clocks() const override { return cluster_->denial_of_clocks(); }
  [[nodiscard]] std::optional<Error> lost() const override { return cluster_->lost(); }
  void supervise(Duration recovery_limit) override { cluster_->supervise(recovery_limit); }
  void observe_now() override { cluster_->observe_now(); }
  Result<void> check_final_state(const std::function<bool()>& is_stopping) override {
    return cluster_->check_final_state(is_stopping);
  }
  void examine_stuck_nodes(const std::vector<SystemEvent>& events, const std::function<bool()>& is_stopping) override {
    cluster_->examine_stuck_nodes(events, is_stopping);
  }
  std::vector<SystemEvent> take_events(Instant now) override { return cluster_->take_events(now); }
  [[nodiscard]] std::vector<NodeView> view_nodes(Instant now) const override { return cluster_->view_nodes(now); }
  [[nodiscard]] Gate* gate() override { return cluster_->gate(); }
  void request_status(const NodeName& node) override { cluster_->request_status(node); }
  FileCalls take_file_calls() override { return cluster_->take_file_calls(); }
  Result<void> tear_down() override { return cluster_->tear_down(); }
  [[nodiscard]] std::optional<Error> damage() const override {
    return options_.machines ? options_.machines->damage() : std::nullopt;
  }

 protected:
  explicit ClusterTarget(TargetOptions options);
  // As far as the run decides them, and not the system.
  [[nodiscard]] LocalClusterOptions cluster_options() const;

  const TargetOptions options_;  // with a run id and all names
  std::optional<LocalCluster> cluster_;
};

// What is known of the daemons.
struct Daemons {
  std::vector<std::string> programs;  // by version
  std::string version;                // as a node that was ready told it last; empty: none was yet
};

struct SystemControl {
  // REQUIRED. How to start `self`: the arguments behind the program, and the environment.
  std::function<NodeSpec(const TargetOptions& options, const NodePlace& self, std::span<const NodePlace> all)>
      node_spec;
  // REQUIRED. One attempt: the node's version if it serves, else why not yet.
  std::function<Result<std::string>(const Endpoint& node, Duration limit)> ready;
  std::function<bool(const Endpoint& node, Duration limit)> leads;
  // REQUIRED.
  std::function<std::unique_ptr<Client>(boost::asio::any_io_executor, const NodeName&, const ClientRoute&)> client;
  // REQUIRED. For Target::describe(), which adds the network.
  std::function<std::map<std::string, std::string>(const TargetOptions& options, const Daemons& daemons)> describe;
  // Before anything starts: whether its programs take the options. Returns a sentence about any that they ignore.
  std::function<Result<std::string>()> check;
  // Once, when all nodes are ready, through one of them.
  std::function<Result<void>(const Endpoint& node, Duration limit)> prepare;
  // See Target::lost().
  std::function<std::optional<Error>()> lost;
  // Those of this run, through that node, where data outlives it.
  std::function<Result<void>(const Endpoint& node)> remove_keys;
  decltype(ServiceProbe::members) members;
  // See LocalClusterOptions.
  StatusProbe status;
  MakeFramer framer;
  std::function<std::unique_ptr<RoleSource>(const NodePlace& node)> roles;
  std::optional<MembershipControl> membership;
  Procedures procedures = {};
  decltype(LocalClusterOptions::actions) actions = {};
};

std::unique_ptr<Target> make_cluster_target(const TargetFacts& facts, TargetOptions options, SystemControl system);

}  // namespace faultline::live
