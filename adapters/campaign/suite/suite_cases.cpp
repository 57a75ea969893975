#include "suite_cases.hpp"

#include <algorithm>
#include <tuple>

#include "history/raft/raft_rules.hpp"
#include "history/raft/rule_notes.hpp"
#include "nemesis/fields.hpp"

namespace faultline::campaign {

using namespace stored_fields;

namespace {

SuiteCases::iterator find_case(SuiteCases& cases, const SuiteCase& wanted) {
  return std::ranges::find_if(cases, [&](const SuiteCase& one) {
    return std::tie(one.test, one.variant, one.settings) == std::tie(wanted.test, wanted.variant, wanted.settings);
  });
}

void take_results(SuiteCase& to, const SuiteCase& from) {
  if (to.lack.empty()) to.lack = from.lack;
  to.passes = from.passes;
  to.misses = from.misses;
  to.missed_step = from.missed_step;
  to.is_undecided = from.is_undecided;
  to.incidents = from.incidents;
  to.blame = from.blame;
  to.rule_sightings = from.rule_sightings;
}

Incident stored_incident(const SuiteCase& one) {
  return one.blame == Blame::cleared ? Incident() : one.main_incident();
}

// Without the pictures, which their runs have.
Value sightings_to_value(const std::vector<RuleSighting>& sightings) {
  std::vector<Value> list;
  for (const auto& [violation, incident, is_after_decisive_step] : sightings) {
    const RuleViolation brief{.rule = violation->rule,
                              .interruption = violation->interruption,
                              .sentence = violation->sentence,
                              .circumstance = violation->circumstance};
    list.push_back(Value::map({{"violation", violation_note(brief).value},
                               {"finding", incident.finding},
                               {"known", incident.is_known},
                               {"decisive", is_after_decisive_step}}));
  }
  return Value::list(std::move(list));
}

std::vector<RuleSighting> sightings_from_value(const Value& list) {
  std::vector<RuleSighting> sightings;
  for (const Value& stored : items_in(list)) {
    const auto violation = std::make_shared<const RuleViolation>(stored_violation(stored.get("violation")));
    const Incident incident{.finding = as_string(stored.get("finding")),
                            .is_known = stored.get("known") == Value(true)};
    if (find_raft_rule(violation->rule) != nullptr)
      sightings.push_back({violation, incident, stored.get("decisive") == Value(true)});
  }
  return sightings;
}

}  // namespace

std::string SuiteCase::name() const { return test + ":" + variant + (restart.empty() ? "" : ":" + restart); }

bool SuiteCase::is_minor() const {
  return std::ranges::count(suite::find_test(test).value()->minor_variants, variant) > 0;
}

const Incident& SuiteCase::main_incident() const {
  return *std::ranges::min_element(
      incidents, {}, [](const Incident& one) { return std::tuple(one.circumstance, !one.was_alone, one.is_known); });
}

void merge_cases(SuiteCases& cases, const SuiteCases& others) {
  const auto weight = [](const SuiteCase& one) {
    return std::tuple(one.blame == Blame::own, one.blame != Blame::cleared, !stored_incident(one).is_known,
                      one.rule_sightings.size(), one.passes, one.misses, !one.lack.empty());
  };
  for (const SuiteCase& other : others) {
    const auto own = find_case(cases, other);
    if (own == cases.end()) {
      cases.push_back(other);
    } else if (weight(other) > weight(*own)) {
      *own = other;
    }
  }
}

SuiteCases resume_cases(SuiteCases planned, const SuiteCases& stored) {
  for (const SuiteCase& earlier : stored) {
    if (const auto own = find_case(planned, earlier); own != planned.end()) take_results(*own, earlier);
  }
  return planned;
}

Value cases_to_value(const SuiteCases& cases) {
  std::vector<Value> list;
  for (const SuiteCase& one : cases) {
    std::vector<Value::Entry> settings;
    for (const auto& [name, text] : one.settings) settings.emplace_back(name, text);
    list.push_back(Value::map({{"test", one.test},
                               {"variant", one.variant},
                               {"restart", one.restart},
                               {"settings", Value::map(std::move(settings))},
                               {"lack", one.lack},
                               {"passes", count_value(one.passes)},
                               {"misses", count_value(one.misses)},
                               {"missed_step", one.missed_step},
                               {"undecided", one.is_undecided},
                               {"finding", stored_incident(one).finding},
                               {"foreign", one.blame == Blame::foreign},
                               {"rules", sightings_to_value(one.rule_sightings)},
                               {"known", stored_incident(one).is_known}}));
  }
  return Value::list(std::move(list));
}

SuiteCases cases_from_value(const Value& value) {
  SuiteCases cases;
  for (const Value& stored : items_in(value)) {
    Options settings;
    for (const auto& [name, text] : entries_in(stored.get("settings"))) settings[as_string(name)] = as_string(text);
    cases.push_back({.test = as_string(stored.get("test")),
                     .variant = as_string(stored.get("variant")),
                     .restart = as_string(stored.get("restart")),
                     .settings = std::move(settings),
                     .lack = as_string(stored.get("lack")),
                     .passes = as_count(stored.get("passes")),
                     .misses = as_count(stored.get("misses")),
                     .missed_step = as_string(stored.get("missed_step")),
                     .is_undecided = stored.get("undecided") == Value(true),
                     .rule_sightings = sightings_from_value(stored.get("rules"))});
    const std::string finding = as_string(stored.get("finding"));
    if (finding.empty()) continue;
    cases.back().incidents = {
        {.finding = finding, .all_findings = {finding}, .is_known = stored.get("known") == Value(true)}};
    cases.back().blame = stored.get("foreign") == Value(true) ? Blame::foreign : Blame::own;
  }
  return cases;
}

}  // namespace faultline::campaign
