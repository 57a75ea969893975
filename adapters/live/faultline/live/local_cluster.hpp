// LocalCluster: N daemons of any system on this machine, or on machines that are reached otherwise (see Machines), with the faults these
// offer: partition, packets, clogs, kill, restart, upgrade, pause, membership, clock, disk, wipe, processor.
//
// A Target builds on it: it says by callbacks how a node is started, when it is ready and whether it leads; the cluster does the rest:
// network, daemons, logs under `<run directory>/nodes/<name>/`, scratch folders, faults, healing, leftovers journal.
//
// Thread rules: every public call may come from any thread and is serialised by one lock, which guards all state of the cluster (a paused node
// may be killed; a node that is down cannot be paused). A fault releases it while it waits for the system: for the reply to an action or a
// member change, for a user's command, or for a daemon to stop or to start. Every call is bounded by the limits of the options; stop_waiting()
// ends waits early. The callbacks run in threads of the cluster's own that have entered the client network, several at once for
// different nodes, and must keep to the limit they are given.
#pragma once

#include <chrono>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <faultline/fault.hpp>
#include <faultline/live/daemon.hpp>
#include <faultline/live/disk.hpp>
#include <faultline/live/events.hpp>
#include <faultline/live/leftovers.hpp>
#include <faultline/live/log_patterns.hpp>
#include <faultline/live/machines.hpp>
#include <faultline/live/network.hpp>
#include <faultline/live/procedures.hpp>
#include <faultline/live/status_probe.hpp>
#include <faultline/rng.hpp>
#include <faultline/system_event.hpp>
#include <faultline/time.hpp>

namespace faultline::live {

struct Cluster;

// Where one node lives. Known for all nodes before the first is started.
struct NodePlace {
  NodeName name;
  std::size_t index = 0;
  NodeAddresses addresses;
  std::filesystem::path data_directory;  // made empty by set_up(), removed by tear_down()
  std::filesystem::path log_file;        // receives stdout and stderr; stays
  std::size_t version = 0;               // which of the versions of the daemon it runs, or runs next
  bool joins = false;                    // it was added to a running cluster, rather than founding it
  bool is_learner = false;               // it stays in the configuration without a vote
  bool forces_new_cluster = false;       // this start makes it the only member
  std::size_t removals = 0;              // how often it has left the configuration for good
};

// How members come and go, for systems that can do it while they run. Each makes one attempt within the limit, asking `contact`, and
// treats what is already so as success.
struct MembershipControl {
  using Step = std::function<Result<void>(const NodePlace& contact, const NodePlace& member, Duration limit)>;

  Step remove;                // takes `member` out of the configuration
  Step add;                   // takes it in without a vote; its daemon is started, empty, once this has succeeded
  Step promote;               // gives it a vote; an error as long as it is not caught up
  bool starts_first = false;  // the daemon is started before `add` instead
};

// An administrator's request that is ready to be sent.
struct PreparedAction {
  Value details;  // a map for the history: {"revision":812}. Recorded even if the request gets no reply
  std::function<Result<void>(Duration limit)> send;
  std::function<Result<void>()> undo = {};  // when the fault is healed, if it was sent; bounded by itself
  NodeName stops = {};                      // a node that is killed first, and restarted when the fault is healed
  bool exits = false;  // the request makes the node exit, at once or later; it is restarted when the fault is healed
};
// One attempt within the limit. Preparing changes nothing.
using PrepareAction = std::function<Result<PreparedAction>(const NodePlace& node, Duration limit)>;

// How to start a node's daemon. It must bind with SO_REUSEADDR, as servers do: its ports are reserved for it.
struct NodeSpec {
  std::vector<std::string> command;                // argv; the first is a path or found in PATH
  std::map<std::string, std::string> environment;  // in addition to the harness's own
  std::string user;                                // empty: the one who starts it
};
// See Machines::run().
using RunOnNode = std::function<Result<std::string>(const NodeSpec& command)>;

// Faults of disks: calls are seen only of a daemon that was started for that, and they take some microseconds longer then.
struct DiskOptions {
  bool supervised =
      false;  // the kinds kill with a disk, crash_point, io_error, fsync_error, enospc and slow_disk may be asked for
  bool reads = false;  // and those about reads
  // Instead: each node has a file system of its own, and a power loss takes from it what the kernel has not made durable. Needs root.
  bool images = false;
  std::uint64_t seed = 0;  // of what a power loss leaves to chance
};

struct LocalClusterOptions {
  std::vector<NodeName> nodes;
  std::vector<NodeName> spares;         // further nodes, not started: a membership that grows takes one in
  std::string run_id;                   // short, [a-z0-9-]; empty: a fresh one
  std::filesystem::path run_directory;  // logs go to run_directory/nodes/<name>/daemon.log
  NetworkKind network = NetworkKind::automatic;
  MakeFramer framer;                   // how connections between nodes fall into frames; see NetworkOptions
  NetworkNeeds needs;                  // what the faults of this run ask of it
  std::shared_ptr<Machines> machines;  // where the nodes live; null: on this machine, and `network` says how
  Duration ready_limit = std::chrono::seconds(60);   // for all nodes together, in set_up and heal_all
  Duration attempt_limit = std::chrono::seconds(1);  // for one call of ready or leads
  Duration stop_grace = std::chrono::seconds(2);     // between SIGTERM and SIGKILL in tear_down
  std::size_t versions = 1;                          // of the daemon, which node_spec knows to start
  DiskOptions disks;
  Duration slew_limit =
      std::chrono::seconds(10);  // heal_all waits so long for a monotonic clock that slews, else restarts the node

