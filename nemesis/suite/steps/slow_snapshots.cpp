// The steps in which a follower is held at a file call while it writes a snapshot of its own.
#include <fmt/format.h>

#include "drawing/draw.hpp"
#include "nemesis/suite/stage/stage.hpp"
#include "scenario.hpp"

namespace faultline::suite {
namespace {

DiskActivity disk_activity(const Stage& stage, const NodeName& node) {
  return stage.disk(node).value_or(DiskActivity());
}

// Gets the follower to begin a snapshot, by the action or else by writes, until a call of it is held.
struct SnapshotWait {
  Stage* stage;
  NodeName follower, leader;
  std::string call;
  DiskActivity before;
  std::uint64_t written = 0;

  [[nodiscard]] bool is_held() const { return disk_activity(*stage, follower).held_calls > before.held_calls; }
  [[nodiscard]] bool has_begun() const {
    return disk_activity(*stage, follower).snapshot_files > before.snapshot_files;
  }

  void provoke() {
    const Setting& setting = stage->setting();
    const bool has_action = !setting.episode.compaction.empty();
    for (std::uint64_t n = 0; n < (has_action ? 1 : setting.episode.writes); ++n, ++written) {
      const std::uint64_t key = setting.filler_keys[written % setting.filler_keys.size()];
      stage->clients().send({composed::ClientRequest::Kind::put, key, leader});
    }
    stage->require([*this] { return stage->clients().is_done(); }, stage->patience(8),
                   leader + " did not commit the writes for a snapshot");
    if (has_action) stage->then([*this] { stage->start_action(stage->setting().episode.compaction, follower); });
    stage->await([*this] { return has_begun(); }, has_action ? stage->patience(3) : stage->elections(0.2));
    stage->await([*this] { return is_held() || !has_begun(); }, stage->patience(3));
    stage->then([*this, has_action] { conclude(has_action); });
  }

  void conclude(bool has_action) const {
    // The action does nothing while the follower has not applied the write, or still finishes an earlier snapshot.
    const std::uint64_t most_writes = has_action ? 3 : 500;
    if (is_held()) {
      return stage->tell(fmt::format("{} begins a snapshot of its own, whose {} is held.", follower, call),
                         {Changed::slow_disk, {follower}});
    }
    if (has_begun()) return stage->rule_out(fmt::format("a node's own snapshot has no call “{}”", call));
    if (written >= most_writes)
      return stage->rule_out("a follower made no new file with `snap` or `checkpoint` in its path");
    SnapshotWait(*this).provoke();
  }
};

}  // namespace

void Scenario::hold_own_snapshot(const Node& follower, const Node& leader, const std::string& call) {
  needs_.groups.insert("disk");
  needs_.snapshot = true;
  add([=](Stage& stage) {
    if (!stage.disk(*follower)) return stage.rule_out("the file calls of a node cannot be seen from here");
    const SnapshotWait wait{&stage, *follower, *leader, call, disk_activity(stage, *follower)};
    const Duration longer_than_any_test = std::chrono::minutes(10);
    stage.state().strikes[*follower] = stage.inject(composed::fault_on(
        {*follower}, "slow_disk", {{"latency", exact(longer_than_any_test)}, {"snapshot_call", call}}));
    stage.then([wait] { SnapshotWait(wait).provoke(); });
  });
}

// A node that waits for its own snapshot may not apply the leader's, so a message or its commit index is evidence enough.
void Scenario::overtake_own_snapshot(const Node& follower, const Node& leader, const std::function<void()>& otherwise) {
  add([=](Stage& stage) { stage.look(*leader); });
  add([=, optional = take_steps_of(otherwise)](Stage& stage) {
    const auto has_committed = [=, &stage, goal = stage.commit(*leader)] {
      stage.poll(*follower);
      return stage.sees_positions() && stage.commit(*follower) >= goal;
    };
    const auto was_sent = [=, &stage, before = stage.filter().seen().snapshots_to(*follower)] {
      return stage.filter().seen().snapshots_to(*follower) > before;
    };
    const std::uint64_t files = disk_activity(stage, *follower).snapshot_files;
    stage.filter().watch(*follower);
    stage.connect_all();
    stage.tell("All links work again.");
    stage.await([=] { return has_committed() || was_sent(); }, stage.patience(4));
    stage.await(has_committed, stage.elections(0.5));
    stage.let_react(*follower, stage.elections(0.2));  // Older files are removed only after the installation.
    stage.then([=, &stage] {
      const bool has_stored = disk_activity(stage, *follower).snapshot_files > files;
      if (was_sent() || (has_committed() && has_stored)) {
        stage.see(Fact::snapshot_overtaken);
        return stage.tell(*follower + " is sent a newer snapshot.");
      }
      if (has_committed()) {
        stage.tell(*follower + " catches up without a snapshot.");
        return take(optional, stage);
      }
      stage.state().lack = "a follower was not seen to get its leader's snapshot while it wrote its own";
    });
  });
}

void Scenario::release_own_snapshot(const Node& follower) {
  add([=](Stage& stage) {
    const Stage::Id hold = stage.state().strikes.extract(*follower).mapped();
    stage.nemesis().stop(hold);
    stage.await_fault(hold);
    stage.tell(fmt::format("The held call of {} continues.", *follower), {Changed::disk_works, {*follower}});
    stage.let_react(*follower, stage.elections(0.2));
  });
}

}  // namespace faultline::suite
