// The tests of who may become leader.
#include "topics.hpp"

namespace faultline::suite {
namespace {

void two_candidates(Scenario& t) {
  const auto [leader, a, b] = t.cluster();
  if (t.has("hears-winner")) {
    t.kill(b);
    t.write(leader, 3);  // The voter lags, so the winner's first message cannot make its log newer than the rival's.
    t.silence();
    t.restart(leader);
    t.start(b);
    t.await_rivals(leader, a, b);
    t.win_vote(leader, b, 1);
    t.talk({a, b});
  } else {
    t.await_rivals(a, b, leader);
    t.win_vote(a, leader, 0);
    t.talk({b, leader});
  }
  t.wait(0.6);
}

// A voter that still knows the term refuses a pre-vote for it, so the latecomer must have got one before.
void forgotten_vote_after_pre_vote(Scenario& t) {
  const auto [winner, a, b] = t.cluster();
  t.kill(winner);
  const Node latecomer = t.keep_vote(a, b, /*is_pre_vote=*/true);
  const Node voter = t.other({winner, latecomer});
  t.silence();
  t.start(winner);
  t.elect(winner, {voter});
  t.silence();
  t.hold({latecomer}, {voter});
  t.age(voter);
  t.wait(1);  // A node that has just started may not vote yet.
  t.deliver();
  t.talk({latecomer, voter});
  t.wait(0.5);
}

void forgotten_vote(Scenario& t) {
  if (t.has("pre-vote")) return forgotten_vote_after_pre_vote(t);
  const auto [leader, a, latecomer] = t.cluster();
  t.kill(latecomer);  // It keeps the old term, and so will ask for the one that is about to be won.
  t.silence();
  t.restart(leader);
  if (t.has("slow-disks")) t.slow_disks({leader, a}, 0.06);  // The vote may be sent during its sync.
  const Node winner = t.elect({leader, a});
  const Node voter = t.other({winner, latecomer});
  t.silence();
  if (t.has("power")) {
    t.cut_power(voter);
  } else {
    t.kill(voter);
  }
  t.start(latecomer);
  t.wait(0.4);  // Its timer expires before the voter's.
  t.start(voter);
  t.campaign(latecomer, voter);
}

void late_vote(Scenario& t) {
  const auto [leader, a, b] = t.cluster();
  const bool stops_timers = !t.has("running");  // A node that runs may skip the term in question.
  if (stops_timers) t.kill(leader);
  const Node candidate = t.keep_vote(a, b, t.has("pre-vote"));
  const Node voter = t.other({leader, candidate});
  if (stops_timers) {
    t.kill(voter);
    t.start(leader);
  }
  t.talk({candidate, stops_timers ? leader : voter});  // It may need a pre-vote.
  t.await_candidate({candidate});
  t.deliver();
  t.silence();
  if (stops_timers) t.start(voter);
  t.carry_on({voter, leader});
}

void shorter_log(Scenario& t) {
  const auto [leader, voter, stale] = t.cluster();
  t.talk({leader, voter});
  t.write(leader);
  if (t.has("compact")) t.await_catch_up(voter, leader);  // Its log will be empty.
  t.silence();
  t.age(voter);
  t.campaign(stale, voter);
  t.carry_on({stale, voter});
}

void older_log(Scenario& t) {
  const auto [stale, a, b] = t.cluster();
  t.silence();
  t.offer(stale, 8);
  const Node leader = t.carry_on({a, b});
  const Node voter = t.other({stale, leader});
  if (t.has("compact")) t.await_catch_up(voter, leader);
  t.silence();
  t.age(voter);
  t.campaign(stale, voter);
  t.carry_on({stale, voter});
}

void lone_candidate(Scenario& t) {
  const auto [leader, a, b] = t.cluster();
  if (t.has("transfer")) {
    t.transfer(leader);
  } else {
    t.talk({a, b});
  }
  const Node candidate = t.await_candidate({a, b});
  t.talk({leader, t.other({leader, candidate})});
  t.wait(0.3);
  t.lose_held();
  t.try_write(leader);
}

void old_leader(Scenario& t) {
  const auto [old, a, b] = t.cluster();
  if (t.has("pause")) t.pause(old);  // Otherwise it may step down for lack of a quorum.
  const Node successor = t.elect({a, b});
  const Node voter = t.other({old, successor});
  t.silence();
  t.age(voter);
  if (t.has("pause")) t.start(old);
  t.try_write(old);
  t.talk({old, voter});
  t.let_replicate(old, voter);
  t.carry_on({successor, voter});
}

// Whichever side has a leader takes a write, and the other side is asked for it.
void write_on_both_sides(Scenario& t, const Group& one_side, const Group& other_side) {
  t.split(one_side, other_side);
  t.try_write(one_side.front());
  t.wait(2.5);
  for (const Node& node : other_side) t.try_write(node);
  t.wait(0.3);
  for (const Node& node : one_side) t.read(node);
  t.wait(0.3);
}

void minority(Scenario& t) {
  if (t.has("of-four")) {
    const auto [leader, a, b, c] = t.cluster<4>();
    write_on_both_sides(t, {leader, a}, {b, c});
  } else if (t.has("new-voter")) {
    const auto [leader, a, b] = t.cluster();
    write_on_both_sides(t, {leader, t.add_voter()}, {a, b});
  } else if (t.has("with-leader")) {
    const auto [leader, a, b, c, d] = t.cluster<5>();
    write_on_both_sides(t, {leader, a}, {b, c, d});
  } else if (t.has("without-leader")) {
    const auto [leader, a, b, c, d] = t.cluster<5>();
    write_on_both_sides(t, {leader, a, b}, {c, d});
  } else {
    const auto [leader, a, b] = t.cluster();
    write_on_both_sides(t, {leader}, {a, b});
  }
}

void learner(Scenario& t) {
  const auto [leader, a, b] = t.cluster();
  const Node non_voter = t.add_learner();
  t.wait(1);
  if (t.has("candidate")) {
    write_on_both_sides(t, {leader, a}, {b, non_voter});
  } else {
    write_on_both_sides(t, {leader, non_voter}, {a, b});
  }
}

}  // namespace

Topic election_tests() {
  const std::vector<Test> tests{
      {.name = "two-candidates",
       .title = "A node votes once in a term",
       .story = "Two candidates of one term ask the same voter, which may hear from the winner in between.",
       .source = "Raft paper, section 5.2",
       .advice = "Look at where a node clears its vote: only a new term may do that.",
       .variants = {"hears-winner", "plain"},
       .script = two_candidates},
      {.name = "forgotten-vote",
       .title = "A vote outlasts a restart",
       .story = "A voter restarts or loses power, and another candidate then asks it for the same term.",
       .source = "Raft paper, figure 2",
       .advice = "Look at whether the term and the vote are synced before the reply, and read at a start.",
       .variants = {"plain", "power", "pre-vote+power", "slow-disks+power"},
       .script = forgotten_vote},
      {.name = "late-vote",
       .title = "A late vote does not count",
       .story = "A vote or a pre-vote arrives during the candidate's next election, which another node wins.",
       .source = "Raft paper, section 5.1",
       .advice = "Look at whether a candidate checks which election a reply belongs to.",
       .variants = {"plain", "pre-vote", "running"},
       .script = late_vote},
      {.name = "shorter-log",
       .title = "A shorter log does not win",
       .story = "A node that lacks a committed write asks first. The voter may have just compacted its log, or "
                "restarted.",
       .source = "Raft paper, section 5.4.1",
       .advice = "Look at how a voter compares logs, and at its last index and term when the log is empty.",
       .variants = {"plain", "compact", "compact+restart", "restart"},
       .script = shorter_log},
      {.name = "older-log",
       .title = "A longer log of an older term does not win",
       .story = "A deposed leader with many uncommitted entries asks a voter that has a newer, committed one.",
       .source = "Raft paper, section 5.4.1",
       .advice = "Look at how a voter compares logs: the last term decides before the length.",
       .variants = {"plain", "compact", "compact+restart"},
       .script = older_log},
      {.name = "lone-candidate",
       .title = "A higher term in a reply deposes the leader",
       .story = "A follower begins a term that no other node hears of, while the leader keeps its majority.",
       .source = "Raft paper, section 5.1",
       .advice = "Look at what a leader does with a reply of a higher term.",
       .variants = {"plain", "transfer"},
       .script = lone_candidate},
      {.name = "old-leader",
       .title = "A deposed leader is refused",
       .story = "The old leader sends a write to a node that has voted for its successor.",
       .source = "Raft paper, section 5.1",
       .advice = "Look at where a follower checks the term of a request, and at whether its own term is durable.",
       .variants = {"plain", "power", "pause+restart"},
       .script = old_leader},
      {.name = "minority",
       .title = "Only a majority decides",
       .story = "Two of five nodes, two of four, or one of three are cut off. Both sides are sent writes.",
       .source = "Raft paper, section 5.2",
       .advice = "Look at how the size of a majority is computed, for votes, commits and reads.",
       .variants = {"with-leader", "without-leader", "of-four", "new-voter", "plain"},
       .script = minority},
      {.name = "learner",
       .title = "A learner does not count",
       .story = "A leader or a candidate reaches only a member without a vote.",
       .source = "Ongaro's thesis, section 4.2.1",
       .advice = "Look at which members count for votes, commits and reads.",
       .variants = {"plain", "candidate"},
       .script = learner},
  };
  return {"Elections", tests};
}

}  // namespace faultline::suite
