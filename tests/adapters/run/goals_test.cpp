// Each fault group and each kind of operation is broken in turn, and none of them may leave a plain pass.
//
// The tests walk the product's own tables, so a new group, kind or workload fails until it has a row here. The checker
// is taken to have no complaint, which is the case in which only the evidence stands between a run and a tick.
#include <gtest/gtest.h>

#include <faultline/formats.hpp>
#include <faultline/nemesis.hpp>

#include <algorithm>
#include <map>
#include <set>

#include "adapters/run/record/evidence.hpp"
#include "history/base/phrases.hpp"
#include "reports/outcome.hpp"
#include "tests/support/stored_verdict.hpp"

namespace faultline::runner {
namespace {

using namespace std::chrono_literals;

// The counter with which a cluster reports that a fault of this kind took effect.
const std::map<std::string, std::string>& counter_by_kind() {
  static const std::map<std::string, std::string> rows{{"partition", "dropped_packets"},
                                                       {"kill", "killed"},
                                                       {"restart", "restarted"},
                                                       {"upgrade", "upgraded"},
                                                       {"pause", "paused"},
                                                       {"membership", "removed"},
                                                       {"clog", "held_packets"},
                                                       {"swizzle_clog", "held_packets"},
                                                       {"packet", "delayed_packets"},
                                                       {"crash_point", "crashed"},
                                                       {"clock", "clock_reads"},
                                                       {"io_error", "io_errors"},
                                                       {"fsync_error", "failed_syncs"},
                                                       {"enospc", "refused_writes"},
                                                       {"slow_disk", "slowed_calls"},
                                                       {"bit_flip", "flipped_bits"},
                                                       {"truncate", "truncated_bytes"},
                                                       {"wipe", "wiped"},
                                                       {"pressure", "slowed_events"},
                                                       {"action", "performed"},
                                                       {"load", "throttled"},
                                                       {"gate", "gated_messages"}};
  return rows;
}

// A group that works beside the broken one, so that the run as a whole does have faults with an effect.
const std::map<std::string, std::string>& companion_by_group() {
  static const std::map<std::string, std::string> rows{{"partition", "pause"},
                                                       {"kill", "power"},
                                                       {"rolling", "kill"},
                                                       {"upgrade", "rolling"},
                                                       {"pause", "kill"},
                                                       {"membership", "wipe"},
                                                       {"directed", "kill"},
                                                       {"clog", "packet"},
                                                       {"packet", "clog"},
                                                       {"frames", "clog"},
                                                       {"power", "kill"},
                                                       {"crash", "power"},
                                                       {"clock", "pause"},
                                                       {"disk", "crash"},
                                                       {"wipe", "membership"},
                                                       {"pressure", "pause"},
                                                       {"plays", "kill"},
                                                       {"slow-sync", "power"},
                                                       {"compact", "defragment"},
                                                       {"defragment", "compact"},
                                                       {"transfer", "actions"},
                                                       {"actions", "transfer"},
                                                       {"learner", "force-new-cluster"},
                                                       {"force-new-cluster", "learner"},
                                                       {"load", "kill"},
                                                       {"corruption", "kill"}};
  return rows;
}

// The operations of each workload that its headline does not name.
const std::map<std::string, std::set<std::string>>& unnamed_operations_by_workload() {
  static const std::map<std::string, std::set<std::string>> rows{
      {"register", {}},    {"cas-register", {}},
      {"kv-append", {}},   {"set", {}},
      {"queue", {}},       {"lock", {}},
      {"fenced-lock", {}}, {"lease", {}},
      {"append", {}},      {"wr", {}},
      {"long-fork", {}},   {"write-skew", {}},
      {"bank", {}},        {"mvcc", {"grant", "revoke", "compact", "defragment", "begin"}},
      {"log", {}}};
  return rows;
}

enum class Mechanism : std::uint8_t { works, fails, does_nothing };

struct BreakablePort final : FaultPort {
  [[nodiscard]] std::vector<NodeName> nodes() const override { return {"n1", "n2", "n3"}; }
  std::vector<NodeName> primaries() override { return {"n1"}; }
  [[nodiscard]] Result<void> supports(const Fault& /*fault*/) const override { return {}; }
  Result<Value> apply(const Fault& /*fault*/) override {
    if (mechanism == Mechanism::fails) return Error::environment("the mechanism is broken");
    return Value::map({});
  }
  Result<Value> heal(const Fault& fault) override {
    return Value::map({{counter_by_kind().at(fault.kind), mechanism == Mechanism::works ? 1 : 0}});
  }
  Result<Value> heal_all() override { return Value::map({}); }

