// The pure half of campaigns: plans, shards, records, triage and nights.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>
#include <string>

#include "adapters/features/campaign/ledger/earlier.hpp"
#include "adapters/features/campaign/ledger/improving.hpp"
#include "adapters/features/campaign/ledger/matrix.hpp"
#include "adapters/features/campaign/ledger/record.hpp"
#include "adapters/features/campaign/ledger/result.hpp"
#include "adapters/features/campaign/ledger/shard.hpp"

namespace faultline::campaign {
namespace {

constexpr const char* small = R"(
name = "small"
[targets.a]
world = "sim"
[targets.b]
reads = "local"
[matrix]
target = ["a", "b"]
workload = ["register", "cas-register"]
nemesis = ["partition", ["kill", "pause"]]
seeds = "1..3"
nodes = [3, 5]
)";

Matrix matrix_of(const std::string& toml) {
  auto matrix = read_matrix("x.toml", toml);
  EXPECT_TRUE(matrix.ok()) << matrix.error().to_string();
  return std::move(matrix).value();
}

std::string problems_of(const std::string& toml) {
  const auto matrix = read_matrix("x.toml", toml);
  EXPECT_FALSE(matrix.ok());
  return matrix.ok() ? "" : matrix.error().message;
}

TEST(CampaignPlan, MultipliesEveryListAndNamesEveryRunOnce) {
  const Matrix matrix = matrix_of(small);
  EXPECT_EQ(matrix.runs.size(), 2U * 2 * 2 * 2 * 3);
  EXPECT_EQ(matrix.cells.size(), 16U);
  std::set<std::string> ids;
  for (const RunSpec& run : matrix.runs) EXPECT_TRUE(ids.insert(run.id).second);
  EXPECT_EQ(matrix.runs[0].id, "00001-a-register-partition-nodes-3-1");
  const std::vector<std::string> words{"sim",       "--seeds", "1..1", "--threads",  "1",       "--nemesis",
                                       "partition", "--nodes", "3",    "--workload", "register"};
  EXPECT_EQ(command_of(matrix, matrix.runs[0]), words);
  EXPECT_EQ(matrix.runs[9].options.at("nemesis"), "kill,pause");
}

TEST(CampaignPlan, IsTheSameEveryTimeAndItsHashKnowsEveryOption) {
  EXPECT_EQ(matrix_of(small).hash, matrix_of(small).hash);
  std::string other = small;
  other.replace(other.find("1..3"), 4, "1..2");
  EXPECT_NE(matrix_of(small).hash, matrix_of(other).hash);
  // What is known to fail may be listed while a night goes on.
  const std::string known =
      std::string(small) + "[[known]]\ntarget = \"a\"\nclass = \"L\"\nuntil = 2027-01-01\nwhy = \"x\"\n";
  EXPECT_EQ(matrix_of(small).hash, matrix_of(known).hash);
}

TEST(CampaignPlan, SwarmDrawsBySeedAloneAndUsesEveryChoice) {
  const Matrix matrix = matrix_of(R"(
name = "swarm"
[matrix]
target = "sim"
nemesis = "partition"
seeds = "1..60"
swarm = { nodes = [3, 5, 7], nemesis = ["kill", "pause", "partition"] }
)");
  std::set<std::string> nodes, mixes;
  for (const RunSpec& run : matrix.runs) {
    nodes.insert(run.options.at("nodes"));
    mixes.insert(run.options.at("nemesis"));
  }
  EXPECT_EQ(nodes.size(), 3U);
  EXPECT_EQ(mixes.size(), 7U);  // all but none of them
  EXPECT_EQ(matrix.cells.size(), 1U);
}

TEST(CampaignPlan, ATargetWithoutTableIsSpokenOfWhereItIsNamed) {
  const Matrix matrix = matrix_of("name = \"p\"\n[matrix]\ntarget = [\"sim\"]\nseeds = [1]\n");
  EXPECT_EQ(matrix.targets[matrix.runs[0].target].place.line, 3U);
  EXPECT_EQ(matrix.targets[matrix.runs[0].target].place.column, 11U);
}

TEST(CampaignPlan, PresetsOfTheSimulatorStandAmongTheMixes) {
  const Matrix matrix =
      matrix_of("name = \"p\"\n[matrix]\ntarget = \"sim\"\nnemesis = \"preset:swarm\"\nseeds = \"1..1\"\n");
  EXPECT_EQ(matrix.runs[0].options.at("preset"), "swarm");
  EXPECT_EQ(matrix.runs[0].options.count("nemesis"), 0U);
}

// The first run of a campaign with this one target.
std::vector<std::string> command_for_table(const std::string& name, const std::string& keys,
                                           const std::string& in_matrix = "") {
  const Matrix matrix = matrix_of("name = 'x'\ntargets." + name + " = { " + keys + " }\n[matrix]\ntarget = '" + name +
                                  "'\nseeds = [1]\n" + in_matrix);
  return command_of(matrix, matrix.runs.front());
}

std::string target_in(const std::vector<std::string>& command) {
  const auto option = std::ranges::find(command, "--target");
  return option == command.end() ? "" : *std::next(option);
}

TEST(CampaignPlan, ATableWithTheNameOfABuiltInTargetMeansThatTarget) {
  for (const char* name : {"etcd", "redis", "zookeeper"})
    EXPECT_EQ(target_in(command_for_table(name, "rate = '50/s'")), name);
  EXPECT_EQ(target_in(command_for_table("redis", "endpoints = '127.0.0.1:6379'")), "redis");
  EXPECT_EQ(target_in(command_for_table("etcd", "inventory = 'nodes.toml'")), "etcd");
  EXPECT_EQ(command_for_table("sim", "nodes = 5").front(), "sim");
}

TEST(CampaignPlan, ATableThatSaysOtherwiseKeepsItsSystem) {
  EXPECT_EQ(target_in(command_for_table("etcd", "target = 'raft'")), "raft");
  EXPECT_EQ(target_in(command_for_table("etcd", "system = 'mine.toml'")), "");
  EXPECT_EQ(target_in(command_for_table("etcd", "rate = '50/s'", "system = 'mine.toml'")), "");
  EXPECT_EQ(target_in(command_for_table("etcd", "world = 'sim'")), "");
  EXPECT_EQ(target_in(command_for_table("mine", "rate = '50/s'")), "");
  EXPECT_EQ(command_for_table("sim", "world = 'live'").front(), "run");
  EXPECT_EQ(command_for_table("sim", "system = 'mine.toml'").front(), "run");
}

TEST(CampaignPlan, ATargetByNameHasTheKnownBugsOfEtcdAndThePlanOfEarlierVersions) {
  const std::string head = "name = 'etcd'\ntargets.etcd = { rate = '50/s' }\n";
  const std::string matrix = "[matrix]\ntarget = 'etcd'\nnemesis = 'kill'\nseeds = [1]";
  EXPECT_FALSE(matrix_of(head + "known = 'etcd'\n" + matrix).known.empty());
  EXPECT_EQ(matrix_of(head + matrix).hash, "cebb4236e33f588e");  // as version 0.6.0 has stored it
}

TEST(CampaignPlan, ALiveMatrixThatNamesNoFaultsHasThoseOfARun) {
  const Matrix matrix = matrix_of("name = 'x'\nmatrix = { target = ['etcd', 'sim'], seeds = [1] }");
  EXPECT_FALSE(matrix.runs[0].options.contains("nemesis"));
  EXPECT_EQ(matrix.runs[1].options.at("nemesis"), "partition,kill,pause");
}

TEST(CampaignAdvice, NamesKeysThatTheFileAccepts) {
  Remedy remedy{"nemesis.clock.clock", "mono"};
  EXPECT_EQ(remedy_text(remedy), "; add --set nemesis.clock.clock=mono");
  remedy.is_key = true;
  EXPECT_EQ(remedy_text(remedy), "; set `set.nemesis.clock.clock = \"mono\"` in the target's table");
  const Matrix advised = matrix_of(
      "name = 'x'\nmatrix = { target = 'etcd', seeds = [1] }\n[targets.etcd]\nset.nemesis.clock.clock = \"mono\"");
  EXPECT_EQ(advised.runs[0].options.at("nemesis.clock.clock"), "mono");
  EXPECT_EQ(remedy_text({.option = "max-outage", .is_key = true}), "; set `max-outage` in the target's table");
}

TEST(CampaignPlan, EveryProblemIsToldAtOnceWithItsPlace) {
  EXPECT_EQ(problems_of(R"(name = "x"
histroy = "nights"
[budget]
run = "30"
[targets.a]
world = "sim"
time-limt = "5s"
[matrix]
target = ["a", "other"]
nemesis = ["frames", "flood"]
seeds = "3..1"
network = "proxy"
)"),
            "x.toml:2:1: error: unknown key 'histroy'; did you mean 'history'?\n"
            "x.toml:4:7: error: budget.run = \"30\": a duration needs a unit: \"30s\", \"5m\"\n"
            "x.toml:7:1: error: unknown key 'time-limt'; did you mean 'time-limit'?\n"
            "x.toml:9:16: error: there is no target 'other'; targets are: a, raft, etcd, redis, maelstrom, cassandra, "
            "consul, "
            "galera, mongodb, "
            "nats, ovsdb, postgres, pysyncobj, redis-cluster, zookeeper, sim\n"
            "x.toml:10:22: error: nemesis = flood: unknown value 'flood'; the values are partition, kill, rolling, "
            "pause, membership, "
            "directed, clog, packet, frames, "
            "power, crash, clock, disk, wipe, pressure, none (target 'a', simulated)\n"
            "x.toml:11:9: error: seeds = \"3..1\" ends before it begins\n"
            "x.toml:12:11: error: network = proxy: target 'a' is simulated, and simulated runs have no such option; "
            "use a separate "
            "[[matrix]] for the targets that have it");
}

TEST(CampaignPlan, ImpossibleMatricesAreRefused) {
  const std::string head = "name = \"x\"\n[matrix]\ntarget = \"sim\"\n";
  EXPECT_NE(problems_of(head + "seeds = []\n").find("x.toml:4:9: error: seeds"), std::string::npos);
  EXPECT_NE(problems_of(head + "seeds = \"1..3\"\nworkload = []\n").find("an empty list leaves nothing to run"),
            std::string::npos);
  EXPECT_NE(problems_of(head + "seeds = [1, 1]\n").find("in the campaign twice"), std::string::npos);
  EXPECT_NE(problems_of(head + "seeds = \"1..900000\"\n").find("more than 100000 runs"), std::string::npos);
  EXPECT_NE(problems_of(head + "seeds = \"1..3\"\nseed = 7\n").find("set by the campaign"), std::string::npos);
  EXPECT_NE(problems_of("name = \"x\"\n").find("the campaign has no runs"), std::string::npos);
  EXPECT_NE(problems_of("name = \n").find("x.toml:1:"), std::string::npos);
  EXPECT_NE(problems_of(head + "seeds = \"1..2\"\n[[canary]]\nname = \"c\"\ntarget = \"sim\"\nseeds = \"1..2\"\n")
                .find("expect is missing"),
            std::string::npos);
  EXPECT_NE(problems_of(
                head + "seeds = \"1..2\"\n[[known]]\ntarget = \"simm\"\nclass = \"L\"\nuntil = \"soon\"\nwhy = \"x\"\n")
                .find("did you mean 'sim'?"),
            std::string::npos);
}

Result<Shard> shard_in(const std::map<std::string, std::string>& variables, std::string_view flag = "") {
  return shard_of(flag, [&](std::string_view name) -> std::optional<std::string> {
    const auto found = variables.find(std::string(name));
    return found == variables.end() ? std::nullopt : std::optional<std::string>(found->second);
  });
}

TEST(CampaignShard, EveryRunBelongsToExactlyOneShard) {
  for (const std::size_t count : {1U, 4U, 16U, 7U}) {
    for (std::size_t run = 0; run < 100; ++run) {
      std::size_t takers = 0;
      for (std::size_t index = 0; index < count; ++index)
        takers += Shard{.index = index, .count = count, .origin = {}}.takes(run) ? 1 : 0;
      EXPECT_EQ(takers, 1U);
    }
  }
}

TEST(CampaignShard, IsNotGuessedFromAMatrixOfJobsOrAPartOfAnArray) {
  const auto gitlab = [](const char* job) {
    return shard_in({{"CI_NODE_INDEX", "2"}, {"CI_NODE_TOTAL", "2"}, {"CI_JOB_NAME", job}}).value().text();
  };
  EXPECT_EQ(gitlab("faults 2/2"), "2/2");
  EXPECT_EQ(gitlab("faults: [arm64]"), "");
  const auto slurm = [](const char* count, const char* last) {
    return shard_in({{"SLURM_ARRAY_TASK_ID", "3"},
                     {"SLURM_ARRAY_TASK_MIN", "3"},
                     {"SLURM_ARRAY_TASK_COUNT", count},
                     {"SLURM_ARRAY_TASK_MAX", last}});
  };
  EXPECT_EQ(slurm("3", "5").value().text(), "1/3");
  EXPECT_FALSE(slurm("3", "9").ok());
  EXPECT_FALSE(slurm("1", "3").ok());
}

TEST(CampaignShard, ComesFromTheEnvironmentOfEachEngine) {
  EXPECT_EQ(shard_in({}).value().text(), "");
  EXPECT_EQ(shard_in({{"FAULTLINE_SHARD", "2/4"}}).value().text(), "2/4");
  EXPECT_EQ(shard_in({{"FAULTLINE_SHARD_INDEX", "0"}, {"FAULTLINE_SHARD_COUNT", "3"}}).value().text(), "1/3");
  EXPECT_EQ(shard_in({{"CI_NODE_INDEX", "4"}, {"CI_NODE_TOTAL", "4"}}).value().text(), "4/4");
  EXPECT_EQ(shard_in({{"CI_NODE_TOTAL", "1"}}).value().text(), "");
  EXPECT_EQ(shard_in({{"JOB_COMPLETION_INDEX", "15"}, {"JOB_COMPLETIONS", "16"}}).value().text(), "16/16");
  EXPECT_EQ(shard_in({{"SLURM_ARRAY_TASK_ID", "3"}, {"SLURM_ARRAY_TASK_COUNT", "4"}, {"SLURM_ARRAY_TASK_MIN", "1"}})
                .value()
                .text(),
            "3/4");
  EXPECT_EQ(shard_in({{"SLURM_ARRAY_TASK_ID", "14"},
                      {"SLURM_ARRAY_TASK_COUNT", "3"},
                      {"SLURM_ARRAY_TASK_MIN", "10"},
                      {"SLURM_ARRAY_TASK_STEP", "2"}})
                .value()
                .text(),
            "3/3");
  EXPECT_EQ(shard_in({{"SLURM_ARRAY_TASK_ID", "3"}}, "1/1").value().text(), "");
}

TEST(CampaignShard, WhatDoesNotSayWhichShardIsAnError) {
  for (const char* flag : {"0/4", "5/4", "1", "1/", "x/y", "1/4/2", "-1/4"})
    EXPECT_FALSE(shard_in({}, flag).ok()) << flag;
  EXPECT_FALSE(shard_in({{"JOB_COMPLETION_INDEX", "3"}}).ok());
  EXPECT_FALSE(shard_in({{"JOB_COMPLETION_INDEX", "4"}, {"JOB_COMPLETIONS", "4"}}).ok());
  EXPECT_FALSE(shard_in({{"CI_NODE_INDEX", "0"}, {"CI_NODE_TOTAL", "4"}}).ok());
  EXPECT_FALSE(shard_in({{"SLURM_ARRAY_TASK_ID", "5"},
                         {"SLURM_ARRAY_TASK_COUNT", "2"},
                         {"SLURM_ARRAY_TASK_MIN", "0"},
                         {"SLURM_ARRAY_TASK_STEP", "2"}})
                   .ok());
}

TEST(CampaignRecord, ALineReadsBackAndASimulatedOneHasNoTraceOfTheMachine) {
  Record record{.index = 3,
                .run = "00004-a",
                .outcome = Outcome::invalid,
                .findings = {{.detector = "I:RD", .origin = Origin::simulator},
                             {.detector = "H:stale-read", .origin = Origin::simulator}},
                .sentence = "n1 \"answers\"\n"};
  record.faults = {{"partition", 2, true}};
  record.probes = {{"log suffix cut", 4}};
  record.hash = "12ab";
  record.shape = "partition";
  record.measured = {
      .seconds = 1.5, .attempts = 2, .directory = "runs/x", .earlier = "signal 9", .began_ms = 5, .ended_ms = 9};
  const std::string line = to_line(record, true);
  EXPECT_EQ(std::count(line.begin(), line.end(), '\n'), 1);
  const auto back = record_from(line);
  ASSERT_TRUE(back.ok());
  EXPECT_EQ(to_line(back.value(), true), line);
  Record elsewhere = record;
  elsewhere.measured = {};
  EXPECT_EQ(to_line(record, false), to_line(elsewhere, false));
  EXPECT_FALSE(record_from(line.substr(0, line.size() / 2)).ok());
}

TEST(CampaignRecord, OnlyAResultThatAgreesWithItsExitCodeCounts) {
  const Matrix matrix = matrix_of(small);
  const auto outcome = [&](int code, std::string_view printed) {
    return read_outcome(matrix, matrix.runs[0], code, printed).outcome;
  };
  EXPECT_EQ(outcome(0, R"({"exit_code":0,"operations":5})"), Outcome::valid);
  EXPECT_EQ(outcome(0, R"({"exit_code":1,"operations":5})"), Outcome::broken);
  EXPECT_EQ(outcome(0, ""), Outcome::broken);
  EXPECT_EQ(outcome(139, R"({"exit_code":0})"), Outcome::broken);
  EXPECT_EQ(outcome(3, R"({"schema":1,"error":"no etcd"})"), Outcome::broken);
  EXPECT_EQ(read_outcome(matrix, matrix.runs[0], 3, R"({"schema":1,"error":"no etcd"})").sentence, "no etcd");
  const Record failed =
      read_outcome(matrix, matrix.runs[0], 1,
                   R"({"exit_code":1,"failures":[{"seed":1,"detectors":["I:RD"],"reason":"n1","run":"o/x"}]})");
  EXPECT_EQ(failed.findings.at(0).cause, "I:RD");
  EXPECT_EQ(read_outcome(matrix, matrix.runs[0], 1, R"({"failures":[{"run":"o/x"}]})").printed_directory, "o/x");
}

TEST(CampaignRecord, TheShapeIsOfTheSmallestScenario) {
  Record record;
  add_scenario(
      record, R"({"nodes":3,"concurrency":1,"one_minimal":true,"story":["1. a","2. b"]})",
      R"({"run":{"schedule":{"decisions":[{"fault":{"kind":"partition"}},{"fault":{"kind":"kill"}},{"fault":{"kind":"partition"}}]}}})");
  EXPECT_EQ(record.shape, "kill+partition");
  EXPECT_EQ(record.shrunk, "3 faults, 3 nodes, 1 client; no smaller run fails");
  EXPECT_EQ(record.story, "1. a\n2. b\n");
  Record live;
  add_minimal(live,
              "{\"type\":\"invoke\",\"f\":\"write\"}\n{\"type\":\"ok\",\"f\":\"write\"}\n{\"type\":\"invoke\",\"f\":"
              "\"write\"}\n{\"type\":\"invoke\",\"f\":\"read\"}\n");
  EXPECT_EQ(live.shape, "write read");
  add_faults(live,
             R"({"exit_code":1,"decisions":1,"removed":3,"measured":3,"failed":2,"kinds":["partition"],"run":"s"})");
  EXPECT_EQ(live.shape, "write read") << "the history's";
  EXPECT_EQ(live.shrunk, "3 operations; 1 of 4 faults needed (partition); fails in 2 of 3 runs");
  EXPECT_TRUE(live.has_shrunk_run);
  Record luck;
  add_faults(luck, R"({"exit_code":2,"measured":3,"failed":0})");
  EXPECT_EQ(luck.shrunk, "its faults are not shrunk: it did not recur in 3 runs");
}

TEST(Record, OfASimulatedRunTellsItsLeadersAndWhichOfItsFaultsBit) {
  const auto matrix = read_matrix("x.toml", "name = \"x\"\n[matrix]\ntarget = \"sim\"\nseeds = [1]\n");
  ASSERT_TRUE(matrix.ok());
  const Record record =
      read_outcome(matrix.value(), matrix.value().runs.front(), 0,
                   R"({"exit_code":0,"leader_changes":3,"faults":[{"kind":"kill","count":4,"runs":1,"bit":1},
                                        {"kind":"clock","count":2,"runs":1,"bit":0}]})");
  EXPECT_EQ(record.leader_changes, 3U);
  std::map<std::string, bool> bit;
  for (const FaultSeen& fault : record.faults) bit[fault.kind] = fault.bit;
  EXPECT_EQ(bit,
            (std::map<std::string, bool>{{"clock", false}, {"kill", true}, {"partition", false}, {"pause", false}}))
      << "partition and pause were asked for, too";
}

