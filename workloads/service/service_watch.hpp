// ServiceWatch answers "does the cluster serve?" for a whole run: its episodes, failovers, recovery and outages.
//
// It sees every event. A request that is owed opens an expectation for the cluster, for its key and, where every node
// serves, for its node. A success ends them, and so does a change of the faults. judge() decides each, and the notable
// ones become notes of the history. The watch sends nothing itself. Pure; one thread.
#pragma once

#include "fault_state.hpp"
#include "serving_nodes.hpp"
#include "workloads/recovery.hpp"

namespace faultline::service {

struct WatchOptions {
  NodeNames nodes;
  std::size_t workers = 10;  // worker w talks to nodes[w % nodes.size()]
  Limits limits = {};
  Availability before = {};
  // Not empty: why failover and recovery cannot be judged while the run lasts. Steps and outages still are.
  std::string blindness = {};
  bool has_exact_positions = false;  // the status is asked for, and not read from a log
  bool has_exact_roles = false;      // likewise
};

// The blindness of a watch under this workload.
std::string blindness_under(const WorkloadInfo& workload);

// The latest that is known of one node.
struct NodeSample {
  std::string name;
  bool is_up = true;
  std::optional<NodeStatus> status = {};
  Instant sampled = {};
};

// A wait of the player or of the recovery check.
struct StepWait {
  std::string property, text;  // "episodes", "a leader"
  Duration limit = {};
  Duration already_waited = {};
};

class ServiceWatch {
 public:
  explicit ServiceWatch(WatchOptions options);

  // Takes the events in their order, also probes that are not recorded.
  void see(const Event& event);
  void see_nodes(const std::vector<NodeSample>& samples, Instant now);
  void see_passed_audit();
  // The node seems to be behind, and the majority now needs it. If that serves no write, the node has never caught up.
  void see_laggard(const std::string& node) { laggard_ = node; }
  // A Raft owes a failover even without `fails-over-within`, and then this limit holds from the next fault on. It also
  // owes one after a snapshot, with mixed versions, and to a majority of both its old and its new members.
  void assume_raft(Duration failover_limit) { faults_.assume_raft(failover_limit); }
  // A pause of more than a quarter of a second between two calls is time in which Faultline did not run.
  void advance(Instant now);
  // The clients could not reach the cluster from that time on, for a reason of our own. A limit that ran out later is
  // undecided. It may be called up to finish().
  void distrust(std::string reason, Instant since);
  [[nodiscard]] const std::string& reason_for_distrust() const { return distrust_; }

  // One step is awaited at a time. It is `undecided` once its limit has passed, and end_step() records what came of it.
  void begin_step(StepWait step);
  WaitResult judge_step(bool has_happened);
  void end_step(WaitResult result, std::string detail = {});
  [[nodiscard]] bool was_step_starved() const { return step_.waited(now_) <= step_.duty->limit; }

  [[nodiscard]] const Duty& duty() const { return *duty_; }
  // Whether something that is owed has been missing for so long that the faults should stay as they are, until it is
  // decided. A further fault could cure the stall.
  [[nodiscard]] bool is_late() const { return is_late_; }
  // What is missing then, or was last: "a write of k0".
  [[nodiscard]] const std::string& late_for() const { return late_for_; }
  // True once for each stall that has used half of its limit. A client that does not reconnect could be its cause.
  bool take_wish_for_new_clients() { return std::exchange(wishes_new_clients_, false); }
  [[nodiscard]] bool has_broken() const;
  // Whether a cluster without faults has broken its limit.
  [[nodiscard]] bool has_stalled() const { return breaches_.contains(Duty::Kind::recovery); }
  [[nodiscard]] std::optional<Instant> stalled_since() const {
    return has_stalled() ? std::optional(breaches_.at(Duty::Kind::recovery)->since) : std::nullopt;
  }
  // For a stall that new clients have not met.
  void withdraw_stall() { breaches_.erase(Duty::Kind::recovery); }
  // Through which nodes the workers have been served. They may follow a hint to the leader.
  [[nodiscard]] Availability availability() const;
  // Whether each node serves the requests that are addressed to it.
  [[nodiscard]] bool does_every_node_serve(Need need) const { return of(need).addressed.is_everywhere(); }
  // The keys whose last read through this node has failed, although it owes them.
  [[nodiscard]] std::vector<Value> keys_unread_at(const std::string& node) const;

