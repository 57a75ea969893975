// The steps that place a snapshot at a chosen entry of a story, where no action can.
//
// They assume that a node takes a snapshot after a fixed number of entries, and measure that number once on a cluster.
// Where the assumption is wrong, the snapshot falls elsewhere, and the variant misses its situation.
#include <fmt/format.h>

#include <algorithm>

#include "nemesis/suite/stage/stage.hpp"
#include "requests.hpp"
#include "scenario.hpp"

namespace faultline::suite {
namespace {

constexpr int most_writes = 500;  // for one snapshot

// A node that commits several writes at once may overshoot its threshold, so each is awaited.
void write_filler(Stage& stage, const NodeName& leader, std::int64_t number) {
  const std::vector<std::uint64_t>& keys = stage.setting().filler_keys;
  const std::uint64_t key = keys[static_cast<std::size_t>(number) % keys.size()];
  stage.clients().send({composed::ClientRequest::Kind::put, key, leader});
  const auto is_done = [&stage] { return stage.clients().is_done(); };
  stage.await([=, &stage] { return is_done() || !stage.status(leader).leads(); }, stage.patience(4));
  stage.require(is_done, {}, leader + no_writes_for_snapshot);
}

// Writes until the leader takes a snapshot, and once more if that has not shown its threshold.
struct SnapshotSearch {
  Stage* stage;
  NodeName leader;
  std::optional<std::int64_t> mark = snapshot_mark(*stage, leader);
  int written = 0;

  void write() const {
    if (!mark || written == most_writes) return stage->rule_out(no_snapshot);
    write_filler(*stage, leader, written);
    stage->look(leader);
    stage->then([*this] { look_for_snapshot(); });
  }

  void look_for_snapshot() const {
    if (snapshot_mark(*stage, leader) == mark) return SnapshotSearch{stage, leader, mark, written + 1}.write();
    const std::int64_t commit = stage->commit(leader);
    const auto [last, is_first] = stage->state().last_snapshots.try_emplace(leader, commit);
    Calibration& known = stage->calibration();
    known.trailing_entries = commit - stage->status(leader).snapshot.value_or(commit);
    if (!is_first) known.snapshot_threshold = std::max<std::int64_t>(commit - std::exchange(last->second, commit), 1);
    if (known.snapshot_threshold == 0) SnapshotSearch{stage, leader}.write();
  }
};

void find_last_snapshot(Stage& stage, const NodeName& leader) {
  if (stage.lacks_snapshots()) return stage.rule_out(no_snapshot);
  stage.look(leader);
  if (stage.state().last_snapshots.contains(leader) && stage.calibration().snapshot_threshold > 0) return;
  stage.state().last_snapshots.erase(leader);
  stage.then([=, &stage] { SnapshotSearch{&stage, leader}.write(); });
}

// REQUIRES: find_last_snapshot() has just been played.
void write_until_due_in(Stage& stage, const NodeName& leader, std::int64_t entries) {
  const std::int64_t threshold = stage.calibration().snapshot_threshold;
  std::int64_t due = stage.state().last_snapshots.at(leader) + threshold;
  if (entries >= threshold) return;
  while (due - entries < stage.commit(leader)) due += threshold;
  for (std::int64_t index = stage.commit(leader); index < due - entries; ++index)
    stage.then([=, &stage] { write_filler(stage, leader, index); });
  stage.then([=, &stage] {
    stage.tell(fmt::format("{} takes a snapshot every {} entries, and commits writes until the next is due at {}.",
                           leader, threshold, due));
  });
}

}  // namespace

std::optional<std::int64_t> snapshot_mark(const Stage& stage, const NodeName& node) {
  if (const auto dropped = stage.status(node).snapshot) return dropped;
  if (const auto disk = stage.disk(node)) return static_cast<std::int64_t>(disk->snapshot_files);
  return std::nullopt;
}

void Scenario::if_snapshot_action(const std::function<void()>& steps, const std::function<void()>& otherwise) {
  needs_.snapshot = needs_.compaction = needs_.threshold_will_do = true;
  add([by_action = take_steps_of(steps), by_writes = take_steps_of(otherwise)](Stage& stage) {
    take(stage.setting().episode.compaction.empty() ? by_writes : by_action, stage);
  });
}

void Scenario::compact_or_write(const Node& node, const Node& leader) {
  const auto by_writes = [&] {
    write_for_snapshot(leader, {});
    await_catch_up(node, leader);
  };
  if_snapshot_action([&] { compact(node); }, by_writes);
}

void Scenario::approach_snapshot(const Node& leader, int entries) {
  needs_.snapshot = needs_.commit_index = true;
  add([=](Stage& stage) { find_last_snapshot(stage, *leader); });
  add([=](Stage& stage) { write_until_due_in(stage, *leader, entries); });
}

void Scenario::with_entries_until_snapshot(const Node& leader, int least,
                                           const std::function<void(Scenario&, int)>& steps) {
  // A status may name the snapshot instead of the start of the log, and then shows no trailing entries.
  constexpr int least_by_threshold = 12, beyond_trailing = 4, most_entries = 150;
  take_steps_of([&] { steps(*this, std::max(least, least_by_threshold)); });  // for their needs
  const auto play = [steps](Stage& stage, int entries) {
    Scenario story;
    steps(story, entries);
    story.add_steps_to(stage);
  };
  const auto by_threshold = [&] {
    // Where only the messages show snapshots, a backlog may still cross the threshold.
    add([=](Stage& stage) {
      if (snapshot_mark(stage, *leader)) find_last_snapshot(stage, *leader);
    });
    add([=](Stage& stage) {
      const auto trailing =
          static_cast<int>(std::min<std::int64_t>(stage.calibration().trailing_entries, most_entries));
      const int entries = std::max({least, least_by_threshold, trailing + beyond_trailing});
      if (stage.state().last_snapshots.contains(*leader)) write_until_due_in(stage, *leader, entries);
      stage.then([=, &stage] { play(stage, entries); });
    });
  };
  if_snapshot_action([&] { add([=](Stage& stage) { play(stage, least); }); }, by_threshold);
}

}  // namespace faultline::suite
