// The tests of reads that do not go through the log.
#include "topics.hpp"

namespace faultline::suite {
namespace {

// A node that restarts forgets its commit index, and so has its whole log to apply.
void read_during_apply(Scenario& t, int backlog) {
  const auto [old, heir, voter] = t.cluster();
  t.write(old, backlog);
  t.await_catch_up(voter, old);
  t.commit_unannounced(old, heir);
  t.silence();
  t.age(heir);
  const Node leader = t.elect({heir, voter});
  if (t.decisive(Fact::read_at_leader)) t.read_through_first_commit(leader, {t.other({old, leader})});
}

// A node that stores its commit index has a long log to apply only if it never knew those entries to be committed.
// With five nodes, the old leader can commit them after the heir has acknowledged them all.
void read_after_uncommitted_backlog(Scenario& t, int backlog) {
  const auto [old, heir, witness, a, b] = t.cluster<5>();
  const Scenario::Messages appends{MessageKind::append, old, heir};
  t.aim_at({"ack-long-backlog"});
  t.require_readable_messages();
  t.kill(witness);  // Otherwise it would return in a later term.
  // Where heartbeats are no appends, a node that gets only those keeps the leader in office.
  const auto keep_in_office = [&t, leader = old, full = heir, empty = a] {
    t.talk({leader, full, empty});
    t.lose_every({MessageKind::entries, leader, empty});
  };
  t.if_streams(keep_in_office, [&t, leader = old, full = heir] { t.talk({leader, full}); });
  t.pass_every(appends);
  t.offer(old, backlog - 1);
  t.offer(old);
  t.await_offered(heir, old, backlog);
  t.start(witness);
  t.unselect(appends);
  t.talk({old, witness});
  t.await_acknowledgement(old);
  t.elect(heir, {a, b});
  if (t.decisive(Fact::read_at_leader)) t.read_through_first_commit(heir, {a, b});
}

void new_leader_read(Scenario& t) {
  if (const int backlog = t.number("uncommitted"); backlog > 1) return read_after_uncommitted_backlog(t, backlog);
  if (t.has("throughout")) return read_during_apply(t, t.number("backlog", 1));
  const auto [old, heir, lagging] = t.cluster();
  t.talk({old, heir});
  t.write(old, t.number("lag", 1));
  t.commit_unannounced(old, heir);
  const Node leader = t.elect({heir, lagging});
  // A refusal of its entries may confirm the leader before it can commit.
  for (int round = 0; round < 3; ++round) {
    if (t.decisive(Fact::read_at_leader)) t.read(leader);
    if (round == 0 && t.number("lag") > 0) t.lose_held();  // Only a request from after the read can confirm it.
    t.talk_for(2, {heir, lagging});
  }
}

void read_in_minority(Scenario& t) {
  const auto [old, follower, a, b, c] = t.cluster<5>();
  t.split({old, follower}, {a, b, c});
  t.write(t.await_leader({a, b, c}));
  if (t.decisive(Fact::read_at_deposed_leader)) t.read(old);
  t.wait(0.3);
}

void old_leader_read(Scenario& t) {
  if (t.has("of-five")) return read_in_minority(t);
  const auto [old, a, b] = t.cluster();
  if (t.has("pause")) t.pause(old);
  t.carry_on({a, b});
  if (!t.decisive(Fact::read_at_deposed_leader)) return;
  t.read(old);
  if (t.has("pause")) {
    t.start(old);
    t.read(old);
  }
  t.wait(0.2);
}

void read_with_old_replies(Scenario& t, const Node& old) {
  const Node a = t.other({old}), b = t.other({old, a});
  if (t.has("earlier-read")) {
    t.hold({a, b}, {old});
    t.read(old);
  }
  t.keep_next({b}, old);  // One reply makes a majority. The other follower keeps the leader in office meanwhile.
  if (t.has("transfer")) {
    t.transfer(old);
    t.hide_later_terms(old, 1);
  }
  if (t.has("pause")) t.pause(old);
  t.carry_on({a, b});
  const bool wakes_last = t.has("queued");  // It then finds the read and the replies before it looks at its timers.
  if (t.has("pause") && !wakes_last) t.start(old);
  t.decisive(Fact::read_at_deposed_leader);
  t.read(old);
  t.deliver();
  if (t.has("pause") && wakes_last) t.start(old);
  t.read(old);
}

// The read races with the old leader's timers, so it may take several rounds.
void play_rounds(Scenario& t, int rounds, void (*round)(Scenario&, const Node& leader)) {
  round(t, t.cluster().front());
  for (int played = 1; played < rounds; ++played) {
    const Node leader = t.carry_on(t.all());
    for (const Node& node : t.all()) t.await_catch_up(node, leader);
    round(t, leader);
  }
}

void old_replies(Scenario& t) { play_rounds(t, t.number("rounds", 1), read_with_old_replies); }

void follower_read(Scenario& t) {
  const auto [leader, follower, third] = t.cluster();
  if (t.has("earlier-read")) {
    t.hold({leader}, {follower});
    t.read_at_follower(follower);
    t.keep_next({leader}, follower);  // This answer must not serve the second read.
    t.write(leader);
    if (!t.decisive(Fact::read_arrived)) return;
    t.read_at_follower(follower);
    t.release_kept();
  } else {
    t.hold({leader}, {follower});
    t.write(leader);
    if (t.decisive(Fact::read_arrived)) t.read_at_follower(follower);
    t.pass_replies(leader, follower);  // It learns the leader's commit index, and still lacks the entry.
  }
  t.wait(0.2);
}

void challenge_lease(Scenario& t, const Node& leader) {
  const Node challenger = t.other({leader}), voter = t.other({leader, challenger});
  // With a restart, the request that counts is the one that deposes the leader.
  const bool is_challenged = t.decisive(t.has("restart") ? Fact::read_at_deposed_leader : Fact::challenged);
  if (is_challenged && t.has("transfer")) {
    t.transfer(leader);
  } else if (is_challenged) {
    t.cut(leader, challenger);  // Nothing is written, so its log stays good enough.
  }
  t.hide_later_terms(leader, 2.5);
  if (is_challenged && t.has("restart")) {
    t.silence();
    t.restart(voter);  // It forgets when it last heard the leader.
  }
  t.carry_on({challenger, voter});
  t.decisive(Fact::read_at_deposed_leader);
  t.read(leader);
  t.wait(0.2);
}

// The successor has to commit before the leader steps down by itself, which is a race.
void lease(Scenario& t) { play_rounds(t, t.has("transfer") ? 1 : 4, challenge_lease); }

}  // namespace

Topic read_tests() {
  const std::vector<Test> tests{
      {.name = "new-leader-read",
       .title = "A new leader waits for its first commit",
       .failure = {"A new leader served a stale read", stale_reads()},
       .story = "A new leader is asked for a write that its predecessor has acknowledged, and that it does not "
                "know to be committed. It may have a long log to apply, and be read throughout its first commit.",
       .source = "Ongaro's thesis, section 6.4",
       .advice = "Look at whether reads wait for an entry of the leader's own term, and until that is applied.",
       .variants = {"lag-10", "throughout+backlog-60+restart", "uncommitted-50", "plain", "throughout"},
       .script = new_leader_read,
       .harms = {Harm::wrong_data},
       .special_case_of = "current-reads"},
      {.name = "old-leader-read",
       .title = "A deposed leader serves no read",
       .failure = {"A deposed leader served a stale read", stale_reads()},
       .story = "A leader that is cut off or paused is asked for a write of its successor.",
       .source = "Ongaro's thesis, section 6.4",
       .advice = "Look at how a leader confirms that it still leads before it answers.",
       .variants = {"plain", "pause", "of-five"},
       .script = old_leader_read,
       .harms = {Harm::wrong_data},
       .special_case_of = "current-reads"},
      {.name = "old-replies",
       .title = "Old replies confirm no read",
       .failure = {"A read was stale after old replies reached a deposed leader", stale_reads()},
       .story = "Replies from before an election reach the old leader after a read has begun.",
       .source = "Ongaro's thesis, section 6.4",
       .advice = "Look at whether a reply counts only for reads that began before its request was sent.",
       .variants = {"transfer+rounds-6", "plain", "earlier-read", "pause", "pause+queued"},
       .script = old_replies,
       .harms = {Harm::wrong_data},
       .relies_on = {"old-leader-read"},
       .special_case_of = "current-reads"},
      {.name = "follower-read",
       .title = "A follower reads only what is current",
       .failure = {"A follower served a stale read", stale_reads()},
       .story = "A follower is asked for a write that it has not received.",
       .source = "Ongaro's thesis, section 6.4",
       .advice = "Look at whether each read asks for its own read index, and waits until that is applied.",
       .variants = {"plain", "earlier-read"},
       .script = follower_read,
       .harms = {Harm::wrong_data},
       .special_case_of = "current-reads"},
      {.name = "lease",
       .title = "A lease is respected",
       .failure = {"A read was stale after a follower challenged the leader", stale_reads()},
       .story = "A follower asks for votes while the leader's lease may still run: after one link is cut, a voter"
                " restarts, or a transfer.",
       .source = "Ongaro's thesis, section 6.4.1",
       .advice = "Look at whether a node votes soon after it has heard a leader or started, and whether a transfer"
                 " ends the lease.",
       .variants = {"plain", "transfer", "restart"},
       .script = lease,
       .harms = {Harm::wrong_data},
       .relies_on = {"old-leader-read"},
       .special_case_of = "current-reads"},
  };
  return {"Reads", tests};
}

}  // namespace faultline::suite
