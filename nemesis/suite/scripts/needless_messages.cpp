#include "needless_messages.hpp"

#include <algorithm>

namespace faultline::suite {
namespace {

// The leader takes a first write, and more during the steps. Its appends with those further ones are then kept, and it
// continues on a new connection. They have queued up behind the first, so the gate gets them as one message.
void delay_appends(Scenario& t, const Node& leader, const Node& follower, const std::function<void()>& steps) {
  const Scenario::Messages entries{MessageKind::entries, leader, follower};
  t.hold_every(entries);
  t.offer(leader);
  steps();
  t.pass_oldest(entries);
  t.keep_every(entries);
  t.await_kept(entries);
  t.unselect(entries);
  t.bypass_kept({leader, follower});
}

// The leader commits some entries with the third node and compacts them, and believes that the follower lacks them.
struct NeedlessSnapshot {
  Node leader, follower, third;
  bool has_further_entry = false;  // which only the leader and the follower get
  bool is_same_index = false;

  Scenario::Messages acknowledgements{MessageKind::acknowledgement, follower, leader};
  Scenario::Messages acknowledgements_of_third{MessageKind::acknowledgement, third, leader};
  Scenario::Messages appends{MessageKind::append, leader, follower};
  Scenario::Messages snapshots{MessageKind::snapshot, leader, follower};

  // Some leaders send no snapshot to a follower whose request has timed out, so no step here waits for a heartbeat.
  void hold_acknowledgements(Scenario& t, int entries) const {
    t.cut(follower, third);
    t.hold_every(acknowledgements);
    t.hold_every(acknowledgements_of_third);
    t.offer(leader);
    if (entries > 1) {
      for (const Node& node : {follower, third}) t.await_offered(node, leader, 1);
      t.try_write(leader, entries - 1);
      t.pass_oldest(acknowledgements_of_third);
    }
    offer_further_entry(t, entries);
    if (entries > 1) t.pass_oldest(acknowledgements);
    t.await_offered(follower, leader, entries + (has_further_entry ? 1 : 0));
    t.hold_every(appends);
    commit_and_compact(t, entries);
    t.unless_sent_snapshot(follower, [&] { t.unselect(appends); });  // They may block it on their connection.
    t.await_kept(snapshots);
    t.unselect(acknowledgements);
    finish(t, entries);
  }

  void delay_entries(Scenario& t, int least) const {
    const int entries = std::max(least, 2);
    t.cut(follower, third);
    t.hold({follower}, {leader});
    t.wait(2.5);  // Some leaders keep their log for a follower that they have heard from.
    t.hold_every(acknowledgements_of_third);
    delay_appends(t, leader, follower, [&] {
      t.try_write(leader, entries - 1);
      offer_further_entry(t, entries);
    });
    commit_and_compact(t, entries);
    t.resume_link(follower, leader);
    t.await_kept(snapshots);
    t.release_every({MessageKind::entries, leader, follower});
    if (!has_further_entry) t.bypass_kept({leader, follower});
    finish(t, entries);
  }

  // The second try of a story is the other way on streams. Otherwise the first has probably lost a race.
  void try_again(Scenario& t, int entries) const {
    t.if_streams([&] { delay_entries(t, entries); }, [&] { hold_acknowledgements(t, entries); });
  }

  void offer_further_entry(Scenario& t, int entries) const {
    t.await_offered(third, leader, entries);
    if (!has_further_entry) return;
    t.hold_every({MessageKind::entries, leader, third});
    t.try_write(leader);
  }

  void commit_and_compact(Scenario& t, int entries) const {
    t.keep_every(snapshots);
    t.unselect(acknowledgements_of_third);
    t.await_commit(leader, leader, entries);
    if (has_further_entry) t.isolate(third);
    t.try_compact(leader);
  }