constexpr const char* triaged = R"(
name = "triaged"
[matrix]
target = "sim"
nemesis = ["partition", "kill"]
seeds = "1..3"
[[known]]
target = "sim"
nemesis = "kill"
class = "stale-read"
until = 2026-12-01
why = "accepted"
[[canary]]
name = "planted"
target = "sim"
nemesis = "pause"
seeds = "1..2"
expect = ["stale-read"]
)";

Record failure(const Matrix& matrix, std::size_t index, const std::string& anomaly, const std::string& shape) {
  return {.index = index,
          .run = matrix.runs[index].id,
          .outcome = Outcome::invalid,
          .findings = {{.detector = anomaly, .sentence = "s", .cause = anomaly}},
          .sentence = "s",
          .shape = shape};
}

Record passed(const Matrix& matrix, std::size_t index) {
  return {.index = index, .run = matrix.runs[index].id, .outcome = Outcome::valid};
}

CampaignResult result_with(const Matrix& matrix, const std::map<std::size_t, Record>& failures,
                           const std::string& today) {
  Attempts attempts{.header = {.began = today}};
  for (const RunSpec& run : matrix.runs)
    attempts.records.push_back(failures.contains(run.index) ? failures.at(run.index) : passed(matrix, run.index));
  return result_of(matrix, {attempts}).value();
}

