// Scenario: the steps of the Raft suite, of walks and of episodes. docs/internals/architecture.md shows how to write a
// test.
//
// A script calls these functions in the order of its story. Each only records a step, so the needs of a variant are
// known before any cluster runs. A Node is a part in that story, and gets its name when the step that returned it is
// played. Times are in elections: the time that the system takes to replace its leader. Pure.
#pragma once

#include <array>
#include <compare>
#include <faultline/grudge.hpp>
#include <faultline/time.hpp>
#include <functional>
#include <memory>
#include <optional>

#include "history/notes/raft/step_change.hpp"
#include "needs.hpp"
#include "nemesis/suite/stage/facts.hpp"
#include "nemesis/suite/stage/message_kinds.hpp"

namespace faultline::suite {

class Stage;

class Node {
 public:
  Node() = default;
  explicit Node(const NodeName& name) { *name_ = name; }
  // Empty until its step has been played.
  NodeName& operator*() const { return *name_; }

 private:
  std::shared_ptr<NodeName> name_ = std::make_shared<NodeName>();
};
using Group = std::vector<Node>;

Nodes names_of(const Group& group);
Group group_of(const Nodes& names);

// What happens to a node at one of its file calls.
enum class CallFault : std::uint8_t { hold, kill, power_loss, error };

// The writes that a node could answer, or compute, from its own state.
enum class KeyOperation : std::uint8_t { cas, append, remove };

class Scenario {
 public:
  explicit Scenario(std::string_view variant = "plain");

  // --- the variant ---
  bool has(std::string_view word);
  // 12 of "backlog-12".
  int number(std::string_view word, int otherwise = 0);

  // --- the decisive step ---
  // The steps that follow put the rule to the test. The variant is reached only if one of them sees the fact, and
  // earlier harm is not this rule's. Returns false in a control, for which the script leaves those steps out.
  bool decisive(Fact fact);
  // Where the messages are read, the variant is reached only if one of them meets one of these from that step on.
  void aim_at(std::initializer_list<RaftSituationId> situations);
  // The second steps are played if the first miss, on the cluster as those have left it.
  void unless_taken(const std::function<void()>& first, const std::function<void()>& second);
  // The same, but they begin on a level cluster, whose leader has changed parts with the first node of cluster().
  void try_twice(const std::function<void()>& first, const std::function<void()>& second);
  // The steps are played only if that decisive fact has been seen before the first of them, or only if it has not.
  void if_seen(Fact fact, const std::function<void()>& steps);
  void unless_seen(Fact fact, const std::function<void()>& steps);
  // The script needs no measurement that would disturb the cluster before it.
  void skip_calibration() { needs_.basics.erase(Basic::reconnection); }

  // --- the nodes ---
  // The leader and the nodes that follow it by name, all level. Every script begins with this.
  template <std::size_t size = 3>
  std::array<Node, size> cluster() {
    std::array<Node, size> nodes;
    cast({nodes.begin(), nodes.end()});
    return nodes;
  }
  // The first node of the cluster that is none of these.
  Node other(const Group& taken);
  [[nodiscard]] const Group& all() const { return nodes_; }
  void wait(double elections);

  // --- links.cpp: who may talk, and until when ---
  void silence();
  void talk(const Group& group);
  void talk_all();
  void split(const Group& one_side, const Group& other_side);
  // These change single links, and leave the others as they are.
  void isolate(const Node& node);
  // The spare node can talk with those whom the leader reaches.
  void connect_spare(const Node& leader);
  void lose(const Group& senders, const Group& receivers);
  // The messages are kept, also when the links change, until deliver_all().
  void delay(const Group& senders, const Group& receivers);
  void cut(const Node& a, const Node& b);
  void hold(const Group& senders, const Group& receivers);
  void resume_link(const Node& from, const Node& to);
  // Of the held messages on this link, only the replies arrive.
  void pass_replies(const Node& from, const Node& to);
  // The messages that are held now never arrive.
  void lose_held();
  // Waits for a held message between the two, and loses it with its connection.
  void break_connections(const Node& a, const Node& b);
  // All links work, but the follower gets only the messages without entries, until a leader's heartbeats have reached it.
  void pass_heartbeats(const Node& follower);
  // After these two, the group's messages are held.
  void talk_for(int messages, const Group& group);
  void talk_until_commit(const Node& leader, const Node& follower);
  // Waits for a few round trips, or until the leader steps down.
  void let_replicate(const Node& leader, const Node& follower);
  void await_catch_up(const Node& follower, const Node& leader);
  // All links work, until there is a leader and all have caught up. No write helps, and a miss ends even a walk.
  void settle();

