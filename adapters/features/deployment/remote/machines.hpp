// The parts of RemoteMachines: daemons, clocks, disks and network of nodes behind NodeLinks.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include <faultline/live/machines.hpp>
#include <faultline/live/remote.hpp>

#include "adapters/live/failed_calls.hpp"
#include "event_poll.hpp"
#include "link/node_link.hpp"

namespace faultline::live::remote {

// A node with its link, shared by the parts.
struct RemoteNode {
  explicit RemoteNode(LinkOptions options) : link(std::move(options)) {}

  NodeLink link;
  Json hello;
  Json survey;                           // of its service, before the run
  Json peers;                            // [name, address, peer port] of each node of the run
  std::string address;                   // numeric
  std::string other_address;             // of IPv6, if its name has both
  std::set<std::string> peer_addresses;  // further ones, which its peers were seen to use
  std::uint16_t peer_port = link.node().peer_port;
  std::set<std::uint16_t> cut_ports;  // empty: all ports of the inventory
  std::atomic<bool> is_cut = false, is_shaped = false;
  std::string log_file;
  std::atomic<bool> declared = false;              // its daemon was started once
  std::vector<ClockChange> changes;                // of the next start
  std::map<std::string, std::string> environment;  // of every command
  // Of the daemon, as it was last heard.
  mutable std::mutex mutex;
  NodeDaemon::State state = NodeDaemon::State::down;
  ProcessIdentity identity;
  std::string end;
  bool unasked = false, bent = false, follows_programs = false;
  std::string unadjusted_waits;
  Duration settles{};

  void note(const Json& reply);
  [[nodiscard]] bool is_ipv6() const { return address.find(':') != std::string::npos; }
  // Fills in `hello`.
  Result<void> start_keeper();
  // Adds to `hello` what does not work if `address` is of IPv6.
  void note_limits_of_ipv6();
};
using RemoteNodes = std::vector<std::unique_ptr<RemoteNode>>;

// Those of the inventory with these names, or all; not yet reached.
Result<RemoteNodes> nodes_of(const RemoteOptions& options, const std::vector<NodeName>& names,
                             const std::string& run_id, int attempts);
// Packet filters know numbers only. Empty: the name has no address of that family.
std::string numeric_address(const std::string& name, int family);
// Of either family. A name that does not resolve stays as it is.
std::string resolved_host(const std::string& host);
InventoryTarget target_of(const RemoteOptions& options);
// Client, peer, and further ones.
std::vector<std::uint16_t> ports_of(const InventoryNode& node, std::size_t more);
// See agent/tenancy.hpp. REQUIRES: the node was reached.
Json service_of(const RemoteOptions& options, const RemoteNode& node);
// The file on the node that says that it has had a run of this plan, as a word for its shell.
std::string mark_of_plan(const RemoteOptions& options, const InventoryNode& node);

// REQUIRES: there is one.
RemoteNode& node_named(const RemoteNodes& nodes, const NodeName& name);
// Why a node is lost, if any is.
std::optional<Error> first_loss(const RemoteNodes& nodes);

// Runs it for each node at once; the errors of all, one a line.
Result<void> on_each(const RemoteNodes& nodes, const std::function<Result<void>(RemoteNode&)>& work);

// The same for work with a result, by the name of the node.
template <class T>
std::map<NodeName, Result<T>> from_each(const RemoteNodes& nodes, const std::function<Result<T>(RemoteNode&)>& work) {
  std::mutex mutex;
  std::map<NodeName, Result<T>> results;
  (void)on_each(nodes, [&](RemoteNode& node) {
    Result<T> result = work(node);
    const std::scoped_lock lock(mutex);
    results.emplace(node.link.node().name, std::move(result));
    return Result<void>();
  }).ok();
  return results;
}

// Fills in RemoteNode::peer_addresses from the surveys.
void find_peer_addresses(const RemoteNodes& nodes);

// `uploads`: paths on the node by the names of the files here.
std::vector<std::string> with_uploads(std::vector<std::string> command,
                                      const std::map<std::string, std::string>& uploads);

class RemoteDaemon final : public NodeDaemon {
 public:
  // `program`: a path on the node instead of the command's first word; may be empty. `uploads`: see with_uploads(). The node
  // outlives it.
  RemoteDaemon(RemoteNode& node, InventoryTarget target, std::string program,
               std::map<std::string, std::string> uploads, DaemonSpec spec);

