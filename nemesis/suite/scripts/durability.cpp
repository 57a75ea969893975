// The tests of what must be on disk before it counts.
#include "topics.hpp"

namespace faultline::suite {
namespace {

// Only the leader and one follower have the last writes. One of them loses power, and then has to speak for both.
// A control only kills it.
void rely_on(Scenario& t, const Node& victim, const Node& leader, const Node& follower) {
  const Node third = t.other({leader, follower});
  t.talk({leader, follower});
  t.write(leader);
  if (t.has("at-once")) t.commit_unannounced(leader, follower);  // No later message can make it sync.
  const bool is_idle = t.has("idle") || t.has("at-once");
  if (!t.decisive(is_idle ? Fact::power_lost_after_write : Fact::power_lost_during_write)) {
    t.kill(victim);
  } else if (is_idle) {
    t.cut_power_after_write(victim);  // This also works on a disk image, whose syncs cannot be held.
  } else {
    t.cut_power_during_writes(victim, leader);
  }
  t.silence();
  t.start(victim);
  t.carry_on({victim, third});
}

void synced_write(Scenario& t) {
  const auto [leader, follower, third] = t.cluster();
  rely_on(t, t.has("leader") ? leader : follower, leader, follower);
}

void synced_compaction(Scenario& t) {
  const auto [leader, follower, third] = t.cluster();
  const Node victim = t.has("leader") ? leader : follower;
  if (t.has("install")) {
    t.kill(follower);
    t.outgrow(leader, follower);
    t.start(follower);
    t.await_catch_up(follower, leader);
  } else {
    t.compact_or_write(victim, leader);
  }
  rely_on(t, victim, leader, follower);
}

void synced_truncation(Scenario& t) {
  const auto [old, a, b] = t.cluster();
  t.silence();
  t.offer(old, 12);  // The entries that replace these have indexes that were synced before.
  const Node successor = t.carry_on({a, b});
  rely_on(t, old, t.carry_on({successor, old}), old);
}

// The victim appends behind whatever its recovery has left, and then has to speak for that write. It does so as the leader,
// because some followers write their whole log anew for each append.
void rely_on_recovered_log(Scenario& t, const Node& victim, const Node& helper) {
  t.carry_on({victim, helper});
  t.silence();
  t.restart(victim);
  t.carry_on({victim, t.other({victim, helper})});
}

void torn_write(Scenario& t) {
  // About one power loss in four leaves a damaged tail.
  constexpr int most_losses = 14;
  t.cluster();
  const bool tears = t.decisive(Fact::write_torn);
  const auto lose_power = [&](const char* disk) {
    const Node leader = t.carry_on(t.all());
    const Node follower = t.other({leader}), third = t.other({leader, follower});
    const Node victim = t.has("leader") ? leader : follower;
    t.await_catch_up(follower, leader);
    // The third node gets none of the writes, so the victim can win its vote.
    t.talk(t.has("leader") ? Group{leader} : Group{leader, victim});
    t.cut_power_during_writes(victim, leader, disk);
    t.silence();
    t.lose_held();
    t.hang_up();
    t.start_after_tear(victim);
    if (!tears) {
      t.elect(victim, {third});
      return rely_on_recovered_log(t, victim, third);
    }
    // If the victim loses, its leader may repair the torn file, so the story needs another tear.
    t.if_seen(Fact::write_torn, [&] { t.elect(victim, {third}, Fact::write_torn); });
    t.if_seen(Fact::write_torn, [&] { rely_on_recovered_log(t, victim, third); });
  };
  if (!tears) return lose_power("lose_unsynced");
  for (int loss = 0; loss < most_losses; ++loss)
    t.unless_seen(Fact::write_torn, [&] { lose_power(loss == 1 ? "torn" : "reordered"); });
}

// The victim is one of a bare majority, and restarts before a later write can repair its files.
void rely_on_failed_write(Scenario& t, const Node& victim, const Node& leader, const Node& follower) {
  t.talk({leader, follower});
  t.fail_disk(victim, [&] {
    t.try_write(leader, 2);
    t.let_answer(leader, 0.7);
    t.silence();
  });
  t.restart(victim);
  t.carry_on({victim, t.other({leader, follower})});
}

void failed_write(Scenario& t) {
  const auto [leader, follower, third] = t.cluster();
  const Node victim = t.has("leader") ? leader : follower;
  if (t.has("bare-majority")) return rely_on_failed_write(t, victim, leader, follower);
  Node current = leader;
  for (int round = 0; round < t.number("rounds", 1); ++round) {
    const auto write = [&t, current, receiver = follower] {
      t.hold({receiver}, {current});  // A refusal then arrives with further requests in flight.
      t.write_steadily(current, 0.4);
      t.resume_link(receiver, current);
    };
    t.fail_disk(victim, write, /*fails_all_files=*/false);
    current = t.carry_on({leader, follower, third});
    t.await_catch_up(victim, current);
  }
  t.age(victim);
}

// Returns the victim. Each round begins on what the crash before it has left.
Node strike_in_transition(Scenario& t, const Node& leader, CallFault crash) {
  Node a = t.other({leader}), b = t.other({leader, a});
  if (t.has("compaction")) {
    t.await_catch_up(a, leader);
    t.strike_compaction(a, leader, crash);
    return a;
  }
  Node victim = b, sender = leader;
  if (t.has("install")) {
    t.talk({leader, a});
    t.outgrow(leader, b);
  } else if (t.has("truncation")) {
    t.silence();
    t.offer(leader, 3);
    victim = leader;
    sender = t.carry_on({a, b});
  }
  t.lose_held();
  t.strike_call(victim, crash);
  t.talk_all();
  t.await_strike(victim, sender);
  return victim;
}

void crash_point(Scenario& t) {
  const Node first = t.cluster().front();
  const CallFault crash = t.has("power") ? CallFault::power_loss : CallFault::kill;
  // This shows whether the files of a snapshot can be told from others.
  if (t.has("compaction")) t.if_snapshot_action([] {}, [&] { t.write_for_snapshot(first, {}); });
  t.sweep_calls([&t, crash] {
    const Node victim = strike_in_transition(t, t.carry_on(t.all()), crash);
    t.end_strike(victim);
    if (t.has(control_word)) t.restart(victim);
    t.settle();
    t.expose(victim);  // The next snapshot could repair its state.
  });
}

void overtaken_snapshot(Scenario& t) {
  const auto [leader, slow, third] = t.cluster();
  std::string call = "fsync";
  for (const char* other : {"write", "rename"}) {
    if (t.has(other)) call = other;
  }
  t.provoke_snapshot(slow, leader);  // An installation then has older files to remove.
  t.await_catch_up(slow, leader);
  const bool is_held = t.decisive(Fact::snapshot_overtaken);
  if (is_held) t.hold_own_snapshot(slow, leader, call);
  t.talk({leader, third});
  t.outgrow(leader, slow);
  t.lose_held();
  if (is_held) {
    t.overtake_own_snapshot(slow, leader, [&t, follower = slow, other = third, first = leader] {
      t.talk({first, other});
      const Node writer = t.carry_on({first, other});
      t.outgrow_long_tail(writer);
      t.lose_held();
      t.overtake_own_snapshot(follower, writer);
    });
    t.release_own_snapshot(slow);
  }
  t.talk_all();
  t.await_catch_up(slow, leader);
  const Node current = t.carry_on(t.all());  // The log now has a gap between the older snapshot and this write.
  t.await_catch_up(slow, current);
  t.restart(slow);
  t.await_catch_up(slow, third);
}

}  // namespace

Topic durability_tests() {
  const std::vector<Test> tests{
      {.name = "synced-write",
       .title = "A write is synced before it counts",
       .failure = {"A write of a bare majority went missing after a power loss", missing_writes()},
       .story = "A bare majority has a write. One of the two loses power, and then forms a majority with the "
                "third node.",
       .source = "Ongaro's thesis, section 3.8",
       .advice = "Look at whether the log is synced before a follower replies, and before the leader counts "
                 "itself.",
       .variants = {"plain", "leader", "at-once", "at-once+leader", "idle"},
       .script = synced_write,
       .special_case_of = "power-loss"},
      {.name = "synced-compaction",
       .title = "Writes after a snapshot are durable",
       .failure = {"A write went missing after a snapshot and a power loss", missing_writes()},
       .story = "A node takes or installs a snapshot, is one of a bare majority for a write, and loses power.",
       .source = "Ongaro's thesis, section 5.1",
       .advice = "Look at whether new files and their directory are synced before the old ones are dropped.",
       .variants = {"plain", "install", "leader"},
       .script = synced_compaction,
       .relies_on = {"synced-write"},
       .special_case_of = "power-loss"},
      {.name = "synced-truncation",
       .title = "Writes after a truncation are durable",
       .failure = {"A write went missing after a truncation and a power loss", missing_writes()},
       .story = "A node's uncommitted entries are replaced. It is one of a bare majority for a write, and loses "
                "power.",
       .source = "Ongaro's thesis, section 3.8",
       .advice = "Look at whether a truncation is synced, and lowers the index that counts as synced.",
       .variants = {"plain"},
       .script = synced_truncation,
       .relies_on = {"synced-write"},
       .special_case_of = "power-loss"},
      {.name = "torn-write",
       .title = "Recovery leaves a sound log",
       .failure = {"Recovery from a torn write led to wrong data", wrong_data()},
       .story = "A node loses power up to 14 times, until a file that it reads at its start is torn. It then leads, "
                "appends a write, and restarts again.",
       .source = "Ongaro's thesis, section 3.8",
       .advice = "Look at whether recovery cuts a torn tail off the file before it appends.",
       .variants = {"leader", "plain"},
       .script = torn_write,
       .harms = {Harm::wrong_data, Harm::crash, Harm::lag, Harm::lost_term},
       .relies_on = {"synced-write"},
       .has_telling_control = true},
      {.name = "crash-point",
       .title = "A node recovers from a crash at any file call",
       .failure = {"A crash between two file calls led to wrong data", wrong_data()},
       .story = "A node is killed or loses power at each file call in turn, while it installs a snapshot, compacts its "
                "log or truncates it.",
       .source = "Ongaro's thesis, section 5.1",
       .advice =
           "Look at the order of the file calls, and at what a start does with the files of an unfinished change.",
       .variants = {"install", "compaction", "truncation", "install+power", "compaction+power", "truncation+power"},
       .script = crash_point,
       .harms = {Harm::wrong_data, Harm::crash, Harm::lag, Harm::lost_term},
       .relies_on = {"synced-write", "synced-compaction", "synced-truncation", "stale-tail", "snapshot-install"}},
      {.name = "overtaken-snapshot",
       .title = "A node's own snapshot gives way to a newer one",
       .failure = {"A snapshot that was overtaken by a newer one led to wrong data", wrong_data()},
       .story = "A follower is held at a file call of its own snapshot while it is sent the leader's newer one. It "
                "then restarts.",
       .source = "Ongaro's thesis, section 5.1",
       .advice =
           "Look at what a finished snapshot does if a newer one has been installed meanwhile, and at which files "
           "an installation removes.",
       .variants = {"plain", "write", "rename", "threshold"},
       .script = overtaken_snapshot,
       .harms = damage_or_stalls(),
       .relies_on = {"snapshot-install"}},
      {.name = "failed-write",
       .title = "A failed disk write does not count",
       .failure = {"A failed disk write led to wrong data", wrong_data()},
       .story = "A node's disk refuses writes for a moment. It is one of a bare majority and restarts, or has several "
                "requests in flight.",
       .source = "Ongaro's thesis, section 3.8",
       .advice = "Look at what a node does with the error of a write, and at how replication resumes.",
       .variants = {"bare-majority", "rounds-3", "bare-majority+leader", "restart", "leader+restart"},
       .script = failed_write,
       .harms = damage_or_stalls(),
       .minor_variants = {"rounds-3", "restart", "leader+restart"}},
  };
  return {"Durability", tests};
}

}  // namespace faultline::suite
