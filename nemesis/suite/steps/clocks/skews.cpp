// The steps that skew the clocks of nodes.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "drawing/draw.hpp"
#include "history/base/long_durations.hpp"
#include "nemesis/suite/stage/stage.hpp"
#include "nemesis/suite/steps/scenario.hpp"

namespace faultline::suite {
namespace {

Fault wall_clock_step(const Nodes& nodes, Duration by) {
  const std::string amount = (by < Duration() ? "-" : "") + exact(std::chrono::abs(by));
  return composed::fault_on(nodes, "clock", {{"clock", "wall"}, {"change", "jump"}, {"by", amount}});
}

// Nothing waits for the fault here, so that several nodes can be skewed at the same moment.
void begin_skew(Stage& stage, const Fault& fault, const std::string& sentence) {
  const Stage::Id id = stage.state().faults.emplace_back(stage.nemesis().start(fault));
  stage.state().skews.emplace_back(id, fault.nodes);
  stage.tell(sentence, {Changed::clock_skewed, fault.nodes});
}

bool lists_node(const Value& list, const NodeName& node) {
  return list.is_list() && std::ranges::count(list.as_list(), Value(node)) > 0;
}

// Empty if all of its nodes run under the skew, as it was read back in their processes.
std::string why_not_skewed(const Stage& stage, Stage::Id skew, const Nodes& nodes) {
  if (!stage.nemesis().has_succeeded(skew)) {
    const std::string& refusal = stage.nemesis().refusal(skew);
    return "the clock could not be skewed: " + refusal.substr(0, refusal.find('\n'));
  }
  const Value report = stage.nemesis().report(skew);
  if (const Value& reason = report.get("unreached_because"); reason.is_string())
    return "the clock of a child process could not be skewed: " + std::string(reason.as_text());
  for (const NodeName& node : nodes) {
    if (report.get("skewed").get(node).is_null()) return "the clock of " + node + " could not be skewed";
  }
  return {};
}

// The skew then did less than a real one does, and a bug may have stayed hidden.
void doubt_incomplete_skew(Stage& stage, const Value& report) {
  if (const Value& reason = report.get("unadjusted_because"); reason.is_string())
    stage.doubt("the nodes' timed waits kept to the true clock: " + std::string(reason.as_text()));
  if (!report.get("started_unskewed").is_null()) stage.doubt("a node saw the true time while it started");
}

}  // namespace

void Scenario::prepare_clocks(const Group& group) {
  needs_.groups.insert("clock");
  add([=](Stage& stage) { stage.inject(wall_clock_step(names_of(group), Duration())); });
}

void Scenario::step_wall_clocks(const Group& group, Duration by) {
  needs_.groups.insert("clock");
  add([=](Stage& stage) {
    const Nodes nodes = names_of(group);
    begin_skew(stage, wall_clock_step(nodes, by),
               fmt::format("The wall clock of {} steps {} by {}.", listed(nodes), by < Duration() ? "back" : "ahead",
                           long_duration_text(std::chrono::abs(by))));
  });
}

void Scenario::slow_clock(const Node& node, bool freezes) {
  constexpr double slow_rate = 0.05;
  needs_.groups.insert("clock");
  add([=](Stage& stage) {
    const std::optional<double> drift = stage.setting().clock_promise.max_drift;
    if (freezes && drift) return stage.rule_out("a clock that stands still exceeds max-clock-drift");
    if (freezes) {
      return begin_skew(stage, composed::fault_on({*node}, "clock", {{"clock", "both"}, {"change", "freeze"}}),
                        fmt::format("The clock of {} stands still.", *node));
    }
    const double rate = drift ? 1 - *drift : slow_rate;
    begin_skew(stage, composed::fault_on({*node}, "clock", {{"clock", "both"}, {"change", "rate"}, {"rate", rate}}),
               fmt::format("The clock of {} runs at {:g} % of its speed{}.", *node, 100 * rate,
                           drift ? ", which max-clock-drift allows" : ""));
  });
}

void Scenario::confirm_skews() {
  add([](Stage& stage) {
    for (const auto& [skew, nodes] : stage.state().skews) {
      stage.await_fault(skew);
      stage.then([&stage, id = skew, skewed = nodes] {
        if (const std::string reason = why_not_skewed(stage, id, skewed); !reason.empty()) return stage.miss(reason);
        doubt_incomplete_skew(stage, stage.nemesis().report(id));
        stage.see(Fact::clock_skewed);
      });
    }
  });
}

// Only the end of a skew tells whether its nodes have looked at that clock, and how they were started.
void Scenario::correct_clocks() {
  add([](Stage& stage) {
    for (const auto& [skew, nodes] : std::exchange(stage.state().skews, {})) {
      stage.nemesis().stop(skew);
      stage.tell(fmt::format("The clock of {} is set right again.", listed(nodes)), {Changed::clock_right, nodes});
      stage.await_fault(skew);
      stage.then([&stage, id = skew, first = nodes.front()] {
        const Value report = stage.nemesis().report(id);
        doubt_incomplete_skew(stage, report);
        if (!lists_node(report.get("unread"), first)) return;
        // Its lease cannot depend on that clock, so it does not matter whether it still led when it was read.
        stage.tell(first + " has never looked at the skewed clock.");
        stage.see(Fact::read_at_deposed_leader);
      });
    }
  });
}

}  // namespace faultline::suite
