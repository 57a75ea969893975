// The steps that change the members.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "change_requests.hpp"
#include "nemesis/suite/stage/stage.hpp"
#include "scenario.hpp"

namespace faultline::suite {
namespace {

// After a refusal nobody knows the members, so no further step is taken.
void await_spare(Stage& stage, Stage::Id request, bool votes, const char* verb) {
  const NodeName& spare = stage.setting().spare;
  stage.insist();
  stage.await_fault(request);
  stage.then([=, &stage] {
    if (!stage.nemesis().has_succeeded(request))
      return stage.miss(spare + " could not join: " + stage.nemesis().refusal(request),
                        stage.nemesis().is_refused_by_system(request));
    stage.state().has_voter = votes;
    stage.state().has_learner = !votes;
    if (!votes) stage.state().learner = request;
    stage.tell(fmt::format("{} {}.", spare, verb));
    if (votes && !stage.setting().episode.test.empty()) stage.sleep(stage.setting().calm_before_change);
  });
}

Stage::Id request_spare(Stage& stage, const char* parameter) {
  std::vector<Value::Entry> parameters{{"change", "grow"}};
  if (parameter != nullptr) parameters.emplace_back(parameter, true);
  stage.state().has_learner = false;
  return stage.state().member_changes.emplace_back(
      stage.nemesis().start(composed::fault_on({}, "membership", std::move(parameters))));
}

void change_spare(Stage& stage, const char* parameter, bool votes, const char* verb) {
  await_spare(stage, request_spare(stage, parameter), votes, verb);
}

}  // namespace

void Scenario::withhold_entries(const Node& leader) {
  add([=](Stage& stage) {
    hold_entries_of(stage, *leader);
    stage.tell(fmt::format("No new entry of {} reaches another node.", *leader));
  });
}

void Scenario::request_removal(const Node& node, const Node& leader) { request_removals({node}, leader); }

void Scenario::request_removals(const Group& nodes, const Node& leader) {
  needs_.groups.insert("membership");
  add([=](Stage& stage) {
    std::vector<Fault> changes;
    for (const Node& node : nodes) {
      stage.tell(fmt::format("{} is asked to remove {}.", *leader, *node == *leader ? "itself" : *node));
      stage.state().doubtful.insert(*node);
      changes.push_back(
          composed::fault_on({*node}, "membership", {{"change", "shrink"}, {"once", true}, {"contact", *leader}}));
    }
    request_changes(stage, *leader, changes);
  });
}

// The new member is never started, so it must not get a vote.
void Scenario::request_addition(const Node& leader) {
  needs_.groups.insert("membership");
  needs_.spare = needs_.learner = true;
  add([=](Stage& stage) {
    if (!stage.setting().is_spare_free) return stage.miss("no spare node is left");
    stage.tell(fmt::format("{} is asked to add {}.", *leader, stage.setting().spare));
    request_changes(stage, *leader,
                    {composed::fault_on({*leader}, "membership", {{"change", "grow"}, {"once", true}})});
  });
}

void Scenario::compare_members() {
  add([](Stage& stage) {
    if (!stage.setting().sees_members)
      stage.doubt("the nodes' members cannot be compared; add `members` to the status");
  });
}

Node Scenario::add_member(bool votes) {
  needs_.groups.insert("membership");
  needs_.spare = true;
  Node member;
  add([=](Stage& stage) {
    *member = stage.setting().spare;
    // A learner stays for the rest of the run.
    if (!votes && stage.state().has_learner) return;
    if (!stage.setting().is_spare_free) return stage.miss("no spare node is left");
    if (votes) return change_spare(stage, nullptr, true, "joins with a vote");
    change_spare(stage, "non_voter", false, "joins without a vote");
  });
  return member;
}

Node Scenario::add_voter() { return add_member(true); }

Node Scenario::add_learner() {
  needs_.learner = true;
  return add_member(false);
}

Node Scenario::begin_join(const Node& leader, std::optional<int> messages) {
  needs_.groups.insert("membership");
  needs_.spare = true;
  Node member;
  add([=](Stage& stage) {
    *member = stage.setting().spare;
    if (!stage.setting().is_spare_free || stage.state().has_learner) stage.miss("no spare node is left");
  });
  const auto request = [&] {
    add([=](Stage& stage) {
      const Stage::Id joining = stage.state().joining = request_spare(stage, nullptr);
      stage.tell(*member + " begins to join.");
      const auto is_over = [=, &stage] { return stage.nemesis().is_settled(joining); };
      stage.await([=, &stage] { return !stage.is_down(*member) || is_over(); }, Duration::max());
      stage.then([=, &stage] {
        if (!is_over() || stage.nemesis().has_succeeded(joining)) return stage.await_start(*member);
        await_spare(stage, std::exchange(stage.state().joining, 0), true, "");
      });
    });
  };
  const auto by_count = [&] { hold_after(messages.value_or(2), {leader, member, request}); };
  if (messages) by_count();
  if (!messages) if_readable([&] { hold_first_acknowledgement({leader, member, request}); }, by_count);
  return member;
}

bool Scenario::disturb_join(const Node& leader) {
  if (!decisive(Fact::join_disturbed)) return false;
  // Its exit counts only once it has been seen ready. Many systems are not ready before they have joined.
  constexpr Duration time_to_see_readiness = std::chrono::milliseconds(500);
  add([=](Stage& stage) {
    stage.await([&stage] { return !stage.is_joining(stage.setting().spare); }, time_to_see_readiness);
  });
  add([=](Stage& stage) {
    const bool is_behind = stage.sees_positions() && stage.commit(stage.setting().spare) < stage.commit(*leader);
    if (is_behind || !stage.nemesis().is_settled(stage.state().joining)) stage.see(Fact::join_disturbed);
  });
  return true;
}

void Scenario::end_join() {
  add([](Stage& stage) {
    if (stage.state().joining == 0) return;
    Scenario steps;
    Nodes nodes = stage.setting().nodes;
    nodes.push_back(stage.setting().spare);
    for (const Node& node : group_of(nodes)) {
      steps.end_strike(node);
      steps.start(node);
    }
    steps.talk_all();
    steps.add_steps_to(stage);
    stage.then(
        [&stage] { await_spare(stage, std::exchange(stage.state().joining, 0), true, "has joined with a vote"); });
  });
}

void Scenario::promote(const Node& leader) {
  needs_.groups.insert("membership");
  needs_.spare = needs_.learner = true;
  add([=](Stage& stage) {
    if (!stage.state().has_learner) return stage.miss("there is no member without a vote");
    const bool reaches_learner = stage.filter().fate_of({*leader, stage.setting().spare}) == Fate::pass;
    if (2 * (stage.connected_to(*leader).size() + (reaches_learner ? 1 : 0)) <= stage.voters().size() + 1)
      return stage.miss(*leader + " would reach no majority after a promotion");
    // The end of that change leaves a learner as it is, but would remove a voter.
    stage.nemesis().stop(stage.state().learner);
    stage.await_fault(stage.state().learner);
    stage.then([&stage] { change_spare(stage, "promote", true, "is promoted to a voter"); });
  });
}

}  // namespace faultline::suite
