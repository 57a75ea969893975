// What hunts, suites and campaigns accept and pass on follows from the roles in the table of options.
#include "adapters/options/inheritance.hpp"

#include <gtest/gtest.h>

#include <chrono>
#include <map>
#include <string>
#include <vector>

#include "adapters/features/suite/commands/tested_target.hpp"
#include "adapters/features/suite/hunt/planner.hpp"
#include "adapters/options/request.hpp"
#include "history/base/phrases.hpp"

namespace faultline::cli {
namespace {

std::string names_inherited_by(ChildRun child, std::string_view workload) {
  OptionTexts given;
  for (const std::string& name : split("actions avoid messages mvcc.watchers nemesis nemesis.power.mechanism nodes "
                                       "nodes-of parameters.batch recovery-time seed target",
                                       ' '))
    given[name] = "x";
  std::vector<std::string> names;
  for (const auto& [name, text] : inherited_options(given, child, workload)) names.push_back(name);
  return join(names, " ");
}

TEST(Inheritance, EachKindOfRunGetsWhatItCanUse) {
  EXPECT_EQ(names_inherited_by(ChildRun::sampled, "mvcc"),
            "actions avoid messages mvcc.watchers nemesis nemesis.power.mechanism nodes nodes-of parameters.batch "
            "recovery-time target");
  EXPECT_EQ(names_inherited_by(ChildRun::sampled, "set"),
            "actions messages nemesis nemesis.power.mechanism nodes nodes-of parameters.batch recovery-time target");
  EXPECT_EQ(names_inherited_by(ChildRun::trial, "set"),
            "actions messages nemesis nemesis.power.mechanism nodes nodes-of parameters.batch target");
  EXPECT_EQ(names_inherited_by(ChildRun::fixed_faults, "set"),
            "messages nemesis.power.mechanism nodes nodes-of parameters.batch target");
  EXPECT_EQ(names_inherited_by(ChildRun::suite, "register"),
            "nemesis.power.mechanism nodes nodes-of parameters.batch target");
  EXPECT_EQ(names_inherited_by(ChildRun::regression, "register"), "nodes-of parameters.batch target");
}

TEST(Inheritance, HuntsAndSuitesTakeEachOptionThatItsRowOffersThem) {
  for (const OptionSpec& option : find_verb("run")->options) {
    if (option.parents == Parents::run_only) continue;
    EXPECT_NE(find_option(*find_verb("hunt"), option.name), nullptr) << option.name;
    EXPECT_EQ(find_option(*find_verb("suite"), option.name) != nullptr, option.parents == Parents::hunt_and_suite)
        << option.name;
    EXPECT_TRUE(inherits(ChildRun::sampled, "mvcc", option.name)) << option.name;
  }
}

TEST(Inheritance, TheTargetOfAHuntHasTheOptionsOfItsRunsAndNotThoseOfTheHunt) {
  const auto settings = Request::parse(
      *find_verb("hunt"), split("--reads lease --rollback --time-limit 9s --set nemesis.kill.target=all --budget 1m "
                                "--episodes 3 --seed 7 --workload set --out x",
                                ' '));
  ASSERT_TRUE(settings.ok()) << settings.error().to_string();
  const campaign::Options wanted{{"target", "raft"},
                                 {"reads", "lease"},
                                 {"rollback", "true"},
                                 {"time-limit", "9s"},
                                 {"nemesis.kill.target", "all"}};
  EXPECT_EQ(tested_target(settings.value()).value().options, wanted);
  EXPECT_EQ(chosen_runs(settings.value()).seed, 7U);
}

TEST(Inheritance, ACampaignRefusesExactlyTheOptionsThatNoRunInherits) {
  for (const OptionSpec& option : find_verb("run")->options) {
    const auto matrix =
        campaign::read_matrix("x", "hunt.target = 't'\ntargets.t." + std::string(option.name) + " = '1'");
    const bool is_refused = !matrix && matrix.error().message.find("is set by the campaign") != std::string::npos;
    EXPECT_EQ(is_refused, option.heirs == Heirs::no_runs) << option.name;
  }
  for (const char* name : {"seed", "seeds", "out", "threads", "keep-going", "dry-run", "json", "help"})
    EXPECT_TRUE(is_set_by_campaign(name)) << name;
}

TEST(Inheritance, ARunOfOnlyActionsPerformsThoseThatTheUserNamed) {
  using namespace campaign;
  const Matrix matrix =
      read_matrix("x", "hunt.target = 't'\n[targets.t]\nnemesis = 'kill,actions'\nactions = 'snapshot'").value();
  HuntState state;
  state.seconds = 300;
  const FindingTally tally(matrix, "2026-01-01");
  HuntPlanner planner(matrix, state, tally, {.workloads = {"register"}});
  std::map<std::string, Options> by_stage;
  for (int n = 0; n < 3; ++n) {
    const PlannedRun run = planner.next(std::chrono::minutes(3));
    by_stage[run.stage] = run.spec.options;
  }
  EXPECT_EQ(by_stage.at("only actions").at("actions"), "snapshot");
  EXPECT_FALSE(by_stage.at("only kill").contains("actions"));
}

}  // namespace
}  // namespace faultline::cli
