// The tests of what a client is told about its write.
#include "topics.hpp"

namespace faultline::suite {
namespace {

void replaced_write(Scenario& t) {
  const auto [old, a, b] = t.cluster();
  t.silence();
  t.offer(old, 3);
  const Node leader = t.carry_on({a, b});
  t.write(leader, 3);  // Other writes now have those indexes.
  if (t.has("snapshot")) t.outgrow(leader, {});
  t.talk_all();
  t.await_catch_up(old, leader);
}

void surviving_write(Scenario& t) {
  const auto [old, a, b] = t.cluster();
  t.talk({old, a});
  t.hold_after(1, {old, a, [&t, writer = old] { t.offer(writer); }});
  const Node leader = t.carry_on({a, b});
  if (t.has("snapshot")) t.outgrow(leader, {});
  t.lose_held();
  t.talk_all();
  t.await_catch_up(old, leader);
}

void retried_write(Scenario& t) {
  const auto [leader, follower, third] = t.cluster();
  t.hold_after(1, {follower, leader, [&t, writer = follower] { t.forward(writer); }});
  t.wait(0.15);
  t.await_catch_up(third, leader);
  t.age(third);  // It must still know the write when the second copy comes.
  t.lose_held();
  if (t.has("new-leader")) t.carry_on({follower, third});
  t.talk_all();
  t.await_answers(follower);
}

}  // namespace

Topic client_tests() {
  const std::vector<Test> tests{
      {.name = "replaced-write",
       .title = "A replaced write is not acknowledged",
       .story = "Clients wait at a leader that is deposed, and other writes are committed at their indexes.",
       .source = "Raft paper, section 8",
       .advice = "Look at how a waiting client is matched to an entry: the index alone is not enough.",
       .variants = {"plain", "snapshot"},
       .script = replaced_write},
      {.name = "surviving-write",
       .title = "A write that survives is not refused",
       .story = "A client waits at a leader that is deposed. The successor commits its write.",
       .source = "Raft paper, section 8",
       .advice = "Look at what waiting clients are told when their leader steps down or installs a snapshot.",
       .variants = {"plain", "snapshot"},
       .script = surviving_write},
      {.name = "retried-write",
       .title = "A retried write is applied once",
       .story = "The answer to a forwarded write is lost. A snapshot or an election may come before the retry.",
       .source = "Ongaro's thesis, section 6.3",
       .advice = "Look at how duplicates are recognised, and at whether snapshots have that table.",
       .variants = {"compact+restart", "plain", "new-leader"},
       .script = retried_write},
  };
  return {"Clients", tests};
}

}  // namespace faultline::suite
