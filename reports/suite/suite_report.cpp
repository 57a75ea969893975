#include "suite_report.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "campaign/changes.hpp"
#include "finding_title.hpp"
#include "history/base/phrases.hpp"
#include "history/notes/raft/raft_rules.hpp"
#include "reports/outcome.hpp"
#include "words.hpp"

namespace faultline::reports {
namespace {

bool is_left_out(const SuiteVariant& variant) {
  return variant.state != SuiteState::inapplicable && (variant.state != SuiteState::passed || !variant.detail.empty());
}

std::size_t variants_in_state(const SuiteTest& test, SuiteState state) {
  return static_cast<std::size_t>(std::ranges::count(test.variants, state, &SuiteVariant::state));
}

// The other variants add steps to the plain one, so they lack whatever it lacks.
std::ptrdiff_t variants_with_lack_of(const SuiteVariant& variant, const SuiteTest& test) {
  if (variant.state != SuiteState::inapplicable) return 0;
  if (variant.name == "plain") return std::ssize(test.variants);
  return std::ranges::count(test.variants, variant.detail, &SuiteVariant::detail);
}

const SuiteVariant& first_by_state(const SuiteTest& test) {
  return *std::ranges::min_element(test.variants, {}, [&test](const SuiteVariant& variant) {
    return std::tuple(variant.is_minor && variant.state >= SuiteState::passed, variant.state,
                      -variants_with_lack_of(variant, test));
  });
}

// The rule needs the situation of each major variant. Null unless the test would pass but for one of them.
const SuiteVariant* variant_with_unmet_situation(const SuiteTest& test) {
  if (first_by_state(test).state != SuiteState::passed) return nullptr;
  for (const SuiteVariant& variant : test.variants) {
    if (variant.is_minor || variant.situation == nullptr || variant.state != SuiteState::not_reached) continue;
    const auto has_met_it = [&variant](const SuiteVariant& other) {
      return other.situation == variant.situation && other.state == SuiteState::passed;
    };
    if (std::ranges::none_of(test.variants, has_met_it)) return &variant;
  }
  return nullptr;
}

// " (2 cases left out)"; empty if each test that passed is complete.
std::string in_part_text(const SuiteReport& report) {
  std::size_t cases = 0;
  for (const SuiteTest& test : report.tests) cases += test.cases_left_out();
  return cases == 0 ? "" : " (" + left_out_text(cases) + ")";
}

std::string lost_variants_text(const SuiteReport& report) {
  const auto sentence = [](std::size_t count, const char* one, const char* several) {
    return fmt::format("{} that passed in the baseline {}", counted(count, "variant"), count == 1 ? one : several);
  };
  if (report.variants_left_out > 0)
    return sentence(report.variants_left_out, "was", "were") + " left out; raise --budget";
  if (report.variants_ruled_out > 0) return sentence(report.variants_ruled_out, "does", "do") + " not apply any more";
  return {};
}

// A test that waits for the fix of a finding does not count: that finding is either new, or was accepted.
std::string lost_results_text(const SuiteReport& report) {
  if (!report.comparison) return {};
  std::size_t lost = 0, left_out = 0;
  for (const SuiteTest& test : report.tests) {
    if (test.state() == SuiteState::blocked || std::ranges::count(report.comparison->no_longer_tested, test.name) == 0)
      continue;
    ++lost;
    left_out += test.leading_variant().why_dropped == DropReason::out_of_budget ? 1 : 0;
  }
  if (lost == 0) return lost_variants_text(report);
  return fmt::format("{} that passed in the baseline {} no result now{}", counted(lost, "test"),
                     lost == 1 ? "has" : "have", left_out > 0 ? "; raise --budget" : "");
}

std::string lost_faults_text(const SuiteReport& report) {
  std::vector<std::string> names;
  for (const TestGoal& fault : report.missing_faults) {
    if (fault.is_lost_fault()) names.push_back(outside(fault.name));
  }
  return names.empty() ? "" : "this machine cannot inject faults that the baseline had: " + join(names, ", ");
}

std::string untested_failures_text(const SuiteRetry& retry) {
  const bool is_one = retry.untested.size() == 1;
  return fmt::format("{} failed last time, and {} not tested now; try again, or play the whole suite",
                     join({retry.untested.begin(), retry.untested.end()}, ", "), is_one ? "was" : "were");
}

std::string fixed_failures_text(const SuiteRetry& retry) {
  return retry.fixed.size() == 1 ? "The failure is gone" : fmt::format("The {} failures are gone", retry.fixed.size());
}

}  // namespace

const SuiteStateWords& words_of(SuiteState state) {
  static constexpr auto by_state =
      std::to_array<SuiteStateWords>({{"failed", "failed", "✗", "bad"},
                                      {"known", "known to fail", "✗", "unknown"},
                                      {"blocked", "not tested", "–", "untested"},
                                      {"undecided", "not tested", "?", "unknown"},
                                      {"passed", "passed", "✓", "good"},
                                      {"blocked", "not tested", "–", "untested"},
                                      {"not-reached", "not tested", "?", "unknown"},
                                      {"not-run", "not tested", "–", "untested"},
                                      {"not-run", "not tested", "–", "untested"},
                                      {"inapplicable", "does not apply", "–", "untested"}});
  return by_state.at(static_cast<std::size_t>(state));
}

std::string SuiteVariant::why_untested() const {
  if (has_shown_blocker) return "it ran into a finding";
  if (blocked_by.starts_with("finding-")) return "it waits for the fix of a finding";
  if (!blocked_by.empty()) return "it waits for the fix of " + blocked_by;
  // Version 0.5 stored no reason for a variant that was not played.
  return detail.empty() ? "it was not played" : detail;
}

std::string SuiteProblem::recurrence() const {
  std::vector<std::string> sentences;
  if (recurrences > 0)
    sentences.push_back(fmt::format("Alone, it recurred in {} of {}.", recurrences, counted(repeats, "run")));
  if (clean_controls > 0) sentences.emplace_back("It did not come without the step that tests the rule.");
  return join(sentences, " ");
}

std::string SuiteProblem::evidence() const { return join_non_empty({why_unexplained, recurrence(), why_new}, " "); }

const SuiteVariant& SuiteTest::leading_variant() const {
  const SuiteVariant* unmet = variant_with_unmet_situation(*this);
  return unmet != nullptr ? *unmet : first_by_state(*this);
}

bool SuiteTest::lacks_only_situation() const { return variant_with_unmet_situation(*this) != nullptr; }

std::string SuiteTest::why_untested() const {
  if (!lacks_only_situation()) return leading_variant().why_untested();
  const RaftSituation& situation = *leading_variant().situation;
  return fmt::format("it missed the situation {}: {}", situation.id,
                     situation.sentence.substr(0, situation.sentence.size() - 1));
}

SuiteState SuiteTest::state() const {
  return leading_variant().state == SuiteState::harmed ? SuiteState::blocked : leading_variant().state;
}

std::string SuiteTest::note() const {
  if (state() == SuiteState::failed && !leading_variant().detail.empty()) return leading_variant().detail;
  if (state() <= SuiteState::known)
    return fmt::format("{}:{}{}", name, leading_variant().name, state() == SuiteState::known ? ", known" : "");
  if (state() == SuiteState::passed) return left_out_text(cases_left_out());
  return fmt::format("{}: {}", words_of(state()).text, spoken(why_untested()));
}

std::size_t SuiteTest::cases_left_out() const {
  if (state() != SuiteState::passed || is_complete()) return 0;
  // A test that has played only a corner of its rule lacks the main case, even if that does not apply.
  return std::max<std::size_t>(static_cast<std::size_t>(std::ranges::count_if(variants, is_left_out)), 1);
}

std::string left_out_text(std::size_t cases) { return cases == 0 ? "" : counted(cases, "case") + " left out"; }

bool SuiteTest::is_complete() const {
  return !leading_variant().is_minor && std::ranges::none_of(variants, is_left_out);
}

std::vector<RefusedTest> SuiteReport::refused() const {
  return comparison ? comparison->refused : std::vector<RefusedTest>();
}

std::size_t SuiteReport::count(SuiteState state) const {
  return static_cast<std::size_t>(std::ranges::count(tests, state, &SuiteTest::state));
}

std::size_t SuiteReport::new_problems() const {
  return static_cast<std::size_t>(std::ranges::count(problems, false, &SuiteProblem::is_known));
}

const SuiteTest* SuiteReport::test_of(const SuiteProblem& problem) const {
  const auto found = std::ranges::find(tests, problem.id, &SuiteTest::name);
  return found == tests.end() ? nullptr : &*found;
}

const SuiteProblem* SuiteReport::problem_of(const SuiteTest& test) const {
  const SuiteVariant& variant = test.leading_variant();
  const bool fails_by_other = variant.state <= SuiteState::known && !variant.blocked_by.empty();
  const auto found = std::ranges::find(problems, fails_by_other ? variant.blocked_by : test.name, &SuiteProblem::id);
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

std::string SuiteReport::advice_for(const SuiteProblem& problem) const {
  const SuiteTest* test = test_of(problem);
  const CampaignFinding* finding = finding_of(problem);
  // A follower can fall behind in any story, and only a test about recovery knows more about why it stays there.
  const bool is_about_recovery = test != nullptr && std::ranges::contains(test->failure_kinds, "stalled");
  const std::string_view kind = finding == nullptr ? "" : finding_kind(*finding);
  // Without positions in the status, a follower that is behind shows as a node that serves nothing.
  const bool is_behind = kind == "lag" || (kind == "stalled" && problem.id == "snapshot-install");
  if (is_behind && !is_about_recovery) return std::string(lag_advice);
  return test == nullptr ? "" : rule_line(test->title, test->source, test->advice);
}

std::vector<std::string> SuiteReport::tests_blocked_by(const SuiteProblem& problem) const {
  std::vector<std::string> names;
  for (const SuiteTest& test : tests) {
    if (test.state() == SuiteState::blocked && test.leading_variant().blocked_by == problem.id)
      names.emplace_back(test.name);
  }
  return names;
}

std::vector<const CampaignFinding*> SuiteReport::further_findings() const {
  std::vector<const CampaignFinding*> further;
  for (const CampaignFinding& finding : findings) {
    const auto shows_it = [&](const SuiteProblem& one) { return one.finding == finding.id && !one.is_known; };
    if (finding.state != FindingState::known && std::ranges::none_of(problems, shows_it)) further.push_back(&finding);
  }
  return further;
}

std::vector<const CampaignFinding*> SuiteReport::lone_findings() const {
  return new_problems() == 0 ? further_findings() : std::vector<const CampaignFinding*>();
}

std::string SuiteReport::problems_text() const {
  const std::size_t known = problems.size() - new_problems(), fresh = new_problems() + lone_findings().size();
  if (fresh == 0) return counted(known, "known finding");
  return known == 0 ? counted(fresh, "finding") : fmt::format("{} and {} known", counted(fresh, "new finding"), known);
}

std::string SuiteReport::why_undecided() const {
  using enum SuiteState;
  const std::size_t with_result = count(passed) + count(known) + count(failed);
  // A missed situation costs a test its tick, but alone does not leave the whole suite undecided.
  const std::size_t reached =
      with_result + static_cast<std::size_t>(std::ranges::count_if(tests, &SuiteTest::lacks_only_situation));
  if (missing_shards > 0) return counted(missing_shards, "shard is", "shards are") + " missing";
  if (retry && !retry->untested.empty()) return untested_failures_text(*retry);
  // The tests that --failed plays are the hardest to reach, so their share says nothing about the whole suite.
  const bool needs_enough = !retry || retry->needs_enough;
  if (needs_enough && applying() == 0) return "no test applies";
  if (std::string lost = lost_faults_text(*this); !lost.empty()) return lost;
  const std::size_t playable = applying() - count(missing_fault);
  if (needs_enough && playable == 0) return "this machine cannot inject the faults that the tests need";
  if (std::string lost = lost_results_text(*this); !lost.empty()) return lost;
  if (count(undecided) > 0) return fmt::format("the runs of {} have no verdict", counted(count(undecided), "test"));
  if (!needs_enough) return {};
  if (are_tests_named && with_result < tests.size())
    return "a test that --test names was not tested, or does not apply";
  if (2 * count(blocked) > playable)
    return fmt::format("{} of the {} tests that apply wait for the fix of a finding", count(blocked), applying());
  if (const std::size_t needed = (3 * (playable - count(blocked)) + 3) / 4; reached < needed)
    return fmt::format("only {} of {} tests have a result, and a pass needs {}", reached, applying(), needed);
  std::size_t passes = 0, misses = 0, known_failures = 0;
  for (const SuiteTest& test : tests) {
    passes += variants_in_state(test, passed);
    known_failures += variants_in_state(test, known);
    misses += variants_in_state(test, not_reached) + variants_in_state(test, not_run);
  }
  // A run ends at its first finding, so a known one that most runs have leaves little tested.
  if (!are_tests_named && known_failures > 3 * passes)
    return fmt::format("known findings ended {} of the tests' variants, and only {} passed", known_failures, passes);
  passes += known_failures;
  if (passes >= misses) return {};
  return fmt::format("only {} of the tests' {} variants got a result, and a pass needs half", passes, passes + misses);
}

int SuiteReport::exit_code() const {
  return faultline::exit_code(
      OutcomeFlags{.is_interrupted = is_interrupted,
                   .has_finding = new_problems() > 0 || !lone_findings().empty() || !refused().empty(),
                   .has_harness_error = !harness_error.empty(),
                   .is_undecided = !why_undecided().empty()});
}

std::pair<std::string_view, std::string> SuiteReport::verdict_words() const {
  const bool has_new = new_problems() > 0 || !lone_findings().empty();
  if (has_new) return {"✗", (is_interrupted ? "Interrupted; " : "") + problems_text()};
  if (is_interrupted) return {"?", "Interrupted"};
  if (!refused().empty()) return {"✗", refusal_headline(refused())};
  if (!harness_error.empty()) return {"!", "The suite did not finish"};
  if (retry && !retry->untested.empty()) return {"?", "A fix is not confirmed"};
  if (!why_undecided().empty()) return {"?", "Too little was tested"};
  if (retry && !retry->fixed.empty()) return {"✓", fixed_failures_text(*retry)};
  if (!problems.empty()) return {"✓", fmt::format("No new finding, and {} known", problems.size())};
  return {"✓", findings.empty() ? "" : "No new finding"};
}

std::string SuiteReport::headline() const {
  const auto [glyph, words] = verdict_words();
  return fmt::format("{} {}", glyph, words.empty() ? passed_text() : words);
}

std::string SuiteReport::subject() const { return outside(program.empty() ? system : program); }

std::string SuiteReport::scope() const {
  return fmt::format("{}{} · {}", subject(), shard.empty() ? "" : " · shard " + shard, date_and_commit(utc, commit));
}

std::string SuiteReport::left_out() const {
  if (!has_run_out_of_time) return {};
  const auto is_left_out = [](const SuiteVariant& variant) {
    const bool has_other_reason = !variant.detail.empty() && variant.why_dropped != DropReason::out_of_budget;
    return variant.state == SuiteState::not_run && !has_other_reason;
  };
  std::size_t whole = 0, in_part = 0;
  for (const SuiteTest& test : tests) {
    if (test.state() == SuiteState::failed || std::ranges::none_of(test.variants, is_left_out)) continue;
    ++(test.state() == SuiteState::not_run ? whole : in_part);
  }
  std::vector<std::string> parts;
  if (whole > 0) parts.push_back(counted(whole, "test"));
  if (in_part > 0) parts.push_back("parts of " + counted(in_part, whole > 0 ? "other" : "test"));
  if (parts.empty()) return "The budget ran out before each test had been repeated, and tried with other settings.";
  return fmt::format("The budget left out {}.", join(parts, ", and "));
}

std::vector<std::string> SuiteReport::caveats() const {
  std::vector<std::string> sentences;
  if (missing_shards > 0)
    sentences.push_back("This result lacks the tests of " + counted(missing_shards, "shard") + ".");
  std::map<std::string, std::vector<std::string>> faults_by_reason;
  for (const TestGoal& fault : missing_faults) faults_by_reason[fault.reason].push_back(fault.name);
  for (const auto& [reason, names] : faults_by_reason)
    sentences.push_back(fmt::format("Not tested: {} ({}).", outside(join(names, ", ")), spoken(reason)));
  if (has_run_out_of_time) sentences.push_back(left_out());
  sentences.insert(sentences.end(), warnings.begin(), warnings.end());
  return sentences;
}

std::string SuiteReport::next_step() const {
  return retry && exit_code() == 0 ? "Next, play the whole suite: " + harmless(retry->whole_command) : "";
}

std::string SuiteReport::passed_text() const {
  const std::size_t passed = count(SuiteState::passed);
  if (passed == applying()) return counted(passed, "test") + " passed" + in_part_text(*this);
  return fmt::format("{} of {} passed{}", passed, counted(applying(), "test"), in_part_text(*this));
}

std::string SuiteReport::counts_text() const {
  using enum SuiteState;
  std::string text = fmt::format("{} passed{}", count(passed), in_part_text(*this));
  const auto add = [&text](std::size_t number, std::string_view words) {
    if (number > 0) text += fmt::format(", {} {}", number, words);
  };
  add(count(failed), "failed");
  add(count(known), "known to fail");
  add(count(blocked) + count(undecided) + count(not_reached) + count(not_run) + count(missing_fault), "not tested");
  add(count(inapplicable), count(inapplicable) == 1 ? "does not apply" : "do not apply");
  return text;
}

Changes suite_changes(const SuiteReport& report) {
  ComparedFindings findings;
  for (const SuiteProblem& problem : report.problems)
    (problem.is_known ? findings.old : findings.fresh).push_back(report.title_of(problem));
  for (const CampaignFinding* finding : report.lone_findings()) findings.fresh.push_back(finding_title(*finding));
  return changes_with(report.comparison, findings);
}

Property suite_property(const SuiteReport& report) {
  Property property{.id = "suite", .claim = "The tests of the Raft suite pass"};
  // A hunt plays no controls, so it cannot blame a test, and says only when a finding came.
  for (const SuiteProblem& problem : report.problems) {
    const CampaignFinding* finding = report.finding_of(problem);
    property.findings.push_back(fmt::format("{} (during {}{})",
                                            finding == nullptr ? "A finding" : finding_title(*finding),
                                            outside(problem.played), problem.is_known ? ", known" : ""));
  }
  property.is_known = !report.problems.empty() && report.new_problems() == 0;
  const std::size_t passed = report.count(SuiteState::passed);
  const std::size_t applying = report.applying();
  if (!report.tests.empty() && applying == 0) {
    property.lack = report.tests.front().leading_variant().detail;
  } else if (report.why_undecided().empty()) {
    property.count = passed;
    property.evidence = report.counts_text();
  } else if (passed == 0) {
    property.lack = counted(applying, "test") + " of the Raft suite; `faultline suite` runs them all";
  } else {
    const std::string rest = passed < applying ? fmt::format("{} of", applying - passed) : "parts of";
    const bool has_both = passed < applying && !in_part_text(report).empty();
    property.lack =
        fmt::format("{} {} of the Raft suite{}; `faultline suite` runs them all", rest, counted(applying, "test"),
                    has_both ? fmt::format(", and parts of the {} that passed", passed) : "");
  }
  // The test is there only if the user has named a next version.
  const auto upgrade = std::ranges::find(report.tests, "upgrade", &SuiteTest::name);
  if (upgrade != report.tests.end() && upgrade->state() != SuiteState::passed && property.findings.empty())
    (property.lack.empty() ? property.evidence : property.lack).insert(0, "no upgrade was played to its end; ");
  return property;
}

}  // namespace faultline::reports
