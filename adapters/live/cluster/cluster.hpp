// Cluster: the nodes of a LocalCluster, and the steps that the handlers of faults are made of. Private to adapters/live/cluster.
//
// Owned by LocalCluster and used under its lock, but for `options`, `limits`, the atomic flags and what `machines` can do. The lock is
// released only in wait_unlocked(), so every step may assume that nothing changes between two such waits.
#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <mutex>
#include <set>
#include <thread>
#include <utility>

#include <faultline/live/local_cluster.hpp>

#include "outcome.hpp"
#include "role_watch.hpp"

namespace faultline::live {

class FaultHandler;
class Supervisor;

using Indices = std::vector<std::size_t>;
using State = NodeDaemon::State;
using Steady = std::chrono::steady_clock;

// Of a node in the system's configuration. In doubt: a change of it was begun and not confirmed.
enum class Standing : std::uint8_t { outside, member, in_doubt };

// The system's reason for not making a change; nothing if it has made it.
using Refusal = std::optional<std::string>;

// While other faults may be in force.
inline constexpr Duration membership_step_limit = std::chrono::seconds(6);

struct ClusterNode {
  std::unique_ptr<NodeDaemon> daemon;
  std::unique_ptr<ClockControl> clock;
  std::unique_ptr<DiskFiles> files;
  std::unique_ptr<DiskControl> disk;  // null: not supervised
  Standing standing = Standing::member;
  bool is_new = true;               // no daemon has run on its data directory
  bool has_suffered = false;        // its disk fails
  bool has_rotten = false;          // what was durable has changed
  bool has_lasting_damage = false;  // and it was meant to stay so: the node may fail, but must not serve other data
  bool has_dropped_pages = false;   // a failed sync has lost what was written
  bool has_forgotten = false;       // a power loss took something
  bool is_leaving = false;          // its removal was asked for, and it still has its data
  bool is_joining = false;          // it was added and started, and is not known to have a vote
  bool is_preparing = false;        // the commands before its start are running
  std::set<const FaultHandler*> kept_down_by = {};    // see FaultHandler::keep_down()
  unsigned starts_awaited = 0;                        // how many faults wait for it to listen
  bool has_passing_clock_fault = false;               // since everything was last healed
  bool has_started_skewed = false;                    // its daemon has had skewed clocks since its first instruction
  std::vector<ClockChange> lasting_clock_steps = {};  // of faults that have ended
  // Its position in the log when it failed to confirm a request to remove itself. If it gets further, it is a member.
  std::optional<std::int64_t> unconfirmed_removal_at = {};
  pid_t noted_exit = 0;  // the last process whose end was noted

  [[nodiscard]] State state() const { return daemon->state(); }
  [[nodiscard]] pid_t pid() const { return daemon->identity().pid; }
  [[nodiscard]] bool has_bent_clock() const { return state() != State::down && clock->bends(pid()); }
  // A daemon that ends because its disk fails does what it should, and is no finding. After a power loss it must recover.
  [[nodiscard]] bool is_excused() const { return has_suffered; }
  // A node whose removal or promotion is in doubt may be needed for a majority.
  [[nodiscard]] bool should_run() const { return standing == Standing::member || is_leaving || is_joining; }
  // REQUIRES: it does not run.
  [[nodiscard]] std::string why_idle() const {
    if (state() == State::paused) return "is paused";
    return daemon->end().empty() ? "has not been started" : "is down (" + daemon->end() + ")";
  }
};

struct Cluster {
  explicit Cluster(LocalClusterOptions given);
  ~Cluster();

