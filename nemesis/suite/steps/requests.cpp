// The steps in which clients read and write.
#include <fmt/format.h>

#include <algorithm>

#include "election.hpp"
#include "nemesis/episodes/episode_faults.hpp"
#include "nemesis/suite/scenario.hpp"
#include "nemesis/suite/stage.hpp"

namespace faultline::suite {
namespace {

using Request = composed::ClientRequest;

void send_unawaited(Stage& stage, const NodeName& node, int count) {
  stage.send_writes(node, count, Request::Effort::backlog);
  stage.await([&stage] { return stage.clients().has_sent_all(); }, stage.elections(1));
  stage.let_react(node, count * std::chrono::milliseconds(1));
}

// Empty unless a node of the group leads in a term that none of them has left.
NodeName leader_of(Stage& stage, const Nodes& group) {
  const auto rank = [&](const NodeName& node) { return std::pair(stage.term(node), stage.status(node).leads()); };
  const NodeName newest = std::ranges::max(group, {}, rank);
  return stage.status(newest).leads() ? newest : NodeName();
}

// A leader that was cut off may step down at any moment, so the write follows the leadership.
void commit_within(Stage& stage, const Nodes& group, const Node& leader, int attempts) {
  *leader = leader_of(stage, group);
  if ((*leader).empty()) {
    const auto election = hold_election(stage, group);
    stage.then([=] { *leader = election->winner; });
  }
  stage.then([=, &stage] {
    stage.connect_only(group);
    stage.send_writes(*leader, 1, Request::Effort::until_ok);
  });
  const auto is_over = [=, &stage] { return stage.clients().is_done() || !stage.status(*leader).leads(); };
  stage.await(is_over, stage.patience(8), [=, &stage](bool is_in_time) {
    if (stage.clients().is_done())
      return stage.tell(fmt::format("{} go on alone: {} leads term {}, and commits a write.", listed(group), *leader,
                                    stage.term(*leader)));
    stage.clients().give_up();
    if (!is_in_time || attempts == 1) return stage.miss(listed(group) + " committed no write");
    commit_within(stage, group, leader, attempts - 1);
  });
}

constexpr const char* no_snapshot = "no snapshot was seen; add an action named snapshot, or `snapshot` to the status";

// The leader's state before the writes that are to end in a snapshot.
struct BeforeSnapshot {
  std::int64_t commit = 0;
  std::uint64_t files = 0;
};

// The status says it best. Otherwise the action's success is believed, or a new file.
bool has_dropped_entries(Stage& stage, const NodeName& leader, const BeforeSnapshot& before,
                         bool has_action_succeeded) {
  if (const auto dropped = stage.status(leader).snapshot) return *dropped > before.commit;
  return stage.setting().takes_snapshots_often || has_action_succeeded ||
         stage.disk(leader).value_or(DiskActivity()).new_files > before.files;
}

void write_for_snapshot(Stage& stage, const Nodes& nodes, const BeforeSnapshot& before, std::uint64_t written) {
  constexpr std::uint64_t most_writes = 500;
  constexpr Duration time_for_a_write = std::chrono::milliseconds(20);
  const Setting& setting = stage.setting();
  const NodeName& leader = nodes.front();
  const std::uint64_t writes = std::max(written, setting.episode.writes * (setting.takes_snapshots_often ? 2 : 1));
  for (std::uint64_t n = 0; n < writes; ++n)
    stage.clients().send({Request::Kind::put, setting.filler_keys[n % setting.filler_keys.size()], leader});
  stage.require([&stage] { return stage.clients().is_done(); },
                stage.patience(4) + time_for_a_write * static_cast<Duration::rep>(writes),
                leader + " did not commit the writes for a snapshot");
  const auto requests = std::make_shared<std::vector<Stage::Id>>();
  for (const NodeName& node : setting.episode.compaction.empty() ? Nodes() : nodes) {
    stage.then([=, &stage] {
      stage.await_fault(requests->emplace_back(stage.start_action(stage.setting().episode.compaction, node)));
    });
  }
  const auto is_taken = [=, &stage] {
    return has_dropped_entries(stage, leader, before,
                               !requests->empty() && stage.nemesis().has_succeeded(requests->front()));
  };
  stage.look(leader);
  stage.await(is_taken, stage.elections(0.5), [=, &stage, total = written + writes](bool has_dropped) {
    if (has_dropped) return stage.tell(fmt::format("{} commits {} writes, and takes a snapshot.", leader, total));
    const bool can_see_it = stage.status(leader).snapshot || stage.disk(leader);
    if (can_see_it && total < most_writes) return write_for_snapshot(stage, nodes, before, total);
    if (!requests->empty()) return stage.miss(leader + " dropped no entries for the action `snapshot`");
    stage.note_lack_of_snapshots();
    stage.rule_out(no_snapshot);
  });
}

}  // namespace

void Scenario::write(const Node& node, int count) {
  add([=](Stage& stage) {
    stage.send_writes(*node, count, Request::Effort::until_ok);
    stage.require([&stage] { return stage.clients().is_done(); }, stage.patience(8), *node + " committed no write");
    stage.then([=, &stage] { stage.tell(fmt::format("{} acknowledges {}.", *node, several(count, "write"))); });
  });
}

void Scenario::offer(const Node& leader, int count) {
  add([=](Stage& stage) { stage.look(*leader); });
  add([=](Stage& stage) {
    if (!stage.status(*leader).leads()) return stage.miss(*leader + " no longer led when it was to take a write");
    stage.state().commit_marks[*leader] = stage.commit(*leader);
    stage.tell(fmt::format("{} is sent {}.", *leader, several(count, "write")));
    send_unawaited(stage, *leader, count);
  });
}

void Scenario::try_write(const Node& node, int count) {
  add([=](Stage& stage) {
    stage.tell(fmt::format("{} is sent {}.", *node, several(count, "write")));
    send_unawaited(stage, *node, count);
  });
}

void Scenario::forward(const Node& follower) {
  add([](Stage& stage) {
    if (!stage.setting().do_followers_write) stage.rule_out("followers do not forward writes");
  });
  try_write(follower);
}

void Scenario::write_steadily(const Node& node, double elections) {
  constexpr int batches = 10;
  add([=](Stage& stage) {
    stage.tell(*node + " is sent a stream of writes.");
    for (int batch = 0; batch < batches; ++batch) {
      stage.then([=, &stage] { stage.send_writes(*node, 3, Request::Effort::if_free); });
      stage.sleep(stage.elections(elections / batches));
    }
  });
}

void Scenario::await_answers(const Node& node) {
  add([=](Stage& stage) {
    for (const Stage::Id change : stage.state().member_changes) stage.await_fault(change);
    stage.require([=, &stage] { return stage.clients().in_flight(*node, Request::Kind::append) == 0; },
                  stage.setting().recovery_limit, "clients still waited for " + *node + "; shorten their timeout");
  });
}

void Scenario::read(const Node& node) {
  add([=](Stage& stage) {
    stage.tell(*node + " is sent a read.");
    stage.clients().send({Request::Kind::read, stage.state().keys.back(), *node, Request::Effort::if_free});
    stage.let_react(*node);
  });
}

Node Scenario::carry_on(const Group& group) {
  Node leader;
  add([=](Stage& stage) { commit_within(stage, names_of(group), leader, 3); });
  return leader;
}

// A snapshot must also bring a deletion and a changed value.
void Scenario::outgrow(const Node& leader, const Group& followers) {
  needs_.snapshot = true;
  add([=](Stage& stage) { stage.look(*leader); });
  add([=](Stage& stage) {
    if (stage.lacks_snapshots()) return stage.rule_out(no_snapshot);
    Nodes nodes = names_of(followers);
    nodes.insert(nodes.begin(), *leader);
    stage.clients().send({Request::Kind::remove, stage.setting().deleted_key, *leader});
    stage.clients().send({Request::Kind::put, stage.setting().overwritten_key, *leader});
    write_for_snapshot(stage, nodes, {stage.commit(*leader), stage.disk(*leader).value_or(DiskActivity()).new_files},
                       0);
  });
}

// The run's ServiceWatch knows what is owed under a partition, and makes the finding.
void Scenario::require_progress_without(const Node& node) {
  add([=](Stage& stage) {
    stage.inject(
        {.kind = "partition", .nodes = {}, .grudge = isolate(stage.setting().nodes, {*node}), .parameters = {}});
  });
  add([](Stage& stage) {
    stage.filter().lose_waiting();
    stage.release_gate();
    stage.await_fault(stage.state().gate);
  });
  add([=](Stage& stage) {
    Nodes majority = stage.setting().nodes;
    std::erase(majority, *node);
    stage.tell(fmt::format("{} can talk freely, without {}.", listed(majority), *node));
    stage.state().partitioned = {*node};
    stage.clients().send({Request::Kind::put, stage.state().keys.emplace_back(stage.clients().fresh_key())});
    stage.require([&stage] { return stage.clients().is_done(); }, 2 * stage.setting().failover_limit,
                  listed(majority) + " committed no write; with fails-over-within that is a failure");
  });
}

}  // namespace faultline::suite
