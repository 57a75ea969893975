// How long a hunt keeps its clusters.
#include "adapters/features/suite/hunt/planner.hpp"

#include <gtest/gtest.h>

#include <set>

namespace faultline::campaign {
namespace {

using namespace std::chrono_literals;

Matrix hunt_of(const std::string& budget) {
  return read_matrix("x.toml", "name = 'x'\nhunt.target = 'raft'\nbudget.total = '" + budget + "'").value();
}

// The runs that follow a first one, which had 15 s of episodes and took `seconds` in all.
std::vector<PlannedRun> later_runs(const Matrix& matrix, double seconds,
                                   const std::vector<std::uint64_t>& elections_ms) {
  HuntState state;
  const FindingTally tally(matrix, "2026-01-01");
  HuntPlanner planner(matrix, state, tally,
                      {.workloads = {"register"}, .longest_failover = 13s, .recovery_limit = 60s});
  Record record;
  record.outcome = Outcome::valid;
  record.measured.seconds = seconds;
  const composed::Experience experience{
      .episodes = 1, .milliseconds = 15'000, .uses = {{"disruption-on=leader", 1}}, .elections_ms = elections_ms};
  planner.learn(planner.next(matrix.budget.total), record, Value::map({{"experience", experience.to_value()}}));
  std::vector<PlannedRun> runs(10);
  std::ranges::generate(runs, [&] { return planner.next(matrix.budget.total - 2min); });
  return runs;
}

Duration usual_length(const std::vector<PlannedRun>& runs) {
  const auto run = std::ranges::find(runs, std::string(episodes_stage), &PlannedRun::stage);
  return run == runs.end() ? Duration() : run->lasts;
}

TEST(HuntPlanner, AClusterThatIsSlowToStartPlaysLonger) {
  EXPECT_EQ(usual_length(later_runs(hunt_of("1h"), 16, {300})), 25s);
  EXPECT_EQ(usual_length(later_runs(hunt_of("1h"), 115, {300})), 600s);
}

TEST(HuntPlanner, OneClusterOfALongHuntLivesForHalfOfIt) {
  const std::string old = old_cluster_stage;
  const auto runs = later_runs(hunt_of("20m"), 16, {300});
  EXPECT_EQ(std::ranges::count(runs, old, &PlannedRun::stage), 1);
  // Only the short run with clock skew comes before it.
  EXPECT_EQ(runs[0].stage, "the default faults");
  EXPECT_EQ(runs[1].lasts, 10min);
  EXPECT_EQ(std::ranges::count(later_runs(hunt_of("5m"), 16, {300}), old, &PlannedRun::stage), 0);
}

TEST(HuntPlanner, AnElectionThatDidNotComeIsAwaitedLongerAndScalesTheRuns) {
  EXPECT_EQ(later_runs(hunt_of("1h"), 16, {}).front().stage, slow_failover_stage);
  EXPECT_EQ(usual_length(later_runs(hunt_of("1h"), 16, {20'000})), 20min);
}

TEST(HuntPlanner, EveryOtherRunPlaysTheSuiteUntilItIsThrough) {
  const Matrix matrix = hunt_of("5m");
  const FindingTally tally(matrix, "2026-01-01");
  HuntOffer offer{.workloads = {"register"}, .suite_options = {{"workload", "register"}}};
  for (const std::size_t nodes : {3, 4, 5})
    offer.suite.push_back({.test = "figure-8", .variant = std::to_string(nodes), .needs = {.nodes = nodes}});
  // The hunt resumes after it has played one of them.
  HuntState earlier{.suite = offer.suite};
  earlier.suite.front().passes = 1;
  HuntState state = hunt_state_from(to_json(earlier)).value();
  HuntPlanner planner(matrix, state, tally, offer);
  std::string sizes;
  for (int n = 0; n < 8; ++n) {
    const PlannedRun run = planner.next(4min);
    sizes += run.stage == suite_stage ? run.spec.options.at("nodes") : "-";
  }
  EXPECT_EQ(sizes, "---4-5--");
}

TEST(HuntPlanner, WithoutAProbeOneRunDecidesWhetherTestsAndWalksFollow) {
  const Matrix matrix = hunt_of("5m");
  const FindingTally tally(matrix, "2026-01-01");
  for (const bool is_raft : {false, true}) {
    HuntState state;
    HuntPlanner planner(matrix, state, tally,
                        {.workloads = {"register"},
                         .suite = {{.test = "figure-8", .variant = "plain"}},
                         .suite_options = {{"workload", "register"}},
                         .to_walks = {.hides_roles = true}});
    const auto scripted_runs = [&] {
      int count = 0;
      for (int n = 0; n < 8; ++n) count += planner.next(4min).tests ? 1 : 0;
      return count;
    };
    EXPECT_EQ(scripted_runs(), 1);
    SuiteRun run;
    run.episodes.emplace_back();
    run.messages.emplace().messages = is_raft ? 100 : 0;
    planner.learn_roles(run);
    EXPECT_EQ(scripted_runs() > 0, is_raft);
    EXPECT_EQ(state.suite.front().lack.empty(), is_raft);
  }
}

std::vector<PlannedRun> runs_of_raft(const SuiteOffer& system, std::size_t count, const char* test = "figure-8") {
  const Matrix matrix = hunt_of("5m");
  const FindingTally tally(matrix, "2026-01-01");
  HuntState state;
  HuntPlanner planner(matrix, state, tally,
                      {.workloads = {"register"},
                       .suite = {{.test = test, .variant = "plain"}},
                       .suite_options = {{"workload", "register"}},
                       .to_walks = system});
  std::vector<PlannedRun> runs(count);
  std::ranges::generate(runs, [&] { return planner.next(4min); });
  return runs;
}

TEST(HuntPlanner, ARaftGetsTheSuiteAndThenMostlyWalks) {
  std::string stages;
  for (const PlannedRun& run : runs_of_raft({}, 10)) stages += run.tests ? run.stage.front() : '-';
  EXPECT_EQ(stages, "--swwwww-w");
}

TEST(HuntPlanner, EachTestOfARaftBeginsBeforeTheFirstWalk) {
  const Matrix matrix = hunt_of("5m");
  const FindingTally tally(matrix, "2026-01-01");
  HuntState state;
  HuntPlanner planner(matrix, state, tally,
                      {.workloads = {"register"},
                       .suite = enumerate_cases(choose_variants({}).value(), {.has_next_version = false}),
                       .suite_options = {{"workload", "register"}},
                       .to_walks = {}});
  std::set<std::string> wanted, begun;
  for (const SuiteCase& one : state.suite) wanted.insert(one.test);
  for (PlannedRun run = planner.next(4min); run.stage != walks_stage; run = planner.next(4min)) {
    for (const std::size_t index : run.tests.value_or(SuiteBatch()).cases) begun.insert(state.suite[index].test);
  }
  EXPECT_EQ(begun, wanted);
  EXPECT_TRUE(planner.suite().has_next());
}

TEST(HuntPlanner, WritesThatDependOnTheirKeyBeginWithContentionAsFarAsTheBudgetAllows) {
  const auto contended = [](const char* budget) {
    const Matrix matrix = hunt_of(budget);
    const FindingTally tally(matrix, "2026-01-01");
    HuntState state;
    HuntPlanner planner(matrix, state, tally, {.workloads = {"register", "kv-append", "cas-register", "lock"}});
    std::vector<std::string> workloads;
    for (int n = 0; n < 8; ++n) {
      const PlannedRun run = planner.next(matrix.budget.total);
      if (run.stage != contention_stage) continue;
      EXPECT_EQ(run.spec.options.at("keys"), "1");
      EXPECT_EQ(run.spec.options.at("nemesis"), "none");
      workloads.push_back(run.spec.options.at("workload"));
    }
    return workloads;
  };
  EXPECT_EQ(contended("5m"), (std::vector<std::string>{"cas-register", "kv-append"}));
  EXPECT_EQ(contended("1m"), std::vector<std::string>{"cas-register"});
  EXPECT_TRUE(contended("20s").empty());
}

TEST(HuntPlanner, AVariantWhoseOperationTheWorkloadLacksGetsAnotherWorkloadOrSaysSo) {
  const SuiteOffer offer{.function_lacks = {{"append", "no append"}},
                         .other_workloads = {{"cas", "cas-register"}},
                         .parameters = {{"batch", {"64", "2", "8"}}}};
  std::vector<std::string> played;
  for (const SuiteCase& one : enumerate_cases(choose_variants({}).value(), offer)) {
    if (one.test != "local-answer") continue;
    played.push_back(one.variant + ":" + (one.settings.contains("workload") ? one.settings.at("workload") : one.lack));
  }
  EXPECT_EQ(played, (std::vector<std::string>{"cas:cas-register", "append:no append", "delete:"}));
}

TEST(HuntPlanner, AnUpgradeComesBeforeAnyOtherRun) {
  const std::vector<PlannedRun> runs = runs_of_raft({}, 2, "upgrade");
  EXPECT_EQ(runs[0].stage, suite_stage);
  EXPECT_EQ(runs[1].stage, usual_stage);
}

TEST(HuntPlanner, NoWalkHasWhatTheDescriptionRulesOut) {
  SuiteOffer system{.size_lacks = {{1, "no"}, {4, "no"}, {5, "no"}}, .reads_lack = "no"};
  for (const char* group : {"power", "slow-sync", "membership"}) system.group_lacks[group] = "no";
  for (const PlannedRun& run : runs_of_raft(system, 20)) {
    if (!run.tests) continue;
    EXPECT_EQ(run.spec.options.at("nodes"), "3");
    for (const ComposedEpisode& walk : run.tests->schedule.episodes) {
      for (const std::string& group : groups_of(walk))
        EXPECT_FALSE(system.group_lacks.contains(group)) << to_text(walk);
      EXPECT_EQ(to_text(walk).find("read"), std::string::npos) << to_text(walk);
    }
  }
}

// The finding comes in each walk that changes the members.
TEST(HuntPlanner, MostWalksAvoidTheStepsThatARepeatedFindingNeeds) {
  WalkTally tally;
  WalkPlanner planner({}, tally);
  int failed = 0;
  for (std::uint64_t seed = 0; seed < 60; ++seed) {
    const SuiteBatch batch = planner.next(seed);
    SuiteRun run;
    for (const ComposedEpisode& walk : batch.schedule.episodes) {
      composed::EpisodeRecord& record = run.episodes.emplace_back();
      record.episode = walk;
      record.test_steps = {{Instant(), "n1 leads."}};
      for (std::size_t step = 0; step < walk.walk.size(); ++step) record.walk_steps[step] = Instant();
      if (!suite::needs_of(walk).value().groups.contains("membership")) continue;
      run.sightings.push_back({{.detector = "crashed", .sentence = "", .time = Instant(1s)}, "0badc0de", {}});
      break;
    }
    failed += run.sightings.empty() ? 0 : 1;
    planner.learn(batch, run);
  }
  EXPECT_GE(failed, 5);
  EXPECT_LE(failed, 25);
}

TEST(HuntPlanner, WalksEndIfNoneCanTakeAStepButOnlyOneSizeIfItIsASingleNode) {
  WalkTally tally;
  WalkPlanner planner({}, tally);
  for (int run = 0; run < 3; ++run) planner.learn({.options = {{"nodes", "1"}}}, {});
  ASSERT_TRUE(planner.has_next());
  for (std::uint64_t seed = 0; seed < 30; ++seed) EXPECT_NE(planner.next(seed).options.at("nodes"), "1");
  for (int run = 0; run < 2; ++run) planner.learn({.options = {{"nodes", "3"}}}, {});
  EXPECT_FALSE(planner.has_next());
}

}  // namespace
}  // namespace faultline::campaign