  void finish(Scenario& t, int entries) const {
    if (has_further_entry) return t.await_commit(leader, leader, entries + 1);
    t.unselect(appends);
    if (!is_same_index) return;
    t.await_commit(follower, leader, entries);
    t.try_compact(follower);
  }
};

// This way also suits a leader that has one request in flight, or that keeps some entries despite the action.
void hold_acknowledgement_and_compact(Scenario& t, const NeedlessSnapshot& story) {
  const Node &leader = story.leader, &follower = story.follower;
  t.try_compact(follower);  // Its threshold is then far away.
  t.hold_every(story.acknowledgements);
  t.keep_every(story.snapshots);
  t.offer(leader);
  t.await_commit(leader, leader, 1);
  if (t.has("compact")) {
    t.wait(0.4);  // The entry may have to wait for the next heartbeat. A second copy of the snapshot will do too.
  } else {
    t.await_offered(follower, leader, 1);
  }
  if (story.is_same_index) {
    t.await_commit(follower, leader, 1);
    t.compact(follower);
  }
  t.try_compact(leader);
  t.unless_sent_snapshot(follower, [&] { t.write_for_snapshot(leader, {leader}); });
  t.await_kept(story.snapshots);
  t.unselect(story.acknowledgements);
}

// A follower that installs a snapshot takes its own next one at the same index as the leader.
void align_snapshots(Scenario& t, const Node& leader, const Node& follower) {
  t.kill(follower);
  t.outgrow(leader, follower);
  t.lose_held();
  t.start(follower);
  t.await_catch_up(follower, leader);
}

// The follower applies a backlog across its threshold, and so takes that snapshot and all later ones after the leader.
void delay_snapshots(Scenario& t, const Node& leader, const Node& follower) {
  constexpr int delay = 7;
  align_snapshots(t, leader, follower);
  t.approach_snapshot(leader, 1);
  t.await_catch_up(follower, leader);
  t.kill(follower);
  t.write(leader);
  t.write(leader, delay);
  t.lose_held();
  t.start(follower);
  t.await_catch_up(follower, leader);
}

void hold_acknowledgement_of_compacted_entry(Scenario& t, const Node& leader, const Node& follower) {
  const Scenario::Messages appends{MessageKind::overlapping_entries, leader, follower};
  t.hold_every({MessageKind::acknowledgement, follower, leader});
  t.offer(leader);
  t.await_commit(follower, leader, 1);
  t.compact(follower);
  t.talk({leader, follower});
  t.keep_every(appends);
  t.offer(leader);
  t.await_kept(appends);
}

// The follower refuses an entry. That refusal arrives when the follower has got the one before, and compacted it.
void delay_refusal_of_compacted_entry(Scenario& t, const Node& leader, const Node& follower) {
  const Scenario::Messages entries{MessageKind::entries, leader, follower};
  const Scenario::Messages refusals{MessageKind::refusal, follower, leader};
  delay_appends(t, leader, follower, [&] {
    t.try_write(leader);
    t.await_commit(leader, leader, 2);
  });
  t.talk({leader, follower});
  t.keep_every(refusals);
  t.try_write(leader);
  t.await_kept(refusals);
  t.release_every(entries);
  t.await_commit(follower, leader, 2);
  t.compact(follower);
  t.keep_every(entries);
  t.release_every(refusals);
  t.await_kept(entries);
}

}  // namespace

void keep_matching_snapshot(Scenario& t, const Node& leader, const Node& follower, const Node& third) {
  const NeedlessSnapshot story{.leader = leader, .follower = follower, .third = third, .has_further_entry = true};
  const int least = t.number("backlog", 1);
  const auto play = [&](void (NeedlessSnapshot::*way)(Scenario&, int) const) {
    t.with_entries_until_snapshot(leader, least, std::bind_front(way, story));
  };
  t.try_twice([&] { play(&NeedlessSnapshot::hold_acknowledgements); }, [&] { play(&NeedlessSnapshot::try_again); });
  t.let_answer(leader, 0.5);
}

void keep_needless_snapshot(Scenario& t, const Node& leader, const Node& follower, const Node& third) {
  const NeedlessSnapshot story{
      .leader = leader, .follower = follower, .third = third, .is_same_index = t.has("same-index")};
  const auto by_action = [&] { hold_acknowledgement_and_compact(t, story); };
  // No threshold will do, since a status shows where the log begins, and not always where the snapshot ends.
  if (story.is_same_index) return t.try_twice(by_action, [&] { story.try_again(t, 1); });
  const auto play = [&](void (NeedlessSnapshot::*way)(Scenario&, int) const) {
    const auto by_writes = [&] {
      if (!t.has("compact")) delay_snapshots(t, leader, follower);
    };
    t.if_snapshot_action([&] { t.try_compact(follower); }, by_writes);
    t.with_entries_until_snapshot(leader, 1, std::bind_front(way, story));
  };
  t.try_twice([&] { t.if_snapshot_action(by_action, [&] { play(&NeedlessSnapshot::hold_acknowledgements); }); },
              [&] { play(&NeedlessSnapshot::try_again); });
  if (!t.has("compact")) return;
  // A leader that has dropped more than the follower has must send another copy. The next snapshot is newer than that.
  t.wait(0.1);
  t.unselect(story.snapshots);
}

void keep_overlapping_append(Scenario& t, const Node& leader, const Node& follower) {
  const auto by_acknowledgement = [&] { hold_acknowledgement_of_compacted_entry(t, leader, follower); };
  const auto by_refusal = [&] { delay_refusal_of_compacted_entry(t, leader, follower); };
  t.try_twice(by_acknowledgement, [&] { t.if_streams(by_refusal, by_acknowledgement); });
}

}  // namespace faultline::suite