CampaignReport triage_all(const Matrix& matrix, const std::map<std::size_t, Record>& failures,
                          const std::string& today) {
  return result_with(matrix, failures, today).report;
}

std::size_t first_of(const Matrix& matrix, const std::string& mix) {
  for (const RunSpec& run : matrix.runs) {
    if (matrix.cells[run.cell].nemesis == mix) return run.index;
  }
  return none;
}

TEST(CampaignTriage, TheSameCauseIsOneFindingHoweverFarItWasShrunk) {
  const Matrix matrix = matrix_of(triaged);
  const std::size_t p = first_of(matrix, "partition");
  const CampaignReport report = triage_all(matrix,
                                           {{p, failure(matrix, p, "I:RD", "partition")},
                                            {p + 1, failure(matrix, p + 1, "I:RD", "")},
                                            {p + 2, failure(matrix, p + 2, "I:LC", "partition")}},
                                           "2026-11-20");
  ASSERT_EQ(report.findings.size(), 2U);
  EXPECT_EQ(report.findings[0].failed, 2U);
  EXPECT_EQ(report.findings[0].runs, 3U);
  EXPECT_EQ(report.cells[matrix.runs[p].cell].violated, 3U);
  EXPECT_FALSE(report.findings[0].flaky);
  EXPECT_EQ(campaign_exit_code(report), 1);
}