  Mechanism mechanism = Mechanism::works;
};

class RecordedRun {
 public:
  explicit RecordedRun(std::vector<std::string> groups, const std::string& workload = "register") {
    config.system.row = &row_;
    config.workload = find_workload(workload).value();
    config.faults.packages = std::move(groups);
    config.faults.required = RequiredFaults::groups;
  }

  void inject(const Fault& fault, Mechanism mechanism, Duration takes = 1ms, std::int64_t decision = 0) {
    port_.mechanism = mechanism;
    for (const std::string step : {"start-", "stop-"}) {
      Event asked{.process = nemesis_process, .f = step + fault.kind, .value = to_value(fault)};
      if (decision > 0) asked = asked.with("decision", decision);
      append(asked);
      now_ += std::exchange(takes, 1ms);
      append(nemesis_.perform(asked, port_));
    }
  }

  void inject(const std::string& group, Mechanism mechanism, int times) {
    for (int i = 0; i < times; ++i) inject(sample(group), mechanism);
  }

  Fault sample(const std::string& group) {
    return find_package(group).value()->draw({.versions = 2, .actions = {{"promote", "any"}}}, rng_);
  }

  void operate(const std::string& f, bool succeeds, int times) {
    for (int i = 0; i < times; ++i) {
      append({.process = 0, .f = f});
      const Event answer{.type = EventType::ok, .process = 0, .f = f};
      if (succeeds) {
        append(answer);
      } else if (f == "watch") {
        append({.type = EventType::ok, .process = 0, .f = f, .value = Value::map({{"closed", "unimplemented"}})});
      } else {
        append(Event{.type = EventType::fail, .process = 0, .f = f}.with("error", "unimplemented"));
      }
    }
    if (succeeds && f == "watch") watch_events_ += static_cast<std::uint64_t>(times);
  }

  ReportInput conclude() {
    Verdict verdict;
    verdict.kind = VerdictKind::valid;
    verdict.model = config.workload.model;
    verdict.by_key = {{.kind = VerdictKind::valid}};
    if (config.workload.objects == Objects::revisions) {
      verdict.mvcc.emplace();
      verdict.counters = {{"watch events", watch_events_}};
    }
    ReportInput input{.history = &history_, .verdict = std::move(verdict)};
    input.run = RunInfo{.nemesis = config.faults.packages};
    add_fault_evidence(config, input);
    add_operation_evidence(config, input);
    return input;
  }

  RunConfig config;

 private:
  void append(Event event) {
    event.time = now_ += 1ms;
    ASSERT_TRUE(history_.append(std::move(event)).ok());
  }

