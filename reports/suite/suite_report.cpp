#include "suite_report.hpp"

#include <faultline/outcome.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "history/base/phrases.hpp"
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
                                      {"undecided", "undecided", "?", "unknown"},
                                      {"passed", "passed", "✓", "good"},
                                      {"not-reached", "not reached", "?", "unknown"},
                                      {"not-run", "not run", "–", "untested"},
                                      {"inapplicable", "does not apply", "–", "untested"}});
  return by_state.at(static_cast<std::size_t>(state));
}

std::string SuiteFailure::rate_text() const {
  if (repeats == 0) return {};
  if (recurrences > 0) return fmt::format("Alone, it recurred in {} of {}.", recurrences, counted(repeats, "run"));
  return fmt::format("Alone, it did not recur in {}: it is rare, or needs the tests before it.",
                     counted(repeats, "run"));
}

const SuiteVariant& SuiteTest::leading_variant() const {
  return *std::ranges::min_element(variants, {}, &SuiteVariant::state);
}

std::string SuiteTest::note() const {
  if (failure) return failure->name + (state() == SuiteState::known ? ", known" : "");
  if (state() != SuiteState::passed) return std::string(words_of(state()).text);
  const std::size_t passed = variants_in_state(*this, SuiteState::passed);
  const std::string all = counted(variants.size(), "variant");
  return passed == variants.size() ? all : fmt::format("{} of {}", passed, all);
}

std::size_t SuiteReport::count(SuiteState state) const {
  return static_cast<std::size_t>(std::ranges::count(tests, state, &SuiteTest::state));
}

const SuiteTest* SuiteReport::best_test_of(const std::string& finding) const {
  const SuiteTest* best = nullptr;
  std::size_t most_recurrences = 0;
  for (const SuiteTest& test : tests) {
    if (!test.failure || test.failure->finding != finding) continue;
    if (best == nullptr || test.failure->recurrences > most_recurrences) best = &test;
    most_recurrences = std::max(most_recurrences, test.failure->recurrences);
  }
  return best;
}

std::string SuiteReport::why_undecided() const {
  using enum SuiteState;
  const std::size_t applying = tests.size() - count(inapplicable);
  const std::size_t reached = count(passed) + count(known) + count(failed);
  if (applying == 0) return "no test applies";
  if (count(undecided) > 0) return fmt::format("the runs of {} have no verdict", counted(count(undecided), "test"));
  if (are_tests_named && reached < tests.size()) return "a test that --test names was not reached, or does not apply";
  if (4 * reached < 3 * applying)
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
                   .has_finding = count(SuiteState::failed) > 0 || std::ranges::any_of(findings, is_new),
                   .has_harness_error = !harness_error.empty(),
                   .is_undecided = !why_undecided().empty()});
}

std::string SuiteReport::counts_text() const {
  using enum SuiteState;
  std::vector<std::string> parts;
  for (const SuiteState state : {passed, failed, known, undecided, not_reached, not_run, inapplicable}) {
    const bool is_plural_verb = state == inapplicable && count(state) > 1;
    if (state == passed || count(state) > 0)
      parts.push_back(fmt::format("{} {}", count(state), is_plural_verb ? "do not apply" : words_of(state).text));
  }
  return join(parts, ", ");
}

Property suite_property(const SuiteReport& report) {
  Property property{.id = "suite", .claim = "The tests of the Raft suite pass"};
  for (const SuiteTest& test : report.tests) {
    if (test.failure) property.findings.push_back(outside(fmt::format("{} ({})", test.note(), test.failure->finding)));
  }
  if (!report.tests.empty() && report.count(SuiteState::inapplicable) == report.tests.size()) {
    property.lack = report.tests.front().leading_variant().detail;
  } else if (report.why_undecided().empty()) {
    property.count = report.count(SuiteState::passed);
    property.evidence = report.counts_text();
  } else {
    property.lack = report.counts_text() + "; `faultline suite` plays them all";
  }
  return property;
}

}  // namespace faultline::reports
