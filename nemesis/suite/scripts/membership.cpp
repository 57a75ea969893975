// The tests of changes of the members.
#include "topics.hpp"

namespace faultline::suite {
namespace {

void two_changes(Scenario& t) {
  const auto [leader, a, b] = t.cluster();
  t.withhold_entries(leader);
  // If it takes both, it is a majority by itself. Tools that start together also arrive together, however slow they are.
  t.request_removals(t.decisive(Fact::change_arrived) ? Group{a, b} : Group{a}, leader);
  t.silence();
  t.try_write(leader);
  t.carry_on({a, b});
}

void early_change(Scenario& t) {
  const auto [first, second, a] = t.cluster();
  const Node b = t.add_voter();
  t.await_catch_up(b, first);
  t.withhold_entries(first);
  t.request_removal(second, first);
  t.elect(second, {a, b});
  t.talk({second, a, b});
  t.withhold_entries(second);
  // If it takes that, each of the two has a majority of its own.
  if (t.decisive(Fact::change_arrived)) t.request_removal(first, second);
  t.talk({second, a});
  t.try_write(second);
  t.let_replicate(second, a);
  t.campaign(first, b);
  t.try_write(first);
  t.let_replicate(first, b);
}

void overwritten_change(Scenario& t) {
  const auto [old, a, b] = t.cluster();
  t.compare_members();
  t.withhold_entries(old);
  if (!t.decisive(Fact::change_arrived)) {
    t.offer(old);
  } else if (t.has("removal")) {
    t.request_removal(a, old);
  } else {
    t.request_addition(old);
  }
  t.silence();
  t.age(old);
  const Node leader = t.carry_on({a, b});
  if (t.has("snapshot")) t.outgrow(leader, old);
  t.await_answers(old);  // It might otherwise forward the change, which would then be committed after all.
  t.talk_all();
  t.await_catch_up(old, leader);
}

// Three voters remain, so the leader and one of them are no majority.
void leader_leaves_four(Scenario& t) {
  const auto [leader, a, b] = t.cluster();
  const Node c = t.add_voter();
  t.await_catch_up(c, leader);
  t.talk({leader, b, c});
  t.hold({b, c}, {leader});
  if (t.decisive(Fact::change_arrived)) t.request_removal(leader, leader);
  t.wait(0.3);
  t.silence();
  t.try_write(leader);
  t.split({leader, a}, {b, c});
  t.wait(2.5);
  t.try_write(b);
  t.try_write(c);
}

void removed_voter(Scenario& t) {
  if (t.has("of-four")) return leader_leaves_four(t);
  const auto [leader, a, b] = t.cluster();
  t.talk({leader, a});
  // From then on, the two are no majority.
  if (t.decisive(Fact::change_arrived)) t.request_removal(t.has("leader") ? leader : a, leader);
  t.try_write(leader);
  t.let_replicate(leader, a);
  t.campaign(b, a);
  t.try_write(b);
}

void missed_change(Scenario& t) {
  const auto [leader, absent, third] = t.cluster();
  t.compare_members();
  t.kill(absent);
  if (!t.decisive(Fact::caught_up)) {
    t.write(leader);
  } else if (t.has("learner")) {
    t.add_learner();
  } else {
    t.add_voter();
  }
  if (t.has("snapshot")) t.outgrow(leader, absent);
  t.start(absent);
  t.await_catch_up(absent, leader);
  t.age(absent, leader);
}

void unknown_leader(Scenario& t) {
  const auto [first, absent, third] = t.cluster();
  t.kill(absent);
  const Node newcomer = t.add_voter();
  t.await_catch_up(newcomer, first);
  const bool is_unknown = t.decisive(Fact::caught_up);
  const Node leader = is_unknown ? newcomer : third;
  if (!is_unknown) {
    // The old leader's vote is needed. If it stepped down too late, the newcomer could win and spoil the control.
    t.isolate(first);
    t.wait(3);
    t.lose_held();
  }
  t.elect(leader, {first, is_unknown ? third : newcomer});
  t.talk_all();
  t.await_catch_up(first, leader);
  t.start(absent);
  t.await_catch_up(absent, leader);
  t.expect_no_successor(leader);
}

// The new member may already count as a voter, so the founders all stay.
void joining_member(Scenario& t) {
  const auto [first, a, b] = t.cluster();
  t.write(first, 8);
  if (t.has("snapshot")) t.write_for_snapshot(first, {first, a, b});
  const Node member = t.begin_join(first, t.has("stored") ? std::nullopt : std::optional(t.number("messages")));
  const bool is_cut_off = t.has("cut"), loses_leader = t.has("new-leader");
  if (t.disturb_join(first)) {
    t.isolate(member);
    t.lose_held();
    if (is_cut_off) t.wait(1.5);
    if (loses_leader) t.restart(first);
    if (is_cut_off || loses_leader) t.carry_on({first, a, b});
    t.age(member);
    if (!is_cut_off && !loses_leader) t.wait(2.5);  // Its timer runs out before it hears of a leader.
  }
  t.end_join();
  t.await_catch_up(member, t.carry_on({first, a, b, member}));
}

void unwritten_change(Scenario& t) {
  const auto [leader, a, b] = t.cluster();
  t.fail_disk(leader, [&t, old = leader] {
    t.request_removal(old, old);
    t.wait(0.3);
  });
  t.carry_on({a, b});
}

}  // namespace

Topic membership_tests() {
  const std::vector<Test> tests{
      {.name = "two-changes",
       .title = "Members change one at a time",
       .failure = {"Two member changes at once led to wrong data", wrong_data()},
       .story = "A leader whose entries reach no other node is asked to remove both followers.",
       .source = "Ongaro's thesis, section 4.1",
       .advice = "Look at whether a change is refused while another is uncommitted.",
       .variants = {"plain"},
       .script = two_changes,
       .harms = any_harm(),
       .relies_on = {"overwritten-change", "minority"}},
      {.name = "early-change",
       .title = "No change comes before a term's first commit",
       .failure = {"A member change at the start of a term led to wrong data", wrong_data()},
       .story = "Two successive leaders of four voters are each asked to remove the other.",
       .source = "Ongaro, \"bug in single-server membership changes\", raft-dev, 2015",
       .advice = "Look at whether a new leader refuses changes until it has committed an entry of its term.",
       .variants = {"plain"},
       .script = early_change,
       .harms = any_harm(),
       .relies_on = {"overwritten-change", "minority"}},
      {.name = "overwritten-change",
       .title = "An overwritten change is undone",
       .failure = {"The nodes disagree on the members after a change was overwritten", {"different-members"}},
       .story = "A change reaches only the leader, which may take a snapshot or restart. Its successor overwrites"
                " it.",
       .source = "Ongaro's thesis, section 4.1",
       .advice = "Look at which configuration holds after a truncation, and which goes into a snapshot.",
       .variants = {"plain", "compact+restart", "snapshot", "removal"},
       .script = overwritten_change,
       .harms = damage_or_stalls()},
      {.name = "removed-voter",
       .title = "A removal leaves one majority",
       .failure = {"The removal of a voter led to wrong data", wrong_data()},
       .story = "The leader reaches one follower, and is asked to remove that follower or itself.",
       .source = "Ongaro's thesis, section 4.2.2",
       .advice = "Look at whether a node that is being removed counts toward a majority, and at when a leader "
                 "steps down.",
       .variants = {"of-four", "leader", "plain"},
       .script = removed_voter,
       .harms = any_harm(),
       .relies_on = {"overwritten-change", "minority"}},
      {.name = "missed-change",
       .title = "A returning node learns the members",
       .failure = {"The nodes disagree on the members after one of them missed a change", {"different-members"}},
       .story = "A member joins while a follower is down. That follower returns by the log or by a snapshot.",
       .source = "Ongaro's thesis, section 5.1",
       .advice = "Look at whether a snapshot carries the configuration, and at whether it is restored.",
       .variants = {"snapshot", "compact+restart", "learner+snapshot"},
       .script = missed_change,
       .harms = damage_or_stalls()},
      {.name = "unknown-leader",
       .title = "A returning node follows a leader that it has never heard of",
       .failure = {"A node never caught up with a leader that had joined in its absence", {"lag"}},
       .story = "A member joins and becomes the leader while a follower is down. That follower returns.",
       .source = "Ongaro's thesis, section 4.1",
       .advice = "Look at whether a node accepts entries from outside its configuration, and at how it learns where to "
                 "send its replies.",
       .variants = {"plain"},
       .script = unknown_leader,
       .harms = stalls()},
      {.name = "joining-member",
       .title = "A member can finish joining after a fault",
       .failure = {"A new member never caught up after a fault had interrupted it", {"lag"}},
       .story = "A new member restarts, is cut off or loses its leader while it catches up, by the log or by a "
                "snapshot.",
       .source = "Ongaro's thesis, section 4.2.1",
       .advice = "Look at what a node has stored before it is a voter, and at whether a leader resumes a catch-up.",
       .variants = {"restart", "snapshot+stored+restart", "messages-1+new-leader", "snapshot+messages-3+cut+restart"},
       .script = joining_member,
       .harms = any_harm()},
      {.name = "unwritten-change",
       .title = "A change that was not written has no effect",
       .failure = {"The cluster did not recover from a member change that was not written", no_recovery()},
       .story = "The disk of a leader refuses the entry by which it removes itself.",
       .source = "Ongaro's thesis, section 4.1",
       .advice = "Look at whether the configuration changes before its entry is in the log.",
       .variants = {"plain"},
       .script = unwritten_change,
       .harms = damage_or_stalls()},
  };
  return {"Membership", tests};
}

}  // namespace faultline::suite
