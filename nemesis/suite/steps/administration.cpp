// The steps of an administrator: transfers of the leadership, and changes of the members.
#include <fmt/format.h>

#include <algorithm>

#include "nemesis/episodes/episode_faults.hpp"
#include "nemesis/suite/scenario.hpp"
#include "nemesis/suite/stage.hpp"

namespace faultline::suite {
namespace {

// The request has been taken once it is answered or shows in the status. Otherwise the node must still lead when the
// request can have arrived, and gets a part of an election for it.
void request_change(Stage& stage, const NodeName& leader, const Fault& change) {
  if (!stage.status(leader).leads()) return stage.miss(leader + " no longer led when it was to change the members");
  const Stage::Id request = stage.state().member_changes.emplace_back(stage.nemesis().start(change));
  const auto is_taken = [=, &stage, before = stage.status(leader).members] {
    return stage.nemesis().is_settled(request) || stage.poll(leader).members != before;
  };
  constexpr Duration time_to_start_a_command = std::chrono::milliseconds(100);
  stage.await(is_taken, time_to_start_a_command);
  stage.require([=, &stage] { return is_taken() || stage.status(leader).leads(); }, {},
                leader + " stepped down before it had taken the change of members");
  stage.await(is_taken, stage.elections(0.3));
}

}  // namespace

void Scenario::transfer(const Node& leader) {
  needs_.groups.insert("transfer");
  add([=](Stage& stage) {
    stage.tell(*leader + " is asked to hand its leadership over.");
    stage.start_action("transfer", *leader);
  });
}

void Scenario::request_removal(const Node& node, const Node& leader) {
  needs_.groups.insert("membership");
  add([=](Stage& stage) {
    stage.tell(fmt::format("{} is asked to remove {}.", *leader, *node == *leader ? "itself" : *node));
    stage.state().doubtful.insert(*node);
    request_change(
        stage, *leader,
        composed::fault_on({*node}, "membership", {{"change", "shrink"}, {"once", true}, {"contact", *leader}}));
  });
}

// The new member is never started, so it must not get a vote.
void Scenario::request_addition(const Node& leader) {
  needs_.groups.insert("membership");
  needs_.spare = needs_.learner = true;
  add([=](Stage& stage) {
    if (!stage.setting().is_spare_free) return stage.miss("no spare node is left");
    stage.tell(fmt::format("{} is asked to add {}.", *leader, stage.setting().spare));
    request_change(stage, *leader, composed::fault_on({*leader}, "membership", {{"change", "grow"}, {"once", true}}));
  });
}

Node Scenario::add_member(bool votes) {
  needs_.groups.insert("membership");
  needs_.spare = true;
  Node member;
  add([=](Stage& stage) {
    *member = stage.setting().spare;
    // A learner stays for the rest of the run.
    if (!votes && !stage.setting().is_spare_free && !(*member).empty()) return;
    if (!stage.setting().is_spare_free) return stage.miss("no spare node is left");
    const Fault change = composed::fault_on({}, "membership", {{"change", "grow"}, {"non_voter", !votes}});
    const Stage::Id request = stage.state().member_changes.emplace_back(stage.nemesis().start(change));
    stage.await_fault(request);
    stage.then([=, &stage] {
      if (!stage.nemesis().has_succeeded(request)) return stage.miss(*member + " could not join");
      stage.state().has_voter = votes;
      stage.state().has_learner = !votes;
      stage.tell(fmt::format("{} joins {} a vote.", *member, votes ? "with" : "without"));
    });
  });
  return member;
}

Node Scenario::add_voter() { return add_member(true); }

Node Scenario::add_learner() {
  needs_.learner = true;
  return add_member(false);
}

}  // namespace faultline::suite
