// Groups the rules that the messages of a suite have broken, and finds the test that gets the cross of each. Pure.
#pragma once

#include "suite_cases.hpp"

namespace faultline::campaign {

// The sightings of one mistake.
struct BrokenRule {
  const SuiteCase* shown_by = nullptr;
  const RuleSighting* sighting = nullptr;  // that shows it best; it has a finding if any has
  std::string_view test = {};              // whose rule it is; empty if no test is about it
  std::set<std::string_view> tests = {};   // that one, and the others of its rule in which it was seen
  std::set<std::string> findings = {};
  bool follows_restart = false;        // All its sightings do, so no test of its rule has shown it.
  bool damages_every_cluster = false;  // The logs differ without any fault.
};

// Whether the test stops a node in the middle of a change to its files.
bool interrupts_file_change(std::string_view test);

// Whether the test is about this rule, or about one way to break it.
bool is_about(std::string_view test, const RuleViolation& violation);

// Whether it fails some test by itself. Otherwise only repeats and controls can show which test breaks the rule.
bool has_own_test(const RuleSighting& sighting);

// REQUIRES: the cases outlive the result.
std::vector<BrokenRule> broken_rules_in(const SuiteCases& cases);

}  // namespace faultline::campaign