  // --- exchanges.cpp: single messages ---
  // An exchange between two nodes begins with the first message that is larger than a heartbeat, or with a
  // follower's request. `cause` sets it off. Where messages are read, a leader's exchange has only Raft's messages,
  // and begins with entries or a snapshot.
  struct Exchange {
    Node from, to;
    std::function<void()> cause;
    std::function<void()> lag = {};  // These steps come first, and leave the follower behind.
    bool needs_snapshot = false;     // The follower is then so far behind.
  };
  // Keeps its n-th message, and lets the others pass.
  void keep_message(int nth, const Exchange& exchange) { keep_message(std::nullopt, nth, exchange); }
  // Keeps its first message of this kind. Where that cannot be read, it keeps the n-th, and for 0 does not apply.
  void keep_message(std::optional<MessageKind> kind, int nth, const Exchange& exchange);
  // Lets n messages pass, and then holds both directions.
  void hold_after(int messages, const Exchange& exchange);
  // The same from the reply on by which the follower accepts entries or a snapshot. REQUIRES: the messages are read.
  void hold_first_acknowledgement(const Exchange& exchange);
  // Keeps the messages that the senders have waiting or send next, and holds the later ones.
  void keep_next(const Group& senders, const Node& receiver);
  // The two commit writes while a message between them is kept. If its sender waits for it, that side is reset.
  void overtake(const Node& leader, const Node& follower);
  // The two commit a write, and the follower does not learn of the commit. It overtakes a kept message too.
  void commit_unannounced(const Node& leader, const Node& follower);
  // This is a decisive step: the kept messages arrive. In a control they are lost.
  void deliver();
  void lose_kept();
  // The kept messages arrive, if they still can.
  void release_kept();
  // The same, and nothing depends on it.
  void deliver_all();
  // Those of the group whose messages are kept see their connections break, and so can talk on new ones.
  void bypass_kept(const Group& group);

  // --- selections.cpp: messages by what they are ---
  // Most variants that use these steps have one shape: they keep a kind of message, move its receiver into a state,
  // deliver(), and make the cluster depend on the receiver.
  struct Messages {
    MessageKind kind;
    Node from, to;
  };
  // It rules the variant out unless the messages are read, which the other steps here need.
  void require_readable_messages();
  void if_readable(const std::function<void()>& steps, const std::function<void()>& otherwise);
  // On a stream, a node sends without waiting for a reply, and a held message holds up all that follow it.
  void if_streams(const std::function<void()>& steps, const std::function<void()>& otherwise);
  // These four last through other steps, whatever the links do: until unselect(), talk_all(), or until the kept
  // messages arrive or are lost.
  void hold_every(const Messages& messages);
  void keep_every(const Messages& messages);
  void lose_every(const Messages& messages);
  void pass_every(const Messages& messages);
  // The held ones and the later ones get the fate of their link. The kept ones stay kept.
  void unselect(const Messages& messages);
  // The oldest of the held ones arrives. A leader that has waited for that reply then sends all that it has.
  void pass_oldest(const Messages& messages);
  // The kept ones arrive, with what follows them on their connections. Other kept messages stay kept.
  void release_every(const Messages& messages);
  void await_kept(const Messages& messages);
  // The follower gets so many entries beyond the leader's commit index of the last offer. It rules the variant out if
  // an undisturbed leader sends fewer, since that is its limit for entries without a reply.
  // REQUIRES: messages between the two are selected.
  void await_offered(const Node& follower, const Node& leader, int count);
  // The node knows that so many of those are committed.
  void await_commit(const Node& node, const Node& leader, int count);
  // The two talk until the follower has taken one append with entries, or a snapshot. Then all messages are held.
  void replicate_once(const Node& leader, const Node& follower);
  // The same, but it rules the variant out unless the follower takes only entries of earlier terms.
  void replicate_old_entries(const Node& leader, const Node& follower);
  // The variant is not reached unless the term of the first kept message compares so with that of its receiver.
  void expect_term_of_kept(std::strong_ordering to_receivers);