  Result<void> start(const Launch& launch) override;
  Result<void> kill() override { return change({{"do", "kill"}}); }
  Result<void> pause() override { return change({{"do", "pause"}}); }
  Result<void> resume() override { return change({{"do", "resume"}}); }
  // Never: the turns would be the connection's, not the processor's.
  bool nudge(int) override { return false; }
  Result<void> stop(Duration grace) override { return change({{"do", "stop"}, {"grace_ns", grace.count()}}); }
  [[nodiscard]] State state() const override;
  [[nodiscard]] ProcessIdentity identity() const override;
  [[nodiscard]] std::string end() const override;
  [[nodiscard]] bool ended_unasked() const override;
  [[nodiscard]] const DaemonSpec& spec() const override { return spec_; }
  void set_spec(DaemonSpec spec) override { spec_ = std::move(spec); }
  [[nodiscard]] std::string log_tail(std::size_t lines) const override;
  [[nodiscard]] LogChunk read_log(std::uint64_t offset, bool to_end) const override;

 private:
  Result<void> change(Json request) const;
  Result<void> request_start();

  RemoteNode& node_;
  InventoryTarget target_;
  std::string program_;
  std::map<std::string, std::string> uploads_;
  DaemonSpec spec_;
};

class RemoteClock final : public ClockControl {
 public:
  explicit RemoteClock(RemoteNode& node) : node_(node) {}

  Result<void> change(pid_t pid, const ClockChange& change) override;
  Result<void> launch(pid_t pid, const std::function<Result<void>()>& release,
                      const std::vector<ClockChange>& changes) override;
  [[nodiscard]] bool bends(pid_t pid) const override;
  Result<ClockSkew> read_back() override;
  [[nodiscard]] std::uint64_t reads(ClockGroup group) const override;
  [[nodiscard]] Duration settles_in() const override;
  [[nodiscard]] bool follows_programs() const override;
  [[nodiscard]] std::string unadjusted_waits() const override;
  Result<void> reset() override;
  Result<void> restore() override;
  void forget() override;

 private:
  Result<Json> ask(Json request) const;
  RemoteNode& node_;
};

class RemoteDisk final : public DiskControl {
 public:
  explicit RemoteDisk(RemoteNode& node);

  // The keeper does it when it is asked to start the daemon.
  Result<DiskSupervisor::ChildStep> prepare() override { return DiskSupervisor::ChildStep(); }
  void forked() override {}
  Result<DiskSupervisor::RuleId> add(DiskRule rule) override;
  Result<DiskRuleEffect> remove(DiskSupervisor::RuleId id) override;
  [[nodiscard]] Result<void> can_lose(pid_t running) const override;
  Result<LossReport> lose(DiskLoss loss, Rng& rng) override;
  Result<void> probe() override;
  void forget() override;
  [[nodiscard]] std::uint64_t failed_calls() override;

 private:
  RemoteNode& node_;
  EventPoll calls_;
  FailedCalls failed_;
};

class RemoteFiles final : public DiskFiles {
 public:
  explicit RemoteFiles(RemoteNode& node) : node_(node) {}

  std::optional<std::filesystem::path> pick(const std::string& glob, pid_t process, Rng& rng) override;
  Result<std::vector<FileEdit>> rot(const RotSpec& plan, const std::filesystem::path& file, Rng& rng) override;
  Result<bool> take_back(const FileEdit& edit) override;

 private:
  RemoteNode& node_;
};

class RemotePressure final : public NodePressure {
 public:
  static Result<std::unique_ptr<NodePressure>> start(RemoteNode& node, double speed);
  ~RemotePressure() override { (void)end().ok(); }
  RemotePressure(const RemotePressure&) = delete;
  RemotePressure& operator=(const RemotePressure&) = delete;

  // The keeper does it when the daemon starts.
  Result<void> join() override { return {}; }
  [[nodiscard]] std::uint64_t waits() const override;
  Result<void> end() override;
  [[nodiscard]] std::string describe() const override { return how_; }