TEST(CampaignTriage, AKnownFailureWithSaysAcceptsOnlyThatCauseOfItsClass) {
  std::string file = triaged;
  const Matrix matrix = matrix_of(file.insert(file.find("why = "), "says = \"after a power loss\"\n"));
  const std::size_t k = first_of(matrix, "kill");
  Record accepted = failure(matrix, k, "stale-read", "kill"), other = failure(matrix, k + 1, "stale-read", "kill");
  accepted.findings[0].sentence = "The write is gone after a power loss on n1.";
  other.findings[0].sentence = "The write is gone after a kill of n1.";
  EXPECT_EQ(campaign_counts(triage_all(matrix, {{k, accepted}}, "2026-11-20")).violated, 0U);
  const CampaignReport both = triage_all(matrix, {{k, accepted}, {k + 1, other}}, "2026-11-20");
  EXPECT_EQ(campaign_exit_code(both), 1);
  ASSERT_EQ(both.findings.size(), 2U);
  EXPECT_EQ(both.findings[0].example.sentence, other.findings[0].sentence);
  EXPECT_EQ(both.findings[0].state, FindingState::fresh);
  EXPECT_EQ(both.findings[1].state, FindingState::known);
  EXPECT_NE(both.findings[0].id, both.findings[1].id);
  EXPECT_TRUE(both.known_unseen.empty());
  EXPECT_EQ(triage_all(matrix, {{k + 1, other}}, "2026-11-20").known_unseen.size(), 1U);
}