  // --- elections.cpp and votes.cpp ---
  // Only the group talks. Returns its new leader, whose first messages are held.
  Node elect(const Group& group);
  // The same, if the candidate wins. Otherwise the story is missed, or `wasted` counts as not seen and the story goes on.
  void elect(const Node& candidate, const Group& voters, std::optional<Fact> wasted = {});
  // The variant is not reached if any node has won a later term since this one was elected.
  void expect_no_successor(const Node& leader);
  // The links stay as they are. Returns the group's new leader.
  Node await_leader(const Group& group);
  // For a while only the candidate's requests and their answers arrive. It may win or lose.
  // With `needs_vote`, a request for a pre-vote rules the variant out, since this voter alone is too few to pass it.
  void campaign(const Node& candidate, const Node& voter, bool needs_vote = false);
  // The node is cut off. Waits briefly for its request for a vote, the only message that shows where its log ends.
  void await_lone_candidate(const Node& node);
  // Both are candidates in one term, and their requests to the voter are held. The two may swap their parts, so that
  // `second` has asked last. It then still waits for its answer if `first` does.
  void await_rivals(const Node& first, const Node& second, const Node& voter);
  // The candidate's held request and its answer pass. Other held messages stay held.
  void win_vote(const Node& candidate, const Node& voter, int messages_as_leader);
  // The same without any message as a leader, but the candidate may lose.
  void try_to_win_vote(const Node& candidate, const Node& voter);
  // The steps follow only if a step has seen a candidate win. Their decisive facts count only then.
  void if_elected(const std::function<void()>& steps);
  // The candidate asks for the term that another node has just won with this voter.
  // Nothing can teach it that term first.
  void request_second_vote(const Node& candidate, const Node& voter, bool has_pre_vote = false);
  // The node is cut off, and times out until it is about to begin the term that was last won.
  void approach_won_term(const Node& node);
  // The voter's answer to the candidate's next pre-vote is kept. Other held messages stay held.
  void keep_pre_vote(const Node& candidate, const Node& voter);
  // One of the two asks the other, whose answer is kept. Returns the candidate.
  Node keep_vote(const Node& a, const Node& b, bool is_pre_vote);
  // As deliver(), while the candidate is in its next election.
  void deliver_vote(const Node& candidate);
  // On the links that are open, one of the candidates raises its term. Returns it; its requests are held.
  Node await_candidate(const Group& candidates);
  // The links stay as they are, but no message of a later term reaches the leader. Ends early if another node wins.
  void hide_later_terms(const Node& leader, double elections);
  // The old leader hears of its successor before any of its own messages can arrive.
  void depose(const Node& old);
  // The leader reaches a node of a later term, of whose messages only the replies arrive.
  void answer_with_later_term(const Node& node, const Node& leader);
  // The links stay as they are, while these nodes try to elect a leader. If they do, it is sent a write.
  void let_campaign(const Group& minority);

  // --- requests.cpp: clients ---
  // It rules the variant out unless the clients can delete a key.
  void require_deletes();
  // Waits until they are acknowledged.
  void write(const Node& node, int count = 1);
  // The leader takes them, and nothing waits for the answers. Only an acknowledgement counts, and only until hang_up().
  void offer(const Node& leader, int count = 1);
  // The same, but every answer counts, however late.
  void offer_and_wait(const Node& leader, int count = 1);
  // Sees whether the clients of the last offer have outlasted their leader's term.
  void check_clients_wait(const Node& deposed);
  // Opens all links. The test is not reached if one of those clients times out before their node hears of its successor.
  void reconnect_while_clients_wait(const Node& deposed);
  // The test is not reached if one of them times out during these steps.
  void while_clients_wait(const Node& deposed, const std::function<void()>& steps);
  // The test does not pass if the last offer has been acknowledged, even if no harm follows.
  void expect_no_acknowledgement();
  // Waits until the last offer is acknowledged.
  void await_acknowledgement(const Node& leader);
  // What a deposed leader tells its waiting clients is another rule's matter. carry_on() implies this.
  void hang_up();
  // As offer(), for a node that may no longer lead.
  void try_write(const Node& node, int count = 1);
  // As try_write(), but every answer counts.
  void write_and_wait(const Node& node, int count);
  void write_large_value(const Node& node);
  // As try_write(), for a follower. If it refuses, the variant does not apply.
  void forward(const Node& follower);
  // Makes a second copy of the last write visible.
  void overwrite(const Node& leader);
  // Small batches in quick succession, so that several requests are in flight. Nothing waits for the answers.
  void write_steadily(const Node& node, double elections);
  // Waits until the node has answered its writes and all member changes have ended, or their clients have given up.
  void await_answers(const Node& node);
  // Waits for the answers to its writes, but no longer than this.
  void let_answer(const Node& node, double elections);
  // Reads the last write, and does not wait for the answer.
  void read(const Node& node);
  void read_at_follower(const Node& follower);
  // The group alone commits a write, and so overwrites whatever was wrongly taken for committed. Returns its leader.
  Node carry_on(const Group& group);
  // The others replace the leader if it has acknowledged the last offer. Otherwise its log prevails.
  void replace_if_acknowledged(const Node& leader, const Group& others);
  // REQUIRES: the leader has just acknowledged a write.
  void read_keys(const Node& leader);
  // Keys are overwritten, deleted, swapped and appended to, as far as the workload can do that.
  void write_each_kind(const Node& leader);
  // Each key of the story so far gets a new value.
  void overwrite_keys(const Node& leader);
  // Each node has to serve the requests that it usually does.
  void ask_each_node();
  // Opens the gate for good, and cuts the node off by an ordinary partition. The others owe a write in time.
  void require_progress_without(const Node& node);
  void require_progress_of(const Group& majority);

