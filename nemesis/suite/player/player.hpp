// Player: plays composed episodes on one cluster, one after the other. docs/internals/episodes.md describes the
// steps.
//
// It is a pure state machine. It takes the time, views of the nodes and completions, and returns the next faults,
// operations and notes. Every wait is bounded, and a situation is noted only if it was seen. One thread.
//
// The player finds nothing itself. A wait for something that the system may owe goes through expect(), and the run's
// ServiceWatch decides it. While it is late the faults stay as they are, and if it fails the player stops with a recorded
// reason. Script::await() and await_clients() only pace the steps.
//
// A function for a step does what can be done at once, and adds the rest to the script.
#pragma once

#include <faultline/nemesis.hpp>
#include <faultline/schedule.hpp>

#include "nemesis/episode_records.hpp"
#include "nemesis/node_view.hpp"
#include "nemesis/suite/episodes/episode_faults.hpp"
#include "nemesis/suite/stage/stage.hpp"
#include "nemesis/suite/steps/scenario.hpp"
#include "workloads/recovery.hpp"
#include "workloads/service/service_watch.hpp"

namespace faultline::composed {

struct PlayerOptions {
  Nodes nodes;
  Nodes spares = {};
  WorkloadInfo workload = {};
  bool deletes = false;               // the clients and the check know `delete`
  bool are_clients_programs = false;  // each has to start before it can send a request
  bool do_clients_resend = false;     // see loses_reply_field
  Duration recovery_limit = std::chrono::seconds(30);
  Duration failover_limit = std::chrono::seconds(15);  // for an election whose duration is not known
  std::vector<NamedAction> actions = {};
  std::vector<std::string> files = {};                      // see EpisodeFaults
  std::size_t preload_value_size = 0;                       // zero: the system takes no large values
  Duration longest_election = Duration::max();              // the user's limit, which caps the measured time
  Duration first_election_limit{};                          // if it is longer than failover_limit
  bool takes_snapshots_often = false;                       // the nodes were set up to drop an entry within 64 writes
  bool compares_digests = false, compares_members = false;  // when the replicas are compared
  bool changes_members_directly = false;  // by a request of Faultline's own, and not by a tool that has to start
  Duration calm_before_change{};          // Members must have been connected for so long.
  std::size_t large_value_size = 0;       // of the one large write of a walk
  std::size_t versions = 1;               // of the server
  suite::ClockPromise clock_promise = {};
};

class Player {
 public:
  // REQUIRES: the watch outlives it, and sees all events of the run.
  Player(const Schedule& schedule, PlayerOptions options, service::ServiceWatch& watch);
  Player(const Player&) = delete;
  Player& operator=(const Player&) = delete;

  // A node that is left out is not observed, and the clients' answers and the time decide instead.
  void observe(const std::vector<NodeView>& views);
  // REQUIRES: each completion passes through this once, before it is recorded.
  [[nodiscard]] Event as_recorded(Event completion) { return clients_.as_recorded(std::move(completion)); }
  // Of the nemesis, of its own operations, and of the workload's.
  void complete(const Event& completion);
  // The invocations and notes that are due. Call it after each completion, and every few milliseconds.
  std::vector<Event> advance(Instant now);
  // For the tests of the Raft suite: a message has arrived at the gate, and what advance() has decided.
  void see_message(const suite::GatedMessage& message) { stage_.filter().add(message); }
  void see_undeliverable(std::uint64_t message) { stage_.filter().note_undeliverable(message); }
  void see_situations(const RaftSituationTally& tally) { stage_.see_situations(tally); }
  suite::GateOrders take_gate_orders() { return stage_.take_orders(); }

  // The least time between two operations of the workload; nothing during a silence.
  [[nodiscard]] std::optional<Duration> workload_interval() const;
  [[nodiscard]] bool is_done() const { return script_.is_done(); }

 private:
  using Parts = ComposedEpisode;
  using Request = ClientRequest;
  using Id = NemesisCalls::Id;
  using StepFunction = void (Player::*)();

