// The steps that strike a node at one of its file calls.
#include <fmt/format.h>

#include "drawing/draw.hpp"
#include "history/notes/stored_fields.hpp"
#include "nemesis/suite/stage/stage.hpp"
#include "requests.hpp"
#include "scenario.hpp"

namespace faultline::suite {
namespace {

Fault fault_at_call(const Stage& stage, const NodeName& node, CallFault fault, std::uint64_t nth,
                    bool is_from_snapshot) {
  std::vector<Value::Entry> parameters{{"nth", stored_fields::count_value(nth)}};
  if (fault == CallFault::hold) {
    parameters.emplace_back("latency", exact(rounded(stage.elections(12))));
    return composed::fault_on({node}, "slow_disk", std::move(parameters));
  }
  const Setting& setting = stage.setting();
  parameters.emplace_back("call", "any");
  if (!setting.files.empty()) parameters.emplace_back("file", Rng(setting.episode.seed).pick(setting.files));
  if (fault == CallFault::error) return composed::fault_on({node}, "io_error", std::move(parameters));
  parameters.emplace_back("disk", fault == CallFault::kill ? "keep" : "lose_unsynced");
  if (is_from_snapshot) parameters.emplace_back("from_snapshot", true);
  parameters.emplace_back("until_caught_up", true);  // so that a node which is down can take it
  // Meanwhile another thread may do what ought to wait for the call, such as dropping the log or sending a reply.
  parameters.emplace_back("hold", exact(rounded(stage.elections(0.1))));
  return composed::fault_on({node}, "crash_point", std::move(parameters));
}

void tell_of_strike(Stage& stage, const NodeName& node, const Value& report) {
  const std::string call = stored_fields::as_string(report.get("call"));
  const std::uint64_t calls = stored_fields::as_count(report.get("file_calls"));
  stage.note(composed::strike_note({"", calls, !call.empty()}));
  if (!call.empty())
    return stage.tell(fmt::format("That call of {} was “{}”. Its disk is left alone again.", node, call),
                      {Changed::struck, {node}});
  stage.tell(fmt::format("{} did not get to that call.", node));
  if (stage.state().swept_call == 1) return stage.miss(node + " was not seen to change a file");
  stage.see(Fact::each_call_struck);
}

void sweep_from(Stage& stage, std::uint64_t call, std::uint64_t last,
                const std::vector<std::function<void(Stage&)>>& round) {
  stage.state().swept_call = call;
  for (const auto& step : round) stage.then([step, &stage] { step(stage); });
  stage.then([=, &stage] {
    if (!stage.state().facts.at(Fact::each_call_struck) && call < last) sweep_from(stage, call + 1, last, round);
  });
}

// The batches are small, since a node that is down for long would need a snapshot afterwards, which is another story.
// Their writes are concurrent, so that the log has entries behind the snapshot.
void write_until_compaction(Stage& stage, const NodeName& node, const NodeName& leader,
                            std::optional<std::int64_t> earlier_mark, int written) {
  constexpr int batch = 6, most_writes = 500;
  if (stage.is_down(node) || snapshot_mark(stage, node) != earlier_mark) return;
  if (written >= most_writes) return stage.miss(node + " was not seen to take a snapshot");
  write_fillers(stage, leader, batch);
  stage.let_react(node);
  stage.then([=, &stage] { write_until_compaction(stage, node, leader, earlier_mark, written + batch); });
}

}  // namespace

void Scenario::strike_call(const Node& node, CallFault fault, int nth) {
  arm_strike(node, fault, nth, /*is_from_snapshot=*/false);
}

void Scenario::strike_compaction(const Node& node, const Node& leader, CallFault crash) {
  const auto by_action = [&] {
    strike_call(node, crash);
    provoke_snapshot(node, leader);
  };
  // Otherwise the sweep would spend its first calls on the appends before the snapshot.
  const auto by_writes = [&] {
    arm_strike(node, crash, 0, /*is_from_snapshot=*/true);
    add([=](Stage& stage) { write_until_compaction(stage, *node, *leader, snapshot_mark(stage, *node), 0); });
  };
  if_snapshot_action(by_action, by_writes);
  await_strike(node, leader);
}

void Scenario::arm_strike(const Node& node, CallFault fault, int nth, bool is_from_snapshot) {
  if (is_control_) return;
  const bool crashes = fault == CallFault::kill || fault == CallFault::power_loss;
  needs_.groups.insert(crashes ? "crash" : "disk");
  if (crashes) needs_.groups.insert(fault == CallFault::kill ? "kill" : "power");
  if (fault != CallFault::hold) needs_.basics.insert(Basic::restart);
  if (fault == CallFault::power_loss) needs_.basics.insert(Basic::power_loss);
  end_strike(node);
  add([=](Stage& stage) {
    constexpr std::array by_fault{"be held", "be killed", "lose power", "get an I/O error"};
    const std::uint64_t call = nth > 0 ? static_cast<std::uint64_t>(nth) : stage.state().swept_call;
    const bool awaits_snapshot = is_from_snapshot && stage.disk(*node).value_or(DiskActivity()).snapshot_files > 0;
    stage.tell(fmt::format("{} will {} at its file call {} from {}.", *node,
                           by_fault.at(static_cast<std::size_t>(fault)), call,
                           awaits_snapshot ? "its next snapshot on" : "now"));
    stage.state().strikes[*node] = stage.inject(fault_at_call(stage, *node, fault, call, awaits_snapshot));
  });
}

void Scenario::await_strike(const Node& node, const Node& leader) {
  add([=](Stage& stage) {
    const auto has_crashed = [=, &stage] { return stage.is_down(*node); };
    const auto is_level = [=, &stage, goal = stage.status(*leader)] {
      return stage.sees_positions() && stage.poll(*node).applied >= goal.applied &&
             stage.status(*node).commit >= goal.commit;
    };
    stage.await([=] { return has_crashed() || is_level(); }, stage.patience(stage.sees_positions() ? 12 : 2),
                [=, &stage](bool is_over) {
                  if (!is_over && stage.sees_positions()) stage.doubt(*node + " neither crashed nor caught up");
                });
    // The last calls of a transition may come after it has shown its result.
    stage.await(has_crashed, stage.elections(0.5));
  });
}

void Scenario::end_strike(const Node& node) {
  add([=](Stage& stage) {
    if (!stage.state().strikes.contains(*node)) return;
    const Stage::Id strike = stage.state().strikes.extract(*node).mapped();
    stage.nemesis().stop(strike);
    stage.await_fault(strike);
    stage.then([=, &stage] { tell_of_strike(stage, *node, stage.nemesis().report(strike)); });
    if (!stage.state().absences.contains(*node) && !stage.state().doubtful.contains(*node)) stage.await_start(*node);
  });
}

void Scenario::sweep_calls(const std::function<void()>& steps) {
  constexpr std::uint64_t most_calls = 60, rounds_of_control = 3;
  needs_.stories = 6;
  const std::uint64_t last = decisive(Fact::each_call_struck) ? most_calls : rounds_of_control;
  add([last, round = take_steps_of(steps)](Stage& stage) { sweep_from(stage, 1, last, round); });
}

}  // namespace faultline::suite
