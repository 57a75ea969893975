// FakeSuite plays the suite's plan on a system whose behaviour in each test is given.
#pragma once

#include <gtest/gtest.h>

#include <functional>

#include "adapters/features/suite/planning/enumeration.hpp"
#include "adapters/features/suite/planning/suite_planner.hpp"
#include "adapters/features/suite/planning/suite_results.hpp"
#include "history/notes/raft/raft_rules.hpp"

namespace faultline::campaign::fakes {

using namespace std::chrono_literals;
using reports::SuiteState;

enum class Behaviour : std::uint8_t {
  passes,
  misses,
  seems_broken,
  is_skipped,
  does_not_apply,
  is_not_audited,
  has_no_verdict,
  fails,
  fails_unnoticed,
  fails_at_end,
  fails_at_restart,
  fails_early,
  fails_next
};
using System = std::function<Behaviour(const ComposedEpisode&)>;

inline bool is_control(const ComposedEpisode& episode) { return episode.variant.ends_with("+control"); }

// The tests behave so by their decisive steps.
inline System with(Behaviour behaviour, const std::set<std::string>& tests) {
  return [=](const ComposedEpisode& episode) {
    return tests.contains(episode.test) && !is_control(episode) ? behaviour : Behaviour::passes;
  };
}

// Each test fails that needs this, as does its control.
inline System without(suite::Basic basic) {
  return [=](const ComposedEpisode& episode) {
    const suite::Test& test = *suite::find_test(episode.test).value();
    if (test.proves == basic || suite::needs_of(test, episode.variant).value().basics.contains(basic))
      return Behaviour::fails;
    const bool loses_data = basic == suite::Basic::power_loss && episode.restart == ComposedEpisode::Restart::power;
    return loses_data ? Behaviour::fails_at_restart : Behaviour::passes;
  };
}

struct FakeSuite {
  SuiteOffer offer = {};
  std::vector<std::string> names = {};
  bool is_finding_known = false;
  std::string detector = "diverged", signature = {};
  std::function<std::string(const ComposedEpisode&)> finding_id = [](const auto&) { return "0badc0de"; };
  std::set<std::string> known_ids = {};
  std::set<std::string> stalling = {};  // The finding of these tests is that a majority serves no write.
  SuiteCases cases = {};
  std::vector<SuiteBatch> batches = {};
  reports::SuiteReport report = {};
  // These tests break that rule, without any harm.
  std::set<std::string> breaking = {};
  RuleViolation violation = {.rule = "commit-majority"};
  // Not empty: what any test does once a final restart has damaged its cluster.
  std::optional<Behaviour> after_restart = {};
  bool breaks_rule_after_restart = false;
  bool blames_harm_on_rule = false;  // The messages show `violation` as the cause of each finding.

  void break_rule(SuiteRun& played, Instant time) const {
    played.violations = {violation};
    played.violations.back().time = time;
    played.is_sound_but_for_rules = true;
    if (violation.is_guess) return;
    played.sightings = {
        {{.detector = "broken-rule", .sentence = "", .signature = signature_of(violation)}, "ab1e", {}}};
    played.record.outcome = Outcome::invalid;
  }