  static inline const live::TargetRow row_{};
  History history_;
  BreakablePort port_;
  NemesisProcess nemesis_{Rng(1)};
  Rng rng_{2};
  Instant now_{};
  std::uint64_t watch_events_ = 0;
};

void expect_plain_pass(const ReportInput& input) {
  const std::string terminal = render_terminal(input, {});
  EXPECT_EQ(exit_code(input), 0) << terminal;
  EXPECT_EQ(terminal.find("not tested"), std::string::npos) << terminal;
  EXPECT_EQ(render_annotations(input), "");
}

// Every format has to name it, with the reason.
void expect_gap(const ReportInput& input, int code, const std::string& name, const std::string& reason) {
  EXPECT_EQ(exit_code(input), code) << render_terminal(input, {});
  EXPECT_EQ(headline(input).starts_with("✓"), code == 0);
  for (const std::string& text : {render_terminal(input, {}), render_markdown(input), render_junit(input),
                                  render_html(input), render_annotations(input)})
    EXPECT_NE(text.find(reason), std::string::npos) << text.substr(0, 1000);
  const std::vector<TestGoal> goals = read_goals(render_verdict_json(input));
  const auto goal = std::ranges::find(goals, name, &TestGoal::name);
  ASSERT_NE(goal, goals.end());
  EXPECT_NE(goal->reason.find(reason), std::string::npos);
}

RecordedRun run_with(const std::string& group, Mechanism mechanism, int times) {
  const std::string& companion = companion_by_group().at(group);
  RecordedRun run({group, companion});
  run.inject(companion, Mechanism::works, 3);
  run.inject(group, mechanism, times);
  run.operate("read", true, 200);
  return run;
}

TEST(Goals, EveryFaultGroupKindAndWorkloadHasARow) {
  for (const Kind& kind : kinds()) EXPECT_TRUE(counter_by_kind().contains(std::string(kind.name))) << kind.name;
  for (const Package& group : packages())
    EXPECT_TRUE(companion_by_group().contains(std::string(group.name))) << group.name;
  for (const WorkloadInfo& workload : workloads())
    EXPECT_TRUE(unnamed_operations_by_workload().contains(std::string(workload.name))) << workload.name;
}

TEST(Goals, AFaultGroupThatNeverWorksLeavesNoPlainPass) {
  for (const Package& package : packages()) {
    const std::string group(package.name);
    SCOPED_TRACE(group);
    expect_plain_pass(run_with(group, Mechanism::works, 3).conclude());
    expect_gap(run_with(group, Mechanism::fails, 1).conclude(), 2, group, "the mechanism is broken");
    expect_gap(run_with(group, Mechanism::does_nothing, 3).conclude(), 2, group, "it had no effect");
    RecordedRun unnamed = run_with(group, Mechanism::fails, 3);
    unnamed.config.faults.required = RequiredFaults::none;
    expect_gap(unnamed.conclude(), 0, group, "the mechanism is broken");
  }
}

TEST(Goals, AShortRunNamesWhatItMissedAndPassesOnlyIfItInjectedEachGroup) {
  for (const Package& package : packages()) {
    const std::string group(package.name);
    SCOPED_TRACE(group);
    expect_gap(run_with(group, Mechanism::works, 0).conclude(), 2, group, "the run ended first");
    expect_gap(run_with(group, Mechanism::does_nothing, 1).conclude(), 0, group, "it had no effect");
  }
}

TEST(Goals, AKindThatNeverWorksIsNamedAlthoughItsGroupDoes) {
  for (const Kind& kind : kinds()) {
    const std::string group(kind.package);
    const auto is_sibling = [&](const Kind& other) { return other.package == group; };
    if (kind.name == group || std::ranges::count_if(kinds(), is_sibling) < 2) continue;
    if (kind.name == "gate") continue;  // No group samples it. A test whose gate sees no message is not reached.
    SCOPED_TRACE(kind.name);
    RecordedRun run({group});
    for (int i = 0; i < 100; ++i) {
      const Fault fault = run.sample(group);
      run.inject(fault, fault.kind == kind.name ? Mechanism::does_nothing : Mechanism::works);
    }
    run.operate("read", true, 200);
    expect_gap(run.conclude(), 0, std::string(kind.name), "it had no effect");
  }
}

TEST(Goals, AKindOfOperationThatNeverWorksLeavesNoPlainPass) {
  for (const WorkloadInfo& workload : workloads()) {
    const std::string name(workload.name);
    const std::vector<std::string> functions = split(workload.functions, '|');
    const auto run_without = [&](const std::string& broken, int times) {
      RecordedRun run({}, name);
      for (const std::string& f : functions) run.operate(f, f != broken, f == broken ? times : 200);
      return run;
    };
    SCOPED_TRACE(name);
    expect_plain_pass(run_without("", 0).conclude());
    for (const std::string& f : functions) {
      SCOPED_TRACE(f);
      const bool is_named = !unnamed_operations_by_workload().at(name).contains(f);
      expect_gap(run_without(f, 60).conclude(), is_named ? 2 : 0, f, "unimplemented");
      if (functions.size() > 1) expect_plain_pass(run_without(f, 0).conclude());
    }
  }
}

TEST(Goals, TheHeadlineNamesWatchesOnlyIfOneDeliveredAnEvent) {
  RecordedRun run({}, "mvcc");
  run.operate("put", true, 10);
  EXPECT_EQ(headline(run.conclude()), "✓ Revisions are consistent");
  run.operate("watch", true, 1);
  EXPECT_EQ(headline(run.conclude()), "✓ Revisions and watches are consistent");
}

TEST(Goals, AFaultThatBlocksForMostOfTheRunMakesItUnknown) {
  const auto run_of = [](Duration takes, int operations) {
    RecordedRun run({"kill", "clock", "pause"});
    run.inject("kill", Mechanism::works, 1);
    run.operate("read", true, operations);
    run.inject(run.sample("clock"), Mechanism::works, takes);
    run.operate("read", true, 100);
    return run;
  };
  RecordedRun unblocked = run_of(1s, 20);
  unblocked.inject("pause", Mechanism::works, 1);
  EXPECT_EQ(exit_code(unblocked.conclude()), 0);
  expect_gap(run_of(38s, 20).conclude(), 2, "enough answers", "and only 20 operations succeeded");
  expect_gap(run_of(38s, 200).conclude(), 2, "clock", "the clock fault blocked for 38");
  expect_gap(run_of(38s, 200).conclude(), 2, "pause", "never injected");
}

TEST(Goals, AGroupThatWaitedForItsTriggerSaysSo) {
  const Fault kill{.kind = "kill", .nodes = {"n1"}}, pause{.kind = "pause", .nodes = {"n1"}};
  RecordedRun run({"kill", "pause"});
  run.config.faults.schedule =
      Schedule{.decisions = {{.id = 1, .when = 1s, .fault = kill},
                             {.id = 2, .when = EventTrigger{LogTrigger{"never"}}, .fault = pause}}};
  run.inject(kill, Mechanism::works, 1ms, 1);
  run.operate("read", true, 200);
  expect_gap(run.conclude(), 2, "pause", "it was never injected: its trigger did not occur");
}

TEST(Goals, AnEpisodesCrashPointIsAKillOrAPowerLossButNotBoth) {
  const auto groups_met = [](const char* disk, Mechanism mechanism) {
    RecordedRun run({"kill", "power"});
    run.config.faults.schedule = Schedule{.episodes = {ComposedEpisode()}};
    run.inject({.kind = "crash_point", .nodes = {"n1"}, .parameters = Value::map({{"call", "any"}, {"disk", disk}})},
               mechanism);
    run.operate("read", true, 200);
    std::vector<std::string> met;
    for (const TestGoal& goal : run.conclude().goals) {
      if (run.config.faults.has(goal.name) && goal.is_met()) met.push_back(goal.name);
    }
    return join(met, ", ");
  };
  EXPECT_EQ(groups_met("keep", Mechanism::works), "kill");
  EXPECT_EQ(groups_met("lose_unsynced", Mechanism::works), "power");
  EXPECT_EQ(groups_met("lose_unsynced", Mechanism::does_nothing), "");
}

TEST(Goals, OnlyAScheduleOfTheUsersRequiresEachOfItsFaults) {
  const Fault kill{.kind = "kill", .nodes = {"n1"}};
  RecordedRun run({"kill"});
  run.config.faults.schedule =
      Schedule{.decisions = {{.id = 1, .when = 1s, .fault = kill},
                             {.id = 2, .when = EventTrigger{LogTrigger{"never"}}, .fault = kill}}};
  run.inject(kill, Mechanism::works, 1ms, 1);
  run.operate("read", true, 200);
  run.config.faults.required = RequiredFaults::none;
  expect_gap(run.conclude(), 0, "the whole schedule", "its trigger did not occur");
  run.config.faults.is_sampled = true;
  expect_plain_pass(run.conclude());
  run.config.faults.is_sampled = false;
  run.config.faults.required = RequiredFaults::each;
  expect_gap(run.conclude(), 2, "the whole schedule", "its trigger did not occur");
  run.inject(kill, Mechanism::works, 1ms, 2);
  expect_plain_pass(run.conclude());
}

TEST(Goals, OneRunMakesUpForAnotherInASum) {
  std::vector<TestGoal> sum;
  add_goal(sum, {TestGoal::Area::fault, "power", 0, 0, "the run ended first"});
  add_goal(sum, {TestGoal::Area::fault, "power", 2, 0, "it could not be injected"});
  EXPECT_EQ(gap_text(sum.at(0)), "power (it could not be injected)");
  add_goal(sum, {TestGoal::Area::fault, "power", 3, 1});
  add_goal(sum, {TestGoal::Area::fault, "power", 1, 0, "it had no effect"});
  ASSERT_EQ(sum.size(), 1U);
  EXPECT_TRUE(sum[0].is_met());
  EXPECT_EQ(sum[0].attempts, 6U);
}

}  // namespace
}  // namespace faultline::runner
