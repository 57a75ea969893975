// Stage: what all steps act on. The Player owns one, and lends it its nemesis, its clients and its views.
//
// A step does what can be done at once, and adds its waits here. A wait that ends in vain misses the test, and the
// remaining steps are dropped. A test is reached only if it ends with its decisive facts seen. The stage finds nothing
// itself: the player's audits follow. Pure; one thread.
#pragma once

#include <faultline/composed_episode.hpp>
#include <faultline/nemesis.hpp>

#include "clock_promise.hpp"
#include "episode_clients.hpp"
#include "facts.hpp"
#include "history/notes/raft/raft_situations.hpp"
#include "message_filter.hpp"
#include "nemesis/node_view.hpp"
#include "nemesis/test_notes.hpp"
#include "nemesis_calls.hpp"
#include "script.hpp"
#include "workloads/service/service_watch.hpp"

namespace faultline::suite {

using Changed = StepChange::Kind;

// The player's parts, which outlive the stage.
struct PlayerParts {
  composed::NemesisCalls& nemesis;
  composed::EpisodeClients& clients;
  const std::map<NodeName, NodeView>& views;
  std::vector<Event>& notes;
  const service::ServiceWatch& watch;
};

// One play of a test or a walk. An episode uses it without the gate, for single steps.
struct Setting {
  ComposedEpisode episode;
  Nodes nodes;  // the leader first
  NodeName spare = {};
  Duration election_time{}, recovery_limit{}, failover_limit{};
  std::vector<std::string> files = {};  // see EpisodeFaults
  std::vector<std::uint64_t> filler_keys = {};
  std::uint64_t deleted_key = 0, overwritten_key = 0;  // both have a value
  bool is_spare_free = false, sees_positions = false, do_followers_write = false, do_followers_read = false;
  bool do_clients_resend = false;
  bool sees_digests = false, sees_members = false;
  bool takes_snapshots_often = false;  // see PlayerOptions for these three
  bool changes_members_directly = false;
  Duration calm_before_change{};
  std::size_t large_value_size = 0, versions = 1;  // see PlayerOptions
  ClockPromise clock_promise = {};
};

// How the first member change of a test has reached the log. Later ones may be put off without any sign.
struct FirstChange {
  Duration delay{};              // from the request to the entry
  bool needed_no_reply = false;  // The leader was seen to propose it without hearing from a follower first.
  bool followed_reply = false;   // It came right after replies that had been held, as it would after a read.
};

// What the steps of one test tell each other, and the audits after them.
struct TestState {
  using Id = composed::NemesisCalls::Id;
  Id gate = 0;
  std::vector<Id> faults;                   // they end with the test
  std::vector<Id> member_changes;           // they are undone after the audit
  std::map<NodeName, Id> absences;          // the kill or pause of a node
  std::map<NodeName, Id> strikes;           // the fault that waits for a file call of a node
  std::uint64_t swept_call = 0;             // the number of the call that a sweep strikes
  Id learner = 0;                           // the change that has added it
  Id joining = 0;                           // the change that adds a voter, until a step has awaited it
  std::vector<Id> upgrades;                 // they end after the audit, which finishes the upgrade
  std::vector<std::pair<Id, Nodes>> skews;  // the faults that have made clocks wrong
  std::vector<std::uint64_t> large_keys;
  std::vector<std::function<void()>> background;       // the clients that keep working during other steps
  std::set<NodeName> doubtful;                         // their removal was requested
  NodeName laggard;                                    // It does not catch up, and the majority now needs it.
  std::set<NodeName> partitioned;                      // clients avoid them
  bool has_voter = false, has_learner = false;         // the spare node
  std::vector<std::uint64_t> keys;                     // that were written; the last is the one that steps read
  std::map<NodeName, std::int64_t> commit_marks;       // a leader's commit index when it won, or last took a write
  std::shared_ptr<composed::Receipt> waiting_clients;  // of the last writes that a leader was offered
  std::shared_ptr<composed::Receipt> resent_write;     // of the write whose reply is lost
  std::uint64_t repeated_key = 0;                      // with the first write of that key
  std::shared_ptr<composed::Receipt> repeated_write;
  Id transfer = 0;  // the last request for one
  std::int64_t transfer_term = 0;
  std::int64_t elected_term = 0;  // of the last election that a step has steered
  std::optional<FirstChange> first_change;
  std::map<NodeName, std::int64_t> last_snapshots;  // a leader's commit index when it last reached its threshold
  bool has_failing_disk = false, has_reset_sender = false, withholds_entries = false;
  bool is_resumed = false;
  std::string lack;  // Not empty: why the test does not apply. It continues, since it may still show harm.
  std::vector<std::function<void()>> last_checks;  // They run after the last step, and may raise a doubt or end a lack.
  std::map<Fact, bool> facts;               // of the decisive steps that have begun, and whether each was seen since
  std::map<Fact, std::string> obstacles;    // why a fact was not seen, if a step knows
  std::vector<RaftSituationId> situations;  // One of them has to be met from the first decisive step on.
  RaftSituationTally tally_at_decisive_step{};
  std::string doubt;
  bool seems_broken = false;  // see TestResult
  composed::TestResult result;
};

// What calibration.hpp has measured on this cluster.
struct Calibration {
  std::size_t request_size = 0, reply_size = 0;  // of the usual messages of an idle cluster
  std::size_t least_payload = 14;                // The numbers in a heartbeat grow by a few digits.
  bool are_heartbeats_appends = false;           // They were read, and name a position in the log.
  bool reads_messages = false;  // An append was seen with its entries, so steps can select messages by their kind.
  bool knows_reconnection = false;
  std::int64_t snapshot_threshold = 0;  // the entries between two snapshots of a leader; 0 until a step has needed it
  std::int64_t trailing_entries = 0;    // that its log keeps behind a snapshot, as far as its status shows
  std::string bypass;                   // Not empty: how it shows that the nodes talk past the gate.
  std::optional<Duration> transfer_delay;  // from the request to the new term
  std::string transfer_failure;
  bool was_transfer_refused = false;
  bool was_upgraded = false;  // Some node no longer runs the first version.
};

class Stage {
 public:
  using Condition = std::function<bool()>;
  using Id = composed::NemesisCalls::Id;

