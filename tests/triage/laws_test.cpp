// The laws of result_of(), on generated attempts. laws_test.py has them through the real commands.
#include <gtest/gtest.h>

#include <faultline/rng.hpp>

#include <algorithm>
#include <array>
#include <ranges>
#include <set>
#include <string>

#include "adapters/features/campaign/ledger/result.hpp"
#include "history/finding_classes.hpp"
#include "reports/campaign/campaign_page.hpp"

namespace faultline::campaign {
namespace {

using Names = std::set<std::string>;

constexpr std::uint64_t cases_per_law = 300;
constexpr const char* tonight = "2027-01-10 02:00:00 UTC";
constexpr std::array classes{"stale-read", "lost-write", "crashed", "diverged"};
constexpr std::array fault_kinds{"kill", "partition", "pause"};

// Only the target "etcd" may lose writes, and only the canary may have stale reads.
Matrix campaign_plan() {
  return read_matrix("x.toml", R"(
name = "laws"
matrix = { target = ["etcd", "raft"], nemesis = ["kill", "partition"], seeds = "1..2" }
known = [{ target = "etcd", class = "lost-write", until = 2027-02-01, why = "filed" }]
canary = [{ name = "planted", target = "etcd", nemesis = "pause", seeds = "1..2", expect = ["stale-read"] }]
)")
      .value();
}

Matrix hunt_plan() {
  return read_matrix("x.toml", R"(
name = "laws"
hunt.target = "etcd"
known = [{ target = "etcd", class = "lost-write", until = 2027-02-01, why = "filed" }]
)")
      .value();
}

Finding finding_of(const std::string& name) {
  const bool is_of_nodes = find_class(name)->is_observed();
  return {.detector = name,

          .sentence = "It has " + name,
          .signature = is_of_nodes ? name : "",
          .origin = is_of_nodes ? Origin::nodes : Origin::history,
          .cause = name};
}

// As it is read back from results.jsonl.
Record attempt_at(const Matrix& plan, std::size_t index, Rng& rng, std::uint64_t failures_in_ten) {
  Record record{.index = index, .run = plan.hunt ? "0000" + std::to_string(index) : plan.runs[index].id};
  if (plan.hunt) record.planned = {index, "sampled", {{"workload", "register"}}};
  constexpr std::array others{Outcome::valid, Outcome::valid, Outcome::unknown, Outcome::broken};
  record.outcome = rng.below(10) < failures_in_ten ? Outcome::invalid : others.at(rng.below(others.size()));
  record.vacuous = record.outcome == Outcome::unknown && rng.below(2) == 0;
  record.is_unchecked = record.outcome == Outcome::broken && rng.below(2) == 0;
  const std::uint64_t chosen = record.outcome == Outcome::invalid ? 1 + rng.below(rng.below(3) == 0 ? 15 : 2) : 0;
  for (std::size_t bit = 0; bit < classes.size(); ++bit) {
    if ((chosen >> bit & 1U) != 0) record.findings.push_back(finding_of(classes.at(bit)));
  }
  if (!record.findings.empty() && rng.below(2) == 0) record.shape = "write read";
  record.operations = rng.below(1000);
  record.measured.directory = "runs/" + record.run + "/" + std::to_string(rng.below(1000));
  return record_from(to_line(record, true)).value();
}

// Each run has no attempt, one or several.
std::vector<Record> attempts_for(const Matrix& plan, Rng& rng) {
  const std::uint64_t failures_in_ten = rng.below(4);
  std::vector<Record> records;
  for (std::size_t index = 0; index < (plan.hunt ? 6 : plan.runs.size()); ++index) {
    for (std::uint64_t left = rng.below(4); left > 0; --left)
      records.push_back(attempt_at(plan, index, rng, failures_in_ten));
  }
  return records;
}

CampaignResult result_for(const Matrix& plan, std::vector<Record> records, const Circumstances& circumstances = {}) {
  return result_of(plan, {{.header = {.began = tonight}, .records = std::move(records)}}, circumstances).value();
}

// "TARGET CLASS known", or without the last word.
Names findings_in(const CampaignReport& report) {
  Names names;
  for (const CampaignFinding& one : report.findings)
    names.insert(one.target + " " + one.example.detector + (one.state == FindingState::known ? " known" : ""));
  return names;
}

TEST(Laws, AddingAnAttemptNeverRemovesAFinding) {
  std::size_t retries_of_failures = 0;
  for (std::uint64_t seed = 0; seed < cases_per_law / 3; ++seed) {
    Rng rng(seed);
    const Matrix plan = seed % 2 == 0 ? campaign_plan() : hunt_plan();
    std::vector<Record> records;
    CampaignReport before;
    for (const Record& added : attempts_for(plan, rng)) {
      const bool follows_failure =
          !records.empty() && records.back().run == added.run && !records.back().findings.empty();
      retries_of_failures += follows_failure && added.findings.empty() ? 1 : 0;
      records.push_back(added);
      const CampaignReport after = result_for(plan, records).report;
      ASSERT_TRUE(std::ranges::includes(findings_in(after), findings_in(before))) << seed;
      ASSERT_TRUE(campaign_exit_code(before) != 1 || campaign_exit_code(after) == 1) << seed;
      before = after;
    }
  }
  EXPECT_GT(retries_of_failures, 20U);
}

TEST(Laws, OrderSplitAndCopiesOfAttemptsDoNotMatter) {
  const auto outputs = [](const Matrix& plan, const CampaignResult& result) {
    return result_json(plan, result) + render_campaign_markdown(result.report) + render_campaign_junit(result.report) +
           reports::render_campaign_page(result.report, {});
  };
  for (std::uint64_t seed = 0; seed < cases_per_law / 3; ++seed) {
    Rng rng(seed);
    const Matrix plan = seed % 2 == 0 ? campaign_plan() : hunt_plan();
    const std::vector<Record> records = attempts_for(plan, rng);
    std::vector<Attempts> shards(1 + rng.below(4), {.header = {.began = tonight}});
    for (const Record& record : records) {
      for (std::uint64_t copies = 1 + rng.below(2); copies > 0; --copies) {
        std::vector<Record>& own = shards[rng.below(shards.size())].records;
        own.insert(own.begin() + static_cast<std::ptrdiff_t>(rng.below(own.size() + 1)), record);
      }
    }
    ASSERT_EQ(outputs(plan, result_of(plan, shards).value()), outputs(plan, result_for(plan, records))) << seed;
  }
}

// The brute-force twin of the tally, for the expectations of these two plans.
Names findings_by_hand(const Matrix& plan, const std::vector<Record>& records) {
  Names names;
  for (const Record& record : records) {
    const std::string target = plan.hunt ? "etcd" : plan.targets[plan.runs[record.index].target].name;
    const bool is_canary = !plan.hunt && plan.runs[record.index].canary != none;
    for (const Finding& finding : record.findings) {
      if (is_canary && finding.detector == "stale-read") continue;
      const bool is_known = target == "etcd" && finding.detector == "lost-write";
      names.insert(target + " " + finding.detector + (is_known ? " known" : ""));
    }
  }
  return names;
}

TEST(Laws, AnExpectationAccountsOnlyForTheFindingsThatItNames) {
  std::array<std::size_t, 2> nights{};
  for (std::uint64_t seed = 0; seed < cases_per_law; ++seed) {
    Rng rng(seed);
    const Matrix plan = seed % 2 == 0 ? campaign_plan() : hunt_plan();
    const std::vector<Record> records = attempts_for(plan, rng);
    const CampaignReport report = result_for(plan, records).report;
    const Names expected = findings_by_hand(plan, records);
    const bool must_fail =
        std::ranges::any_of(expected, [](const std::string& name) { return !name.ends_with(" known"); });
    ASSERT_EQ(findings_in(report), expected) << seed;
    ASSERT_EQ(campaign_exit_code(report) == 1, must_fail) << seed;
    ASSERT_EQ(render_campaign_junit(report).contains("<failure "), must_fail) << seed;
    if (!expected.empty()) ++nights.at(must_fail ? 1 : 0);
  }
  EXPECT_GT(std::min(nights[0], nights[1]), 5U);
}

TEST(Laws, AttemptsOnDifferentBuildsNeverCombine) {
  const Matrix plan = campaign_plan();
  std::size_t refusals = 0;
  for (std::uint64_t seed = 0; seed < cases_per_law; ++seed) {
    Rng rng(seed);
    std::vector<Attempts> shards(1 + rng.below(4));
    bool differ = false;
    for (const auto part : {&Build::programs, &Build::sources, &Build::commit, &Build::simulator}) {
      Names values;
      for (Attempts& shard : shards) {
        shard.header.build.*part = std::array{"", "", "a", "a", "a", "b"}.at(rng.below(6));
        values.insert(shard.header.build.*part);
      }
      differ = differ || (values.contains("a") && values.contains("b"));
    }
    ASSERT_EQ(result_of(plan, shards).ok(), !differ) << seed;
    refusals += differ ? 1 : 0;
  }
  EXPECT_GT(refusals, 30U);
}

// One run of a target under some kinds of faults.
struct SmallNight {
  std::string target;
  Names faults;
  Outcome outcome = Outcome::valid;

