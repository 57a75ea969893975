// The tests of when an entry is committed, and of what a follower keeps.
#include "topics.hpp"

namespace faultline::suite {
namespace {

void figure_8(Scenario& t) {
  const auto [first, a, b] = t.cluster();
  t.silence();
  t.offer(first, t.number("backlog", 1));  // Beyond one batch, these travel without the no-op of a later term.
  const Node rival = t.elect({a, b});
  const Node third = t.other({first, rival});
  t.try_write(rival);  // A leader that refuses this has an entry of its own to wait for.
  t.elect(first, {third});
  if (!t.decisive(Fact::messages_exchanged)) {
    t.carry_on({first, third});  // An entry of its own term makes the commit safe.
  } else if (const int messages = t.number("messages"); messages > 0) {
    t.talk_for(messages, {first, third});
  } else {
    t.talk_until_commit(first, third);
  }
  t.let_answer(first, 0.1);
  t.hang_up();
  t.carry_on({rival, third});  // If the rival can win now, it overwrites what was committed.
  t.await_answers(first);      // A retry of its writes would hide that.
}

void lost_at_commit(Scenario& t) {
  const auto [leader, a, b] = t.cluster();
  t.talk({leader, a});
  t.hold_after(1, {leader, a, [&t, writer = leader] { t.offer(writer); }});
  if (!t.decisive(Fact::late_message)) t.resume_link(a, leader);
  t.offer(leader, 3);
  t.resume_link(a, leader);  // The reply covers the first write alone.
  t.wait(0.1);
  t.carry_on({a, b});
}

// The leader still reaches the witness afterwards, so that the last reply is not too old for it to wait for.
void keep_acknowledgements(Scenario& t, const Node& leader, const Node& witness) {
  const Scenario::Messages acknowledgements{MessageKind::acknowledgement, witness, leader};
  const auto by_kind = [&] {
    t.offer(leader, 7);
    t.let_replicate(leader, witness);
    t.keep_every(acknowledgements);
    t.pass_every({MessageKind::append, leader, witness});
    t.offer(leader);
    t.await_kept(acknowledgements);
  };
  t.if_readable(by_kind, [&] {
    t.offer(leader, 8);
    t.keep_next({witness}, leader);
  });
}

void old_acknowledgement(Scenario& t) {
  const auto [leader, witness, a, b, c] = t.cluster<5>();
  t.talk({leader, witness});
  if (t.has("late")) {
    t.aim_at({"ack-older-term"});
    keep_acknowledgements(t, leader, witness);
  } else if (t.decisive(Fact::messages_exchanged)) {
    t.offer(leader, 10);
    t.let_replicate(leader, witness);
  } else {
    t.hold({witness}, {leader});  // It gets the same entries, but its answers never arrive.
    t.offer(leader, 10);
    t.wait(0.4);
    t.lose_held();
  }
  const Node successor = t.carry_on({a, b, c});
  if (!t.has("late")) t.await_answers(leader);  // Retries would fill those indexes again.
  t.talk({leader, a, b, c});
  t.await_catch_up(leader, successor);  // The entries that the witness acknowledged are gone.
  if (t.has("late")) {
    t.unselect({MessageKind::append, leader, witness});
    t.unselect({MessageKind::acknowledgement, witness, leader});
  }
  const Node helper = t.other({leader, witness, successor});
  const Node voter = t.other({leader, witness, successor, helper});
  t.talk({successor, leader});
  t.offer(successor);  // With this entry, only the old leader can win among the next three.
  t.let_replicate(successor, leader);
  t.hang_up();
  t.elect(leader, {helper, voter});
  t.talk({leader, helper});
  t.offer(leader);
  if (t.has("late")) t.deliver();
  t.let_replicate(leader, helper);
  t.carry_on({witness, successor, voter});
}

void return_with_tail(Scenario& t, const std::array<Node, 3>& nodes, bool has_tail, int repeats_left) {
  const auto& [old, a, b] = nodes;
  const int shared = t.number("shared");
  if (shared > 0 && has_tail) {
    t.talk({old, a});
    t.hold({a}, {old});  // These will be committed, but the old leader does not know it.
    t.offer(old, shared);
    t.wait(0.25);
  }
  t.silence();
  if (has_tail) t.offer(old, t.number("tail", 4));
  Node leader = t.carry_on({a, b});
  t.write(leader, 3);
  if (t.has("two-elections")) {
    t.restart(leader);
    leader = t.carry_on({a, b});
  }
  const Node third = t.other({old, leader});
  if (t.has("snapshot")) t.outgrow(leader, old);
  if (t.has("early-restart")) t.restart(old);  // It must not take what it finds on its disk for committed.
  if (t.has("heartbeats-first")) {
    t.pass_heartbeats(old);        // They announce a commit, and may not say of which entries.
    leader = t.carry_on(t.all());  // Some leaders send entries only with a new write.
  }
  t.talk_all();
  if (shared > 0 && repeats_left > 0 && !t.has("leads")) {
    // The shared entries must arrive as entries. The writes move the next snapshot to another point of the story.
    t.await_catch_up_by_entries(old, leader, [&] {
      const Node next = t.carry_on(t.all());
      t.write(next, 7);
      const Node follower = t.other({next});
      return_with_tail(t, {next, follower, t.other({next, follower})}, has_tail, repeats_left - 1);
    });
  } else {
    t.await_catch_up(old, leader);
  }
  t.age(old);
  if (t.has("leads")) {
    t.wait(1);  // Its clients' writes may be retried now.
    t.await_catch_up(old, leader);
    t.elect(old, {third});
  }
}

// Entries of an old term are committed after all, as in figure 8. One node takes a snapshot while it has only some of
// them. It later sends that to the rival, whose own entries at those indexes are of a newer term.
void return_with_newer_tail(Scenario& t) {
  constexpr int backlog = 12;
  const auto [first, a, b, c, heir] = t.cluster<5>();
  t.aim_at({"snapshot-conflicts-newer"});
  t.require_readable_messages();
  t.try_compact(first);  // Its threshold is then far away.
  t.kill(heir);
  t.silence();
  t.offer(first, backlog);
  t.kill(first);  // Otherwise it may retry those writes in its next term, and so reach its threshold.
  const Node rival = t.elect({a, b, c});
  const Node x = t.other({first, heir, rival});
  const Node y = t.other({first, heir, rival, x});
  if (t.decisive(Fact::caught_up)) t.try_write(rival, backlog);
  t.kill(rival);
  t.start(first);
  t.elect(first, {x, y});
  const Node leader = t.carry_on({first, x, y});
  t.start(heir);
  t.replicate_old_entries(leader, heir);
  t.compact(heir);
  t.keep_stored_snapshot(heir, [&, old = first, sender = heir] {
    t.talk({old, x, y, sender});
    t.await_catch_up(sender, leader);
    t.elect(sender, {x, y});
    const Scenario::Messages snapshots{MessageKind::snapshot, sender, rival};
    t.keep_every(snapshots);
    t.talk({sender, x, y});
    t.start(rival);
    t.await_lone_candidate(rival);  // As a leader it may have sent only the first of its entries.
    t.talk({sender, x, y, rival});
    t.await_kept(snapshots);
  });
  t.release_kept();
  t.await_catch_up(rival, heir);
}

void stale_tail(Scenario& t) {
  if (t.has("newer-tail")) return return_with_newer_tail(t);
  const auto nodes = t.cluster();
  return_with_tail(t, nodes, t.decisive(Fact::caught_up), 2);
}

void chain_of_leaders(Scenario& t) {
  auto [leader, a, b] = t.cluster();
  if (t.has("slow-disks")) t.slow_disks(t.all(), 0.03);
  t.silence();
  const bool writes = t.decisive(Fact::messages_exchanged);
  for (int round = 0; round < 3; ++round) {
    if (writes) t.try_write(leader, 3);
    t.hang_up();
    const Node lost = leader;
    leader = t.elect({a, b});
    a = t.other({lost, leader});
    b = lost;
    if (writes) {
      t.try_write(leader);
      t.talk_for(t.number("messages", 1), {leader, a});
    } else {
      t.carry_on({leader, a});
    }
  }
}

// The old leader first hears of its successor's term by a snapshot.
void depose_by_snapshot(Scenario& t, const std::array<Node, 3>& nodes) {
  const auto& [old, a, b] = nodes;
  t.silence();
  // A leader whose requests fail may ask whether the node is back before it sends a snapshot.
  for (const Node& node : {a, b}) t.hold_every({MessageKind::append, node, old});
  const Node winner = t.elect({a, b});
  const bool is_late = t.decisive(Fact::late_message);
  if (is_late) t.keep_every({MessageKind::chunk, winner, old});
  t.talk({a, b});
  // These may cross its threshold before the first of those requests has failed.
  if (is_late) t.if_snapshot_action([] {}, [&] { t.try_write(winner, 24); });
  const Node leader = t.carry_on({a, b});
  if (is_late) {
    const Scenario::Messages chunks{MessageKind::chunk, leader, old};
    t.keep_every(chunks);
    t.try_compact(leader);
    t.unless_sent_snapshot(old, [&, absent = old] {
      t.write_for_snapshot(leader, {leader});
      t.unselect({MessageKind::append, leader, absent});  // They may block it on their connection.
    });
    t.await_kept(chunks);
    t.expect_term_of_kept(std::strong_ordering::greater);
    t.release_kept();
    t.try_write(old);
    t.wait(0.3);
  }
  t.talk_all();
  t.await_catch_up(old, leader);
}

void snapshot_of_new_term(Scenario& t) {
  const auto nodes = t.cluster();
  t.aim_at({"snapshot-newer-term"});
  t.require_readable_messages();
  const auto story = [&] { depose_by_snapshot(t, nodes); };
  t.try_twice(story, story);
}

void snapshot_install(Scenario& t) {
  if (t.has("new-term")) return snapshot_of_new_term(t);
  const auto [first, absent, third] = t.cluster();
  const bool is_down = t.has("down");
  if (t.has("deletion")) t.require_deletes();  // The others overwrite that key if the clients cannot delete it.
  t.talk({first, third});
  if (is_down) t.kill(absent);
  if (t.decisive(Fact::snapshot_taken)) {
    t.outgrow(first, absent);
  } else {
    t.write(first);
  }
  if (!t.has("idle")) t.write(first, 2);  // These must be applied once, after the snapshot.
  if (t.has("leader-restart")) t.restart(first);
  t.lose_held();
  t.talk_all();
  if (is_down) t.start(absent);
  t.decisive(Fact::caught_up);
  t.await_catch_up(absent, third);
  t.age(absent);
}

}  // namespace

Topic replication_tests() {
  const std::vector<Test> tests{
      {.name = "figure-8",
       .title = "Entries of old terms are not committed by count",
       .failure = {"Copying entries of an old term to a majority led to wrong data", wrong_data()},
       .story = "A leader copies entries of its earlier term to a majority, and is lost. A rival with a newer "
                "entry may still win.",
       .source = "Raft paper, section 5.4.2",
       .advice = "Look at where the leader advances its commit index.",
       .variants = {"backlog-12", "backlog-80", "messages-4", "backlog-12+messages-6"},
       .script = figure_8,
       .relies_on = {"older-log"}},
      {.name = "lost-at-commit",
       .title = "Only acknowledged entries count",
       .failure = {"A write went missing when its leader was lost", missing_writes()},
       .story = "The leader takes more writes while a request is in flight, gets its reply, and is lost.",
       .source = "Raft paper, section 5.3",
       .advice = "Look at how a reply sets the follower's match index, and at when a client is answered.",
       .variants = {"plain"},
       .script = lost_at_commit},
      {.name = "old-acknowledgement",
       .title = "An acknowledgement counts only in its term",
       .failure = {"An acknowledgement from an earlier term led to wrong data", wrong_data()},
       .story = "A follower acknowledges entries that the leader then loses. That leader is elected again, with "
                "new entries at those indexes.",
       .source = "Raft paper, figure 2",
       .advice = "Look at whether a new leader resets its match indexes, and ignores replies of earlier terms.",
       .variants = {"plain", "late"},
       .script = old_acknowledgement,
       .relies_on = {"minority", "lost-at-commit"}},
      {.name = "stale-tail",
       .title = "A follower applies only what matches",
       .failure = {"The uncommitted entries of a deposed leader led to wrong data", wrong_data()},
       .story = "A deposed leader returns with uncommitted entries, which the log or a snapshot must replace.",
       .source = "Raft paper, section 5.3",
       .advice = "Look at the consistency check, the truncation on disk, and the bound on a follower's commit "
                 "index.",
       .variants = {"restart", "shared-12+two-elections", "heartbeats-first", "early-restart", "tail-60+snapshot",
                    "shared-4+tail-1+leads", "shared-12", "snapshot+restart+leads", "plain", "newer-tail"},
       .script = stale_tail,
       .harms = damage_or_stalls(),
       .is_fundamental = true,
       .relies_on = {"older-log", "old-leader"}},
      {.name = "chain-of-leaders",
       .title = "Logs agree after a chain of short terms",
       .failure = {"A chain of short terms led to wrong data", wrong_data()},
       .story = "Three leaders in a row take writes, and each is lost after a few messages.",
       .source = "Raft paper, figure 7",
       .advice = "Look at how a leader finds the last entry that a follower shares with it.",
       .variants = {"messages-4", "messages-1", "messages-2+slow-disks"},
       .script = chain_of_leaders,
       .harms = damage_or_stalls(),
       .relies_on = {"older-log", "figure-8", "lost-at-commit", "stale-tail"}},
      {.name = "snapshot-install",
       .title = "A snapshot brings the whole state",
       .failure = {"A snapshot left a node with wrong data", wrong_data()},
       .story = "A follower misses writes and a deletion, and returns after the others have compacted their logs.",
       .source = "Raft paper, section 7",
       .advice = "Look at whether a snapshot has the state of its index, and replaces all that the follower had.",
       .variants = {"plain", "idle+restart", "down+idle+leader-restart", "deletion+idle", "new-term"},
       .script = snapshot_install,
       .harms = damage_or_stalls(),
       .proves = Basic::snapshots,
       .is_fundamental = true,
       .minor_variants = {"new-term"}},
  };
  return {"Replication", tests};
}

}  // namespace faultline::suite