TEST(CampaignTriage, ALiveFailureThatDoesNotAlwaysComeIsFlaky) {
  const Matrix matrix = matrix_of("name = \"f\"\n[matrix]\ntarget = \"etcd\"\nnemesis = \"kill\"\nseeds = \"1..3\"\n");
  EXPECT_TRUE(triage_all(matrix, {{0, failure(matrix, 0, "stale-read", "read")}}, "2026-11-20").findings[0].flaky);
  std::map<std::size_t, Record> always;
  for (std::size_t i = 0; i < 3; ++i) always[i] = failure(matrix, i, "stale-read", "read");
  EXPECT_FALSE(triage_all(matrix, always, "2026-11-20").findings[0].flaky);
}

TEST(CampaignTriage, AKnownFailureIsNoneUntilItsDayHasPassedAndOnlyWhereItIsListed) {
  const Matrix matrix = matrix_of(triaged);
  const std::size_t k = first_of(matrix, "kill"), p = first_of(matrix, "partition"), c = first_of(matrix, "pause");
  const std::map<std::size_t, Record> past{{k, failure(matrix, k, "H:stale-read", "kill")},
                                           {c, failure(matrix, c, "stale-read", "")}};
  const CampaignReport before = triage_all(matrix, past, "2026-12-01");
  ASSERT_EQ(before.findings.size(), 1U);
  EXPECT_EQ(before.findings[0].state, FindingState::known);
  EXPECT_EQ(campaign_exit_code(before), 0);
  const CampaignReport after = triage_all(matrix, past, "2026-12-02");
  EXPECT_EQ(after.findings[0].state, FindingState::overdue);
  EXPECT_EQ(campaign_exit_code(after), 1);
  const CampaignReport elsewhere = triage_all(matrix, {{p, failure(matrix, p, "stale-read", "kill")}}, "2026-11-20");
  EXPECT_EQ(elsewhere.findings[0].state, FindingState::fresh);
  EXPECT_EQ(elsewhere.known_unseen.size(), 1U);
}

