#include "suite_report.hpp"

#include <faultline/outcome.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <set>

#include "campaign/changes.hpp"
#include "finding_title.hpp"
#include "history/base/phrases.hpp"
#include "history/raft/raft_rules.hpp"
#include "words.hpp"

namespace faultline::reports {
namespace {

std::size_t variants_in_state(const SuiteTest& test, SuiteState state) {
  return static_cast<std::size_t>(std::ranges::count(test.variants, state, &SuiteVariant::state));
}

}  // namespace

const SuiteStateWords& words_of(SuiteState state) {
  static constexpr auto by_state =
      std::to_array<SuiteStateWords>({{"failed", "failed", "✗", "bad"},
                                      {"known", "known to fail", "✗", "unknown"},
                                      {"blocked", "blocked", "–", "untested"},
                                      {"undecided", "undecided", "?", "unknown"},
                                      {"passed", "passed", "✓", "good"},
                                      {"blocked", "blocked", "–", "untested"},
                                      {"not-reached", "not reached", "?", "unknown"},
                                      {"not-run", "not run", "–", "untested"},
                                      {"inapplicable", "does not apply", "–", "untested"}});
  return by_state.at(static_cast<std::size_t>(state));
}

std::string SuiteProblem::evidence() const {
  std::vector<std::string> sentences;
  if (!why_unexplained.empty()) sentences.push_back(why_unexplained);
  if (recurrences > 0)
    sentences.push_back(fmt::format("Alone, it recurred in {} of {}.", recurrences, counted(repeats, "run")));
  if (clean_controls > 0) sentences.emplace_back("Without the decisive step, it did not come.");
  if (!why_new.empty()) sentences.push_back(why_new);
  return join(sentences, " ");
}

const SuiteVariant& SuiteTest::leading_variant() const {
  return *std::ranges::min_element(variants, {}, [](const SuiteVariant& variant) {
    return std::pair(variant.is_minor && variant.state >= SuiteState::passed, variant.state);
  });
}

SuiteState SuiteTest::state() const {
  return leading_variant().state == SuiteState::harmed ? SuiteState::blocked : leading_variant().state;
}

std::string SuiteTest::note() const {
  if (state() == SuiteState::failed && !leading_variant().detail.empty()) return leading_variant().detail;
  if (state() <= SuiteState::known)
    return fmt::format("{}:{}{}", name, leading_variant().name, state() == SuiteState::known ? ", known" : "");
  if (state() == SuiteState::blocked) {
    std::set<std::string> blockers;
    for (const SuiteVariant& variant : variants) {
      if (variant.state == leading_variant().state) blockers.insert(variant.blocked_by);
    }
    return "blocked by " + join({blockers.begin(), blockers.end()}, " and ");
  }
  if (state() != SuiteState::passed) return std::string(words_of(state()).text);
  const std::size_t passed = variants_in_state(*this, SuiteState::passed);
  const std::string all = counted(variants.size(), "variant");
  if (passed < variants.size()) return fmt::format("{} of {}", passed, all);
  return is_complete() ? all : all + ", not with all settings";
}

bool SuiteTest::is_complete() const {
  return std::ranges::all_of(variants, [](const SuiteVariant& variant) {
    return variant.state == SuiteState::inapplicable || (variant.state == SuiteState::passed && variant.detail.empty());
  });
}

std::size_t SuiteReport::count(SuiteState state) const {
  return static_cast<std::size_t>(std::ranges::count(tests, state, &SuiteTest::state));
}

const SuiteTest* SuiteReport::test_of(const SuiteProblem& problem) const {
  const auto found = std::ranges::find(tests, problem.id, &SuiteTest::name);
  return found == tests.end() ? nullptr : &*found;
}

const SuiteProblem* SuiteReport::problem_of(const SuiteTest& test) const {
  const auto found = std::ranges::find(problems, test.name, &SuiteProblem::id);
  return found == problems.end() ? nullptr : &*found;
}

const CampaignFinding* SuiteReport::finding_of(const SuiteProblem& problem) const {
  const auto found = std::ranges::find(findings, problem.finding, &CampaignFinding::id);
  return found == findings.end() ? nullptr : &*found;
}

std::string SuiteReport::title_of(const SuiteProblem& problem) const {
  if (problem.violation) return broken_rule_title(signature_of(*problem.violation));
  const CampaignFinding* finding = finding_of(problem);
  if (finding == nullptr) return "A test failed";
  const SuiteTest* test = test_of(problem);
  const bool fits_test = test != nullptr && std::ranges::count(test->failure_kinds, finding_kind(*finding)) > 0;
  return fits_test ? std::string(test->failure_title) : finding_title(*finding);
}

std::vector<std::string> SuiteReport::tests_blocked_by(const SuiteProblem& problem) const {
  std::vector<std::string> names;
  for (const SuiteTest& test : tests) {
    if (test.leading_variant().blocked_by == problem.id) names.emplace_back(test.name);
  }
  return names;
}

std::string SuiteReport::problems_text() const {
  const auto known = static_cast<std::size_t>(std::ranges::count(problems, true, &SuiteProblem::is_known));
  if (known == problems.size()) return counted(known, "known problem");
  const std::size_t fresh = problems.size() - known;
  const std::string amount =
      known == 0 ? counted(fresh, "problem") : fmt::format("{} and {} known", counted(fresh, "new problem"), known);
  return fresh == 1 ? amount : amount + "; fix them in this order";
}

std::string SuiteReport::why_undecided() const {
  using enum SuiteState;
  const std::size_t applying = tests.size() - count(inapplicable);
  const std::size_t reached = count(passed) + count(known) + count(failed);
  if (missing_shards > 0) return counted(missing_shards, "shard is", "shards are") + " missing";
  if (applying == 0) return "no test applies";
  if (count(undecided) > 0) return fmt::format("the runs of {} have no verdict", counted(count(undecided), "test"));
  if (are_tests_named && reached < tests.size())
    return "a test that --test names was blocked or not reached, or does not apply";
  if (2 * count(blocked) > applying)
    return fmt::format("{} of the {} tests that apply are blocked", count(blocked), applying);
  if (4 * reached < 3 * (applying - count(blocked)))
    return fmt::format("only {} of the {} tests that apply were reached, and a pass needs three in four", reached,
                       applying);
  std::size_t passes = 0, misses = 0, known_failures = 0;
  for (const SuiteTest& test : tests) {
    passes += variants_in_state(test, passed);
    known_failures += variants_in_state(test, known);
    misses += variants_in_state(test, not_reached) + variants_in_state(test, not_run);
  }
  // A run ends at its first finding, so a known one that most runs have leaves little tested.
  if (!are_tests_named && known_failures > 3 * passes)
    return fmt::format("known findings ended {} variants, and only {} passed", known_failures, passes);
  passes += known_failures;
  if (passes >= misses) return {};
  return fmt::format("only {} of {} variants were reached, and a pass needs half", passes, passes + misses);
}

int SuiteReport::exit_code() const {
  const auto is_new = [](const CampaignFinding& finding) { return finding.state != FindingState::known; };
  return faultline::exit_code(
      OutcomeFlags{.is_interrupted = is_interrupted,
                   .has_finding = std::ranges::count(problems, false, &SuiteProblem::is_known) > 0 ||
                                  std::ranges::any_of(findings, is_new),
                   .has_harness_error = !harness_error.empty(),
                   .is_undecided = !why_undecided().empty()});
}

std::string SuiteReport::headline() const {
  const std::string applying = counted(tests.size() - count(SuiteState::inapplicable), "test");
  const std::string passed = fmt::format("{} of {} passed", count(SuiteState::passed), applying);
  switch (exit_code()) {
    case 0: return findings.empty() ? "✓ " + passed : "✓ No new problem; " + passed;
    case 1: return "✗ " + problems_text();
    case 2: return "? Too little was tested";
    default: return "! The suite did not finish";
  }
}

std::string SuiteReport::scope() const {
  return fmt::format("{}{} · {}", outside(system), shard.empty() ? "" : " · shard " + shard,
                     date_and_commit(utc, commit));
}

std::string SuiteReport::left_out() const {
  if (!has_run_out_of_time) return {};
  std::vector<std::string> whole_tests;
  std::size_t variants = 0;
  for (const SuiteTest& test : tests) {
    if (test.state() == SuiteState::not_run) whole_tests.emplace_back(test.name);
    if (test.state() != SuiteState::failed) variants += variants_in_state(test, SuiteState::not_run);
  }
  if (variants == 0) return "The budget ran out before the last repeats, and plays with other settings.";
  return fmt::format("The budget left out {}{}.", counted(variants, "variant"),
                     whole_tests.empty() ? ", but no whole test" : ", among them all of " + join(whole_tests, ", "));
}

std::vector<std::string> SuiteReport::caveats() const {
  std::vector<std::string> sentences;
  if (missing_shards > 0)
    sentences.push_back("This result lacks the tests of " + counted(missing_shards, "shard") + ".");
  if (has_run_out_of_time) sentences.push_back(left_out());
  sentences.insert(sentences.end(), warnings.begin(), warnings.end());
  return sentences;
}

std::string SuiteReport::counts_text() const {
  using enum SuiteState;
  std::vector<std::string> parts;
  for (const SuiteState state : {passed, failed, known, blocked, undecided, not_reached, not_run, inapplicable}) {
    const bool is_plural_verb = state == inapplicable && count(state) > 1;
    if (state == passed || count(state) > 0)
      parts.push_back(fmt::format("{} {}", count(state), is_plural_verb ? "do not apply" : words_of(state).text));
  }
  const auto in_part =
      std::ranges::count_if(tests, [](const SuiteTest& test) { return test.state() == passed && !test.is_complete(); });
  if (in_part > 0) parts.front() += fmt::format(" ({} in part)", in_part);
  return join(parts, ", ");
}

Property suite_property(const SuiteReport& report) {
  Property property{.id = "suite", .claim = "The tests of the Raft suite pass"};
  // A hunt plays no controls, so it says only when a finding came.
  for (const SuiteProblem& problem : report.problems)
    property.findings.push_back(
        outside(fmt::format("{} during {}{}", problem.finding, problem.played, problem.is_known ? ", known" : "")));
  if (!report.tests.empty() && report.count(SuiteState::inapplicable) == report.tests.size()) {
    property.lack = report.tests.front().leading_variant().detail;
  } else if (report.why_undecided().empty()) {
    property.count = report.count(SuiteState::passed);
    property.evidence = report.counts_text();
  } else {
    property.lack = report.counts_text() + "; `faultline suite` plays them all";
  }
  // The test is there only if the user has named a next version.
  const auto upgrade = std::ranges::find(report.tests, "upgrade", &SuiteTest::name);
  if (upgrade != report.tests.end() && upgrade->state() != SuiteState::passed && property.findings.empty())
    (property.lack.empty() ? property.evidence : property.lack).insert(0, "no upgrade was played to its end; ");
  return property;
}

}  // namespace faultline::reports
