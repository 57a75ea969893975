// The tests in which one message of an exchange is late, or the exchange breaks off.
#include "needless_messages.hpp"
#include "topics.hpp"

namespace faultline::suite {
namespace {

// The follower misses writes, and its return sets off the exchange that brings it up to date.
Scenario::Exchange catch_up(Scenario& t, const Node& leader, const Node& follower, bool by_snapshot) {
  const auto lag = [=, &t] {
    t.kill(follower);
    t.write(leader, 5);
    if (by_snapshot) t.outgrow(leader, follower);
    t.lose_held();
  };
  return {leader, follower, [&t, follower] { t.start(follower); }, lag, by_snapshot};
}

// The delayed message arrives after the cluster has moved on. Then the follower's log must do without the leader's.
void deliver_late(Scenario& t, const Node& leader, const Node& follower, bool hides_commit = false) {
  const Node third = t.other({leader, follower});
  if (t.has("new-leader")) {
    const Node successor = t.carry_on({follower, third});
    t.await_catch_up(follower, successor);
    return t.deliver();
  }
  if (hides_commit && !t.has("applied")) {
    t.commit_unannounced(leader, follower);  // Many a follower protects the entries that it knows to be committed.
  } else {
    t.overtake(leader, follower);
  }
  if (t.has("applied")) t.await_catch_up(follower, leader);
  t.silence();
  t.try_write(leader);  // A late reply must not count for this one.
  t.deliver();
  t.carry_on({follower, third});
}

// The kept request arrives in its own term. The follower then has to speak for the leader, which is lost.
void deliver_and_rely_on(Scenario& t, const Node& follower, const Node& third) {
  t.silence();
  t.expect_term_of_kept(std::strong_ordering::equal);
  t.deliver();
  if (t.has("restart")) t.restart(follower);  // The harm may be on its disk alone.
  t.carry_on({follower, third});
}

// The follower goes beyond the kept request, and with `compact` so does its own snapshot. It ends with an entry that
// only it and the leader have.
void deliver_behind_log(Scenario& t, const Node& leader, const Node& follower, const Node& third) {
  t.overtake(leader, follower);
  t.await_catch_up(follower, leader);
  if (t.has("compact")) {
    t.outgrow(leader, third);
    t.await_catch_up(follower, leader);
  }
  t.commit_unannounced(leader, follower);
  deliver_and_rely_on(t, follower, third);
}

// The kept reply must not count for a new write, nor keep the leader from going on with that follower.
void deliver_reply(Scenario& t, const Node& leader, const Node& follower, const Node& third) {
  if (t.has("reelected")) {
    t.talk({follower, third});
    t.await_candidate({third});
    t.elect(leader, {third});
  } else {
    t.overtake(leader, follower);
  }
  t.silence();
  t.offer(leader);
  t.deliver();
  t.replace_if_acknowledged(leader, {follower, third});
}

void overlapping_append(Scenario& t, const Node& leader, const Node& follower, const Node& third) {
  t.aim_at({"append-across-snapshot"});
  t.require_readable_messages();
  keep_overlapping_append(t, leader, follower);
  t.hold({leader}, {follower});  // No later request may repair its log.
  t.hold({follower}, {leader});
  t.expect_term_of_kept(std::strong_ordering::equal);
  t.deliver();
  t.resume_link(follower, leader);
  t.let_answer(leader, 0.3);
  t.carry_on({follower, third});
}

void aim_at_late_append(Scenario& t, int nth) {
  if (t.has("reelected")) return t.aim_at({"ack-older-term"});
  if (nth % 2 == 0) return t.aim_at({"ack-overtaken", "ack-at-deposed"});
  if (t.has("new-leader")) return t.aim_at({"append-older-term"});
  if (t.has("compact")) return t.aim_at({"append-inside-snapshot"});
  if (t.has("applied")) return t.aim_at({"append-committed"});
  t.aim_at({"append-matches"});
}

void late_append(Scenario& t) {
  const auto [leader, follower, third] = t.cluster();
  if (t.has("overlapping")) return overlapping_append(t, leader, follower, third);
  const int nth = t.number("message", 1);
  aim_at_late_append(t, nth);
  if (!t.has("reelected")) t.talk({leader, follower});
  t.keep_message(nth % 2 == 1 ? MessageKind::entries : MessageKind::entries_reply, nth,
                 {leader, follower, [&t, writer = leader] { t.offer(writer); }});
  if (t.has("reelected")) {
    t.await_catch_up(third, leader);  // With a shorter log it would get no pre-vote.
    return deliver_reply(t, leader, follower, third);
  }
  if (t.has("compact")) return deliver_behind_log(t, leader, follower, third);
  deliver_late(t, leader, follower, /*hides_commit=*/nth == 1);
}

// Only a new leader is sure to begin beyond the end of a follower's log.
void late_refusal(Scenario& t) {
  const auto [old, follower, leader] = t.cluster();
  t.aim_at({"refusal-overtaken"});
  if (t.has("reelected")) t.aim_at({"refusal-older-term"});
  const auto lag = [&t, first = old, voter = follower, heir = leader] {
    t.talk({first, heir});
    t.write(first, 2);
    t.await_catch_up(heir, first);
    t.elect(heir, {voter});
    t.depose(first);
  };
  t.keep_message(MessageKind::refusal, 0, {leader, follower, [] {}, lag});
  deliver_reply(t, leader, follower, old);
}

void late_catch_up(Scenario& t) {
  if (t.has("refusal")) return late_refusal(t);
  const auto [leader, follower, third] = t.cluster();
  const int nth = t.number("message", 1);
  t.keep_message(nth % 2 == 1 ? MessageKind::entries : MessageKind::entries_reply, nth,
                 catch_up(t, leader, follower, false));
  deliver_late(t, leader, follower);
}

void matching_snapshot(Scenario& t, const Node& leader, const Node& follower, const Node& third) {
  t.aim_at({"snapshot-matches"});
  t.require_readable_messages();
  keep_matching_snapshot(t, leader, follower, third);
  deliver_and_rely_on(t, follower, third);
}

void needless_snapshot(Scenario& t, const Node& leader, const Node& follower, const Node& third) {
  t.aim_at({"snapshot-applied"});
  if (t.has("same-index")) t.aim_at({"snapshot-again"});
  if (t.has("compact")) t.aim_at({"snapshot-older"});
  t.require_readable_messages();
  keep_needless_snapshot(t, leader, follower, third);
  deliver_behind_log(t, leader, follower, third);
}

void late_snapshot_reply(Scenario& t, const Node& leader, const Node& follower, const Node& third) {
  // etcd's library answers a snapshot as it does an append.
  if (t.has("reelected")) t.aim_at({"installed-older-term", "ack-older-term"});
  t.keep_message(MessageKind::snapshot_reply, 0, catch_up(t, leader, follower, true));
  if (!t.has("newer")) return deliver_reply(t, leader, follower, third);
  t.keep_every({MessageKind::snapshot_reply, follower, leader});
  if (t.decisive(Fact::late_message)) t.write_for_snapshot(leader, {leader});
  t.release_kept();
  t.await_catch_up(follower, leader);
}

void late_snapshot(Scenario& t) {
  const auto [leader, follower, third] = t.cluster();
  if (t.has("matching")) return matching_snapshot(t, leader, follower, third);
  if (t.has("needless")) return needless_snapshot(t, leader, follower, third);
  if (t.has("reply")) return late_snapshot_reply(t, leader, follower, third);
  constexpr std::array by_number{MessageKind::chunk, MessageKind::snapshot_reply, MessageKind::snapshot};
  const int nth = t.number("message", 1);
  const MessageKind kind = by_number.at(std::min(static_cast<std::size_t>(nth), by_number.size()) - 1);
  t.keep_message(kind, nth, catch_up(t, leader, follower, true));
  deliver_late(t, leader, follower);
}

void late_forward(Scenario& t) {
  const auto [leader, follower, third] = t.cluster();
  t.keep_message(1, {follower, leader, [&t, writer = follower] { t.forward(writer); }});
  t.await_answers(follower);  // It has sent the write again, or given up.
  t.overwrite(leader);
  t.try_write(follower);
  t.wait(0.3);
  if (t.has("compact")) t.compact_or_write(leader, leader);
  t.deliver();
}

void broken_exchange(Scenario& t) {
  const auto [leader, follower, third] = t.cluster();
  t.hold_after(t.number("messages"), catch_up(t, leader, follower, t.has("snapshot")));
  if (t.decisive(Fact::connection_broken)) {
    t.break_connections(leader, follower);
  } else {
    t.talk_all();
    t.await_catch_up(follower, leader);
  }
  t.talk({leader, third});
  if (t.has("newer")) t.outgrow(leader, follower);
  t.age(follower);
  if (t.has("new-leader")) t.carry_on({follower, third});
  t.talk_all();
  t.await_catch_up(follower, third);
}

}  // namespace

Topic late_message_tests() {
  const std::vector<Test> tests{
      {.name = "late-append",
       .title = "A late append does no harm",
       .failure = {"A late append or reply led to wrong data", wrong_data()},
       .story = "A request with one write, or its reply, arrives after later writes were committed, or after the "
                "follower has compacted its log.",
       .source = "Raft paper, figure 2",
       .advice = "Look at whether a follower truncates its log without a conflict, at entries that its snapshot "
                 "covers, and at what an old reply changes.",
       .variants = {"message-1", "message-2", "applied", "compact", "overlapping", "new-leader", "message-2+reelected"},
       .script = late_append,
       .harms = damage_or_stalls(),
       .minor_variants = {"message-2", "applied", "compact", "overlapping", "new-leader", "message-2+reelected"}},
      {.name = "late-catch-up",
       .title = "A late message of a catch-up does no harm",
       .failure = {"A late message of a catch-up led to wrong data", wrong_data()},
       .story = "One message to or from a follower that is catching up arrives after the rest.",
       .source = "Raft paper, section 5.5",
       .advice = "Look at whether an old request or refusal moves an index backwards.",
       .variants = {"message-1", "message-2", "message-3+applied", "refusal", "message-2+new-leader",
                    "refusal+reelected"},
       .script = late_catch_up,
       .harms = damage_or_stalls(),
       .minor_variants = {"message-2+new-leader", "refusal+reelected"}},
      {.name = "late-snapshot",
       .title = "A late snapshot does no harm",
       .failure = {"A late message of a snapshot led to wrong data", wrong_data()},
       .story = "A snapshot, a chunk of it or a reply arrives after the follower has gone beyond it, by another copy "
                "or by entries.",
       .source = "Raft paper, figure 13",
       .advice = "Look at what a follower does with a snapshot that is older than its state, or that its log "
                 "matches: the entries after it must stay.",
       .variants = {"applied", "message-1", "message-2", "matching", "needless", "needless+compact",
                    "message-3+applied", "new-leader", "reply+newer", "needless+same-index", "matching+backlog-40",
                    "matching+restart", "needless+compact+restart", "reply+reelected"},
       .script = late_snapshot,
       .harms = damage_or_stalls(),
       .minor_variants = {"message-2", "new-leader", "reply+newer", "reply+reelected"}},
      {.name = "late-forward",
       .title = "A late forwarded write is applied at most once",
       .failure = {"A late forwarded write led to wrong data", wrong_data()},
       .story = "A write that a follower has forwarded reaches the leader after the follower has retried it or "
                "given up.",
       .source = "Ongaro's thesis, section 6.3",
       .advice = "Look at how duplicates are recognised, and at what a client is told after a timeout.",
       .variants = {"plain", "compact"},
       .script = late_forward,
       .harms = {Harm::wrong_data}},
      {.name = "broken-exchange",
       .title = "A catch-up can resume",
       .failure = {"A node never caught up after its catch-up broke off", {"lag"}},
       .story = "A catch-up breaks off after a few messages. A restart, a newer snapshot or another leader may "
                "follow.",
       .source = "Raft paper, figure 13",
       .advice = "Look at what becomes of a half-received snapshot, and at whether the leader tries again.",
       .variants = {"snapshot", "snapshot+messages-3+newer", "snapshot+messages-3+restart",
                    "snapshot+messages-2+newer+new-leader", "snapshot+messages-1+power", "messages-1+restart",
                    "messages-3+new-leader"},
       .script = broken_exchange,
       .harms = damage_or_stalls()},
  };
  return {"Late and lost messages", tests};
}

}  // namespace faultline::suite
