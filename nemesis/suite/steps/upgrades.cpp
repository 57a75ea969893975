// The steps in which nodes change their version.
#include <fmt/format.h>

#include "history/notes/stored_fields.hpp"
#include "nemesis/suite/stage/stage.hpp"
#include "scenario.hpp"

namespace faultline::suite {
namespace {

// The end of such a fault brings all nodes to its version, which would cure a mixed cluster before its audit.
void restart_as(Stage& stage, const NodeName& node, std::size_t version) {
  stage.tell(fmt::format("{} is {} to version {}.", node, version == 1 ? "rolled back" : "upgraded", version),
             {Changed::version, {node}, static_cast<std::int64_t>(version)});
  stage.calibration().was_upgraded = version > 1;
  const Stage::Id id =
      stage.inject(composed::fault_on({node}, "upgrade", {{"to", stored_fields::count_value(version)}}));
  std::erase(stage.state().faults, id);
  stage.state().upgrades.push_back(id);
  stage.await_start(node);
  stage.then([=, &stage] {
    if (stage.nemesis().report(id).get("upgraded").get(node).is_null()) return stage.miss(node + " kept its version");
    stage.see(Fact::upgraded);
  });
}

}  // namespace

void Scenario::require_first_version() {
  add([](Stage& stage) {
    if (stage.calibration().was_upgraded) stage.rule_out("this cluster has been upgraded already");
  });
}

void Scenario::change_version(const Node& node, std::size_t version) {
  needs_.stories = 4;
  needs_.basics.insert(Basic::restart);
  if (!decisive(Fact::upgraded)) return restart(node);
  needs_.groups.insert("upgrade");
  add([=](Stage& stage) { restart_as(stage, *node, version); });
}

void Scenario::upgrade(const Node& node) { change_version(node, 2); }

void Scenario::roll_back(const Node& node) {
  needs_.rollback = true;
  change_version(node, 1);
}

void Scenario::upgrade_to_last_version() {
  if (is_control_) return;
  add([](Stage& stage) {
    Scenario rest;
    for (std::size_t version = 3; version <= stage.setting().versions; ++version) {
      for (const Node& node : group_of(stage.setting().nodes)) {
        rest.settle();
        rest.change_version(node, version);
        rest.lead_and_read(node);
      }
    }
    rest.add_steps_to(stage);
  });
}

}  // namespace faultline::suite