  // What the steps of the current episode tell each other.
  struct Progress {
    NodeName first_leader, victim;
    std::set<NodeName> doubtful;                                         // their removal was requested
    std::vector<std::uint64_t> keys;                                     // for the audits; the first are named by Key
    std::shared_ptr<Receipt> first_write = std::make_shared<Receipt>();  // of the key `overwritten`
    std::vector<Id> conditions, commands;
    Id absence = 0, cut = 0, second_absence = 0, request = 0, voter = 0, strike = 0;
    Instant left_at = {};
    std::optional<std::int64_t> left_position;  // the leader's, when the victim had gone
    std::uint64_t missed_bytes = 0;             // that the leader has logged since
    std::int64_t earlier_backlog = 0;
    std::optional<std::int64_t> deposed_term;  // while a successor is awaited
    bool is_serving = true;  // false: the others have failed to elect or to write, and further faults could cure that
    bool was_deposed = false, has_lost_backlog = false, has_missed_writes = false, has_missed_voter = false;
  };
  enum Key : std::uint8_t { polled, deleted, overwritten, appended, created, key_count };

  // --- player.cpp: what all steps use ---
  void begin_episode();
  void end_episode();
  void update_election_time();
  void then(StepFunction step) {
    script_.then([this, step] { (this->*step)(); });
  }
  void see(Situation situation) { notes_.push_back(situation_note(situation, at_.victim)); }
  [[nodiscard]] Duration elections(int count) const { return count * election_time_; }
  [[nodiscard]] Nodes members() const;
  [[nodiscard]] Nodes reachable() const;
  [[nodiscard]] Nodes followers() const;
  // Nothing unless the node has answered since the last fault began or ended.
  [[nodiscard]] const NodeStatus* status_of(const NodeName& node) const;
  [[nodiscard]] std::optional<std::int64_t> position_of(const NodeName& node) const;
  [[nodiscard]] std::optional<DiskActivity> disk_of(const NodeName& node) const;
  [[nodiscard]] bool is_down(const NodeName& node) const;
  [[nodiscard]] NodeName seen_leader() const;
  void await_fault(Id id);
  Id inject(const Fault& fault, std::optional<Duration> lasts = {});
  void heal(Id id);
  void find_leader_by_a_write(Duration pace, const Script::Outcome& next);
  void await_clients(Duration limit, const Script::Outcome& next = {});
  // Returns a condition: the node has reached the position that the leader is first seen at.
  [[nodiscard]] std::function<bool()> catching_up(const NodeName& node) const;
  void poll_clients();
  void send_to_nodes(const Nodes& nodes, Request request);
  void send_writes(std::uint64_t count, const Request& like);
  [[nodiscard]] Nodes addressees(const std::string& action, const NodeName& preferred) const;

  // --- expecting.cpp ---
  struct Expected {
    std::string text;  // "a leader"
    std::function<bool()> holds;
    Duration pace{};               // how long it is awaited if it is not owed
    bool is_essential = false;     // the episode cannot continue without it, even if it is not owed
    bool is_of_clients = false;    // their awaited requests end with it
    bool is_of_processes = false;  // no request can show more about it, so `pace` is its limit
  };
  // Calls `next` with true if it was met, and with false if it was not owed. Any other result stops the player.
  void expect(Expected expected, Script::Outcome next);
  void expect_leader(Duration pace, const Script::Outcome& next);
  void expect_leader(Duration pace);
  void expect_answers(std::string text, Duration pace, const Script::Outcome& next);
  void require_answers(std::string text);
  [[nodiscard]] Duration longest_step() const;
  WaitResult judge_expected(const Expected& expected, Duration waited);
  void conclude_wait(const Expected& expected, WaitResult result, const Script::Outcome& next);
  [[nodiscard]] bool is_late() const { return is_step_late_ || watch_.is_late(); }
  void repeat_late_request();
  [[nodiscard]] bool is_waiting_for_damaged_nodes() const;
  void stop_for_damage();
  // The only way to end before the last episode. It records the result for the last step of the watch.
  void stop(WaitResult result, std::string reason);

