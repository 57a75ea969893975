// The steps that transfer the leadership.
#include <fmt/format.h>

#include <algorithm>

#include "nemesis/suite/stage/stage.hpp"
#include "scenario.hpp"

namespace faultline::suite {
namespace {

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

}  // namespace faultline::suite