  // --- operations.cpp: writes that depend on the value of their key. A cas expects the last acknowledged value. ---
  // It rules the variant out unless the clients know the operation.
  void require_operation(KeyOperation operation);
  // Right after a write, its key gets the operation: from one node after the other, and from all at once.
  void contend(KeyOperation operation, const Node& leader);
  // The key of the last write gets the operation at a node that has not applied that write, unless that node refuses
  // clients. Every answer counts, until hang_up().
  void ask_stale_node(KeyOperation operation, const Node& node);

  // --- repeated_values.cpp: a write that seems to have nothing to do ---
  // The leader acknowledges a value for a new key. The other two steps are about that key.
  void write_value_to_repeat(const Node& leader);
  void overwrite_repeated_value(const Node& leader);
  // The node is sent that first value again. Only an acknowledgement counts, and not even that while the value is
  // current: a leader with a lease may rightly skip such a write.
  void repeat_value(const Node& node, bool is_current = false);

  // --- resending.cpp: a client that has lost a reply ---
  // The client discards the reply to this write, and waits for resend(). Nothing waits for the write.
  void write_and_lose_reply(const Node& leader);
  // Waits until a read shows that write.
  void await_unanswered_write(const Node& leader);
  // The client sends the same request to this node. Nothing waits for the answer.
  void resend(const Node& node);
  void await_resent_write();

  // --- leading.cpp: nodes are read as leaders ---
  // Without a digest, a node's state may show only while it leads. So it is elected and read.
  void expose(const Node& node);
  // The same for each node in turn. The player does this after a test.
  void expose_all();
  // The node is elected unless it leads, commits a write with all others, and is read. It returns whoever has won.
  Node lead_and_read(const Node& node);

  // --- load.cpp: the clients of the basics ---
  // Every node that claims to lead is sent several writes at a time. With `reads`, all nodes are read too.
  void load(double elections, bool reads = false);
  // Concurrent writes and reads of one key. Each reader is also asked as soon as the writes are acknowledged.
  void race_reads(const Node& leader, const Group& readers);
  // The new leader may talk to the voters, and is sent one read after the other until it has served several.
  void read_through_first_commit(const Node& leader, const Group& voters);
  // Each node is sent a read of the last acknowledged write.
  void read_everywhere();
  // These clients work during the steps that follow, until stop_clients(). Whoever claims to lead gets the writes.
  void keep_reading();
  void keep_writing();
  void stop_clients();

  // --- snapshots.cpp ---
  void compact(const Node& node);
  // The same if the system has such an action, and otherwise nothing.
  void try_compact(const Node& node);
  // The same as compact(), but it does not wait long for the answer.
  void request_snapshot(const Node& node);
  // Writes until the leader has dropped the entries that it has now. The nodes are asked for snapshots, if they can be.
  void write_for_snapshot(const Node& leader, const Group& nodes);
  // The same, but if no snapshot is seen, the story continues and does not apply only at its end.
  void write_for_any_snapshot(const Node& leader, const Group& nodes);
  // A follower can catch up in this story only if it is sent a snapshot.
  void rely_on_sent_snapshots() { needs_.basics.insert(Basic::snapshots); }
  // The node is asked for a snapshot. If it cannot be, the leader writes until one is due.
  void provoke_snapshot(const Node& node, const Node& leader);
  // As write_for_snapshot(), for those whom the leader reaches, so that the absent one will need a snapshot.
  void outgrow(const Node& leader, const Node& absent);
  // After outgrow(), for a leader that may keep a thousand entries behind its snapshot.
  void outgrow_long_tail(const Node& leader);
  // The steps follow unless the follower has been sent a part of a snapshot, or is in a moment.
  // REQUIRES: messages to it are selected.
  void unless_sent_snapshot(const Node& follower, const std::function<void()>& steps);
  // The test is not reached if the follower was sent a snapshot so far. REQUIRES: a step has watched its messages.
  void expect_no_snapshot(const Node& follower);
  // The steps end with a snapshot of this node kept. It rules the variant out if the node has made that one anew,
  // although its status shows no compaction since the first step.
  void keep_stored_snapshot(const Node& sender, const std::function<void()>& steps);
  // As await_catch_up(). The steps follow only if the messages show that the follower was sent a snapshot.
  void await_catch_up_by_entries(const Node& follower, const Node& leader, const std::function<void()>& otherwise);