 private:
  RemotePressure(RemoteNode& node, std::string how) : node_(node), how_(std::move(how)) {}
  RemoteNode& node_;
  std::string how_;
  bool ended_ = false;
};

// Packets are judged by the keepers, each those that reach its node. A healed link is sounded by trains of probes from one keeper to the
// other and back: clocks of machines differ, so that only their sender can time them. Where the first probes did not all come back, before any
// fault (a firewall lets only the system's own ports pass), connections to the peers' ports must do. Clients are told apart by the ports their
// connections leave from, which set_up() tries by dropping one of them for each node. Frames are seen by the keeper of the node they reach.
class RemoteNetwork final : public Network {
 public:
  // The nodes outlive it. `system`: under test, whose frames agents may know; empty: nobody knows it.
  RemoteNetwork(const RemoteNodes& nodes, std::vector<NodeName> names, NetworkNeeds needs, std::string system)
      : nodes_(nodes), names_(std::move(names)), needs_(needs), system_(std::move(system)) {}

  Result<void> set_up() override;
  [[nodiscard]] const std::vector<NodeName>& nodes() const override { return names_; }
  [[nodiscard]] NodeAddresses addresses(const NodeName& node) const override;
  [[nodiscard]] std::filesystem::path name_space(const NodeName&) const override { return {}; }
  Result<void> daemon_started(const NodeName&, pid_t) override { return {}; }
  Result<void> apply(const Grudge& grudge) override;
  Result<std::int64_t> probe_cut(const Grudge& grudge) override;
  std::optional<std::string> find_bypass(const Grudge& grudge) override;
  Result<void> shape(const Traffic& traffic) override;
  [[nodiscard]] Result<void> can_shape(const PacketRules& rules) const override;
  Result<void> cut_clients(const ClientCuts& cuts) override;
  [[nodiscard]] Result<void> can_cut_clients() const override;
  [[nodiscard]] Result<void> can_watch_frames() const override;
  Result<void> watch(std::vector<FrameWatch> frames) override;
  [[nodiscard]] ClientRoute client_route(const NodeName& node, std::size_t worker) const override {
    return {.to = addresses(node).client, .from = {}, .ports = worker < ports_.size() ? ports_[worker] : nullptr};
  }
  // There and back.
  Result<Sounding> sound(const NodeName& from, const NodeName& to, std::int64_t count, Duration pace,
                         Duration limit) override;
  Result<Value> probe(Duration limit) override;
  [[nodiscard]] NetworkCounters counters() override;
  Result<void> enter() const override { return {}; }
  Result<void> tear_down() override;
  [[nodiscard]] std::string describe() const override;

 private:
  // Whom a node drops: nodes by position, clients by worker.
  struct Cuts {
    std::set<std::size_t> nodes, clients;
    friend bool operator==(const Cuts&, const Cuts&) = default;
  };
  [[nodiscard]] RemoteNode& node_of(const NodeName& name) const { return node_named(nodes_, name); }
  Result<void> declare_filter(RemoteNode& node, const std::vector<std::string>& sources, const Json& ports) const;
  Json ports_to_cut(const std::vector<std::string>& sources) const;
  Result<void> try_client_ports(RemoteNode& node);
  [[nodiscard]] Result<void> can_look_at_frames() const;
  Result<void> load_filter(RemoteNode& node, const Cuts& cuts);
  Result<void> load_filters();
  Result<void> probe_clients(RemoteNode& node, Duration limit);
  Result<void> shape_node(RemoteNode& node, const std::map<std::size_t, LinkFaults>& links);
  Result<void> probe_node(RemoteNode& node, Duration limit) const;
  Result<std::int64_t> probe_shaped(Duration limit);

  const RemoteNodes& nodes_;
  std::vector<NodeName> names_;
  NetworkNeeds needs_;
  std::string system_;
  std::vector<std::unique_ptr<EventPoll>> frames_;
  std::vector<std::shared_ptr<SourcePorts>> ports_;  // by worker; empty if clients are not cut off
  std::mutex mutex_;                                 // guards what follows, for threads of several nodes
  std::map<NodeName, Cuts> wanted_;
  std::map<NodeName, std::optional<Cuts>> dropped_;        // nullopt: nobody knows
  std::map<NodeName, std::set<std::size_t>> clients_cut_;  // since the last probe
  std::map<NodeName, std::int64_t> packets_;               // as last heard
  std::map<NodeName, std::int64_t> packets_tried_;         // of them, probes
  // By node, those that reach it, by the position of who sends them. Nullopt: nobody knows.
  std::map<NodeName, std::optional<std::map<std::size_t, LinkFaults>>> links_;
  std::map<NodeName, TrafficCounters> traffic_;  // as last heard
  std::set<LinkName> shaped_;                    // since the last probe; each pair once, in the order of names
  std::optional<Duration> baseline_;             // of a probe there and back, before any fault
};

}  // namespace faultline::live::remote