  // REQUIRED. How to start `self`, one of `all`; called again for each restart (the data directory then holds what it left).
  std::function<NodeSpec(const NodePlace& self, std::span<const NodePlace> all)> node_spec;
  // REQUIRED. One attempt, within the limit, to see whether the node serves; the error says why not yet.
  std::function<Result<void>(const NodePlace& node, Duration limit)> ready;
  // One attempt, within the limit, to learn whether the node believes itself leader; no answer is false. Empty: no node ever leads.
  std::function<bool(const NodePlace& node, Duration limit)> leads;
  // How a node on this machine tells of its roles. Empty: it is asked, by `leads`.
  std::function<std::unique_ptr<RoleSource>(const NodePlace& node)> roles;
  // Without it the fault `membership` is not available.
  std::optional<MembershipControl> membership;

  // What has to be done on a node before its daemon starts; `is_new`: with an empty data directory. Before node_spec, in its thread.
  std::function<Result<void>(const NodePlace& node, bool is_new, const RunOnNode& run)> before_start;
  // The others are started for the first time once this one is ready; empty: all at once.
  NodeName first_node;
  // Of a command that may go on to another program, as scripts do: whether the server itself is there. Where such a
  // command cannot be traced, its clocks are skewed only then.
  std::function<bool(const NodePlace& node)> listens;
  // Waits, once all nodes are ready after heal_all(), until clients are served.
  std::function<Result<void>()> serves;
  // For supervise().
  LogPatterns log_patterns{};
  StatusProbe status{};
  bool fetches_assertions = false;  // also from other machines, by a command at the end of the run
  // The user's checks of the final state, from a thread in the client network: an event for each that fails.
  std::function<Result<std::vector<SystemEvent>>(const std::function<bool()>& is_stopping)> final_checks{};
  // The requests that the fault `action` can send, by name.
  std::map<std::string, PrepareAction> actions{};
  // A command that prints the stacks of the node's server, which has this pid. Empty: SIGQUIT or an unwinder is used.
  std::function<NodeSpec(const NodePlace& node, pid_t pid)> stacks_command{};
  Procedures procedures{};
  // Variables for every daemon whose own specification does not set them.
  std::map<std::string, std::string> environment{};
  // Without `leads`: the nodes at which faults for the leader are aimed. It must not wait.
  std::function<std::vector<NodeName>()> inferred_leaders{};
  // Waits in the client network, for a bounded time, until the other nodes can join `first_node`.
  std::function<void(const NodePlace& first)> await_first_node{};
  // The cluster still has to form after set_up(); see finish_forming().
  bool forms_after_set_up = false;
  // Makes the network of nodes that talk by other means than sockets. Empty: the machines make it.
  std::function<std::unique_ptr<Network>()> own_network{};
};

// A node that has ended without being asked to, or has a fatal line in its log.
struct FailedNode {
  NodeName name;
  bool has_exited = false, has_fatal_line = false;
  Error error;  // quotes its log
};

// Whether DiskOptions::images works here, by trying; the error says what is missing.
[[nodiscard]] Result<void> disk_images_work();
// Whether the kind is about packets on links: packet, clog, swizzle_clog.
[[nodiscard]] bool is_traffic_fault(std::string_view kind);

class LocalCluster final : public FaultPort, public EventPort {
 public:
  explicit LocalCluster(LocalClusterOptions options);
  ~LocalCluster() override;  // tears down
  LocalCluster(const LocalCluster&) = delete;
  LocalCluster& operator=(const LocalCluster&) = delete;