  explicit Stage(PlayerParts parts) : parts_(parts) {}

  // --- for the player ---
  // Engages the gate, with all links open. The steps follow by then().
  void begin(Setting setting);
  // Engages the gate again after end(), for steps that only look at the nodes. miss_or_stall() only misses there.
  void resume();
  // Takes the steps that are due, and returns whether the last has ended.
  bool advance(Instant now);
  // Opens the gate, and stops the faults except for member changes. The player awaits that.
  void end();
  GateOrders take_orders();
  void see_situations(const RaftSituationTally& tally) { tally_ = tally; }
  // Also true if the test aims at none, or if the messages are not read.
  [[nodiscard]] bool has_met_situation() const;

  // --- for the steps ---
  MessageFilter& filter() { return filter_; }
  TestState& state() { return state_; }
  [[nodiscard]] const TestState& state() const { return state_; }
  Calibration& calibration() { return calibration_; }
  [[nodiscard]] composed::NemesisCalls& nemesis() const { return parts_.nemesis; }
  [[nodiscard]] composed::EpisodeClients& clients() const { return parts_.clients; }
  [[nodiscard]] const Setting& setting() const { return setting_; }
  [[nodiscard]] Instant now() const { return now_; }
  [[nodiscard]] Duration elections(double count) const;
  // A limit of so many election times, and a little more for a busy machine. An attempt is given up sooner.
  [[nodiscard]] Duration patience(double count) const;

  void then(std::function<void()> step) { script_.then(std::move(step)); }
  void sleep(Duration time) { script_.sleep(time); }
  void await(Condition holds, Duration limit, composed::Script::Outcome next = {});
  // Misses the test unless the condition holds in time.
  void require(Condition holds, Duration limit, std::string otherwise);
  void miss(std::string step, bool is_refused = false);  // see TestResult
  void rule_out(std::string reason, bool has_lease = false);
  // Within these steps a miss ends only them, and `next` then gets false.
  void attempt(const std::function<void()>& steps, const composed::Script::Outcome& next);
  [[nodiscard]] bool is_attempting() const { return is_attempting_; }
  // From now on a miss ends the whole story again. Further steps could cure what has gone wrong, or add to it.
  void insist() { is_attempting_ = false; }
  void conclude(composed::TestResult result);
  // The test cannot be reached any more. It continues, since it may still show harm.
  void doubt(std::string reason);
  void begin_decisive_step(Fact fact);
  void see(Fact fact);
  // The only way in which a test is reached. A control only has to get this far.
  void conclude_by_facts(bool is_control);
  // The group has not done what a step awaited. That misses the test, and is a finding if it is a majority that stays stuck.
  void miss_or_stall(const Nodes& group, const std::string& step);
  // Opens the gate for good, and cuts the other nodes off by an ordinary partition. The majority then owes a write in time.
  void demand_progress(const Nodes& majority, const composed::Script::Outcome& next);
  // Adds a sentence to the steps that a report shows.
  void tell(const std::string& sentence, const StepChange& change = {});
  void note(Event event) { parts_.notes.push_back(std::move(event)); }

