#include "suite_cases.hpp"

#include <algorithm>
#include <tuple>

namespace faultline::campaign {
namespace {

SuiteCases::iterator find_case(SuiteCases& cases, const SuiteCase& wanted) {
  return std::ranges::find_if(cases, [&](const SuiteCase& one) {
    return std::tie(one.test, one.variant, one.settings) == std::tie(wanted.test, wanted.variant, wanted.settings);
  });
}

// What is not stored comes from the plan.
SuiteCase resumed_case(const SuiteCase& planned, SuiteCase stored) {
  if (!planned.lack.empty() || !stored.missing_fault.empty()) stored.lack = planned.lack;
  stored.missing_fault = planned.missing_fault;
  stored.needs = planned.needs;
  stored.rare_snapshots = planned.rare_snapshots;
  stored.compaction = planned.compaction;
  stored.watches_files = planned.watches_files;
  stored.client_timeout = planned.client_timeout;
  stored.runs_alone = stored.runs_alone || planned.runs_alone;
  return stored;
}

}  // namespace

std::string SuiteCase::name() const { return test + ":" + variant + (restart.empty() ? "" : ":" + restart); }

bool SuiteCase::is_minor() const {
  return std::ranges::count(suite::find_test(test).value()->minor_variants, variant) > 0;
}

Options SuiteCase::options() const {
  Options options = avoids_snapshots ? rare_snapshots : Options();
  options.insert(settings.begin(), settings.end());
  return options;
}

bool SuiteCase::fits_rule(const Incident& incident) const {
  return !incident.harm || suite::find_test(test).value()->harms.contains(*incident.harm);
}

const Incident& SuiteCase::main_incident() const {
  return *std::ranges::min_element(
      incidents, {}, [](const Incident& one) { return std::tuple(one.circumstance, !one.was_alone, one.is_known); });
}

void merge_cases(SuiteCases& cases, const SuiteCases& others) {
  const auto weight = [](const SuiteCase& one) {
    const bool has_new_finding = std::ranges::count(one.incidents, false, &Incident::is_known) > 0;
    return std::tuple(one.recheck.is_confirmed(), has_new_finding, one.blame == Blame::own, one.blame != Blame::cleared,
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
    if (const auto own = find_case(planned, earlier); own != planned.end()) *own = resumed_case(*own, earlier);
  }
  return planned;
}

}  // namespace faultline::campaign