  // --- cluster.cpp: daemons come up and go down ---
  Result<void> set_up();
  // Waits until all members are ready, and starts those again that exit meanwhile, a few times.
  Result<void> repeat_failed_starts();
  Result<void> tear_down();
  [[nodiscard]] bool is_set_up() const { return network && !places.empty() && nodes.size() == places.size(); }
  [[nodiscard]] std::size_t index_of(const NodeName& name) const;
  [[nodiscard]] std::vector<NodeName> all_names() const;  // spares last
  [[nodiscard]] Indices members() const;
  // Releases the lock while it asks the nodes.
  std::vector<NodeName> primaries();
  // False if the node's data directory is on this machine, and nothing was written to a file in it since the nodes were
  // first ready. What a node writes when it first starts, such as its id, is no data of the clients.
  [[nodiscard]] bool may_have_data(std::size_t node) const;
  // Kills them at the same moment. The outcomes are by node.
  std::vector<Result<void>> kill_at_once(const Indices& which);
  // The only way to start daemons. It leaves out a node that runs, is being started, is outside the cluster or is kept
  // down by a fault. Returns those that it started: {"n1":4711}.
  Result<Fields> start_those_down(const Indices& which);
  // Waits until no command prepares a start of these nodes. A fault calls it before it touches their files.
  void await_starts(const Indices& which);
  // By SIGTERM, and SIGKILL after the grace.
  Result<void> stop_daemon(std::size_t node, Duration grace);
  Result<void> wait_until_ready(const Indices& which) { return wait_until_ready(which, options.ready_limit); }
  // For a procedure. Returns false after a few seconds if another fault may be what keeps the node from being ready:
  // that fault's end may be waiting for the procedure.
  Result<bool> wait_unless_disturbed(std::size_t node);
  // Runs the work for each of these nodes at once, in threads that are in the client network, and waits for all.
  void visit(const Indices& which, const std::function<void(std::size_t)>& work) const;
  // The same without the lock.
  void visit_unlocked(const Indices& which, const std::function<void(std::size_t)>& work) {
    wait_unlocked([&] { visit(which, work); });
  }
  // Runs the wait without the lock, so that other faults can begin and end meanwhile. The wait
  // may use daemons, the network's enter() and the callbacks of `options`, with copies of places. Without
  // `lets_next_begin`, only the faults that have begun continue.
  void wait_unlocked(const std::function<void()>& wait, bool lets_next_begin = true);
  void sleep_unlocked(Duration time);
  // Releases the lock until no other thread is in an ExclusiveStep.
  void await_exclusive_step();
  // One request from the client network, without the lock.
  Result<void> ask_unlocked(const std::function<Result<void>()>& request);
  void note_exits();
  // The last fatal line near the end of the node's log, and a few lines after it. Empty if there is none.
  [[nodiscard]] std::vector<std::string> fatal_excerpt(std::size_t node) const;
  // With that excerpt, and the last lines of its log.
  [[nodiscard]] Error node_error(std::size_t node, const std::string& what) const;

  // --- membership.cpp ---
  // Each step is repeated for `limit`. After a refusal the node is in doubt; an error is the harness's.
  Result<Refusal> take_out(std::size_t node, Duration limit, bool keeps_running = false);
  Result<Refusal> bring_in(std::size_t node, Duration limit, bool stays_learner = false);
  Refusal promote(std::size_t node, Duration limit);
  // One attempt at one node. The node stays in doubt and keeps its daemon, whatever the answer.
  Refusal request_once(std::size_t contact, std::size_t node, bool adds);
  // REQUIRES: its daemon is down.
  Result<void> empty_data(std::size_t node);
  // Whether a majority of the members keeps clean disks if this one does not.
  [[nodiscard]] bool may_rot(std::size_t node) const;

  // --- healing.cpp: what is in force, and its end ---
  [[nodiscard]] bool is_under(std::string_view kind, std::size_t node) const;
  [[nodiscard]] std::vector<ClockChange> clock_changes(std::size_t node) const;
  // The network carries the union of all faults that are in force.
  Result<void> load_grudges() const;
  Result<void> load_traffic() const;
  Rng draws_of_next_fault() { return Rng(options.disks.seed).fork("disks").fork(disk_faults_++); }
  Result<Value> heal_all();

  // --- watching.cpp: see EventPort ---
  [[nodiscard]] Result<void> can_watch(const EventTrigger& trigger) const;
  Result<void> watch(const std::shared_ptr<EventBoard>& board);