TEST(CampaignTriage, APlantedBugHasToBeFoundAsItself) {
  const Matrix matrix = matrix_of(triaged);
  const std::size_t c = first_of(matrix, "pause");
  EXPECT_EQ(campaign_exit_code(triage_all(matrix, {}, "2026-11-20")), 3);
  const CampaignReport otherwise = triage_all(matrix, {{c, failure(matrix, c, "lost-write", "")}}, "2026-11-20");
  EXPECT_EQ(campaign_exit_code(otherwise), 1);
  EXPECT_EQ(campaign_counts(otherwise).canaries_missed, 1U);
  EXPECT_EQ(otherwise.canaries[0].otherwise, "lost-write");
  EXPECT_EQ(campaign_exit_code(triage_all(matrix, {{c, failure(matrix, c, "H:stale-read", "")}}, "2026-11-20")), 0);
}

TEST(CampaignTriage, ACellWhoseFaultsNeverBitHasTestedNothing) {
  const Matrix matrix = matrix_of(triaged);
  const std::size_t p = first_of(matrix, "partition"), c = first_of(matrix, "pause");
  std::map<std::size_t, Record> past{{c, failure(matrix, c, "stale-read", "")}};
  for (std::size_t i = p; i < p + 2; ++i)
    past[i] = {.index = i, .run = matrix.runs[i].id, .outcome = Outcome::unknown, .vacuous = true};
  EXPECT_EQ(campaign_exit_code(triage_all(matrix, past, "2026-11-20")), 0);
  past[p + 2] = {.index = p + 2, .run = matrix.runs[p + 2].id, .outcome = Outcome::unknown, .vacuous = true};
  EXPECT_EQ(campaign_exit_code(triage_all(matrix, past, "2026-11-20")), 2);
}

