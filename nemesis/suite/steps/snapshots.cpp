// The steps in which nodes take snapshots.
#include <fmt/format.h>

#include <algorithm>

#include "nemesis/suite/stage/stage.hpp"
#include "requests.hpp"
#include "scenario.hpp"

namespace faultline::suite {
namespace {

// The leader's state before the writes that are to end in a snapshot.
struct BeforeSnapshot {
  std::int64_t commit = 0;
  std::uint64_t files = 0;
  std::size_t sent_chunks = 0;
  bool will_be_sent = false;  // A follower misses the writes, and the messages can show the snapshot when it returns.
  std::uint64_t most_writes = 500;  // in a test or a walk
};

std::uint64_t snapshot_files(const Stage& stage, const NodeName& node) {
  return stage.disk(node).value_or(DiskActivity()).snapshot_files;
}

BeforeSnapshot before_snapshot(Stage& stage, const NodeName& leader, bool will_be_sent = false) {
  return {stage.commit(leader), snapshot_files(stage, leader), stage.filter().seen().snapshots_from(leader),
          will_be_sent};
}

// The status says it best, and then a snapshot in the messages. Otherwise the action's success is believed, or a new
// file that is named like a snapshot, unless every write makes one.
bool has_dropped_entries(Stage& stage, const NodeName& leader, const BeforeSnapshot& before, std::uint64_t writes,
                         bool has_action_succeeded) {
  if (const auto dropped = stage.status(leader).snapshot) return *dropped > before.commit;
  if (stage.filter().seen().snapshots_from(leader) > before.sent_chunks) return true;
  const std::uint64_t files = snapshot_files(stage, leader) - before.files;
  // raftd waits longer for each snapshot as its state grows.
  const bool may_be_waiting = stage.disk(leader) && files == 0 && writes < before.most_writes;
  return (stage.setting().takes_snapshots_often && !may_be_waiting) || has_action_succeeded ||
         (files > 0 && files < writes);
}

// A leader may keep its log behind a snapshot. Unless the status rules that out, the receiver must be sent a
// snapshot, or store one.
void expect_install(Stage& stage, const NodeName& leader, const NodeName& absent) {
  const bool takes_own_snapshots = stage.setting().takes_snapshots_often;
  if (stage.status(leader).snapshot || (takes_own_snapshots && !stage.calibration().reads_messages)) return;
  stage.filter().watch(absent);
  const std::size_t chunks = stage.filter().seen().snapshots_to(absent);
  stage.state().last_checks.emplace_back([=, &stage, files = snapshot_files(stage, absent)] {
    const bool was_sent = stage.filter().seen().snapshots_to(absent) > chunks;
    if (stage.state().lack == no_snapshot && was_sent) stage.state().lack.clear();
    if (stage.state().lack == no_snapshot) stage.note_unsent_snapshot();
    if (was_sent) return;
    if (takes_own_snapshots) return stage.doubt(absent + " was sent no snapshot");
    if (snapshot_files(stage, absent) == files)
      stage.doubt(absent + " was not seen to install a snapshot; add `snapshot` to the status");
  });
}

// A store may refuse to delete a key that is absent, however often it is asked. So any answer will do.
void delete_once(Stage& stage, const NodeName& leader) {
  using composed::ClientRequest;
  const auto deletion = std::make_shared<composed::Receipt>();
  stage.clients().send({.kind = ClientRequest::Kind::remove,
                        .key = stage.setting().deleted_key,
                        .node = leader,
                        .effort = ClientRequest::Effort::once,
                        .receipt = deletion});
  stage.state().last_checks.emplace_back([=, &stage] {
    if (deletion->undelivered + deletion->timed_out > 0) stage.doubt(leader + " did not answer a deletion");
  });
}

// An episode may meet any system, with its usual threshold and without a known leader.
void write_until_dropped(Stage& stage, const NodeName& leader, const Nodes& nodes, const BeforeSnapshot& before,
                         std::uint64_t written) {
  const Setting& setting = stage.setting();
  const bool is_scripted = setting.episode.is_scripted();
  const std::uint64_t most_writes = is_scripted ? before.most_writes : 2500;
  const std::uint64_t writes = std::max(written, setting.episode.writes * (setting.takes_snapshots_often ? 2 : 1));
  write_fillers(stage, leader, writes);
  const auto requests = std::make_shared<std::vector<Stage::Id>>();
  for (const NodeName& node : setting.episode.compaction.empty() ? Nodes() : nodes) {
    stage.then([=, &stage] {
      stage.await_fault(requests->emplace_back(stage.start_action(stage.setting().episode.compaction, node)));
    });
  }
  const auto is_taken = [=, &stage] {
    return has_dropped_entries(stage, leader, before, written + writes,
                               !requests->empty() && stage.nemesis().has_succeeded(requests->front()));
  };
  stage.look(leader);
  stage.await(is_taken, stage.elections(0.5), [=, &stage, total = written + writes](bool has_dropped) {
    if (has_dropped) {
      stage.state().lack.clear();
      return stage.tell(fmt::format("{} commits {} writes, and takes a snapshot.", leader, total),
                        {Changed::snapshot, {leader}});
    }
    const bool can_see_it = stage.status(leader).snapshot || (is_scripted && stage.disk(leader)) || before.will_be_sent;
    if (can_see_it && total < most_writes) return write_until_dropped(stage, leader, nodes, before, total);
    if (!is_scripted) return;
    if (!requests->empty() && stage.setting().episode.walk.empty()) {
      const std::string refusal = stage.nemesis().refusal(requests->front());
      return stage.miss(leader + " dropped no entries for the action `snapshot`" +
                            (refusal.empty() ? "" : "; the action failed: " + refusal),
                        /*is_refused=*/!refusal.empty());
    }
    stage.note_lack_of_snapshots();
    if (before.will_be_sent) {
      stage.tell(fmt::format("{} commits {} writes.", leader, total));
      stage.state().lack = no_snapshot;  // until expect_install() has seen one
    }
    if (stage.state().lack.empty()) stage.rule_out(no_snapshot);
  });
}

void ask_for_snapshot(Stage& stage, const NodeName& node, bool must_succeed) {
  const Stage::Id request = stage.start_action(stage.setting().episode.compaction, node);
  stage.await_fault(request);
  stage.then([=, &stage] {
    if (stage.nemesis().has_succeeded(request)) {
      stage.see(Fact::snapshot_taken);
      stage.tell(node + " takes a snapshot.", {Changed::snapshot, {node}});
      // Only its status shows which situation the next message meets.
      if (stage.status(node).snapshot) stage.look(node);
    } else if (must_succeed) {
      stage.miss(node + " refused to take a snapshot: " + stage.nemesis().refusal(request),
                 /*is_refused=*/true);
    }
  });
}

}  // namespace

void write_fillers(Stage& stage, const NodeName& leader, std::uint64_t writes) {
  const Setting& setting = stage.setting();
  const bool is_scripted = setting.episode.is_scripted();
  const Duration time_for_a_write = std::chrono::milliseconds(is_scripted ? 60 : 4);
  for (std::uint64_t n = 0; n < writes; ++n)
    stage.clients().send({composed::ClientRequest::Kind::put, setting.filler_keys[n % setting.filler_keys.size()],
                          is_scripted ? leader : NodeName()});
  // Only reads can show that a node has lost one of these. The last key stays the last.
  std::vector<std::uint64_t>& audited = stage.state().keys;
  if (is_scripted && !setting.sees_digests && std::ranges::count(audited, setting.filler_keys.front()) == 0)
    audited.insert(audited.begin(), setting.filler_keys.begin(), setting.filler_keys.end());
  const auto is_done = [&stage] { return stage.clients().is_done(); };
  stage.await([=, &stage] { return is_done() || (is_scripted && !stage.status(leader).leads()); },
              stage.patience(4) + time_for_a_write * static_cast<Duration::rep>(writes));
  stage.require(is_done, {}, leader + no_writes_for_snapshot);
}

void Scenario::compact(const Node& node) {
  needs_.compaction = true;
  add([=](Stage& stage) {
    if (stage.setting().episode.compaction.empty()) return stage.rule_out("there is no action `snapshot`");
    ask_for_snapshot(stage, *node, /*must_succeed=*/true);
  });
}

void Scenario::try_compact(const Node& node) {
  needs_.snapshot = true;
  add([=](Stage& stage) {
    if (!stage.setting().episode.compaction.empty()) ask_for_snapshot(stage, *node, /*must_succeed=*/false);
  });
}

void Scenario::request_snapshot(const Node& node) {
  needs_.compaction = true;
  add([=](Stage& stage) {
    if (stage.setting().episode.compaction.empty()) return stage.rule_out("there is no action `snapshot`");
    stage.tell(*node + " is asked to take a snapshot.");
    const Stage::Id request = stage.start_action(stage.setting().episode.compaction, *node);
    stage.await([=, &stage] { return stage.nemesis().is_settled(request); }, stage.patience(0.5));
  });
}

void Scenario::write_for_snapshot(const Node& leader, const Group& nodes) {
  needs_.snapshot = true;
  add([=](Stage& stage) { stage.look(*leader); });
  add([=](Stage& stage) {
    // While a follower's messages are selected, they may show a snapshot that nothing else does.
    const bool may_show = stage.filter().has_selections() && !stage.sends_no_snapshots();
    if (stage.lacks_snapshots() && !may_show) return stage.rule_out(no_snapshot);
    write_until_dropped(stage, *leader, names_of(nodes), before_snapshot(stage, *leader), 0);
  });
}

void Scenario::write_for_any_snapshot(const Node& leader, const Group& nodes) {
  add([](Stage& stage) { stage.state().lack = no_snapshot; });
  write_for_snapshot(leader, nodes);
}

void Scenario::provoke_snapshot(const Node& node, const Node& leader) {
  add([=, by_writes = take_steps_of([&] { write_for_snapshot(leader, {}); })](Stage& stage) {
    if (const std::string& action = stage.setting().episode.compaction; !action.empty()) {
      stage.tell(*node + " is asked to take a snapshot.");
      return stage.await_fault(stage.start_action(action, *node));
    }
    take(by_writes, stage);
  });
}

// A snapshot must also bring a deletion and a changed value.
void Scenario::outgrow(const Node& leader, const Node& absent) {
  using Kind = composed::ClientRequest::Kind;
  needs_.snapshot = true;
  needs_.basics.insert(Basic::snapshots);
  add([=](Stage& stage) { stage.look(*leader); });
  add([=](Stage& stage) {
    const bool only_messages_may_show = stage.calibration().reads_messages && !stage.status(*leader).snapshot;
    const bool will_be_sent = only_messages_may_show && !stage.sends_no_snapshots();
    if (stage.lacks_snapshots() && !will_be_sent) return stage.rule_out(no_snapshot);
    expect_install(stage, *leader, *absent);
    delete_once(stage, *leader);
    stage.clients().send({Kind::put, stage.setting().overwritten_key, *leader});
    Nodes nodes = stage.connected_to(*leader);
    std::ranges::rotate(nodes, std::ranges::find(nodes, *leader));
    std::erase(nodes, *absent);
    write_until_dropped(stage, *leader, nodes, before_snapshot(stage, *leader, will_be_sent), 0);
  });
  add([](Stage& stage) { stage.see(Fact::snapshot_taken); });
}

void Scenario::outgrow_long_tail(const Node& leader) {
  constexpr std::uint64_t long_tail = 1100, most_writes = 2000;
  add([=](Stage& stage) {
    write_fillers(stage, *leader, long_tail);
    stage.look(*leader);
  });
  add([=](Stage& stage) {
    stage.tell(fmt::format("{} commits {} writes.", *leader, long_tail));
    BeforeSnapshot before = before_snapshot(stage, *leader, /*will_be_sent=*/true);
    before.most_writes = most_writes;
    write_until_dropped(stage, *leader, {*leader}, before, 0);
  });
}

void Scenario::unless_sent_snapshot(const Node& follower, const std::function<void()>& steps) {
  add([=, optional = take_steps_of(steps)](Stage& stage) {
    stage.await([=, &stage] { return stage.filter().seen().snapshots_to(*follower) > 0; }, stage.elections(0.6),
                [=, &stage](bool is_sent) {
                  if (!is_sent) take(optional, stage);
                });
  });
}

void Scenario::expect_no_snapshot(const Node& follower) {
  add([=](Stage& stage) {
    if (stage.filter().seen().snapshots_to(*follower) > 0)
      stage.doubt(*follower + " was sent a snapshot instead of the entries");
  });
}

void Scenario::keep_stored_snapshot(const Node& sender, const std::function<void()>& steps) {
  add([=, keeping = take_steps_of(steps)](Stage& stage) {
    const NodeStatus before = stage.status(*sender);
    take(keeping, stage);
    stage.then([=, &stage] {
      const auto is_newer = [&before](const Message& kept) {
        return kept.meaning() != nullptr && before.commit && kept.meaning()->last_index() > *before.commit;
      };
      const bool has_compacted = !before.snapshot || stage.status(*sender).snapshot != before.snapshot;
      if (!has_compacted && std::ranges::any_of(stage.filter().kept(), is_newer))
        stage.rule_out("a leader makes a new snapshot whenever it sends one");
    });
  });
}

void Scenario::await_catch_up_by_entries(const Node& follower, const Node& leader,
                                         const std::function<void()>& otherwise) {
  const std::vector<Step> awaiting = take_steps_of([&] { await_catch_up(follower, leader); });
  add([=, optional = take_steps_of(otherwise)](Stage& stage) {
    const auto got_snapshot = std::make_shared<bool>(false);
    stage.filter().set_rule({[=](const Message& message) {
      const RaftMessage* meaning = message.meaning();
      if (message.to == *follower && meaning != nullptr && meaning->kind == RaftMessage::Kind::snapshot)
        *got_snapshot = *got_snapshot || !meaning->is_reply;
      return Fate::pass;
    }});
    take(awaiting, stage);
    stage.then([=, &stage] {
      stage.filter().set_rule({});
      if (!*got_snapshot) return;
      stage.tell(*follower + " was sent a snapshot instead of the entries.");
      take(optional, stage);
    });
  });
}

}  // namespace faultline::suite