  // See Target for these seven.
  void supervise(Duration recovery_limit);
  void observe_now();
  Result<void> check_final_state(const std::function<bool()>& is_stopping);
  void examine_stuck_nodes(const std::vector<SystemEvent>& events, const std::function<bool()>& is_stopping);
  std::vector<SystemEvent> take_events(Instant now);
  FileCalls take_file_calls();
  [[nodiscard]] std::vector<NodeView> view_nodes(Instant now) const;
  [[nodiscard]] Gate* gate();
  void request_status(const NodeName& node);

  // Opens the leftovers journal, builds the network, starts every daemon and waits until each is ready. The error names the node, its
  // log file and the last lines of it. What was built is removed by tear_down().
  Result<void> set_up();
  // With `forms_after_set_up`, a node that exits before this call has failed to join, which is no finding. This starts
  // such nodes again, and waits until all are ready. The error names one that keeps failing.
  Result<void> finish_forming();
  // Stops daemons, removes namespaces and scratch folders; logs stay. Idempotent; also after a half-done set_up().
  Result<void> tear_down();
  // The nodes that tear_down() had to kill since this was last asked.
  [[nodiscard]] std::vector<NodeName> take_stubborn();
  // Ends every wait for readiness in this cluster early, with an error; safe from any thread. For an impatient Ctrl-C.
  void stop_waiting();

  // See Network::enter(). For threads that will open connections to nodes.
  Result<void> enter_client_network() const;
  // Spares last. REQUIRES: set_up() came as far as building the network.
  [[nodiscard]] std::span<const NodePlace> places() const;
  [[nodiscard]] const NodePlace& place(const NodeName& node) const;
  // As they are now: those of a container change when it is restarted. Never waits. REQUIRES: as for client_route().
  [[nodiscard]] NodeAddresses addresses(const NodeName& node) const;
  // The running nodes that led by their last status sample, the latest claim first. Never waits. REQUIRES: as for
  // client_route().
  [[nodiscard]] std::vector<NodeName> known_leaders() const;
  // Whether stop_waiting() was called.
  [[nodiscard]] bool is_stopping() const;
  // How the client of a worker reaches a node. Never waits. REQUIRES: set_up() succeeded, and tear_down() was not called.
  [[nodiscard]] ClientRoute client_route(const NodeName& node, std::size_t worker) const;
  // How the nodes are connected: a sentence for Target::describe().
  [[nodiscard]] std::string network_description() const;
  // See Target::denial_of_clocks().
  [[nodiscard]] std::optional<Error> denial_of_clocks() const;
  // See Target::lost().
  [[nodiscard]] std::optional<Error> lost() const;
  // Daemons that ended without being asked to: "n2: killed by signal 6 (SIGABRT), log …". A finding about the system under test.
  [[nodiscard]] std::vector<std::string> unexpected_exits();
  // For the diagnosis of a cluster that does not start.
  [[nodiscard]] std::vector<FailedNode> failed_nodes();

  // --- FaultPort: every kind. What each tells of itself stands with its handler, in cluster/faults/ ---
  [[nodiscard]] std::vector<NodeName> nodes() const override;
  [[nodiscard]] std::vector<NodeName> spares() const override;
  [[nodiscard]] std::vector<NodeName> nodes_with_data() const override;
  // Asks every running node at once; paused and killed ones do not answer.
  std::vector<NodeName> primaries() override;
  [[nodiscard]] Result<void> supports(const Fault& fault) const override;
  // Nodes that could not take the fault are listed with the reason: {"skipped":{"n2":"is down"}}; an error if none could.
  Result<Value> apply(const Fault& fault) override;
  Result<Value> heal(const Fault& fault) override;
  // {"reachable_pairs":6,"running":["n1","n2","n3"],"dropped_packets":…}, plus "died":{"n2":"killed by signal 6 …"} for daemons that had
  // ended by themselves; they are started again.
  Result<Value> heal_all() override;
  // {"caught_up":["n2","n3"]}, {"behind":["n3"]} or {"unchecked":why}. It needs supervise() and a status probe.
  Result<Value> await_replicas() override;

  // --- EventPort ---------------------------------------------------------------------------------------------------------------------
  // Frames, of a system whose frames have names, through the proxy or by the keepers of remote nodes; calls of nodes whose disks are
  // supervised; roles as the system tells of them, else leaders by asking.
  [[nodiscard]] Result<void> can_watch(const EventTrigger& trigger) const override;
  Result<void> watch(std::shared_ptr<EventBoard> board) override;

 private:
  std::unique_ptr<Cluster> cluster_;
};

}  // namespace faultline::live
