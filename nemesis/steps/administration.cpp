// The steps of an administrator: transfers of the leadership, and changes of the members.
#include <fmt/format.h>

#include <algorithm>

#include "nemesis/stage/stage.hpp"
#include "scenario.hpp"

namespace faultline::suite {
namespace {

// A tool may take long to start, so the first change of a test must show as an entry or in the status.
void await_first_change(Stage& stage, const NodeName& leader, Stage::Id request) {
  const auto has_sent_entry = std::make_shared<bool>();
  stage.filter().set_observer([=, &stage](const Message& message, Fate) {
    if (message.from == leader && stage.has_payload(message)) *has_sent_entry = true;
  });
  const auto is_answered = [=, &stage] { return stage.nemesis().is_settled(request); };
  const auto is_taken = [=, &stage, before = stage.status(leader).members, since = stage.now()] {
    const Value report = stage.nemesis().report(request);
    const bool is_confirmed =
        is_answered() && !report.get("requested").is_null() && report.get("unconfirmed").is_null();
    const bool is_pending = stage.setting().changes_members_directly && !is_answered() &&
                            stage.now() - since > stage.elections(0.25) && stage.status(leader).leads();
    return *has_sent_entry || is_confirmed || is_pending || stage.poll(leader).members != before;
  };
  stage.await([=] { return is_taken() || is_answered(); }, Duration::max(),
              [=, &stage, began = stage.now(), commit = stage.commit(leader)](bool) {
                stage.filter().set_observer({});
                // An idle leader writes nothing else, so there the failed write is the receipt.
                if (stage.state().has_failing_disk) return;
                if (!is_taken()) {
                  const Value answer = stage.nemesis().report(request).get("unconfirmed");
                  return stage.miss(fmt::format("{} did not take the change of members: {}", leader,
                                                answer.is_string() ? answer.as_text() : "it was not asked"));
                }
                if (stage.state().withholds_entries && stage.commit(leader) > commit)
                  return stage.miss("the change could not be told from a heartbeat, and was committed");
                stage.state().change_delay =
                    stage.setting().changes_members_directly ? stage.elections(0.05) : stage.now() - began;
                stage.see(Fact::change_arrived);
              });
}

// A later change may be put off without any sign. It has arrived once it has had more time than the first one took.
void await_later_change(Stage& stage, const NodeName& leader, Stage::Id request, Duration delay) {
  const auto has_shown = [=, &stage, before = stage.status(leader).members] {
    return stage.nemesis().is_settled(request) || stage.poll(leader).members != before;
  };
  stage.await(has_shown, delay * 3 / 2 + stage.elections(0.1));
  stage.look(leader);
  stage.then([=, &stage] {
    if (stage.status(leader).leads()) stage.see(Fact::change_arrived);
  });
}

void request_change(Stage& stage, const NodeName& leader, const Fault& change) {
  if (!stage.status(leader).leads()) return stage.miss(leader + " no longer led when it was to change the members");
  const Stage::Id request = stage.state().member_changes.emplace_back(stage.nemesis().start(change));
  if (const auto delay = stage.state().change_delay) return await_later_change(stage, leader, request, *delay);
  await_first_change(stage, leader, request);
}

Duration transfer_delay(Stage& stage) { return stage.calibration().transfer_delay.value_or(Duration()); }

void repeat_transfer(Stage& stage, const NodeName& heir, const NodeName& leader, const Nodes& group, int attempts) {
  stage.tell(leader + " is asked to hand its leadership over.");
  const Stage::Id request = stage.start_action("transfer", leader);
  if (stage.state().transfer == 0) stage.state().transfer = request;
  stage.await_fault(request);
  const auto has_moved = [=, &stage] { return !stage.leader_of(group).empty() && stage.leader_of(group) != leader; };
  stage.await(has_moved, stage.elections(2), [=, &stage](bool has_new_leader) {
    if (has_new_leader && stage.leader_of(group) != heir && attempts > 1)
      repeat_transfer(stage, heir, stage.leader_of(group), group, attempts - 1);
  });
}

// After a refusal nobody knows the members, so no further step is taken.
void change_spare(Stage& stage, const char* parameter, bool votes, const char* verb) {
  const NodeName& spare = stage.setting().spare;
  std::vector<Value::Entry> parameters{{"change", "grow"}};
  if (parameter != nullptr) parameters.emplace_back(parameter, true);
  const Stage::Id request = stage.state().member_changes.emplace_back(
      stage.nemesis().start(composed::fault_on({}, "membership", std::move(parameters))));
  stage.insist();
  stage.state().has_learner = false;
  stage.await_fault(request);
  stage.then([=, &stage] {
    if (!stage.nemesis().has_succeeded(request)) return stage.miss(spare + " could not join");
    stage.state().has_voter = votes;
    stage.state().has_learner = !votes;
    if (!votes) stage.state().learner = request;
    stage.tell(fmt::format("{} {}.", spare, verb));
    if (votes && !stage.setting().episode.test.empty()) stage.sleep(stage.setting().calm_before_change);
  });
}

}  // namespace

void Scenario::transfer(const Node& leader) {
  needs_.groups.insert("transfer");
  needs_.working_transfer = true;
  add([=](Stage& stage) {
    stage.tell(*leader + " is asked to hand its leadership over.");
    stage.state().transfer_term = stage.term(*leader);
    stage.state().transfer = stage.start_action("transfer", *leader);
  });
}

void Scenario::transfer_until(const Node& heir, const Node& leader, const Group& group, int attempts) {
  needs_.groups.insert("transfer");
  add([=](Stage& stage) { repeat_transfer(stage, *heir, *leader, names_of(group), attempts); });
}

// The action is known to work on a leader. Many answer only when the transfer has ended.
void Scenario::await_transfer(const Node& leader) {
  add([=](Stage& stage) {
    stage.await([&stage] { return stage.nemesis().is_settled(stage.state().transfer); }, transfer_delay(stage) * 3 / 2);
    stage.let_react(*leader);
    stage.then([=, &stage] {
      if (stage.leads_term(*leader, stage.state().transfer_term)) stage.see(Fact::transfer_arrived);
    });
  });
}

// Holding the heartbeats too would depose a slow leader, and that ends its transfer.
Node Scenario::keep_transfer_order(const Node& leader) {
  Node heir;
  const auto usual_sizes = std::make_shared<std::set<std::size_t>>();
  add([=](Stage& stage) {
    stage.filter().set_rule({[=](const Message& message) {
      if (message.from == *leader && !message.is_understood()) usual_sizes->insert(message.size);
      return Fate::pass;
    }});
    stage.sleep(stage.elections(0.7));
  });
  transfer(leader);
  add([=](Stage& stage) {
    stage.filter().set_rule({[=](const Message& message) {
      const bool is_unusual = !message.is_understood() && !usual_sizes->contains(message.size);
      return message.from == *leader && is_unusual ? Fate::keep : Fate::pass;
    }});
    const auto is_kept = [&stage] { return !stage.filter().kept().empty(); };
    const auto has_handed_over = [=, &stage] { return !stage.leads_term(*leader, stage.state().transfer_term); };
    stage.await([=] { return is_kept() || has_handed_over(); }, 2 * transfer_delay(stage) + stage.patience(1));
    stage.then([=, &stage] {
      if (has_handed_over()) return stage.rule_out("the order to take over cannot be told from a heartbeat");
      if (!is_kept()) return stage.miss(*leader + " sent no order to take over");
      stage.filter().set_rule({});
      *heir = stage.filter().kept().front().to;
      stage.tell(fmt::format("Its order to {} is held.", *heir));
    });
  });
  return heir;
}

void Scenario::outlast_transfer(const Node& leader, double elections) {
  wait(elections);
  add([=](Stage& stage) { stage.look(*leader); });
  add([=](Stage& stage) {
    if (stage.leads_term(*leader, stage.state().transfer_term)) return stage.see(Fact::transfer_failed);
    const bool has_absentee = stage.connected_to(*leader).size() < stage.setting().nodes.size();
    if (has_absentee) stage.rule_out("the leader hands over to the follower that it reaches");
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
