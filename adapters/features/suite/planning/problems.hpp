// Problems reduces the incidents of all cases to the distinct problems of a system, and says what each one blocks. Pure.
//
// A test that has failed by its own rule is a problem, unless it relies on an earlier one that has failed. So is harm
// that no test explains, and a rule that the messages break. A variant that needs a basic which has failed is spared if
// its test has others. Otherwise it is played, and waits only if it meets that failure.
#pragma once

#include "broken_rules.hpp"

namespace faultline::campaign {

struct FoundProblem {
  const suite::Test* test = nullptr;  // null if no test explains it
  const SuiteCase* shown_by = nullptr;
  const Incident* incident = nullptr;
  std::set<std::string> findings = {};  // the ids of all that came with it
  suite::Harms harms = {};
  bool is_fundamental = false;
  std::shared_ptr<const RuleViolation> violation = {};  // if the messages show it; any case may have been playing
  bool has_local_leader_reads = false;                  // see tests_leader_reads()
};

class Problems {
 public:
  // REQUIRES: the cases outlive it, and do not change meanwhile.
  explicit Problems(const SuiteCases& cases);

  // In the order of suite::tests_in_order(), and then those that no test explains.
  [[nodiscard]] const std::vector<FoundProblem>& all() const { return problems_; }
  // The problem because of which a case gets no mark; null if there is none.
  [[nodiscard]] const FoundProblem* blocker_of(const SuiteCase& one) const;
  // Whether that is the failure of a test on which it relies, so that no further run of it can tell anything.
  [[nodiscard]] bool has_failed_premise(const SuiteCase& one) const { return with_failed_premise_.contains(&one); }
  // The failure of the test that proves this; null if there is none.
  [[nodiscard]] const FoundProblem* failure_of(suite::Basic basic) const;
  // The problem with which the messages fail the test; null if there is none.
  [[nodiscard]] const FoundProblem* broken_rule_of(std::string_view test) const;
  // All that the messages have shown, with the guesses, which are no problems.
  [[nodiscard]] const std::vector<BrokenRule>& broken_rules() const { return rules_; }

 private:
  [[nodiscard]] const FoundProblem* failed_premise(const suite::Test& test, const SuiteCase& one) const;
  [[nodiscard]] const FoundProblem* failed_basic(const SuiteCase& one) const;
  [[nodiscard]] bool is_spared(const SuiteCase& one) const;
  [[nodiscard]] const FoundProblem* problem_with(const SuiteCase& one, const Incident& incident) const;
  void add_failure(const suite::Test& test, const SuiteCase& one);
  void add_broken_rule(const BrokenRule& rule, const suite::Test* test, const SuiteCases& cases);
  void block_by_later_tests(const std::vector<const SuiteCase*>& cases);
  void add_failures_of_other_kinds(const std::vector<const SuiteCase*>& cases);
  void add_unexplained(const SuiteCase& one);
  void block(const SuiteCase& one, const FoundProblem& problem);
  // The case then gets no further run.
  void block_for_good(const SuiteCase& one, const FoundProblem& problem);

  const SuiteCases& cases_;
  const std::vector<BrokenRule> rules_;
  std::vector<FoundProblem> problems_;
  std::map<const SuiteCase*, std::size_t> blockers_;
  std::set<const SuiteCase*> with_failed_premise_;
};

// See suite::Test::is_fundamental.
bool is_fundamental_case(const SuiteCase& one);
// See suite::leader_reads_variant. Unless it fails too, the other tests of reads get past those of the followers.
bool tests_leader_reads(const SuiteCase& one);
// A later test whose mistake can cause the very harm that this case has met; empty if there is none.
std::string_view better_explanation(const SuiteCase& one);
// Whether harm in the case `premise` could explain the same harm in the test.
bool relies_on(const suite::Test& test, const SuiteCase& premise);

}  // namespace faultline::campaign
