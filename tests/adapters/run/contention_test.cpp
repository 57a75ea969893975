// Clients that get in each other's way are no outage, and a run that does hold its faults back says so.

#include <gtest/gtest.h>

#include "adapters/run/record/run_info.hpp"
#include "reports/run/run_account.hpp"
#include "tests/workloads/scripted_world.hpp"
#include "workloads/run.hpp"
#include "workloads/service/service_watch.hpp"

namespace faultline::runner {
namespace {

using namespace std::chrono_literals;

constexpr Duration contended_limit = 8s;

// For 19 s after the first second, every write of the workload gets this reply. Reads and probes succeed.
RunResult run_with_refusal(std::string_view workload, const Reply& refusal) {
  ScriptedWorld world([&refusal](const Event& event, Rng&) {
    const bool is_probe = event.key.is_string() && event.key.as_text().starts_with("probe");
    const bool is_read = event.f == "get" || event.f == "read";
    const bool is_refused = !is_probe && !is_read && event.time > Instant(1s) && event.time < Instant(20s);
    return is_refused ? refusal : Reply{.value = event.value};
  });
  constexpr auto everywhere = Availability::Level::everywhere;
  RecoveryPlan recovery{
      .workload = find_workload(workload).value(), .nodes = {"n1", "n2", "n3"}, .before = {everywhere, everywhere}};
  recovery.watch = std::make_shared<service::ServiceWatch>(
      service::WatchOptions{.nodes = recovery.nodes, .workers = 6, .limits = {15s}, .before = recovery.before});
  const Workload clients = make_workload(workload, {.keys = 1, .rate = 100}).value();
  return run({.main = on_clients(clients.clients), .recovery = recovery}, world,
             {.concurrency = 6, .time_limit = contended_limit, .holds_faults = true});
}

std::string terminal_of(const History& history) {
  return render_terminal({.history = &history, .run = RunInfo{.nemesis = {"partition"}}}, {});
}

TEST(Contention, ALostRaceIsAnAnswerInEveryTargetsWords) {
  for (const char* error :
       {"lost-race: the key changed between the read and the write of the append",
        "conflict: a key changed between the reads and the commit", "conflict", "precondition-failed"}) {
    const RunResult result = run_with_refusal("kv-append", {.type = EventType::fail, .error = error});
    EXPECT_LT(result.main_ended, Instant(contended_limit + 1s)) << error;
    EXPECT_EQ(terminal_of(result.history).find("held back"), std::string::npos) << error;
    EXPECT_LT(reports::run_account(result.history).longest_write_wait.lasted, 1s) << error;
  }
}

TEST(Contention, AKeyThatIsNotServedHoldsTheFaultsBackAndTheRunSaysSo) {
  const RunResult result = run_with_refusal("kv-append", {.type = EventType::fail, .error = "conflicting terms"});
  EXPECT_GT(result.main_ended, Instant(contended_limit + 1s));
  const std::string terminal = terminal_of(result.history);
  EXPECT_NE(terminal.find("  – The faults were held back for 1"), std::string::npos) << terminal;
  EXPECT_NE(terminal.find("while a write"), std::string::npos) << terminal;
}

TEST(Contention, ATransferWithoutTheMoneyProvesNoStall) {
  const auto has_stall = [](const char* error) {
    service::ServiceWatch watch(
        {.nodes = {"n1"}, .workers = 1, .limits = {3s}, .before = {.writes = Availability::Level::everywhere}});
    for (Instant now{}; now < Instant(10s); now += 100ms) {
      Event transfer{.process = 0, .f = "transfer", .time = now};
      watch.see(transfer);
      transfer.type = EventType::fail;
      watch.see(transfer.with("error", error));
    }
    return watch.has_stalled();
  };
  EXPECT_FALSE(has_stall("insufficient funds"));
  EXPECT_TRUE(has_stall("unavailable"));
}

TEST(TestedProgram, IsNamedWithItsReleaseOnTheTerminal) {
  constexpr live::TargetRow packaged{.facts = {.name = "redis", .program = "redis-server", .package = "redis-server"}};
  constexpr live::TargetRow bundled{.facts = {.name = "raft", .program = "raftd"}};
  const auto program = [](const SystemConfig& system, std::map<std::string, std::string> versions = {}) {
    return with_program(system, std::move(versions)).at("program");
  };
  EXPECT_EQ(program({.row = &packaged}, {{"redis", "7.0.15"}}), "redis-server 7.0.15");
  EXPECT_EQ(program({.row = &packaged}, {{"redis", "unknown"}}), "redis-server");
  EXPECT_EQ(program({.name = "mykv", .row = &bundled, .is_described = true}, {{"mykv", "1.2"}}), "mykv 1.2");
  EXPECT_TRUE(program({.row = &bundled}).starts_with("raftd of Faultline 0."));
  EXPECT_EQ(program({.row = &bundled, .binary = "/old/raftd", .upgrades = {"/new/raftd"}}),
            "/old/raftd, then /new/raftd");
  const History history;
  const ReportInput input{.history = &history, .run = RunInfo{.versions = {{"program", "etcd 3.7.4"}}}};
  EXPECT_NE(render_terminal(input, {}).find("\nsystem: etcd 3.7.4\n"), std::string::npos);
}

}  // namespace
}  // namespace faultline::runner
