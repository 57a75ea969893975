// The tests of what a client is told about its write.
//
// A client that is to wait at a deposed leader must not time out before that node has heard of its successor. If the
// node's term is not known, that is checked only until the links work again. No test can see whether a server has
// retried a request internally.
#include "topics.hpp"

namespace faultline::suite {
namespace {

KeyOperation operation_of(Scenario& t) {
  KeyOperation operation = KeyOperation::cas;
  if (t.has("append")) operation = KeyOperation::append;
  if (t.has("delete")) operation = KeyOperation::remove;
  if (t.has("cas")) operation = KeyOperation::cas;
  t.require_operation(operation);
  return operation;
}

void contended_key(Scenario& t) {
  const Node leader = t.cluster().front();
  const KeyOperation operation = operation_of(t);
  if (t.decisive(Fact::concurrent_writes)) {
    t.contend(operation, leader);
  } else {
    // Writes that are sent together would contend too.
    for (int written = 0; written < 12; ++written) t.write(leader);
  }
}

void local_answer(Scenario& t) {
  const auto [old, heir, lagging] = t.cluster();
  const KeyOperation operation = operation_of(t);
  const auto ask = [&](const Node& node) {
    if (t.decisive(Fact::stale_node_asked)) t.ask_stale_node(operation, node);
  };
  t.hold({old}, {lagging});
  t.write(old);
  ask(lagging);
  t.pass_replies(old, lagging);  // It may ask the leader, and still compute the answer from its own state.
  t.wait(0.1);
  t.hang_up();
  t.commit_unannounced(old, heir);
  ask(t.elect({heir, lagging}));
  t.hang_up();
  t.carry_on({heir, lagging});
  ask(old);
  t.wait(0.1);
}

// A node may forget at a later snapshot what it still owes a client, or give that client's position to another entry.
void take_further_snapshots(Scenario& t, const Node& old, const Node& leader) {
  if (t.number("snapshots") < 2) return;
  t.while_clients_wait(old, [&] {
    for (int taken = 1; taken < t.number("snapshots"); ++taken) {
      t.write_for_snapshot(leader, {leader, old});
      t.await_catch_up(old, leader);
    }
  });
}

bool has_snapshots(Scenario& t) { return t.has("snapshot") || t.number("snapshots") > 0; }

// The pause keeps a leader in office that would step down without replies.
void replace_same_value(Scenario& t) {
  const auto [old, a, b] = t.cluster();
  t.write_value_to_repeat(old);
  t.pause(old);
  t.overwrite_repeated_value(t.carry_on({a, b}));
  if (t.decisive(Fact::value_repeated)) t.repeat_value(old);
  t.start(old);
  t.let_answer(old, 0.3);
}

void replaced_write(Scenario& t) {
  if (t.has("same-value")) return replace_same_value(t);
  const auto [old, a, b] = t.cluster();
  const bool is_reelected = t.has("reelected");
  t.silence();
  if (t.decisive(Fact::client_waited)) {
    t.offer_and_wait(old, is_reelected ? 6 : 3);
  } else {
    t.offer(old, is_reelected ? 6 : 3);
  }
  const Node leader = t.carry_on({a, b});
  if (is_reelected) {
    t.carry_on({leader, old});
    const Node again = t.carry_on({old, t.other({old, leader})});  // Only the old leader has the last write.
    t.write(again, 4);                                             // Its own new entries now have those indexes.
    return t.check_clients_wait(old);
  }
  t.write(leader, 3);  // Other writes now have those indexes.
  if (has_snapshots(t)) t.outgrow(leader, old);
  t.reconnect_while_clients_wait(old);
  t.await_catch_up(old, leader);
  take_further_snapshots(t, old, leader);
}

void surviving_write(Scenario& t) {
  const auto [old, a, b] = t.cluster();
  t.talk({old, a});
  const auto offer = t.decisive(Fact::client_waited) ? &Scenario::offer_and_wait : &Scenario::offer;
  t.hold_after(1, {old, a, std::bind_front(offer, &t, old, 1)});
  const Node leader = t.carry_on({a, b});
  if (has_snapshots(t)) t.outgrow(leader, old);
  t.lose_held();
  t.reconnect_while_clients_wait(old);
  t.await_catch_up(old, leader);
  take_further_snapshots(t, old, leader);
}

void retried_write(Scenario& t) {
  const auto [leader, follower, third] = t.cluster();
  const bool loses_answer = t.decisive(Fact::connection_broken);
  if (loses_answer) {
    t.hold_after(1, {follower, leader, [&t, writer = follower] { t.forward(writer); }});
  } else {
    t.write(leader);
  }
  t.cut(follower, third);  // The follower would otherwise depose the leader meanwhile.
  t.wait(0.15);
  t.overwrite(leader);
  t.await_catch_up(third, leader);
  t.age(third, leader);  // It must still know the write when the second copy comes.
  if (loses_answer) t.break_connections(leader, follower);
  if (t.has("new-leader")) t.carry_on({follower, third});
  t.talk_all();
  t.await_answers(follower);
}

// The new leader has the first copy in its log, but not yet in its table of requests.
void resend_before_commit(Scenario& t) {
  const auto [old, a, b] = t.cluster();
  t.require_operation(KeyOperation::append);  // No other write can come between the two copies, and show the second.
  const bool resends = t.decisive(Fact::write_resent);
  t.talk({old, a});
  t.hold_after(1, {old, a, [&t, resends, node = old] { resends ? t.write_and_lose_reply(node) : t.offer(node); }});
  const Node leader = t.elect({a, b});
  if (resends) t.resend(leader);
  t.wait(0.3);
  t.talk({a, b});
  if (resends) t.await_resent_write();
}

void resent_write(Scenario& t) {
  if (t.has("uncommitted")) return resend_before_commit(t);
  const auto [old, a, b] = t.cluster();
  const bool resends = t.decisive(Fact::write_resent);
  if (t.has("snapshot")) t.talk({old, a});
  if (resends) {
    t.write_and_lose_reply(old);
    t.await_unanswered_write(old);
  } else {
    t.write(old);
  }
  t.overwrite(old);
  if (t.has("snapshot")) {
    t.outgrow(old, b);
    t.talk_all();
    t.await_catch_up(b, old);
    t.talk({old, b});
    t.write(old);  // Only the node that knows the first copy from a snapshot can now win.
  }
  const Node leader = t.has("new-leader") ? t.carry_on({a, b}) : old;
  if (!resends) return;
  t.resend(leader);
  t.await_resent_write();
}

}  // namespace

Topic client_tests() {
  const std::vector<Test> tests{
      {.name = "replaced-write",
       .title = "A replaced write is not acknowledged",
       .failure = {"A write was acknowledged although another had replaced it", missing_writes()},
       .story = "Clients wait at a leader that is deposed, and other writes are committed at their indexes. That "
                "leader may win again, go through several snapshots, or be sent a value that it already has.",
       .source = "Raft paper, section 8",
       .advice = "Look at how a waiting client is matched to an entry: neither the index nor the value is enough.",
       .variants = {"plain", "reelected", "same-value", "snapshot", "snapshots-3"},
       .script = replaced_write,
       .harms = {Harm::wrong_data},
       .relies_on = {"lone-write"},
       .special_case_of = "lone-write"},
      {.name = "surviving-write",
       .title = "A write that survives is not refused",
       .failure = {"A write was refused, and yet took effect", {"failed-write"}},
       .story = "A client waits at a leader that is deposed. The successor commits its write.",
       .source = "Raft paper, section 8",
       .advice = "Look at what waiting clients are told when their leader steps down or installs a snapshot.",
       .variants = {"plain", "snapshot", "snapshots-3"},
       .script = surviving_write,
       .harms = {Harm::wrong_data}},
      {.name = "retried-write",
       .title = "A retried write is applied once",
       .failure = {"A retried write was applied twice", {"double-apply"}},
       .story = "The answer to a forwarded write is lost. A snapshot or an election may come before the retry.",
       .source = "Ongaro's thesis, section 6.3",
       .advice = "Look at how duplicates are recognised, and at whether snapshots have that table.",
       .variants = {"compact+restart", "plain", "new-leader"},
       .script = retried_write,
       .harms = {Harm::wrong_data}},
      {.name = "resent-write",
       .title = "A write that a client sends again is applied once",
       .failure = {"A write that a client sent again was applied twice", {"double-apply"}},
       .story = "The reply to a client is lost, and it sends the same request again: to the same leader, or to the "
                "next one. That one may know the write only from a snapshot, or not have committed it yet.",
       .source = "Ongaro's thesis, section 6.3",
       .advice = "Look at whether every node checks for duplicates when it applies an entry, and at whether snapshots "
                 "have that table.",
       .variants = {"new-leader", "plain", "snapshot+new-leader", "uncommitted"},
       .script = resent_write,
       .harms = {Harm::wrong_data},
       .minor_variants = {"uncommitted"}},
      {.name = "local-answer",
       .title = "No write is decided by a node's own state",
       .failure = {"A write was decided by a stale value", wrong_data()},
       .story = "A follower that lags, a new leader before its first commit and a deposed leader each get a "
                "compare-and-set, an append or a delete. None of them has applied the last write of that key.",
       .source = "Raft paper, section 8",
       .advice = "Look at where the operation reads its key. That must happen when its entry is applied, also for a "
                 "refusal.",
       .variants = {"cas", "append", "delete"},
       .script = local_answer,
       .harms = {Harm::wrong_data}},
      {.name = "contended-key",
       .title = "Concurrent operations on one key are atomic",
       .failure = {"Operations on one key led to wrong data", wrong_data()},
       .story = "Right after a write, clients send a compare-and-set, an append or a delete of its key: to one node, "
                "or to all at once. There is no fault.",
       .source = "Raft paper, section 8",
       .advice = "Look at whether the operation reads and changes its key in one step, when its entry is applied.",
       .variants = {"cas", "append", "delete"},
       .script = contended_key,
       .harms = {Harm::wrong_data},
       .relies_on = {"local-answer"}},
  };
  return {"Clients", tests};
}

}  // namespace faultline::suite