  // What the network can do to packets and clients; known once it is built.
  struct NetworkLimits {
    Result<void> packets, copies_alone, clients;
  };

  LocalClusterOptions options;
  NetworkLimits limits;
  std::atomic<bool> stopping{false};
  std::optional<Error> denial_of_clocks;  // see Target::denial_of_clocks()
  bool has_changed_a_clock = false;
  std::atomic<bool> has_unadjusted_waits{false};  // a clock fault may have made a timed wait of a node hang
  std::mutex mutex;
  std::condition_variable wait_ended;  // a fault has the lock again
  std::size_t waiting_faults = 0;      // in wait_unlocked()
  bool may_unlock = false;             // the holder of the lock lets faults begin while it waits
  std::thread::id exclusive_thread;    // see ExclusiveStep
  bool is_forming = options.forms_after_set_up;
  std::filesystem::file_time_type first_ready = std::filesystem::file_time_type::min();
  bool is_in_procedure = false;    // see FaultHandler::is_procedure()
  std::uint64_t faults_begun = 0;  // other than `load`
  std::unique_ptr<Leftovers> leftovers;
  std::shared_ptr<Machines> machines;
  std::unique_ptr<Network> network;
  std::vector<NodePlace> places;                      // spares last
  std::vector<ClusterNode> nodes;                     // by place
  std::vector<std::unique_ptr<FaultHandler>> active;  // applied and not healed yet, oldest first
  std::size_t version = 0;                            // that all members run once everything is healed
  std::map<std::string, Duration> action_times;       // how long each action is expected to take
  std::ptrdiff_t actions_begun = 0;
  std::vector<std::string> unexpected_exits;
  std::vector<NodeName> stubborn;          // killed in the end, as SIGTERM did not stop them
  std::unique_ptr<Supervisor> supervisor;  // null: none was asked for; set before set_up()

 private:
  Result<void> build();
  Result<void> prepare_start(std::size_t node);
  Result<void> launch_daemon(std::size_t node);
  void wait_until_listening(const Indices& which);
  [[nodiscard]] std::string where_it_listens(std::size_t node) const;
  Result<ClusterNode> make_node(const NodePlace& place) const;
  Result<void> wait_until_ready(const Indices& which, Duration limit);
  Result<void> wait_for_node(const NodePlace& place, Steady::time_point until) const;
  Result<void> ask_members(const MembershipControl::Step& step, std::size_t node, Steady::time_point until);
  Result<void> start_joiner(std::size_t node, bool stays_learner);
  Result<void> restore_founders();
  Result<void> restore_founder(std::size_t node);
  bool report_frozen_membership(std::size_t node);
  Result<void> bring_back_forgetful();
  Result<void> wait_for_members();
  void heal_disks(Failures& failures);
  Result<void> stop_old_versions();
  Fields settle_clocks(Failures& failures);

  std::unique_ptr<RoleWatch> roles_;  // its threads ask the nodes
  bool has_added_member_ = false;     // the system has confirmed an addition
  std::uint64_t disk_faults_ = 0;
};

// A step that no fault and no restart may disturb, such as healing. Its waits release the lock like any other, so the
// cluster can be queried and its nodes are watched while a user's command runs. REQUIRES: the lock is held.
class ExclusiveStep {
 public:
  explicit ExclusiveStep(Cluster& cluster) : cluster_(cluster), could_unlock_(std::exchange(cluster.may_unlock, true)) {
    cluster_.exclusive_thread = std::this_thread::get_id();
  }
  ~ExclusiveStep() {
    cluster_.exclusive_thread = {};
    cluster_.may_unlock = could_unlock_;
    cluster_.wait_ended.notify_all();
  }
  ExclusiveStep(const ExclusiveStep&) = delete;
  ExclusiveStep& operator=(const ExclusiveStep&) = delete;

 private:
  Cluster& cluster_;
  const bool could_unlock_;
};

}  // namespace faultline::live