  // --- absence.cpp: up to the victim's return ---
  void prepare();
  void begin_condition();
  void end_condition();
  void end_condition_unless(std::function<bool()> makes_progress);
  void give_command(const NodeName& preferred);
  void change_voters();
  void lose_power(const Nodes& nodes, Id& id);
  void take_away(const NodeName& node, Id& id);
  void go_away();
  void depose_victim();
  void await_successor();
  void act_meanwhile();
  void miss_writes();
  void repeat_first_write();
  void force_snapshot();
  void play_sequel();

  // --- comeback.cpp: the return, and strikes ---
  void come_back();
  void note_comeback(const std::optional<DiskActivity>& before, std::optional<bool> needs_snapshot, bool has_caught_up);
  void arm_strike();
  void land_strike(const std::function<bool()>& is_transition_over, Duration limit);
  void note_strike(Situation transition);
  void strike_in_transition();
  std::function<bool()> begin_transition();

  // --- old_data.cpp ---
  void preload();
  void preload_batch(std::uint64_t batches_left, std::uint64_t rollovers);
  void corrupt_victim();

  // --- scripted.cpp: tests, walks, and the steps that episodes share with them ---
  void play_test();
  void skip_test(std::string reason);
  void level_cluster();
  void await_level_followers();
  void start_client_programs(const suite::Needs& needs);
  void measure_election();
  void calibrate(void (*measure)(suite::Stage&));
  [[nodiscard]] suite::Setting test_setting() const;
  void use_stage(const std::function<void()>& add_steps);
  void await_stage();
  // An episode takes these steps without the gate. `next` follows, also if they were missed.
  void take_steps(const suite::Scenario& steps, const std::function<void(const suite::TestState&)>& next);
  void play_script();
  void check_situation();
  [[nodiscard]] bool may_hide_damage() const;
  void read_each_node_as_leader();
  void undo_changes_of_test();

  // --- audit.cpp ---
  void audit();
  [[nodiscard]] Nodes silent_members() const;
  void compare_replicas();
  void overtake_followers();
  void audit_keys();
  void await_marker(int attempts);
  void send_to_serving_nodes(const Request& request);
  void require_service(Request::Kind kind, const std::vector<std::uint64_t>& keys);
  void undo(Id& member_change);
  void restart();
  void transfer_to_victim(std::size_t attempts);

  const std::vector<ComposedEpisode> episodes_;
  const PlayerOptions options_;
  service::ServiceWatch& watch_;
  Script script_;
  NemesisCalls nemesis_;
  EpisodeClients clients_;
  std::vector<Event> notes_;
  Instant now_ = {};

  std::map<NodeName, NodeView> views_;
  bool sees_roles_ = false, sees_status_ = false, sees_positions_ = false;
  NodeName leader_;                                 // the last that was known
  std::set<NodeName> away_;                         // cut off, paused or killed
  bool has_voter_ = false, has_non_voter_ = false;  // the spare node
  Duration election_time_;
  std::vector<Duration> measured_elections_;
  bool knows_election_time_;
  std::uint64_t snapshot_writes_;  // it grows while no snapshot is seen
  std::vector<std::uint64_t> old_keys_, filler_keys_;
  bool has_preloaded_ = false;
  Nodes damaged_;

  std::size_t begun_ = 0;
  ComposedEpisode episode_;
  EpisodeFaults faults_{{}, {}};
  Progress at_;
  Parts::Load load_ = Parts::Load::steady;
  bool is_polling_ = false, is_step_late_ = false;
  Instant next_poll_ = {}, next_repetition_ = {};
  suite::Stage stage_{{nemesis_, clients_, views_, notes_, watch_}};
};

}  // namespace faultline::composed