  // --- thresholds.cpp: snapshots that come by themselves ---
  void if_snapshot_action(const std::function<void()>& steps, const std::function<void()>& otherwise);
  // As compact(). Without an action the leader writes until it has taken a snapshot, and the node follows it.
  void compact_or_write(const Node& node, const Node& leader);
  // Writes until the leader's next snapshot is due after so many further entries.
  void approach_snapshot(const Node& leader, int entries);
  // The steps get the number of further entries, at least `least`, after which the leader is to drop the first of them:
  // by try_compact() if there is an action, and otherwise by itself. They are recorded when that number is known.
  void with_entries_until_snapshot(const Node& leader, int least,
                                   const std::function<void(Scenario&, int entries)>& steps);

  // --- slow_snapshots.cpp ---
  // The follower begins a snapshot of its own, and waits at the first such call on its file: write, fsync or rename.
  void hold_own_snapshot(const Node& follower, const Node& leader, const std::string& call);
  // All links work until the follower has been sent the leader's snapshot. The steps follow if it gets entries instead.
  void overtake_own_snapshot(const Node& follower, const Node& leader, const std::function<void()>& otherwise = [] {});
  void release_own_snapshot(const Node& follower);

  // --- nodes.cpp: processes and disks ---
  void kill(const Node& node);
  void pause(const Node& node);
  void cut_power(const Node& node);
  // The same, for a node without which the last write had no majority.
  void cut_power_after_write(const Node& node);
  // The node's syncs are held while the leader takes writes. Then it loses power; `disk` is as for the fault `kill`.
  void cut_power_during_writes(const Node& node, const Node& leader, const std::string& disk = "lose_unsynced");
  // Ends any of these five, if the node has had one.
  void start(const Node& node);
  // The same after a power loss. It sees whether the node reads a file that the loss has torn.
  void start_after_tear(const Node& node);
  void restart(const Node& node);
  void restart_all(bool cuts_power);
  // What a node knows must outlast the words `compact`, `restart` and `power` of the variant.
  // If a leader is given, it can commit, so compact_or_write() will do.
  void age(const Node& node, const std::optional<Node>& leader = {});
  // This is a decisive step: while the steps last, the node's writes fail, to all files or to one of `[hunt] files`.
  void fail_disk(const Node& node, const std::function<void()>& steps, bool fails_all_files = true);
  // Each of their file calls takes so long, until the test ends.
  void slow_disks(const Group& group, double elections);

  // --- file_calls.cpp ---
  // The fault waits for the node's n-th file call from now on, while the story goes on. 0 is the call of a sweep.
  void strike_call(const Node& node, CallFault fault, int nth = 0);
  // The same for a call of the node's next compaction, which it brings about and awaits.
  void strike_compaction(const Node& node, const Node& leader, CallFault crash);
  // Waits until the node has crashed or caught up, but not for long.
  void await_strike(const Node& node, const Node& leader);
  // A held call continues, and a node that has crashed starts again.
  void end_strike(const Node& node);
  // This is a decisive step: it repeats the steps with call 1, 2 and so on, until their strike waits in vain.
  void sweep_calls(const std::function<void()>& steps);

  // --- clocks/ ---
  // Attaches to their processes now, so that a later skew lands at once.
  void prepare_clocks(const Group& group);
  // These two do not wait. A skew lasts until correct_clocks(), or until the test ends.
  void step_wall_clocks(const Group& group, Duration by);
  // Both of its clocks run as slowly as the system promises to tolerate. Without such a bound they nearly stand still.
  void slow_clock(const Node& node, bool freezes);
  // Waits until each skew has been read back in the processes of its nodes.
  void confirm_skews();
  void correct_clocks();
  // It rules the story out for a system that admits such a lease.
  void forbid_wall_clock_lease() { needs_.steady_lease = true; }
  // As read(), at a deposed leader whose clocks are slow.
  void read_under_drift(const Node& leader);
  // As restart(), but the test ends and passes on to its audit if the node refuses to start with a skewed clock.
  void restart_under_skew(const Node& node);