  [[nodiscard]] SuiteRun run(const SuiteBatch& batch, const System& system) const {
    using enum Behaviour;
    SuiteRun played;
    played.record.outcome = Outcome::valid;
    Behaviour behaviour = passes;
    for (const ComposedEpisode& episode : batch.schedule.episodes) {
      const bool is_left_over = behaviour == fails_next;
      const bool is_damaged = std::ranges::any_of(played.episodes, [](const composed::EpisodeRecord& earlier) {
        return earlier.episode.restart != ComposedEpisode::Restart::absent;
      });
      behaviour = is_left_over ? fails_early : system(episode);
      if (is_damaged) behaviour = after_restart.value_or(behaviour);
      const Instant began(10s * static_cast<int>(played.episodes.size()));
      played.episodes.push_back({.episode = episode, .began = began, .elections = {250ms}});
      played.episodes.back().test_result = {composed::TestResult::Reach::reached};
      if (behaviour != is_skipped)
        played.episodes.back().test_steps = {{began + (is_left_over ? 2s : 0s), "n1 leads."}};
      auto phase = behaviour == fails_early ? composed::TestPhase::preparation : composed::TestPhase::decisive;
      if (behaviour == fails_at_restart) phase = composed::TestPhase::restart;
      played.episodes.back().test_phases = {{began, phase}};
      if (behaviour == fails_at_restart || behaviour == fails_early) behaviour = fails;
      if (behaviour == misses)
        played.episodes.back().test_result = {composed::TestResult::Reach::missed, "n1 did not win"};
      if (behaviour == seems_broken)
        played.episodes.back().test_result = {.detail = "no harm showed", .seems_broken = true};
      if (behaviour == is_skipped)
        played.episodes.back().test_result = {composed::TestResult::Reach::inapplicable, "no role"};
      if (behaviour == does_not_apply)
        played.episodes.back().test_result = {composed::TestResult::Reach::inapplicable, "no snapshot"};
      const bool breaks_rule = breaking.contains(episode.test) || (is_damaged && breaks_rule_after_restart);
      if (breaks_rule && played.violations.empty()) break_rule(played, began + 1s);
      if (behaviour == has_no_verdict) played.record.outcome = Outcome::unknown;
      if (behaviour == fails || behaviour == fails_unnoticed || behaviour == fails_at_end) {
        const bool stalls = stalling.contains(episode.test);
        const Finding finding{.detector = stalls ? "no-failover" : detector,
                              .sentence = "",
                              .signature = stalls ? "" : signature,
                              .time = began + (behaviour == fails_at_end ? 1000s : 1s)};
        played.record.findings.push_back(finding);
        const std::string id = finding_id(episode);
        played.sightings.push_back({finding, id, {.is_accepted = is_finding_known || known_ids.contains(id)}});
        played.record.outcome = Outcome::invalid;
        if (blames_harm_on_rule) {
          break_rule(played, began + 1s);
          played.sightings.front().finding.time = began + 1s;
          played.record.findings.push_back(played.sightings.front().finding);
        }
      }
      if (behaviour == fails || behaviour == is_not_audited) break;
      played.episodes.back().ended = began + 5s;
    }
    return played;
  }

  // Three clusters run side by side. Returns the exit code.
  int play(const System& system) {
    cases = enumerate_cases(choose_variants(names).value(), offer);
    return play_cases(system);
  }

  int play_cases(const System& system) {
    SuitePlanner planner(cases, SuitePlanner::Use::suite);
    for (std::size_t ended = 0; ended < 2000; ++ended) {
      while (batches.size() < ended + 3 && planner.has_next()) batches.push_back(planner.next(3, batches.size()));
      if (ended == batches.size()) break;
      planner.learn(batches[ended], run(batches[ended], system));
    }
    EXPECT_EQ(planner.cases_left(), 0U);
    report = suite_results(cases, "suite");
    report.are_tests_named = !names.empty();
    for (const reports::SuiteProblem& problem : report.problems) {
      const FindingState state = problem.is_known ? FindingState::known : FindingState::fresh;
      report.findings.push_back({.id = problem.finding, .example = {.detector = detector}, .state = state});
    }
    return report.exit_code();
  }

  [[nodiscard]] const reports::SuiteTest& test(std::string_view name) const {
    const auto found = std::ranges::find(report.tests, name, &reports::SuiteTest::name);
    return report.tests.at(static_cast<std::size_t>(found - report.tests.begin()));
  }
  [[nodiscard]] std::size_t others() const { return report.tests.size() - report.count(SuiteState::passed); }
  [[nodiscard]] std::string problems() const {
    std::string ids;
    for (const auto& problem : report.problems) ids += (ids.empty() ? "" : " ") + problem.id;
    return ids;
  }
  [[nodiscard]] bool prints(const std::string& text) const {
    return render_suite_terminal(report, {}).find(text) != std::string::npos;
  }
  [[nodiscard]] bool prints_if_verbose(const std::string& text) const {
    return render_suite_terminal(report, {.verbose = true}).find(text) != std::string::npos;
  }
};

inline const System correct = with(Behaviour::passes, {});

}  // namespace faultline::campaign::fakes
