// The steps that act on processes and disks.
#include <fmt/format.h>

#include <algorithm>

#include "drawing/draw.hpp"
#include "nemesis/suite/stage/stage.hpp"
#include "scenario.hpp"

namespace faultline::suite {
namespace {

bool has_counted(const Value& report, const char* counter) {
  const Value count = report.get(counter);
  return count.is_integer() && count.as_integer() > 0;
}

// A node that keeps a write in its own memory leaves no trace on the disk, so an acknowledgement counts too.
void note_loss_during_writes(Stage& stage, const NodeName& node, const composed::Receipt& writes) {
  const Value report = stage.nemesis().report(stage.state().absences.at(node));
  const bool was_storing = has_counted(report, "held_syncs") || has_counted(report, "rolled_back_pages");
  // A node also stores other things, such as its commit index.
  if ((was_storing && writes.taken() > 0) || writes.acknowledged > 0) stage.see(Fact::power_lost_during_write);
  if (const Value& torn = report.get("torn"); torn.is_string())
    stage.tell(fmt::format("That tears {} of {}.", torn.as_text(), node));
}

}  // namespace

void Scenario::stop_node(const Node& node, Changed change, const char* verb, const Value& parameters) {
  const char* const kind = change == Changed::paused ? "pause" : "kill";
  add([=](Stage& stage) {
    if (stage.state().absences.contains(*node)) return stage.miss(*node + " was not running");
    stage.state().absences[*node] =
        stage.inject({.kind = kind, .nodes = {*node}, .grudge = {}, .parameters = parameters});
    stage.then([=, &stage] { stage.tell(fmt::format("{} {}.", *node, verb), {change, {*node}}); });
  });
  if (change != Changed::paused) end_strike(node);
}

void Scenario::kill(const Node& node) {
  needs_.groups.insert("kill");
  needs_.basics.insert(Basic::restart);
  stop_node(node, Changed::killed, "is killed");
}

void Scenario::pause(const Node& node) {
  needs_.groups.insert("pause");
  stop_node(node, Changed::paused, "is paused");
}

void Scenario::cut_power(const Node& node) {
  needs_.groups.insert("power");
  needs_.basics.insert({Basic::restart, Basic::power_loss});
  stop_node(node, Changed::power_loss, "loses power", Value::map({{"disk", "lose_unsynced"}}));
}

void Scenario::cut_power_after_write(const Node& node) {
  cut_power(node);
  add([=](Stage& stage) {
    if (!stage.state().absences.contains(*node)) return;
    const Value report = stage.nemesis().report(stage.state().absences.at(*node));
    if (!report.get("killed").get(*node).is_null()) stage.see(Fact::power_lost_after_write);
  });
}

void Scenario::cut_power_during_writes(const Node& node, const Node& leader, const std::string& disk) {
  const bool tears = disk != "lose_unsynced";
  const int count = tears ? 3 : 2;
  need_clients(leader, count);
  needs_.groups.insert("slow-sync");
  needs_.basics.insert({Basic::restart, Basic::power_loss});
  add([=](Stage& stage) {
    if (stage.state().absences.contains(*node)) return stage.miss(*node + " was not running");
    const Fault loss =
        composed::fault_on({*node}, "kill", {{"disk", disk}, {"hold", exact(rounded(stage.elections(0.5)))}});
    // The fault starts at once, and is awaited after the writes.
    stage.sleep(stage.elections(0.08));
    const auto writes = std::make_shared<std::shared_ptr<composed::Receipt>>();
    stage.then([=, &stage] { *writes = stage.send_writes(*leader, count, composed::ClientRequest::Effort::if_free); });
    stage.sleep(stage.elections(0.02));  // They count only once they are sent.
    stage.state().absences[*node] = stage.inject(loss);
    stage.then([=, &stage] {
      stage.tell(
          fmt::format("{0} is sent writes while no sync of {1} completes. Then {1} loses power.", *leader, *node),
          {Changed::power_loss, {*node}});
      note_loss_during_writes(stage, *node, **writes);
    });
  });
  end_strike(node);
}

void Scenario::start(const Node& node) {
  add([=](Stage& stage) {
    if (!stage.state().absences.contains(*node)) return;
    const Stage::Id absence = stage.state().absences.extract(*node).mapped();
    stage.nemesis().stop(absence);
    stage.await_fault(absence);
    // It may crash during its start.
    if (stage.state().strikes.contains(*node)) {
      stage.tell(*node + " is started.", {Changed::started, {*node}});
      return stage.await([=, &stage] { return !stage.poll(*node).role.empty(); }, stage.elections(1));
    }
    stage.await_start(*node);
    stage.then([=, &stage] {
      stage.see(Fact::restarted);
      stage.tell(*node + " runs again.", {Changed::runs_again, {*node}});
    });
  });
}

void Scenario::start_after_tear(const Node& node) {
  add([=, starting = take_steps_of([&] { start(node); })](Stage& stage) {
    const auto torn_files_read = [=, &stage] { return stage.disk(*node).value_or(DiskActivity()).torn_files_read; };
    const auto absence = stage.state().absences.find(*node);
    const bool is_torn =
        absence != stage.state().absences.end() && has_counted(stage.nemesis().report(absence->second), "torn_files");
    const std::uint64_t before = torn_files_read();
    // What a loss does without tearing a file is a matter of syncs, and says nothing about recovery.
    stage.note(composed::test_phase_note(is_torn ? composed::TestPhase::decisive : composed::TestPhase::preparation));
    take(starting, stage);
    if (!is_torn) return;
    stage.await([=] { return torn_files_read() > before; }, stage.elections(0.1),
                [=, &stage](bool was_read) {
                  if (was_read) return stage.see(Fact::write_torn);
                  stage.state().obstacles[Fact::write_torn] =
                      "the power losses tore only files that " + *node + " did not read when it started";
                });
  });
}

void Scenario::restart(const Node& node) {
  kill(node);
  start(node);
}

void Scenario::restart_all(bool cuts_power) {
  needs_.groups.insert(cuts_power ? "power" : "kill");
  needs_.basics.insert(Basic::restart);
  add([=](Stage& stage) {
    Nodes nodes = stage.voters();
    // A node that may have been removed would not be started again.
    std::erase_if(nodes, [&](const NodeName& node) { return stage.state().doubtful.contains(node); });
    Fault fault = composed::fault_on(nodes, "kill");
    if (cuts_power) fault.parameters = Value::map({{"disk", "lose_unsynced"}});
    stage.tell(cuts_power ? "All nodes lose power, and start again." : "All nodes are killed, and start again.",
               {cuts_power ? Changed::power_loss : Changed::restart, nodes});
    const Stage::Id absence = stage.inject(fault);
    stage.then([=, &stage] { stage.nemesis().stop(absence); });
    stage.await_fault(absence);
    for (const NodeName& node : nodes) stage.await_start(node);
    stage.then([&stage] { stage.see(Fact::restarted); });
  });
}

void Scenario::age(const Node& node, const std::optional<Node>& leader) {
  if (has("compact") && leader) compact_or_write(node, *leader);
  if (has("compact") && !leader) compact(node);
  if (has("restart")) restart(node);
  if (has("power")) {
    cut_power(node);
    start(node);
  }
}

void Scenario::fail_disk(const Node& node, const std::function<void()>& steps, bool fails_all_files) {
  if (!decisive(Fact::disk_failed)) return steps();
  needs_.groups.insert("disk");
  needs_.basics.insert(Basic::restart);  // A node may exit at the error.
  const auto failure = std::make_shared<Stage::Id>();
  add([=](Stage& stage) {
    const Setting& setting = stage.setting();
    std::vector<Value::Entry> parameters{{"call", "write"}};
    stage.state().has_failing_disk = true;
    if (!setting.files.empty() && !fails_all_files)
      parameters.emplace_back("file", Rng(setting.episode.seed).pick(setting.files));
    *failure = stage.inject(composed::fault_on({*node}, "io_error", std::move(parameters)));
    stage.then([=, &stage] {
      stage.tell(fmt::format("The disk of {} refuses writes.", *node), {Changed::disk_fails, {*node}});
    });
  });
  steps();
  add([=](Stage& stage) {
    stage.nemesis().stop(*failure);
    stage.await_fault(*failure);
    stage.then([=, &stage] {
      const Value errors = stage.nemesis().report(*failure).get("io_errors");
      if (errors.is_null() || errors == Value(0)) return stage.miss(*node + " wrote nothing while its disk failed");
      stage.see(Fact::disk_failed);
      stage.tell(fmt::format("The disk of {} works again.", *node), {Changed::disk_works, {*node}});
    });
    // A node that may have been removed is not started again.
    if (!stage.state().doubtful.contains(*node)) stage.await_start(*node);
  });
}

void Scenario::slow_disks(const Group& group, double elections) {
  needs_.groups.insert("disk");
  add([=](Stage& stage) {
    const Duration latency = rounded(stage.elections(elections));
    stage.tell(fmt::format("Each file call of {} takes {}.", listed(names_of(group)), to_text(latency)),
               {Changed::slow_disk, names_of(group)});
    stage.inject(composed::fault_on(names_of(group), "slow_disk", {{"latency", exact(latency)}}));
  });
}

}  // namespace faultline::suite