  std::vector<SystemEvent> take_notes() { return std::exchange(notes_, {}); }
  // Ends all expectations. Returns the last notes, and a finding for each kind of duty that was broken. A stall has none
  // if the checks at the end of the run have found it too, since they could examine the nodes.
  std::vector<SystemEvent> finish(const History& history);

 private:
  struct Wait : Expectation {
    bool is_concluded = false;
  };
  using WaitPointer = std::shared_ptr<Wait>;
  struct Request {
    Need need = Need::writes;
    std::string node;  // that its client belongs to
    bool is_addressed = false;
    Instant sent;
    std::shared_ptr<const Duty> duty;
    bool awaits_write = false;  // see awaits_write_field
    std::vector<WaitPointer> waits = {};
  };
  struct Serving {
    ServingNodes workers, addressed;
  };

  // --- watched_requests.cpp ---
  void see_invocation(const Event& invocation);
  void see_completion(const Event& completion);
  void see_served(const Request& request, const Event& completion);
  void see_awaited_write(const Request& request, const Event& completion);
  void add_failure(Wait& wait, const Request& request, const Event& completion) const;
  [[nodiscard]] bool is_owed(const Request& request, const Event& invocation) const;
  [[nodiscard]] std::vector<Subject> subjects_of(const Request& request, const Value& key) const;

  // --- service_watch.cpp ---
  [[nodiscard]] Serving first_serving(Availability::Level level) const;
  [[nodiscard]] const Serving& of(Need need) const { return need == Need::reads ? reads_ : writes_; }
  Serving& of(Need need) { return need == Need::reads ? reads_ : writes_; }
  void update_duty();
  void see_missing_leader(const std::vector<NodeSample>& samples);
  void see_positions(const std::vector<NodeSample>& samples);
  WaitPointer open(const Subject& subject);
  void meet(const Subject& subject);
  void end(Wait& wait, Instant time);
  void conclude(Wait& wait);
  void note_failover();
  void review();
  [[nodiscard]] bool is_worth_a_note(const Wait& wait, WaitResult result) const;
  [[nodiscard]] bool is_overdue(const Wait& wait) const;
  [[nodiscard]] bool is_part_of_wider_stall(const Wait& wait) const;

  const WatchOptions options_;
  FaultState faults_;
  std::shared_ptr<Duty> duty_ = std::make_shared<Duty>();
  const std::shared_ptr<const Duty> outage_duty_;
  Serving reads_, writes_;
  Instant now_ = no_time, next_review_ = {};

  std::map<Process, Request> requests_;  // in flight
  std::map<Subject, WaitPointer> open_;
  WaitPointer outage_, longest_outage_;
  Expectation step_;
  StepWait step_words_;

  std::set<Value> written_keys_;
  bool has_read_absent_key_ = false;
  Instant unserved_since_ = no_time;  // of writes, across faults
  std::string leader_;
  struct Positions {
    std::int64_t own = 0, leaders = 0;
    Instant sampled = {};
  };
  std::map<std::string, Positions> positions_;
  Value shown_key_;  // of the last awaited write that some node has shown
  std::string laggard_;

  // One write under each new duty is the evidence for it.
  bool awaits_first_write_ = false;
  // Of the current failover: its longest wait so far, and whether a node of the majority has served a write.
  std::optional<Expectation> longest_failover_wait_;
  bool has_majority_served_ = false;
  std::set<std::string> dispensable_;  // the nodes without which a majority has served
  bool is_late_ = false, may_hold_faults_ = true;
  std::string late_for_;
  bool wishes_new_clients_ = false, has_wished_new_clients_ = false;
  std::string distrust_;
  Instant distrusted_since_ = Instant::max();
  std::map<Duty::Kind, WaitPointer> breaches_;
  std::vector<SystemEvent> notes_;
};

}  // namespace faultline::service
