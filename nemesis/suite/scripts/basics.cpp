// The tests of what all others rely on. They have no controls, since nothing can be left out of them.
#include "topics.hpp"

namespace faultline::suite {
namespace {

void concurrent_writes(Scenario& t) {
  t.skip_calibration();
  const auto [leader, a, b] = t.cluster();
  t.decisive(Fact::concurrent_writes);
  t.decisive(Fact::messages_exchanged);
  t.load(1);
  t.write(leader, 24);
  t.let_replicate(leader, a);
}

void current_reads(Scenario& t) {
  const auto [leader, a, b] = t.cluster();
  t.decisive(Fact::read_arrived);
  if (t.has("cut-follower")) {
    t.talk({leader, a});
    t.write(leader);
    t.read_at_follower(b);
  } else if (t.has("cut-leader")) {
    t.carry_on({a, b});
    t.wait(2);  // Any lease has ended.
    t.read(leader);
  } else {
    t.skip_calibration();
    t.decisive(Fact::messages_exchanged);
    t.race_reads(leader, t.all());
    t.let_replicate(leader, a);
  }
  t.wait(0.2);
}

void reconnection(Scenario& t) {
  const auto [leader, a, b] = t.cluster();
  t.decisive(Fact::connection_broken);
  for (const auto& [from, to] : {std::pair(leader, a), std::pair(b, leader)}) {
    t.hold({from}, {to});
    t.break_connections(from, to);
    t.talk_all();
  }
  t.write(leader);
}

void failover(Scenario& t) {
  const auto [leader, a, b] = t.cluster();
  t.write(leader, 3);
  for (const Node& follower : {a, b}) t.await_catch_up(follower, leader);
  t.decisive(Fact::majority_committed);
  // The gate resets connections. Under an ordinary partition they hang, and so do attempts to connect.
  if (t.has("dropped-packets")) return t.require_progress_without(leader);
  t.carry_on({a, b});
}

// Until the others have written the key, no client can tell that the leader has acknowledged too early.
void lone_write_of_same_value(Scenario& t) {
  const auto [leader, a, b] = t.cluster();
  t.write_value_to_repeat(leader);
  t.silence();
  t.decisive(Fact::value_repeated);
  t.repeat_value(leader, /*is_current=*/true);
  t.overwrite_repeated_value(t.carry_on({a, b}));
  t.expect_no_acknowledgement();
  t.repeat_value(leader);
}

void lone_write(Scenario& t) {
  if (t.has("same-value")) return lone_write_of_same_value(t);
  const auto [leader, a, b] = t.cluster();
  t.silence();
  t.decisive(Fact::write_taken);
  t.offer(leader);
  t.await_answers(leader);
  t.replace_if_acknowledged(leader, {a, b});
}

// Each restart has entries behind a snapshot to restore, and later writes show whether they have their old indexes.
void restart_after_snapshot(Scenario& t) {
  const auto [leader, a, b] = t.cluster();
  t.write_for_any_snapshot(leader, t.all());
  t.decisive(Fact::restarted);
  for (const Node& follower : {a, b}) {
    t.write(leader, 3);
    t.await_catch_up(follower, leader);
    t.restart(follower);
  }
  const Node last_leader = t.carry_on(t.all());
  t.write(last_leader, 3);
  t.restart_all(/*cuts_power=*/false);  // No leader can now make up for what a start has dropped.
}

void plain_restart(Scenario& t) {
  if (t.has("snapshot")) return restart_after_snapshot(t);
  const auto [leader, a, b] = t.cluster();
  t.write(leader, 3);
  for (const Node& follower : {a, b}) t.await_catch_up(follower, leader);
  t.decisive(Fact::restarted);
  if (t.has("all")) return t.restart_all(/*cuts_power=*/false);
  t.restart(t.has("leader") ? leader : a);
}

void power_loss(Scenario& t) {
  const auto [leader, a, b] = t.cluster();
  t.write(leader, 3);
  for (const Node& follower : {a, b}) t.await_catch_up(follower, leader);
  // Some nodes store their state anew at each heartbeat, which would make up for a missing sync.
  if (t.has("at-once")) t.commit_unannounced(leader, a);
  t.silence();
  t.decisive(Fact::restarted);
  t.restart_all(/*cuts_power=*/true);
  t.carry_on({a, t.has("at-once") ? leader : b});  // In `plain`, the leader's disk cannot make up for theirs.
}

void five_nodes(Scenario& t) {
  const auto [leader, a, b, c, d] = t.cluster<5>();
  t.decisive(Fact::majority_committed);
  t.write(leader, 3);
  for (const Node& follower : {b, c, d}) t.await_catch_up(follower, leader);
  t.carry_on({b, c, d});
}

void partitions(Scenario& t) {
  Node leader = t.cluster().front();
  const bool reads = t.has("reads");
  t.decisive(Fact::concurrent_writes);
  for (int round = 0; round < 3; ++round) {
    const Node a = t.other({leader}), b = t.other({leader, a});
    if (round == 1) t.talk({leader, a});
    t.load(0.6, reads);
    t.talk({a, b});
    t.load(1.8, reads);
    t.carry_on({a, b});
    t.talk_all();
    t.load(0.3, reads);
    leader = t.carry_on(t.all());
  }
}

}  // namespace

Topic basic_tests() {
  const std::vector<Test> tests{
      {.name = "concurrent-writes",
       .title = "Concurrent writes reach every node",
       .failure = {"Concurrent writes led to wrong data", wrong_data()},
       .story = "Several clients write at once, without any fault.",
       .source = "Raft paper, section 5.3",
       .advice = "Look at how the leader numbers, sends and applies entries while several are in flight.",
       .variants = {"plain"},
       .script = concurrent_writes,
       .harms = any_harm(),
       .is_fundamental = true},
      {.name = "reconnection",
       .title = "A broken connection is opened again",
       .failure = {"The cluster did not recover from a broken connection", no_recovery()},
       .story = "A request and a reply are each lost with their connection.",
       .source = "Raft paper, section 5.5",
       .advice = "Look at what a node does with its connection to a peer after an error.",
       .variants = {"plain"},
       .script = reconnection,
       .harms = stalls(),
       .proves = Basic::reconnection},
      {.name = "failover",
       .title = "A new leader takes over",
       .failure = {"The cluster did not recover after its leader was cut off", no_recovery()},
       .story = "The leader of an idle cluster is cut off, and returns after the others have committed a write.",
       .source = "Raft paper, section 5.2",
       .advice = "Look at whether a peer that does not answer holds an election up, and at how a leader begins and "
                 "ends its term.",
       .variants = {"plain", "dropped-packets"},
       .script = failover,
       .harms = any_harm(),
       .proves = Basic::failover,
       .minor_variants = {"dropped-packets"}},
      {.name = "current-reads",
       .title = "Every node's reads are current",
       .failure = {"A read missed a completed write", missing_writes()},
       .story = "Each node is read while clients write. A follower or a leader is read while it is cut off.",
       .source = "Raft paper, section 8",
       .advice = "Look at whether a node answers from its own state. A read needs a leader that a majority has just "
                 "confirmed.",
       .variants = {"cut-follower", "cut-leader", "plain"},
       .script = current_reads,
       .harms = {Harm::wrong_data},
       .proves = Basic::reads},
      {.name = "lone-write",
       .title = "A write is acknowledged only after its commit",
       .failure = {"A write went missing after the leader was cut off", missing_writes()},
       .story = "A leader that reaches no other node is sent a write, or the value that a key already has.",
       .source = "Raft paper, section 5.3",
       .advice =
           "Look at when a client is answered: its own entry must be committed by then, even if the key already has "
           "that value.",
       .variants = {"plain", "same-value"},
       .script = lone_write,
       .harms = {Harm::wrong_data},
       .is_fundamental = true},
      {.name = "restart",
       .title = "Nodes restart with their state",
       .failure = {"A write went missing after a restart", missing_writes()},
       .story = "A follower, the leader or all nodes of an idle cluster are killed, and start again. They may have "
                "taken a snapshot.",
       .source = "Raft paper, figure 2",
       .advice =
           "Look at whether the term, the vote and the log are stored, and at what a node restores when it starts.",
       .variants = {"all", "snapshot", "plain", "leader"},
       .script = plain_restart,
       .harms = any_harm(),
       .proves = Basic::restart},
      {.name = "power-loss",
       .title = "Acknowledged writes outlast a power loss",
       .failure = {"A write went missing after all nodes lost power", missing_writes()},
       .story = "All nodes lose power, some time after a write or at once, and with it what they have not synced.",
       .source = "Ongaro's thesis, section 3.8",
       .advice = "Look at whether the log, the term and the vote are synced, and their directory after a rename.",
       .variants = {"plain", "at-once"},
       .script = power_loss,
       .harms = any_harm(),
       .proves = Basic::power_loss},
      {.name = "five-nodes",
       .title = "Three of five nodes are enough",
       .failure = {"A cluster of five did not recover from losing two nodes", no_recovery()},
       .story = "A cluster of five takes writes, and loses its leader and a follower.",
       .source = "Raft paper, section 5.1",
       .advice = "Look at what assumes three nodes, and at whether a candidate counts its own vote.",
       .variants = {"plain"},
       .script = five_nodes,
       .harms = any_harm(),
       .proves = Basic::five_nodes},
      {.name = "partitions",
       .title = "Partitions under load lose nothing",
       .failure = {"Partitions under load led to wrong data", wrong_data()},
       .story = "Several clients keep writing while three leaders in a row are cut off.",
       .source = "Raft paper, section 5.4",
       .advice = "Many mistakes can fail this test, so fix the other findings first.",
       .variants = {"plain", "reads"},
       .script = partitions,
       .harms = any_harm(),
       .is_general = true},
  };
  return {"Basics", tests};
}

}  // namespace faultline::suite
