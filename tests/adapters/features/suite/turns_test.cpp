// The order in which suites and hunts play their cases.
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <set>

#include <faultline/rng.hpp>

#include "adapters/features/suite/planning/enumeration.hpp"
#include "adapters/features/suite/planning/suite_planner.hpp"

namespace faultline::campaign {
namespace {

using Reach = composed::TestResult::Reach;
using Use = SuitePlanner::Use;

// What becomes of a case: how far it gets, or nothing if a finding ends its run.
using Fate = std::function<std::optional<Reach>(const SuiteCase&)>;

SuiteOffer offer_with_two_choices() {
  return {.has_next_version = false, .compaction = "snapshot", .parameters = {{"snapshot-every", {"1000", "20"}}}};
}

// Plays one cluster after the other.
struct OrderedPlay {
  Use use = Use::hunt;
  SuiteOffer offer = offer_with_two_choices();
  SuiteCases cases = {};
  std::vector<std::vector<std::size_t>> begun = {};  // the cases of each run, as far as it came
  std::size_t runs_with_finding = 0;

  SuiteRun run_of(const SuiteBatch& batch, const Fate& fate) {
    SuiteRun run;
    run.record.outcome = Outcome::valid;
    begun.emplace_back();
    for (const std::size_t index : batch.cases) {
      const Instant began(std::chrono::seconds(3 * run.episodes.size()));
      composed::EpisodeRecord& record = run.episodes.emplace_back();
      record.episode = batch.schedule.episodes[run.episodes.size() - 1];
      record.began = began;
      record.test_steps = {{began, "n1 leads."}};
      record.test_phases = {{began, composed::TestPhase::preparation}};
      begun.back().push_back(index);
      const std::optional<Reach> reach = fate(cases[index]);
      if (!reach) {
        run.sightings.push_back({{.detector = "crashed", .sentence = "", .time = began}, "0badc0de", {}});
        run.record.outcome = Outcome::invalid;
        ++runs_with_finding;
        break;
      }
      record.test_result = {*reach, "no"};
      record.ended = began + std::chrono::seconds(2);
    }
    return run;
  }

  void play(const Fate& fate, std::size_t most_runs = 1000) {
    cases = enumerate_cases(choose_variants({}).value(), offer);
    if (use == Use::hunt) std::erase_if(cases, [](const SuiteCase& one) { return suite::is_basic(one.test); });
    SuitePlanner planner(cases, use);
    while (planner.has_next() && begun.size() < most_runs) {
      const SuiteBatch batch = planner.next(1, begun.size());
      planner.learn(batch, run_of(batch, fate));
    }
  }

  // The number of the first run that began such a case, from 0.
  [[nodiscard]] std::size_t first_run_with(const std::function<bool(const SuiteCase&)>& is_such) const {
    const auto has_one = [&](const std::vector<std::size_t>& run) {
      return std::ranges::any_of(run, [&](std::size_t index) { return is_such(cases[index]); });
    };
    return static_cast<std::size_t>(std::ranges::find_if(begun, has_one) - begun.begin());
  }

