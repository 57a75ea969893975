#include "rechecks.hpp"

#include <algorithm>

namespace faultline::campaign {
namespace {

// Harm on a shared cluster may be left over from an earlier test, so a pass clears the case of it.
std::set<std::string> findings_of_case(const SuiteCase& one) {
  std::set<std::string> ids = one.findings_met;
  for (const Incident& incident : one.incidents) {
    if (one.passes == 0) ids.insert(incident.all_findings.begin(), incident.all_findings.end());
  }
  return ids;
}

TestMark::Kind kind_of_mark(const reports::SuiteTest& test, const SuiteCases& cases) {
  using enum TestMark::Kind;
  bool is_harmed = false, was_unexpected = false;
  for (const SuiteCase& one : cases) {
    if (one.test != test.name) continue;
    if (one.recheck.is_confirmed()) return regressed;
    is_harmed = is_harmed || !findings_of_case(one).empty();
    was_unexpected = was_unexpected || one.recheck.is_due;
  }
  if (test.state() == reports::SuiteState::failed) return failed;
  if (is_harmed && was_unexpected) return unconfirmed;
  if (test.state() == reports::SuiteState::known) return known;
  if (is_harmed) return harmed;
  // The situation may have been missed by chance, which against a baseline only gets the warning about its variant.
  return test.state() == reports::SuiteState::passed || test.lacks_only_situation() ? passed : untested;
}

}  // namespace

std::string settings_key(const SuiteCase& one) {
  std::string key;
  for (const auto& [name, text] : one.settings)
    key.append(key.empty() ? "" : " ").append(name).append("=").append(text);
  return key;
}

bool is_unexpected(const Sighting& seen, const SuiteCase& one, const Baseline& baseline) {
  if (!seen.known.is_accepted || seen.named_tests.contains(one.test)) return false;
  return seen.is_limited_to_tests || baseline.has_passed(one.test, one.variant, settings_key(one)) ||
         baseline.was_out_of_reach(one.test, one.variant);
}

// A case that gets a cross by the suite's own standard has to pass more often to be excused.
bool is_recheck_open(const SuiteCase& one) {
  constexpr std::size_t most_runs = 12;
  const std::size_t needed_passes = one.blame == Blame::own ? 6 : 2;
  const Recheck& recheck = one.recheck;
  return recheck.is_due && !recheck.is_confirmed() && recheck.passes < needed_passes && recheck.runs < most_runs;
}

std::size_t rechecks_owed(const SuiteCase& one, const SuiteCases& cases) {
  const auto comes_first = [&one](const SuiteCase& other) {
    return other.test == one.test && (other.recheck.is_confirmed() || (is_recheck_open(other) && &other < &one));
  };
  if (!is_recheck_open(one) || std::ranges::any_of(cases, comes_first)) return 0;
  // Most suspicions are unfounded, which two passes show.
  return one.recheck.failures == 0 ? 1 : Recheck::needed_failures - one.recheck.failures;
}

TestMarks marks_of(const SuiteCases& cases, const reports::SuiteReport& report) {
  TestMarks marks;
  for (const reports::SuiteTest& test : report.tests) {
    TestMark& mark = marks[std::string(test.name)];
    mark.kind = kind_of_mark(test, cases);
    for (const reports::SuiteVariant& variant : test.variants) {
      const bool is_out_of_reach =
          variant.state == reports::SuiteState::blocked || variant.state >= reports::SuiteState::missing_fault;
      if (is_out_of_reach && mark.kind <= TestMark::Kind::passed) mark.out_of_reach.insert(variant.name);
    }
  }
  for (const SuiteCase& one : cases) {
    TestMark& mark = marks[one.test];
    if (mark.kind == TestMark::Kind::passed && one.passes > 0) mark.passed.try_emplace(one.variant);
    if (!findings_of_case(one).empty()) mark.failing.insert(one.variant);
  }
  for (const SuiteCase& one : cases) {
    auto& passed = marks[one.test].passed;
    if (one.passes == 0 && passed.contains(one.variant)) passed.at(one.variant).insert(settings_key(one));
  }
  return marks;
}

void name_tests_of(std::vector<CampaignFinding>& findings, const SuiteCases& cases,
                   const reports::SuiteReport& report) {
  std::map<std::string, std::set<std::string>> by_finding;
  for (const SuiteCase& one : cases) {
    for (const std::string& id : findings_of_case(one)) by_finding[id].insert(one.test);
  }
  for (const reports::SuiteProblem& problem : report.problems) {
    if (report.test_of(problem) != nullptr) by_finding[problem.finding].insert(problem.id);
  }
  for (CampaignFinding& finding : findings)
    finding.tests.assign(by_finding[finding.id].begin(), by_finding[finding.id].end());
}

}  // namespace faultline::campaign