  static SmallNight drawn(Rng& rng, Outcome outcome) {
    SmallNight night{rng.below(4) == 0 ? "raft" : "etcd", {}, outcome};
    for (const char* kind : fault_kinds) {
      if (rng.below(2) == 0) night.faults.insert(kind);
    }
    return night;
  }

  // It is added to the history, as its file is read back.
  CampaignReport play(std::vector<PastCampaign>& history) const {
    const Matrix plan =
        read_matrix("x.toml", "name = 'n'\nmatrix = { seeds = [1], target = '" + target + "' }").value();
    Record record{.index = 0, .run = plan.runs[0].id, .outcome = outcome};
    if (outcome == Outcome::invalid) record.findings = {finding_of("stale-read")};
    for (const std::string& kind : faults) record.faults.push_back({kind, 1, true});
    const CampaignResult result = result_for(plan, {record}, {.earlier = history});
    history.push_back(past_from(to_json(result.night)).value());
    return result.report;
  }
};

TEST(Laws, AFindingIsGoneOnlyIfTheNightHasTestedWhatItNeeds) {
  std::size_t clean_nights = 0;
  for (std::uint64_t seed = 0; seed < cases_per_law; ++seed) {
    Rng rng(seed);
    constexpr std::array outcomes{Outcome::valid, Outcome::valid, Outcome::unknown, Outcome::broken};
    const SmallNight red = SmallNight::drawn(rng, Outcome::invalid);
    const SmallNight next = SmallNight::drawn(rng, outcomes.at(rng.below(outcomes.size())));
    const bool has_tested =
        next.outcome == Outcome::valid && next.target == red.target && std::ranges::includes(next.faults, red.faults);
    std::vector<PastCampaign> history;
    red.play(history);
    const CampaignReport second = next.play(history);
    ASSERT_EQ(second.gone.size(), has_tested ? 1U : 0U) << seed;
    ASSERT_EQ(second.not_retested.size(), has_tested ? 0U : 1U) << seed;
    ASSERT_EQ(red.play(history).findings.at(0).state, has_tested ? FindingState::fresh : FindingState::again) << seed;
    clean_nights += has_tested ? 1 : 0;
  }
  EXPECT_GT(clean_nights, 20U);
}

TEST(Laws, NoVerdictDependsOnTheWordsOfAGoalOrAFinding) {
  const Matrix plan = campaign_plan();
  std::set<int> codes;
  for (std::uint64_t seed = 0; seed < cases_per_law; ++seed) {
    Rng rng(seed);
    std::vector<Record> records, reworded;
    for (const RunSpec& run : plan.runs) {
      Record& record = records.emplace_back(Record{.index = run.index, .run = run.id, .outcome = Outcome::valid});
      const std::uint64_t count = rng.below(4);
      record.goals = {{.name = "model",
                       .attempts = 1,
                       .count = count,
                       .reason = count == 0 ? "no model" : "",
                       .need = TestGoal::Need::required,
                       .id = TestGoal::Id::model}};
      if (run.canary != none || rng.below(30) == 0) {
        record.outcome = Outcome::invalid;
        record.findings = {finding_of("stale-read")};
      }
      Record& other = reworded.emplace_back(record);
      other.goals[0].name = "any fault";
      for (Finding& finding : other.findings)
        finding.sentence = "Matches etcd issue #1, fixed in 3.4.1. Or so it says.";
      other = record_from(to_line(other, true)).value();
    }
    const CampaignReport one = result_for(plan, records).report, other = result_for(plan, reworded).report;
    ASSERT_EQ(campaign_exit_code(other), campaign_exit_code(one)) << seed;
    ASSERT_FALSE(campaign_headline(other).contains("known issue")) << seed;
    codes.insert(campaign_exit_code(one));
  }
  EXPECT_EQ(codes, (std::set{0, 1, 2}));
}

template <int Which>
concept NamesAClass = requires {
  typename std::integral_constant<std::size_t, ClassName(Which == 0 ? "stale-read" : "stale-reed").text.size()>;
};

TEST(FindingClasses, OneWithoutARowDoesNotCompile) {
  EXPECT_TRUE(NamesAClass<0>);
  EXPECT_FALSE(NamesAClass<1>);
}

}  // namespace
}  // namespace faultline::campaign