TEST(CampaignNights, TellWhatIsNewWhatIsOldAndWhatIsGone) {
  const Matrix matrix = matrix_of(triaged);
  const std::size_t p = first_of(matrix, "partition"), c = first_of(matrix, "pause");
  const Record found = failure(matrix, c, "stale-read", "");
  CampaignReport first = triage_all(matrix, {{c, found}, {p, failure(matrix, p, "L", "partition")}}, "2026-11-18");
  first.utc = "2026-11-18 02:00:00 UTC";
  const auto past = past_from(to_json(past_of(first)));
  ASSERT_TRUE(past.ok());
  CampaignReport second = triage_all(
      matrix, {{c, found}, {p, failure(matrix, p, "L", "partition")}, {p + 1, failure(matrix, p + 1, "I:RD", "kill")}},
      "2026-11-19");
  compare(second, {past.value()});
  std::map<std::string, FindingState> states;
  for (const CampaignFinding& finding : second.findings) states[finding.example.detector] = finding.state;
  EXPECT_EQ(states["L"], FindingState::again);
  EXPECT_EQ(states["I:RD"], FindingState::fresh);
  EXPECT_TRUE(second.gone.empty());
  CampaignReport third = triage_all(matrix, {{c, found}}, "2026-11-20");
  compare(third, {past.value()});
  ASSERT_EQ(third.gone.size(), 1U);
  EXPECT_EQ(third.gone[0].example.detector, "L");
  EXPECT_EQ(third.nights.size(), 1U);
  for (const char* text : {"", "[]", "{\"schema\":2}", "{\"schema\":1,\"name\":7}"})
    EXPECT_FALSE(past_from(text).ok()) << text;
}