  [[nodiscard]] std::set<std::string> tests_not_begun() const {
    std::set<std::string> tests;
    for (const SuiteCase& one : cases) tests.insert(one.test);
    for (const std::vector<std::size_t>& run : begun) {
      for (const std::size_t index : run) tests.erase(cases[index].test);
    }
    return tests;
  }
};

std::optional<Reach> always_reached(const SuiteCase& /*one*/) { return Reach::reached; }

// Basics, minor variants and clusters of four nodes are outside of the rounds.
void expect_no_second_turn_before_a_first(const OrderedPlay& play, const Fate& fate) {
  const auto is_turn = [&](const SuiteCase& one) {
    const bool is_in_rounds = !suite::is_basic(one.test) && !one.is_minor() && !has_own_turns(one.needs);
    return is_in_rounds && one.lack.empty() && fate(one) == Reach::reached;
  };
  std::set<std::string> owed, served;
  for (const SuiteCase& one : play.cases) {
    if (is_turn(one)) owed.insert(one.test);
  }
  for (const std::vector<std::size_t>& run : play.begun) {
    for (const std::size_t index : run) {
      const SuiteCase& one = play.cases[index];
      if (!is_turn(one) || served.insert(one.test).second) continue;
      ASSERT_EQ(served, owed) << one.name();
    }
  }
  EXPECT_EQ(served, owed);
}

TEST(Turns, NoTestGetsASecondVariantBeforeEachHasHadOneThatWasReached) {
  for (std::uint64_t seed = 0; seed < 4; ++seed) {
    SCOPED_TRACE(seed);
    // In each test, one variant may be missed, and some turn out not to apply.
    std::map<std::string, Reach> reaches;
    Rng rng(seed);
    for (const suite::Test* test : suite::tests_in_order()) {
      if (suite::is_basic(test->name) || test->proves) continue;
      for (const std::string& variant : test->variants) {
        const std::string name = std::string(test->name) + ":" + variant;
        if (rng.chance(0.3)) reaches[name] = variant == test->variants.front() ? Reach::missed : Reach::inapplicable;
      }
    }
    const Fate fate = [&](const SuiteCase& one) {
      const auto reach = reaches.find(one.test + ":" + one.variant);
      return reach == reaches.end() ? Reach::reached : reach->second;
    };
    OrderedPlay play{.use = seed % 2 == 0 ? Use::hunt : Use::suite};
    if (seed >= 2) play.offer.group_lacks = {{"transfer", "no transfer"}, {"power", "no power"}};
    play.play(fate);
    expect_no_second_turn_before_a_first(play, fate);
  }
}

TEST(Turns, TheFirstVariantThatAppliesIsPlayedWithTheOtherSettings) {
  SuiteOffer offer = offer_with_two_choices();
  offer.size_lacks = {{4, "not four"}};
  const SuiteCases cases = enumerate_cases(choose_variants({}).value(), offer);
  const auto is_wanted = [](const SuiteCase& one) {
    return one.test == "removed-voter" && one.settings.at("parameters.snapshot-every") == "1000";
  };
  EXPECT_EQ(std::ranges::count_if(cases, is_wanted), 1);
}

TEST(Turns, AHuntChangesMembersOnItsFirstClusterAndHasFourNodesOnItsSecond) {
  OrderedPlay play;
  play.play(always_reached, 3);
  EXPECT_EQ(play.first_run_with(&SuiteCase::changes_members), 0U);
  EXPECT_EQ(play.first_run_with([](const SuiteCase& one) { return one.name().starts_with("minority:of-four"); }), 1U);
}

TEST(Turns, ATestThatIsNeverReachedDoesNotHoldUpTheSecondRound) {
  OrderedPlay play;
  play.play([](const SuiteCase& one) { return one.test == "stale-tail" ? Reach::missed : Reach::reached; });
  const std::size_t second_round =
      play.first_run_with([](const SuiteCase& one) { return one.test == "figure-8" && one.variant != "backlog-12"; });
  EXPECT_LT(second_round, play.first_run_with(
                              [](const SuiteCase& one) { return one.test == "stale-tail" && one.variant == "plain"; }));
}

TEST(Turns, AHuntDoesNotRepeatWhatItPlayedBeforeAFinding) {
  OrderedPlay play;
  play.play([](const SuiteCase& one) { return one.needs.snapshot ? std::nullopt : always_reached(one); }, 6);
  std::set<std::size_t> seen;
  for (const std::vector<std::size_t>& run : play.begun) {
    for (const std::size_t index : run) EXPECT_TRUE(seen.insert(index).second) << play.cases[index].name();
  }
  EXPECT_GT(play.runs_with_finding, 0U);
}

TEST(Turns, SettingsWithWhichAFindingEndsEveryRunGiveWayToOthers) {
  for (const Use use : {Use::hunt, Use::suite}) {
    OrderedPlay play{.use = use};
    play.play(
        [](const SuiteCase& one) {
          const bool strikes = one.settings.at("parameters.snapshot-every") == "20" && !suite::is_basic(one.test);
          return strikes ? std::nullopt : always_reached(one);
        },
        40);
    EXPECT_EQ(play.tests_not_begun(), std::set<std::string>());
  }
}

}  // namespace
}  // namespace faultline::campaign
