// The tests in which a cluster must not get stuck.
#include "topics.hpp"

namespace faultline::suite {
namespace {

void failed_transfer(Scenario& t) {
  const auto [leader, a, b] = t.cluster();
  if (!t.decisive(Fact::transfer_failed)) return;
  t.cut(a, b);  // An election would end the transfer.
  if (t.has("all-messages")) {
    t.decisive(Fact::transfer_arrived);
    t.hold({leader}, {a, b});
    t.transfer(leader);
    t.await_transfer(leader);
    t.lose_held();
  } else {
    t.keep_transfer_order(leader);
    if (!t.has("late")) t.lose_kept();
  }
  t.talk_all();
  t.outlast_transfer(leader, 2);  // By then it has given the transfer up.
  if (!t.has("late")) return;
  t.try_write(leader);
  t.deliver();
}

void depose_during_transfers(Scenario& t, const Node& leader) {
  const Node a = t.other({leader}), b = t.other({leader, a});
  // No follower seems up to date, so each transfer has to wait.
  const bool outlasts_deadline = t.has("late-appends");  // Heartbeats may pass, and keep the leader in office.
  if (outlasts_deadline) {
    for (const Node& follower : {a, b}) t.keep_message(1, {leader, follower, [&] { t.offer(leader); }});
  } else {
    t.hold({a, b}, {leader});
    t.offer(leader, 3);
  }
  for (int request = 0; request < 3; ++request) {
    if (t.decisive(Fact::transfer_arrived)) {
      t.transfer(leader);
      t.await_transfer(leader);
    }
    t.wait(outlasts_deadline ? 1 : 0.1);
  }
  const Node successor = t.carry_on({a, b});
  t.talk_all();
  if (outlasts_deadline) t.release_kept();
  t.await_answers(leader);
  t.await_catch_up(leader, successor);
  t.elect(leader, {t.other({leader, successor})});
}

// The end of a transfer races with the end of its term, so it may take several rounds.
void repeated_transfer(Scenario& t) {
  const Node leader = t.cluster().front();
  depose_during_transfers(t, leader);
  for (int round = 1; round < t.number("rounds", 1); ++round) {
    t.talk_all();
    t.write(leader);
    for (const Node& node : t.all()) t.await_catch_up(node, leader);
    depose_during_transfers(t, leader);
  }
}

// The action does not say who is to lead next, so each follower is away in turn.
void absent_heir(Scenario& t) {
  const auto [leader, a, b] = t.cluster();
  const Node absent = t.has("other") ? b : a;
  t.talk({leader, t.other({leader, absent})});
  if (t.decisive(Fact::transfer_failed)) {
    t.transfer(leader);
    t.await_transfer(leader);
    t.outlast_transfer(leader, 0.5);
  }
  t.require_progress_without(absent);
}

void any_majority(Scenario& t) {
  const auto [leader, current, behind] = t.cluster();
  const Node absent = t.has("with-leader") ? current : leader;
  if (!t.decisive(Fact::majority_committed)) return t.require_progress_without(absent);
  t.talk({leader, current});
  t.write(leader, 3);
  t.wait(2);  // Without pre-votes, the node with the worst log now has the highest term.
  if (t.has("deaf-leader")) {
    t.hold({current}, {leader});
    t.try_write(leader);
    t.wait(3);
  }
  t.age(current);
  if (!t.has("with-leader")) t.campaign(behind, current);  // The node that cannot win asks first.
  t.require_progress_without(absent);
}

}  // namespace

Topic progress_tests() {
  const std::vector<Test> tests{
      {.name = "failed-transfer",
       .title = "A failed transfer ends",
       .failure = {"The cluster did not recover from a failed transfer of leadership", no_recovery()},
       .story = "The order to take over is lost, or arrives after the leader has given up.",
       .source = "Ongaro's thesis, section 3.10",
       .advice = "Look at whether a transfer has a deadline, after which the leader takes writes again.",
       .variants = {"plain", "late", "all-messages"},
       .script = failed_transfer,
       .harms = stalls(),
       .minor_variants = {"late"}},
      {.name = "repeated-transfer",
       .title = "A transfer ends with its leader's term",
       .failure = {"The cluster did not recover after its leader was deposed in a transfer", no_recovery()},
       .story = "A leader is deposed while several transfers wait for a follower. Later it is elected again.",
       .source = "Ongaro's thesis, section 3.10",
       .advice = "Look at whether a leader that steps down forgets its transfer.",
       .variants = {"late-appends+rounds-3", "plain"},
       .script = repeated_transfer,
       .harms = stalls()},
      {.name = "absent-heir",
       .title = "A transfer to an absent node ends",
       .failure = {"The cluster did not recover from a transfer while a follower was away", no_recovery()},
       .story = "The leader is asked to hand over while a follower is cut off.",
       .source = "Ongaro's thesis, section 3.10",
       .advice = "Look at whether a transfer has a deadline, and at what it leaves behind.",
       .variants = {"plain", "other"},
       .script = absent_heir,
       .harms = stalls()},
      {.name = "any-majority",
       .title = "Any majority makes progress",
       .failure = {"A connected majority served no write", no_recovery()},
       .story = "Two nodes with unequal logs and terms are left alone, also after a time in which the leader "
                "could only send.",
       .source = "Raft paper, section 5.6",
       .advice = "Look at when a node resets its election timer, and at how it learns of a higher term.",
       .variants = {"plain", "with-leader", "restart", "deaf-leader+with-leader"},
       .script = any_majority,
       .harms = {Harm::stall},
       .relies_on = {"failover"}},
  };
  return {"Progress", tests};
}

}  // namespace faultline::suite
