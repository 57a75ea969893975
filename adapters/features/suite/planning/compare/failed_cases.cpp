#include "failed_cases.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <tuple>

#include "history/notes/stored_fields.hpp"
#include "rechecks.hpp"

namespace faultline::campaign {

using namespace stored_fields;

namespace {

struct LastResult {
  std::string state;          // as in suite.json
  bool has_gap = false;       // It has passed, but not with each choice of settings.
  bool has_met_harm = false;  // in a run that was perhaps spoilt by another test's bug
  // Not empty if it is a failure: the settings with which it has failed. Version 0.6 stored none.
  std::set<std::optional<std::string>> failed_with = {};
  std::string restart = {};  // see reports::SuiteFailure
  bool is_rare = false;
  bool is_of_named_test = false;

  [[nodiscard]] bool is_failure() const { return !failed_with.empty(); }
  [[nodiscard]] bool is_complete() const { return state == "passed" && !has_gap; }
};

using LastResults = std::map<std::string, LastResult>;  // by "figure-8:backlog-12"

std::string variant_name(const SuiteCase& one) { return one.test + ":" + one.variant; }

void add_failures(LastResults& variants, const Value& result) {
  for (const Value& failure : items_in(result.get("failures"))) {
    LastResult& variant = variants[as_string(failure.get("test"))];
    variant.failed_with.emplace(as_string(failure.get("settings")));
    variant.restart = std::max(variant.restart, as_string(failure.get("restart")));
    variant.is_rare = variant.is_rare || failure.get("reliable") != Value(true);
  }
  if (result.get("failures").is_list()) return;
  for (auto& [name, variant] : variants) {
    if (variant.state == "failed") variant.failed_with.emplace();
  }
  for (const Value& problem : items_in(result.get("problems"))) {
    if (problem.get("known") == Value(true)) continue;
    // The name may end with a final restart.
    const std::string name = as_string(problem.get("test"));
    variants[name.substr(0, name.find(':', name.find(':') + 1))].failed_with.emplace();
  }
}

LastResults variants_in(const Value& result) {
  LastResults variants;
  const TestMarks marks = marks_from_value(result.get("marks"));
  for (const Value& test : items_in(result.get("tests"))) {
    const std::string test_name = as_string(test.get("name"));
    for (const Value& variant : items_in(test.get("variants"))) {
      // As with a test that did not apply, only a change by the user can give it a result.
      const bool lacked_fault = !variant.get("missing_fault").is_null();
      const std::string name = as_string(variant.get("name"));
      const std::string state = lacked_fault ? "inapplicable" : as_string(variant.get("state"));
      variants[std::string(test_name).append(":").append(name)] = {
          .state = state,
          .has_gap = state == "passed" && !as_string(variant.get("detail")).empty(),
          .has_met_harm = marks.contains(test_name) && marks.at(test_name).failing.contains(name),
          .is_of_named_test = result.get("selection") == Value("named")};
    }
  }
  for (const Value& name : items_in(result.get("postponed")))
    variants.try_emplace(as_string(name), LastResult{"not-run"});
  add_failures(variants, result);
  return variants;
}

// A variant that a newer suite did not get to keeps its older result. A failure also outlasts a pass with --test, after
// which the tests that it has blocked are still to be played.
LastResults last_results_in(std::span<const Value> results) {
  LastResults last;
  for (const Value& result : results) {
    for (const auto& [name, older] : variants_in(result)) {
      LastResult& newer = last.try_emplace(name, older).first->second;
      const bool keeps_failure = older.is_failure() && newer.is_of_named_test;
      if (!newer.is_failure() && (newer.state == "not-run" || keeps_failure)) newer = older;
    }
  }
  return last;
}

// With other options than last time, no case may have the settings that failed. Then all of the variant's stand for it.
void mark_failures(SuiteCases& cases, const LastResults& last) {
  constexpr std::size_t runs_of_rare_failure = 3;
  std::set<std::string> with_same_settings;
  for (SuiteCase& one : cases) {
    one.has_failed_before = last.at(variant_name(one)).failed_with.contains(settings_key(one));
    if (one.has_failed_before) with_same_settings.insert(variant_name(one));
  }
  for (SuiteCase& one : cases) {
    const LastResult& result = last.at(variant_name(one));
    if (result.is_failure() && !with_same_settings.contains(variant_name(one))) one.has_failed_before = true;
    if (!one.has_failed_before) continue;
    // One play could pass by luck.
    one.runs_alone = true;
    if (result.is_rare) one.wanted_passes = runs_of_rare_failure;
    if (result.restart == "kill" || result.restart == "power") one.restart = result.restart;
  }
}

std::set<std::string> tests_that_passed(const SuiteCases& cases, const LastResults& last) {
  std::set<std::string> tests;
  for (const SuiteCase& one : cases) {
    if (last.at(variant_name(one)).state == "passed" && !one.is_minor()) tests.insert(one.test);
  }
  return tests;
}

// The tests that have failed, and those that met harm while they waited for a fix. Such harm may be a second bug, which
// only another variant shows reliably. If many tests met some, the first bug is the likelier cause.
std::set<std::string> suspected_tests(const SuiteCases& cases, const LastResults& last) {
  constexpr std::size_t few_tests = 4;
  std::set<std::string> failed, harmed;
  for (const SuiteCase& one : cases) {
    const LastResult& result = last.at(variant_name(one));
    if (result.is_failure() || result.state == "failed") failed.insert(one.test);
    if (result.has_met_harm && result.state != "known") harmed.insert(one.test);
  }
  std::erase_if(harmed, [&failed](const std::string& test) { return failed.contains(test); });
  if (harmed.size() <= few_tests) failed.merge(harmed);
  return failed;
}

SuiteCases cases_after_failures(const SuiteCases& cases, const LastResults& last,
                                const std::set<std::string>& passed_tests) {
  const std::set<std::string> failed_tests = suspected_tests(cases, last);
  SuiteCases chosen;
  std::set<std::string> variants;
  for (SuiteCase one : cases) {
    const LastResult& result = last.at(variant_name(one));
    const bool has_first_settings = variants.insert(variant_name(one)).second;
    // A known failure of a basic test has to block the others again.
    const bool had_finding = result.is_failure() || result.state == "known" || result.has_met_harm;
    const bool was_cut_off = failed_tests.contains(one.test) && result.state != "passed";
    const bool is_reconsidered = result.state == "inapplicable" && has_first_settings;
    one.is_optional = !had_finding && !was_cut_off && !is_reconsidered;
    const bool needs_result = !passed_tests.contains(one.test) && !failed_tests.contains(one.test);
    if (!one.is_optional || needs_result) chosen.push_back(std::move(one));
  }
  return chosen;
}

}  // namespace

bool is_result_of_whole_suite(const Value& result) {
  const std::string selection = as_string(result.get("selection"));
  return selection.empty() || selection == "all";
}

FailedCases choose_failed_cases(SuiteCases cases, std::span<const Value> results) {
  const LastResults last = last_results_in(results);
  const auto last_of = [&last](const SuiteCase& one) -> const LastResult& { return last.at(variant_name(one)); };
  SuiteCases chosen = cases;
  std::erase_if(chosen, [&last](const SuiteCase& one) { return !last.contains(variant_name(one)); });
  const std::set<std::string> passed_tests = tests_that_passed(chosen, last);
  for (SuiteCase& one : chosen) one.is_extra = passed_tests.contains(one.test) && last_of(one).state == "inapplicable";
  if (std::ranges::any_of(chosen, &LastResult::is_failure, last_of)) {
    mark_failures(chosen, last);
    FailedCases failed{.cases = cases_after_failures(chosen, last, passed_tests)};
    for (const SuiteCase& one : chosen) {
      if (!last_of(one).is_complete() && last_of(one).state != "inapplicable")
        failed.postponed.insert(variant_name(one));
    }
    for (const SuiteCase& one : failed.cases) failed.postponed.erase(variant_name(one));
    return failed;
  }
  std::erase_if(chosen, [&](const SuiteCase& one) { return last_of(one).is_complete(); });
  const auto did_not_apply = [](const LastResult& result) { return result.state == "inapplicable"; };
  if (std::ranges::all_of(chosen, did_not_apply, last_of)) return {.cases = std::move(cases), .is_whole = true};
  return {.cases = std::move(chosen), .needs_enough = results.front().get("verdict") != Value("passed")};
}

SuiteCases without_idle_extras(SuiteCases cases) {
  std::erase_if(cases, [](const SuiteCase& one) {
    return one.is_extra && one.passes == 0 && !one.is_undecided && one.incidents.empty() && one.rule_sightings.empty();
  });
  return cases;
}

bool is_left_to_whole_suite(const SuiteCase& one, std::span<const SuiteCase* const> open, const SuiteCases& cases) {
  constexpr std::size_t most_misses = 3;
  if (!one.is_optional || one.blame != Blame::cleared) return false;
  std::size_t passes = 0, misses = 0;
  for (const SuiteCase& other : cases) {
    if (other.test != one.test || other.is_minor()) continue;
    passes += other.passes;
    misses += other.misses;
  }
  if (passes > 0 || misses >= most_misses || one.is_minor()) return true;
  // One case is played at a time, and after a miss another one gets its chance.
  const SuiteCase* next = std::ranges::min(open, {}, [](const SuiteCase* other) {
    const bool must_be_played = !other->is_optional || other->blame != Blame::cleared;
    return std::tuple(other->is_minor(), !must_be_played, other->misses);
  });
  return next != &one;
}

}  // namespace faultline::campaign