  // The founders, and the spare node if it has joined with a vote.
  [[nodiscard]] Nodes voters() const;
  [[nodiscard]] StepChange as_leader(const NodeName& node) const { return {Changed::leader, {node}, term(node)}; }
  [[nodiscard]] bool is_down(const NodeName& node) const;
  // See NodeView::is_joining.
  [[nodiscard]] bool is_joining(const NodeName& node) const;
  // Opens the links within the group.
  void connect(const Nodes& group);
  void connect_only(const Nodes& group);
  void connect_all();
  // The node and the running ones that it can talk with.
  [[nodiscard]] Nodes connected_to(const NodeName& node) const;
  void release_gate();
  // Waits for the fault's start, and misses the test if that fails.
  Id inject(const Fault& fault);
  void await_fault(Id id);
  // Does not wait.
  Id start_action(const std::string& name, const NodeName& node);
  // Appends to keys that no other step writes, so that no later write hides a loss.
  // Unless `counts` says otherwise, only an acknowledgement of such a write is recorded.
  std::shared_ptr<composed::Receipt> send_writes(
      const NodeName& node, int count, composed::ClientRequest::Effort effort,
      composed::ClientRequest::Counts counts = composed::ClientRequest::Counts::acknowledgement);
  // Whether a message has entries or a snapshot. One that is not read has if it is larger than those that a leader, or
  // a follower, sends in an idle cluster.
  [[nodiscard]] bool has_payload(const Message& message, bool is_of_leader = true) const;
  [[nodiscard]] bool leads_term(const NodeName& node, std::int64_t wanted) const {
    return status(node).leads() && term(node) == wanted;
  }
  // Empty unless a node of the group leads in a term that none of them has left.
  [[nodiscard]] NodeName leader_of(const Nodes& group) const;

  // The last sample; an empty one of a node that is down.
  [[nodiscard]] const NodeStatus& status(const NodeName& node) const;
  [[nodiscard]] std::int64_t term(const NodeName& node) const { return status(node).term.value_or(0); }
  [[nodiscard]] std::int64_t commit(const NodeName& node) const;
  [[nodiscard]] std::optional<DiskActivity> disk(const NodeName& node) const;
  // The highest term in which a node was seen to lead.
  [[nodiscard]] std::int64_t last_led_term() const { return last_led_term_; }
  // Waits for a new sample of the node.
  void look(const NodeName& node);
  // Gives the node a moment for what it was just sent. A busy node is slow to give its status too.
  void let_react(const NodeName& node, Duration more = {});
  // Waits until a node that was started gives its status.
  void await_start(const NodeName& node);
  [[nodiscard]] bool sees_positions() const { return setting_.sees_positions; }
  // Whether an earlier test on this cluster has written for a snapshot in vain.
  [[nodiscard]] bool lacks_snapshots() const { return lacks_snapshots_; }
  void note_lack_of_snapshots() { lacks_snapshots_ = true; }
  // Whether a follower that had missed so many writes was then sent no snapshot either.
  [[nodiscard]] bool sends_no_snapshots() const { return sends_no_snapshots_; }
  void note_unsent_snapshot() { sends_no_snapshots_ = true; }
  // The same as status(), for a condition: it has the node sampled more often than usual.
  const NodeStatus& poll(const NodeName& node);

 private:
  bool is_sampled(const NodeName& node, Instant since);
  void reset_held_connections();

  PlayerParts parts_;
  Setting setting_;
  TestState state_;
  Calibration calibration_;
  composed::Script script_;
  MessageFilter filter_;
  Instant now_ = {};
  bool lacks_snapshots_ = false, sends_no_snapshots_ = false, is_attempting_ = false;
  Instant next_background_ = {};
  RaftSituationTally tally_{};
  std::int64_t last_led_term_ = 0;
  std::map<NodeName, Instant> asked_;
  Nodes to_ask_;
};

// "n1, n2 and n3"
std::string listed(Nodes nodes);
// "one write", "3 writes"
std::string several(int count, std::string_view noun);

}  // namespace faultline::suite