  // --- upgrades.cpp ---
  // It rules the test out on a cluster that has been upgraded before.
  void require_first_version();
  // These are decisive steps: the node is stopped, and starts as the second or the first version. In a control it
  // starts as it was.
  void upgrade(const Node& node);
  void roll_back(const Node& node);
  // If there are more than two versions, all nodes move through the others.
  void upgrade_to_last_version();

  // --- transfers.cpp ---
  // Sends the request, and does not wait.
  void transfer(const Node& leader);
  // The action does not say who is to lead next, so it is repeated until the heir leads or no other of the group does.
  void transfer_until(const Node& heir, const Node& leader, const Group& group, int attempts);
  // Waits until that request has arrived.
  void await_transfer(const Node& leader);
  // Asks for a transfer, and keeps the leader's first message that is unlike its heartbeats. Returns its receiver.
  Node keep_transfer_order(const Node& leader);
  // Waits, and sees whether the leader is still in the term in which it was asked to hand over.
  void outlast_transfer(const Node& leader, double elections);

  // --- member_changes.cpp ---
  // The leader's entries are held. If a member change needs a tool, heartbeats pass and keep it in office meanwhile.
  void withhold_entries(const Node& leader);
  // These three wait until the requests have arrived.
  // The system must take the first change of a test, and may refuse others.
  void request_removal(const Node& node, const Node& leader);
  void request_removals(const Group& nodes, const Node& leader);
  void request_addition(const Node& leader);
  // The harm of this story shows only in the members that the status lists.
  void compare_members();
  // The spare node joins, and catches up.
  Node add_voter();
  Node add_learner();
  // The spare node begins to join as a voter. It gets so many messages of its catch-up, and the rest is held.
  // Without a number, it gets to store its first entries or a snapshot.
  Node begin_join(const Node& leader, std::optional<int> messages);
  // This is a decisive step, which the faults follow. Returns false in a control.
  bool disturb_join(const Node& leader);
  // If a member is joining, it runs and all links work, until it has its vote.
  void end_join();
  // The learner gets its vote, and need not hear of it.
  void promote(const Node& leader);

  // --- for the player, the catalogue and walks ---
  // Plays it as a test. REQUIRES: the stage has begun.
  void play(Stage& stage) const;
  // These are the parts of that: the check of what it needs, and so many steps from the first one.
  void check_needs(Stage& stage) const;
  void add_steps_to(Stage& stage, std::size_t first = 0, std::size_t count = SIZE_MAX) const;
  [[nodiscard]] std::size_t size() const { return steps_.size(); }
  [[nodiscard]] const Needs& needs() const { return needs_; }
  // The words of the variant that the script has not asked for.
  [[nodiscard]] const std::set<std::string>& unused_words() const { return unused_; }

 private:
  using Step = std::function<void(Stage&)>;
  struct Batches {
    std::size_t sum = 0, largest = 0;
  };

  void add(Step step) { steps_.push_back(std::move(step)); }
  void cast(const Group& nodes);
  // The step sends the node so many requests that nothing awaits. A Node that is not the first leader may be any.
  void need_clients(const Node& node, int requests);
  void stop_node(const Node& node, StepChange::Kind change, const char* verb, const Value& parameters = {});
  // Returns the number of messages that it has counted, for later steps. With a kind, only those count.
  std::shared_ptr<int> watch_exchange(std::optional<MessageKind> kind, int nth, bool keeps, const Exchange& exchange);
  Node add_member(bool votes);
  void arm_strike(const Node& node, CallFault fault, int nth, bool is_from_snapshot);
  void change_version(const Node& node, std::size_t version);
  // Returns the steps that the function has added, instead of keeping them.
  std::vector<Step> take_steps_of(const std::function<void()>& steps);
  // Plays such steps next.
  static void take(const std::vector<Step>& steps, Stage& stage);

  std::vector<std::string> words_;
  std::set<std::string> unused_;
  Needs needs_{.groups = {"partition"}, .basics = {Basic::reconnection}};
  bool is_control_ = false;
  Group nodes_;
  Batches all_requests_, later_requests_;  // of need_clients(); the latter are not for the first leader
  std::vector<Step> steps_;
};

}  // namespace faultline::suite
