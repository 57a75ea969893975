#include "lost_results.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "history/base/phrases.hpp"
#include "rechecks.hpp"
#include "reports/words.hpp"

namespace faultline::campaign {
namespace {

// The cases that had passed, and have no pass now.
std::vector<const SuiteCase*> lost_cases(const Baseline& baseline, const SuiteCases& cases, const TestMarks& marks) {
  std::vector<const SuiteCase*> lost;
  for (const SuiteCase& one : cases) {
    const bool has_no_finding = marks.contains(one.test) && marks.at(one.test).kind <= TestMark::Kind::passed;
    const bool is_wanted = one.why_dropped != reports::DropReason::left_to_whole_suite;
    if (has_no_finding && is_wanted && has_lost_its_pass(one, baseline)) lost.push_back(&one);
  }
  return lost;
}

std::vector<RefusedTest> refused_among(const std::vector<const SuiteCase*>& lost, const TestMarks& marks) {
  std::vector<RefusedTest> refused;
  std::size_t runs = 0;
  for (const SuiteCase* one : lost) {
    // If other variants of the test still pass, the refusal has to recur in this very case.
    const std::size_t least = marks.at(one->test).kind == TestMark::Kind::passed ? refusals_that_count : 1;
    if (one->refusals < least) continue;
    runs += one->refusals;
    if (std::ranges::count(refused, one->test, &RefusedTest::name) == 0)
      refused.push_back({one->test, one->refused_step});
    std::ranges::find(refused, one->test, &RefusedTest::name)->variants.push_back(one->variant);
  }
  if (runs < refusals_that_count) refused.clear();
  return refused;
}

std::string sentence_on_variants(const std::set<std::string>& variants) {
  constexpr std::size_t most_names = 3;
  const std::size_t count = variants.size();
  std::vector<std::string> names(variants.begin(), variants.end());
  names.resize(std::min(count, most_names));
  if (count > most_names) names.push_back(fmt::format("and {} more", count - most_names));
  return fmt::format("{} that passed in the baseline {} no result now: {}.", reports::counted(count, "variant"),
                     count == 1 ? "has" : "have", join(names, ", "));
}

// A variant that was played and missed its situation only gets the warning, since that can be chance.
void note_lost_variants(const std::vector<const SuiteCase*>& lost, const TestMarks& marks,
                        reports::SuiteReport& report) {
  std::set<std::string> without_result, left_out, ruled_out;
  for (const SuiteCase* one : lost) {
    if (marks.at(one->test).kind != TestMark::Kind::passed) continue;
    const std::string name = one->test + ":" + one->variant;
    const bool has_other_pass = marks.at(one->test).passed.contains(one->variant);
    const bool is_left_out = one->misses == 0 && one->why_dropped == reports::DropReason::out_of_budget;
    if (is_left_out) left_out.insert(name);
    if (!one->lack.empty() && !has_other_pass) ruled_out.insert(name);
    if (is_left_out || !has_other_pass) without_result.insert(name);
  }
  report.variants_left_out = left_out.size();
  report.variants_ruled_out = ruled_out.size();
  if (!without_result.empty()) report.warnings.push_back(sentence_on_variants(without_result));
}

}  // namespace

bool has_lost_its_pass(const SuiteCase& one, const Baseline& baseline) {
  return one.passes == 0 && baseline.has_passed(one.test, one.variant, settings_key(one)) &&
         baseline.marks.at(one.test).kind == TestMark::Kind::passed;
}

std::set<std::string> lost_faults(const Baseline& baseline, const SuiteCases& cases) {
  std::set<std::string> lost;
  for (const SuiteCase& one : cases) {
    if (one.missing_fault.empty()) continue;
    const TestMark mark = baseline.marks.contains(one.test) ? baseline.marks.at(one.test) : TestMark();
    const bool was_played = mark.passed.contains(one.variant) || mark.failing.contains(one.variant);
    if (was_played || baseline.faults.contains(one.missing_fault)) lost.insert(one.missing_fault);
  }
  return lost;
}

Comparison compare_tests(const Baseline& baseline, const SuiteCases& cases, const TestMarks& marks) {
  Comparison comparison = baseline.compare(marks);
  comparison.refused = refused_among(lost_cases(baseline, cases, marks), marks);
  for (RefusedTest& test : comparison.refused) {
    test.is_new = baseline.marks.at(test.name).refused.empty();
    const bool was_listed =
        std::erase(comparison.no_longer_tested, test.name) + std::erase(comparison.fixed, test.name) > 0;
    if (!was_listed) --comparison.still_passing;
    (test.is_new ? comparison.newly_failing : comparison.still_failing).push_back(test.name);
  }
  return comparison;
}

void compare_with(const Baseline& baseline, const SuiteCases& cases, const TestMarks& marks,
                  reports::SuiteReport& report) {
  report.comparison = compare_tests(baseline, cases, marks);
  note_lost_variants(lost_cases(baseline, cases, marks), marks, report);
  const std::set<std::string> lost = lost_faults(baseline, cases);
  for (TestGoal& fault : report.missing_faults) {
    if (lost.contains(fault.name)) fault.need = TestGoal::Need::required;
  }
}

}  // namespace faultline::campaign