TEST(SeedsResult, IsTheSameForAnyMachineAndHoldsEveryRun) {
  const Matrix matrix = matrix_of(triaged);
  const std::string text = result_json(matrix, result_with(matrix, {}, "2026-11-20"));
  Record elsewhere = passed(matrix, 0);
  elsewhere.measured = {.seconds = 3, .began_ms = 5, .ended_ms = 9};
  EXPECT_EQ(text, result_json(matrix, result_with(matrix, {{0, elsewhere}}, "2026-11-21")));
  for (const RunSpec& run : matrix.runs) EXPECT_NE(text.find(run.id), std::string::npos);
}

TEST(CampaignBudget, WhatMakesFailuresSmallerTakesAtMostAsLongAsTheRuns) {
  using std::chrono::hours, std::chrono::minutes;
  const Budget budget{.shrink = minutes(1), .shrink_live = minutes(5)};
  ImprovingTime time(budget, 2);
  EXPECT_EQ(time.left(hours(8), {}), hours(8));
  time.ran(hours(3));
  time.improved(hours(2));
  EXPECT_EQ(time.left(hours(5), minutes(30)), hours(8) - hours(2) - minutes(30));
  time.improved(hours(6));
  EXPECT_EQ(time.left(hours(5), minutes(1)), Duration::zero());
  // One failure has its share in a short campaign, too, on each process.
  EXPECT_EQ(ImprovingTime(budget, 2).left(minutes(1), minutes(6)), minutes(6));
}

}  // namespace
}  // namespace faultline::campaign
