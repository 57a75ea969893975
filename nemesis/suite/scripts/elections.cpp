// The tests of who may become leader.
#include "topics.hpp"

namespace faultline::suite {
namespace {

// The voter's own timer may spoil an election. That changes no log, so the next term will do as well.
void repeat_election(Scenario& t, const std::function<void()>& steps) {
  t.unless_taken(steps, [&] {
    t.lose_kept();
    t.lose_held();
    steps();
  });
}

// The voter takes a snapshot or entries from the winner, and only then hears of the rival in that term. Those end
// before the winner's own entries, so the rival's log is still as new as the voter's.
void ask_after_replication(Scenario& t, const Node& winner, const Node& rival, const Node& voter) {
  const Scenario::Messages requests{MessageKind::vote_request, rival, voter};
  repeat_election(t, [&] {
    t.await_rivals(winner, rival, voter);
    t.keep_every(requests);
    t.await_kept(requests);
    t.unselect(requests);
    t.win_vote(winner, voter, 0);
  });
  t.replicate_once(winner, voter);
  // A leader that has kept its log sends entries instead, and this then misses the variant.
  if (t.has("install")) t.unless_sent_snapshot(voter, [&] { t.await_kept({MessageKind::snapshot, winner, voter}); });
  if (t.has("truncation")) t.expect_no_snapshot(voter);
  t.expect_term_of_kept(std::strong_ordering::equal);
  t.deliver();
  t.resume_link(voter, rival);
  t.lose_held();
}

void rival_after_install(Scenario& t) {
  const auto [leader, a, voter] = t.cluster();
  t.aim_at({"vote-rival-after-install"});
  t.require_readable_messages();
  t.kill(voter);
  t.outgrow(leader, voter);
  t.await_catch_up(a, leader);
  t.silence();
  t.restart(leader);
  t.start(voter);
  ask_after_replication(t, leader, a, voter);
}

void rival_after_truncation(Scenario& t) {
  const auto [voter, a, b] = t.cluster();
  t.aim_at({"vote-rival-after-truncation"});
  t.require_readable_messages();
  t.silence();
  t.offer(voter);
  t.kill(voter);
  const Node leader = t.carry_on({a, b});
  const Node follower = t.other({voter, leader});
  t.write(leader);
  t.silence();
  t.restart(leader);
  t.start(voter);
  ask_after_replication(t, leader, follower, voter);
}

void two_candidates(Scenario& t) {
  if (t.has("install")) return rival_after_install(t);
  if (t.has("truncation")) return rival_after_truncation(t);
  const auto [leader, a, b] = t.cluster();
  if (t.has("hears-winner")) {
    t.aim_at({"vote-rival-after-append"});
    t.kill(b);
    t.write(leader, 3);  // The voter lags, so the winner's first message cannot make its log newer than the rival's.
    t.silence();
    t.restart(leader);
    t.start(b);
    repeat_election(t, [&t, winner = leader, rival = a, voter = b] {
      t.await_rivals(winner, rival, voter);
      t.win_vote(winner, voter, 1);
    });
    if (t.decisive(Fact::second_vote_requested)) t.request_second_vote(a, b);
  } else {
    t.aim_at({"vote-rival"});
    t.await_rivals(a, b, leader);
    t.win_vote(a, leader, 0);
    if (t.decisive(Fact::second_vote_requested)) t.request_second_vote(b, leader);
  }
  t.lose_held();
}

// The kept message makes the latecomer a candidate in the term that was just won.
void ask_after_restart(Scenario& t, const Node& latecomer, const Node& voter) {
  t.silence();
  if (!t.decisive(Fact::second_vote_requested)) return t.lose_kept();
  t.age(voter);
  // A stream may lose its first messages to a node that has restarted, and a vote is requested only once.
  const auto reconnect = [&] {
    t.hold({voter}, {latecomer});
    t.resume_link(latecomer, voter);
    t.wait(3);
  };
  if (t.has("pre-vote")) t.if_streams(reconnect, [] {});
  t.hold({latecomer}, {voter});
  t.release_kept();
  t.request_second_vote(latecomer, voter, /*has_pre_vote=*/true);
}

// A voter that still knows the term refuses a pre-vote for it, so the latecomer must have got one before. That answer
// is good only until its next timeout, which leaves little time for the restart.
void forgotten_vote_after_pre_vote(Scenario& t) {
  const auto [voter, winner, latecomer] = t.cluster();
  t.silence();
  t.restart(voter);
  const auto begin_term = [&t, candidate = winner, asked = voter] {
    t.talk({candidate, asked});
    t.await_candidate({candidate});
  };
  // One of the two requests has to wait for the other's timer. On a stream, nobody gives up on a pre-vote.
  t.if_streams([] {}, begin_term);
  t.keep_pre_vote(latecomer, voter);
  t.if_streams(begin_term, [] {});
  t.win_vote(winner, voter, 0);
  ask_after_restart(t, latecomer, voter);
}

// The order to take over lets a node skip the pre-vote, however late it comes.
void forgotten_vote_after_transfer(Scenario& t) {
  const Node leader = t.cluster().front();
  const Node latecomer = t.keep_transfer_order(leader);
  const Node winner = t.elect({leader, t.other({leader, latecomer})});
  ask_after_restart(t, latecomer, t.other({winner, latecomer}));
}

// The latecomer was down during the election. It has kept the old term, and so will ask for the one that was won.
void ask_after_crash(Scenario& t, const Node& latecomer, const Node& voter) {
  t.silence();
  if (!t.decisive(Fact::second_vote_requested)) return;
  if (t.has("power")) {
    t.cut_power(voter);
  } else {
    t.kill(voter);
  }
  t.start(latecomer);
  t.approach_won_term(latecomer);
  t.pause(latecomer);  // However long the voter takes to start, this timer expires first.
  t.start(voter);
  t.hold({latecomer}, {voter});
  t.start(latecomer);
  t.request_second_vote(latecomer, voter);
}

// A voter that cannot store its vote must not give it. It may refuse, stay silent or exit.
void vote_with_failing_disk(Scenario& t) {
  const auto [voter, candidate, latecomer] = t.cluster();
  t.aim_at({"vote-disk-fails"});
  t.kill(latecomer);
  t.silence();
  t.await_lone_candidate(candidate);  // Its term stays ahead of the voter's, whose timer begins anew.
  t.restart(voter);
  t.talk({candidate, voter});
  t.await_candidate({candidate});
  t.fail_disk(voter, [&t, asker = candidate, asked = voter] { t.try_to_win_vote(asker, asked); });
  t.if_elected([&t, asker = latecomer, asked = voter] { ask_after_crash(t, asker, asked); });
}

void forgotten_vote(Scenario& t) {
  if (t.has("failed-disk")) return vote_with_failing_disk(t);
  t.aim_at({"vote-rival-after-restart"});
  if (t.has("pre-vote")) return forgotten_vote_after_pre_vote(t);
  if (t.has("transfer")) return forgotten_vote_after_transfer(t);
  const auto [leader, a, latecomer] = t.cluster();
  t.kill(latecomer);
  if (t.has("slow-disks")) t.slow_disks({leader, a}, 0.06);  // The vote may be sent during its sync.
  const Node winner = t.elect({leader, a});
  ask_after_crash(t, latecomer, t.other({winner, latecomer}));
}

void late_vote(Scenario& t) {
  const auto [leader, a, b] = t.cluster();
  t.aim_at({"grant-older-term"});
  if (t.has("pre-vote")) t.aim_at({"grant-late-pre-vote"});
  const bool stops_timers = !t.has("running");  // A node that runs may skip the term in question.
  if (stops_timers) t.kill(leader);
  const Node candidate = t.keep_vote(a, b, t.has("pre-vote"));
  const Node voter = t.other({leader, candidate});
  if (stops_timers) {
    t.kill(voter);
    t.start(leader);
  }
  t.talk({candidate, stops_timers ? leader : voter});  // It may need a pre-vote.
  if (!stops_timers) t.hold({voter}, {leader});        // The voter may already ask for the same term.
  t.await_candidate({candidate});
  t.deliver_vote(candidate);
  if (stops_timers) t.start(voter);
  t.carry_on({voter, leader});
}

// However many entries a node keeps behind its own snapshots, it has none behind one that it has installed. The others
// commit without the two, so the candidate cannot win, and only the messages show a wrong vote.
void voter_with_installed_log(Scenario& t) {
  const auto [leader, a, b, voter, stale] = t.cluster<5>();
  t.aim_at({"vote-compacted-log"});
  t.require_readable_messages();
  t.kill(voter);
  const bool lags = t.decisive(Fact::vote_requested);
  if (lags) t.kill(stale);
  t.outgrow(leader, voter);
  t.if_snapshot_action([] {}, [&t, writer = leader] { t.approach_snapshot(writer, 1); });
  t.write(leader);
  t.try_compact(leader);
  t.lose_held();
  t.start(voter);
  t.await_catch_up(voter, leader);
  t.wait(0.4);  // It acknowledges a heartbeat, which shows where its log ends.
  t.silence();
  t.start(stale);
  t.campaign(stale, voter, /*needs_vote=*/true);
}

void shorter_log(Scenario& t) {
  if (t.has("install")) return voter_with_installed_log(t);
  const auto [leader, voter, stale] = t.cluster();
  t.aim_at({"vote-shorter-log", "pre-vote-behind"});
  const bool lags = t.decisive(Fact::vote_requested);
  if (lags) t.talk({leader, voter});
  t.write(leader);
  if (!lags) t.await_catch_up(stale, leader);
  if (t.has("compact")) t.await_catch_up(voter, leader);  // Its log will be empty.
  t.silence();
  t.age(voter);
  t.campaign(stale, voter);
  t.carry_on({stale, voter});
}

void older_log(Scenario& t) {
  const auto [stale, a, b] = t.cluster();
  t.aim_at({"vote-longer-older-log", "pre-vote-behind"});
  t.silence();
  t.offer(stale, t.decisive(Fact::vote_requested) ? 8 : 1);  // In a control, its log is also the shorter one.
  const Node leader = t.carry_on({a, b});
  t.write(leader);
  const Node voter = t.other({stale, leader});
  if (t.has("compact")) t.await_catch_up(voter, leader);
  t.silence();
  t.age(voter);
  t.campaign(stale, voter);
  t.carry_on({stale, voter});
}

void lone_candidate(Scenario& t) {
  const auto [leader, a, b] = t.cluster();
  t.aim_at({"refusal-newer-term"});
  if (!t.decisive(Fact::higher_term_heard)) return;
  if (t.has("transfer")) {
    t.transfer(leader);
  } else {
    t.talk({a, b});
  }
  const Node candidate = t.await_candidate({a, b});
  t.talk({leader, t.other({leader, candidate})});
  t.wait(0.3);
  t.lose_held();
  t.answer_with_later_term(candidate, leader);
  t.try_write(leader);
}

// The snapshot has entries that the voter lacks, but it comes from the term before its vote.
void snapshot_of_old_leader(Scenario& t) {
  const auto [old, voter, successor] = t.cluster();
  t.aim_at({"snapshot-older-term-ahead"});
  const auto lag = [&t, leader = old, absent = voter] {
    t.kill(absent);
    t.outgrow(leader, absent);
    t.lose_held();
  };
  t.keep_message(MessageKind::snapshot, 0, {old, voter, [&t, absent = voter] { t.start(absent); }, lag, true});
  t.elect(successor, {voter});
  t.silence();
  t.try_write(old);
  t.deliver();
  t.talk({old, voter});
  t.let_replicate(old, voter);
  t.carry_on({successor, voter});
  t.depose(old);
}

void old_leader(Scenario& t) {
  if (t.has("snapshot")) return snapshot_of_old_leader(t);
  const auto [old, a, b] = t.cluster();
  t.aim_at({"append-older-term"});
  if (t.has("pause")) t.pause(old);  // Otherwise it may step down for lack of a quorum.
  const Node successor = t.elect({a, b});
  const Node voter = t.other({old, successor});
  t.silence();
  t.age(voter);
  if (t.has("pause")) t.start(old);
  t.try_write(old);
  if (t.decisive(Fact::leader_heard)) {
    t.talk({old, voter});
    t.let_replicate(old, voter);
  }
  t.carry_on({successor, voter});
  t.depose(old);
}

// The leader, which is the first of the minority, takes a write. In a control it reaches none of its side.
void write_in_minority(Scenario& t, const Group& few, const Group& others) {
  const bool is_connected = t.decisive(Fact::write_taken) && few.size() > 1;
  t.split(is_connected ? few : Group{few.front()}, others);
  t.offer(few.front());
  if (!is_connected) return;
  t.decisive(Fact::messages_exchanged);
  t.let_replicate(few.front(), few.back());
  t.expect_no_acknowledgement();
}

// The leader, which is the first of the others, commits a write while the minority campaigns.
void campaign_in_minority(Scenario& t, const Group& others, const Group& few) {
  const bool is_connected = t.decisive(Fact::minority_campaigned);
  t.split(others, is_connected ? few : Group{few.front()});
  t.write(others.front());
  t.let_campaign(few);
}

void split_in_halves(Scenario& t, const Group& with_leader, const Group& others) {
  write_in_minority(t, with_leader, others);
  if (t.decisive(Fact::minority_campaigned)) t.let_campaign(others);
}

void minority(Scenario& t) {
  if (t.has("of-four")) {
    const auto [leader, a, b, c] = t.cluster<4>();
    split_in_halves(t, {leader, a}, {b, c});
  } else if (t.has("new-voter")) {
    const auto [leader, a, b] = t.cluster();
    split_in_halves(t, {leader, t.add_voter()}, {a, b});
  } else if (t.has("with-leader")) {
    const auto [leader, a, b, c, d] = t.cluster<5>();
    write_in_minority(t, {leader, a}, {b, c, d});
    t.carry_on({b, c, d});
    t.depose(leader);
  } else if (t.has("without-leader")) {
    const auto [leader, a, b, c, d] = t.cluster<5>();
    campaign_in_minority(t, {leader, a, b}, {c, d});
  } else {
    const auto [leader, a, b] = t.cluster();
    if (t.decisive(Fact::write_taken)) write_in_minority(t, {leader}, {a, b});
    t.carry_on({a, b});
  }
}

void learner(Scenario& t) {
  const auto [leader, a, b] = t.cluster();
  const Node non_voter = t.add_learner();
  t.wait(1);
  if (t.has("candidate")) return campaign_in_minority(t, {leader, a}, {b, non_voter});
  write_in_minority(t, {leader, non_voter}, {a, b});
  t.carry_on({a, b});
  t.depose(leader);
}

}  // namespace

Topic election_tests() {
  const std::vector<Test> tests{
      {.name = "two-candidates",
       .title = "A node votes once in a term",
       .failure = {"Two candidates both won the same term", {"two-leaders"}},
       .story = "Two candidates of one term ask the same voter, which may get a heartbeat, entries or a snapshot "
                "from the winner in between.",
       .source = "Raft paper, section 5.2",
       .advice = "Look at where a node clears its vote: only a new term may do that.",
       .variants = {"hears-winner", "plain", "install", "truncation"},
       .script = two_candidates,
       .harms = double_votes(),
       .minor_variants = {"plain", "truncation"}},
      {.name = "forgotten-vote",
       .title = "A vote outlasts a restart",
       .failure = {"A second candidate won the same term after a voter restarted", {"two-leaders"}},
       .story = "A voter restarts or loses power, and another candidate then asks it for the same term. Its "
                "disk may have failed during the first vote.",
       .source = "Raft paper, figure 2",
       .advice = "Look at whether the term and the vote are synced before the reply, at what an error of that write "
                 "does, and at whether they are read at a start.",
       .variants = {"plain", "power", "transfer+restart", "pre-vote+restart", "failed-disk", "transfer+power",
                    "pre-vote+power", "slow-disks+power"},
       .script = forgotten_vote,
       .harms = {Harm::two_leaders, Harm::lost_term},
       .relies_on = {"two-candidates"}},
      {.name = "late-vote",
       .title = "A late vote does not count",
       .failure = {"A late vote led to two leaders in one term", {"two-leaders"}},
       .story = "A vote or a pre-vote arrives during the candidate's next election, which another node wins.",
       .source = "Raft paper, section 5.1",
       .advice = "Look at whether a candidate checks which election a reply belongs to.",
       .variants = {"running", "plain", "pre-vote"},
       .script = late_vote,
       .harms = double_votes(),
       .minor_variants = {"pre-vote"}},
      {.name = "shorter-log",
       .title = "A shorter log does not win",
       .failure = {"A write went missing after a node with a shorter log asked for votes", missing_writes()},
       .story = "A node that lacks a committed write asks first. The voter may have just compacted its log, "
                "installed a snapshot, or restarted.",
       .source = "Raft paper, section 5.4.1",
       .advice = "Look at how a voter compares logs, and at its last index and term when the log is empty.",
       .variants = {"plain", "compact", "compact+restart", "restart", "install"},
       .script = shorter_log,
       .is_fundamental = true},
      {.name = "older-log",
       .title = "A longer log of an older term does not win",
       .failure = {"A write went missing after a node with an older log asked for votes", missing_writes()},
       .story = "A deposed leader with many uncommitted entries asks a voter that has a newer, committed one.",
       .source = "Raft paper, section 5.4.1",
       .advice = "Look at how a voter compares logs: the last term decides before the length.",
       .variants = {"plain", "compact", "compact+restart"},
       .script = older_log,
       .is_fundamental = true},
      {.name = "lone-candidate",
       .title = "A higher term in a reply deposes the leader",
       .failure = {"The cluster did not recover after a follower began a higher term", no_recovery()},
       .story = "A follower begins a term that no other node hears of, while the leader keeps its majority.",
       .source = "Raft paper, section 5.1",
       .advice = "Look at what a leader does with a reply of a higher term.",
       .variants = {"plain", "transfer"},
       .script = lone_candidate,
       .harms = stalls()},
      {.name = "old-leader",
       .title = "A deposed leader is refused",
       .failure = {"A request of a deposed leader led to wrong data", wrong_data()},
       .story = "The old leader sends a write or a snapshot to a node that has voted for its successor.",
       .source = "Raft paper, section 5.1",
       .advice = "Look at where a follower checks the term of a request, and at whether its own term is durable.",
       .variants = {"plain", "power", "pause+restart", "snapshot"},
       .script = old_leader,
       .harms = {Harm::wrong_data, Harm::crash, Harm::lag, Harm::lost_term},
       .is_fundamental = true,
       .minor_variants = {"snapshot"}},
      {.name = "minority",
       .title = "Only a majority decides",
       .failure = {"A write or an election in a minority led to wrong data", wrong_data()},
       .story = "Two of five nodes, two of four, or one of three are cut off. Both sides are sent writes.",
       .source = "Raft paper, section 5.2",
       .advice = "Look at how the size of a majority is computed, for votes and for commits.",
       .variants = {"with-leader", "without-leader", "of-four", "new-voter", "plain"},
       .script = minority,
       .harms = {Harm::two_leaders, Harm::wrong_data, Harm::crash, Harm::lag},
       .relies_on = {"stale-tail"},
       .minor_variants = {"plain"}},
      {.name = "learner",
       .title = "A learner does not count",
       .failure = {"A write or an election with only a learner led to wrong data", wrong_data()},
       .story = "A leader or a candidate reaches only a member without a vote.",
       .source = "Ongaro's thesis, section 4.2.1",
       .advice = "Look at which members count for votes and for commits.",
       .variants = {"plain", "candidate"},
       .script = learner,
       .harms = {Harm::two_leaders, Harm::wrong_data, Harm::crash, Harm::lag}},
  };
  return {"Elections", tests};
}

}  // namespace faultline::suite
