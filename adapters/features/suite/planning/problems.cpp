#include "problems.hpp"

#include <algorithm>

namespace faultline::campaign {
namespace {

// A known problem must not hide a new finding.
bool may_cover(const FoundProblem& problem, const Incident& incident) {
  return incident.is_known || !problem.incident->is_known;
}

// Every run checks the rules, so one that it did not break does not explain its harm.
bool may_explain(const FoundProblem& problem, const Incident& incident) {
  if (!problem.harms.contains(*incident.harm)) return false;
  const auto is_of_problem = [&problem](const std::string& finding) { return problem.findings.contains(finding); };
  return !problem.violation || std::ranges::any_of(incident.all_findings, is_of_problem);
}

// Both tests have a variant for one mistake. The messages may show it only in the simpler story.
bool shares_variant(const FoundProblem& problem, const suite::Test& test, const SuiteCase& one) {
  return problem.test->name == test.special_case_of && one.variant != "plain" &&
         one.variant == problem.shown_by->variant && problem.harms.contains(*one.main_incident().harm);
}

bool is_of_final_restart(const Incident& incident) {
  return incident.circumstance == Incident::Circumstance::restart ||
         incident.circumstance == Incident::Circumstance::power_loss;
}

// Its case may pass all the same.
bool is_beside_story(const Incident& incident) {
  return is_of_final_restart(incident) || incident.circumstance == Incident::Circumstance::snapshots;
}

// One damaged log shows as wrong data in one run, and as a follower that stands still in the next.
suite::Harms harms_like(suite::Harm harm) {
  using enum suite::Harm;
  return harm == wrong_data ? suite::Harms{wrong_data, lag} : suite::Harms{harm};
}

// The test whose rule an unexplained incident contradicts, although that test's own story may pass.
std::string_view test_in_doubt(const Incident& incident) {
  if (incident.circumstance == Incident::Circumstance::power_loss) return "power-loss";
  if (incident.circumstance == Incident::Circumstance::restart) return "restart";
  return incident.harm == suite::Harm::stall ? "any-majority" : "";
}

// A follower that cannot get past a snapshot stays behind in any story that writes enough.
bool shares_lag_with_snapshots(const SuiteCase& one, const SuiteCases& cases) {
  const suite::Test& test = *suite::find_test(one.test).value();
  if (one.blame == Blame::cleared || test.proves == suite::Basic::snapshots || test.has_telling_control) return false;
  const Incident& incident = one.main_incident();
  return incident.harm == suite::Harm::lag && std::ranges::any_of(cases, [&](const SuiteCase& other) {
           return other.blame == Blame::own &&
                  suite::find_test(other.test).value()->proves == suite::Basic::snapshots &&
                  other.main_incident().finding == incident.finding &&
                  (incident.is_known || !other.main_incident().is_known);
         });
}

bool leaves_follower_behind_snapshot(const FoundProblem& problem) {
  return problem.test != nullptr && problem.test->proves == suite::Basic::snapshots &&
         problem.incident->harm == suite::Harm::lag;
}

// A case that can be played with rare snapshots is played so again, which tells whether they were the cause.
bool may_come_from_snapshot(const SuiteCase& one, const Incident& incident) {
  return incident.circumstance == Incident::Circumstance::snapshots ||
         (incident.harm == suite::Harm::stall && one.rare_snapshots.empty());
}

void add_incidents(FoundProblem& problem, const SuiteCase& one) {
  for (const Incident& incident : one.incidents) {
    if (is_beside_story(incident) || !may_cover(problem, incident)) continue;
    if (problem.test != nullptr && incident.circumstance != Incident::Circumstance::fitting) continue;
    problem.findings.insert(incident.all_findings.begin(), incident.all_findings.end());
    if (incident.harm) problem.harms.merge(harms_like(*incident.harm));
  }
}

}  // namespace

bool is_fundamental_case(const SuiteCase& one) {
  return one.variant == "plain" && suite::find_test(one.test).value()->is_fundamental;
}

bool tests_leader_reads(const SuiteCase& one) {
  return one.variant == suite::leader_reads_variant &&
         suite::find_test(one.test).value()->proves == suite::Basic::reads;
}

// Nodes retry writes in many stories, and some stories begin a term by a transfer that may fail. A follower may miss an
// entry before any snapshot.
std::string_view better_explanation(const SuiteCase& one) {
  const bool only_takes_snapshots = one.needs.snapshot && one.test != "snapshot-install";
  if (one.blame == Blame::own && only_takes_snapshots && one.main_incident().harm == suite::Harm::lag)
    return "snapshot-install";
  const bool is_such_a_test =
      one.test == "retried-write" || one.test == "resent-write" || one.test == "failed-transfer";
  if (one.blame != Blame::own || suite::is_basic(one.test) || is_such_a_test) return {};
  if (std::ranges::any_of(one.incidents, &Incident::repeats_write)) return "retried-write";
  return one.variant.starts_with("transfer") && one.main_incident().harm == suite::Harm::stall ? "failed-transfer" : "";
}

bool relies_on(const suite::Test& test, const SuiteCase& premise) {
  const auto& order = suite::tests_in_order();
  const bool is_earlier = std::ranges::find(order, premise.test, &suite::Test::name) < std::ranges::find(order, &test);
  return is_earlier &&
         (test.is_general || std::ranges::count(test.relies_on, premise.test) > 0 || is_fundamental_case(premise));
}

Problems::Problems(const SuiteCases& cases) : cases_(cases), rules_(broken_rules_in(cases)) {
  const auto has_test = [&](const BrokenRule& rule) {
    return std::ranges::any_of(cases, [&](const SuiteCase& one) { return one.test == rule.test && one.lack.empty(); });
  };
  const auto has_failed = [&](std::string_view test, const SuiteCase& victim) {
    return !test.empty() && std::ranges::any_of(cases, [&](const SuiteCase& one) {
      return one.test == test && one.blame == Blame::own &&
             (victim.main_incident().is_known || !one.main_incident().is_known);
    });
  };
  std::vector<const SuiteCase*> left_behind, explained_later, of_other_kinds;
  for (const suite::Test* test : suite::tests_in_order()) {
    for (const BrokenRule& rule : rules_) {
      if (rule.test == test->name && has_test(rule)) add_broken_rule(rule, test, cases);
    }
    for (const SuiteCase& one : cases) {
      if (one.test != test->name || (!one.lack.empty() && one.blame == Blame::cleared)) continue;
      if (shares_lag_with_snapshots(one, cases)) {
        left_behind.push_back(&one);
      } else if (const FoundProblem* premise = failed_premise(*test, one)) {
        block_for_good(one, *premise);
      } else if (has_failed(better_explanation(one), one)) {
        explained_later.push_back(&one);
      } else if (one.blame == Blame::own && !one.fits_rule(one.main_incident())) {
        of_other_kinds.push_back(&one);
      } else if (one.blame == Blame::own) {
        add_failure(*test, one);
      }
    }
  }
  if (const FoundProblem* snapshots = failure_of(suite::Basic::snapshots)) {
    for (const SuiteCase* one : left_behind) block_for_good(*one, *snapshots);
  }
  block_by_later_tests(explained_later);
  add_failures_of_other_kinds(of_other_kinds);
  for (const BrokenRule& rule : rules_) {
    if (!has_test(rule)) add_broken_rule(rule, nullptr, cases);
  }
  for (const SuiteCase& one : cases) {
    // Snapshots are proved by a test that comes after some of those that use them.
    const FoundProblem* snapshots =
        one.needs.basics.contains(suite::Basic::snapshots) ? failure_of(suite::Basic::snapshots) : nullptr;
    if (snapshots != nullptr && one.lack.empty() && one.blame != Blame::own && is_spared(one)) block(one, *snapshots);
    add_unexplained(one);
  }
  for (const FoundProblem& problem : problems_) {
    for (const SuiteCase& one : cases) {
      if (problem.test == nullptr && one.test == test_in_doubt(*problem.incident) && one.passes > 0 &&
          one.blame == Blame::cleared)
        block(one, problem);
    }
  }
}

const FoundProblem* Problems::blocker_of(const SuiteCase& one) const {
  return blockers_.contains(&one) ? &problems_[blockers_.at(&one)] : nullptr;
}

const FoundProblem* Problems::failure_of(suite::Basic basic) const {
  const auto found = std::ranges::find_if(problems_, [basic](const FoundProblem& one) {
    return one.test != nullptr && one.test->proves == basic && (one.violation || !one.shown_by->is_minor());
  });
  return found == problems_.end() ? nullptr : &*found;
}

void Problems::block(const SuiteCase& one, const FoundProblem& problem) {
  blockers_.emplace(&one, static_cast<std::size_t>(&problem - problems_.data()));
}

void Problems::block_for_good(const SuiteCase& one, const FoundProblem& problem) {
  block(one, problem);
  with_failed_premise_.insert(&one);
}

const FoundProblem* Problems::failed_basic(const SuiteCase& one) const {
  for (const suite::Basic basic : one.needs.basics) {
    if (const FoundProblem* failure = failure_of(basic)) return failure;
  }
  return nullptr;
}

// Every play begins with a reconnection and a failover, and so would meet their failure before its story.
bool Problems::is_spared(const SuiteCase& one) const {
  const std::optional<suite::Basic> basic = failed_basic(one)->test->proves;
  if (basic == suite::Basic::reconnection || basic == suite::Basic::failover) return true;
  return std::ranges::any_of(cases_, [&](const SuiteCase& other) {
    if (other.test != one.test || !other.lack.empty() || other.is_minor()) return false;
    // One variant that has met the failure stands for the others.
    return failed_basic(other) == nullptr ||
           (&other != &one && one.blame == Blame::cleared && other.blame != Blame::cleared);
  });
}

const FoundProblem* Problems::failed_premise(const suite::Test& test, const SuiteCase& one) const {
  const FoundProblem* basic = failed_basic(one);
  if (basic != nullptr && is_spared(one)) return basic;
  const bool is_examined = test.has_telling_control && (one.blame == Blame::suspected || one.blame == Blame::own);
  if (one.blame == Blame::cleared || is_examined) return nullptr;
  const Incident& incident = one.main_incident();
  if (basic != nullptr && incident.harm && basic->harms.contains(*incident.harm)) {
    const bool is_only_of_followers = basic->test->proves == suite::Basic::reads && !basic->has_local_leader_reads;
    if (!is_only_of_followers || basic->findings.contains(incident.finding)) return basic;
  }
  for (const FoundProblem& earlier : problems_) {
    if (earlier.test == &test || !may_cover(earlier, incident) || !incident.harm) continue;
    // Only a crash or a broken rule has a cause that is specific enough to stand for one bug.
    const bool is_specific = incident.harm == suite::Harm::crash || (earlier.violation && one.blame == Blame::own);
    const bool is_same = earlier.incident->finding == incident.finding && is_specific;
    // The general test is spared whatever a basic has shown to be broken.
    const bool is_avoided = test.is_general && earlier.test->proves;
    const bool is_premise =
        earlier.is_fundamental ||
        (relies_on(test, {.test = std::string(earlier.test->name), .variant = earlier.shown_by->variant}) &&
         !is_avoided);
    if (is_same || shares_variant(earlier, test, one) || (is_premise && may_explain(earlier, incident)))
      return &earlier;
  }
  return nullptr;
}

void Problems::block_by_later_tests(const std::vector<const SuiteCase*>& cases) {
  for (const SuiteCase* one : cases) {
    const auto problem =
        std::ranges::find(problems_, suite::find_test(better_explanation(*one)).value(), &FoundProblem::test);
    // That test may itself be blocked.
    if (problem == problems_.end()) {
      add_failure(*suite::find_test(one->test).value(), *one);
      continue;
    }
    block_for_good(*one, *problem);
  }
}

// Their rules do not prevent that kind of harm, so any other test with the same finding explains it better.
void Problems::add_failures_of_other_kinds(const std::vector<const SuiteCase*>& cases) {
  for (const SuiteCase* one : cases) {
    const suite::Test* test = suite::find_test(one->test).value();
    const FoundProblem* same = problem_with(*one, one->main_incident());
    if (same == nullptr || same->test == test) {
      add_failure(*test, *one);
      continue;
    }
    block_for_good(*one, *same);
  }
}

const FoundProblem* Problems::broken_rule_of(std::string_view test) const {
  const auto found = std::ranges::find_if(problems_, [test](const FoundProblem& one) {
    return one.violation && one.test != nullptr && one.test->name == test;
  });
  return found == problems_.end() ? nullptr : &*found;
}

// One missing sync breaks several rules, so they all belong to the basic test that has failed.
void Problems::add_broken_rule(const BrokenRule& rule, const suite::Test* test, const SuiteCases& cases) {
  using Interruption = RuleViolation::Interruption;
  const Incident& incident = rule.sighting->incident;
  if (incident.finding.empty()) return;
  const Interruption interruption = rule.sighting->violation->interruption;
  const bool is_of_storage = interruption != Interruption::nothing || rule.follows_restart;
  const FoundProblem* earlier = is_of_storage ? failure_of(suite::Basic::restart) : nullptr;
  if (earlier == nullptr && interruption == Interruption::power_loss) earlier = failure_of(suite::Basic::power_loss);
  if (earlier == nullptr || !may_cover(*earlier, incident)) earlier = broken_rule_of(rule.test);
  const FoundProblem own{test,
                         rule.shown_by,
                         &incident,
                         rule.findings,
                         harms_like(suite::Harm::wrong_data),
                         test != nullptr && test->is_fundamental,
                         rule.sighting->violation};
  FoundProblem& problem = earlier != nullptr ? problems_[static_cast<std::size_t>(earlier - problems_.data())]
                                             : problems_.emplace_back(own);
  if (!may_cover(problem, incident))
    std::tie(problem.shown_by, problem.incident, problem.violation) =
        std::tie(own.shown_by, own.incident, own.violation);
  problem.findings.insert(rule.findings.begin(), rule.findings.end());
  if (test != nullptr) problem.harms.insert(test->harms.begin(), test->harms.end());
  for (const SuiteCase& one : cases) {
    // The damage may come from this story's own restart, so a later play without harm earns it no tick.
    const bool is_in_doubt =
        &one == rule.shown_by && rule.follows_restart && one.needs.basics.contains(suite::Basic::restart);
    if ((rule.tests.contains(one.test) || is_in_doubt) && one.passes > 0) block(one, problem);
    if (!rule.damages_every_cluster || suite::is_basic(one.test) || !one.lack.empty() || incident.is_known) continue;
    block_for_good(one, problem);
  }
}

void Problems::add_failure(const suite::Test& test, const SuiteCase& one) {
  if (std::ranges::count(problems_, &test, &FoundProblem::test) == 0)
    problems_.push_back({&test, &one, &one.main_incident()});
  FoundProblem& problem = *std::ranges::find(problems_.rbegin(), problems_.rend(), &test, &FoundProblem::test);
  if (!may_cover(problem, one.main_incident())) {
    problem.shown_by = &one;
    problem.incident = &one.main_incident();
    problem.violation = nullptr;
  }
  problem.is_fundamental = problem.is_fundamental || is_fundamental_case(one);
  problem.has_local_leader_reads = problem.has_local_leader_reads || tests_leader_reads(one);
  add_incidents(problem, one);
}

const FoundProblem* Problems::problem_with(const SuiteCase& one, const Incident& incident) const {
  const FoundProblem* basic = is_of_final_restart(incident) ? failure_of(suite::Basic::restart) : nullptr;
  if (basic == nullptr && incident.circumstance == Incident::Circumstance::power_loss)
    basic = failure_of(suite::Basic::power_loss);
  // A majority that needs a follower which is behind serves nothing.
  const auto lag = std::ranges::find_if(problems_, leaves_follower_behind_snapshot);
  if (lag != problems_.end() && may_come_from_snapshot(one, incident)) basic = &*lag;
  if (basic != nullptr && may_cover(*basic, incident)) return basic;
  const auto same = std::ranges::find_if(problems_, [&](const FoundProblem& problem) {
    // Restarts that are known to be broken are avoided, so they cannot be behind the harm of another case.
    const bool is_avoided = problem.test != nullptr && (problem.test->proves == suite::Basic::restart ||
                                                        problem.test->proves == suite::Basic::power_loss);
    const bool is_of_rule =
        std::ranges::any_of(rules_, [&](const BrokenRule& rule) { return rule.findings.contains(incident.finding); });
    return problem.findings.contains(incident.finding) && may_cover(problem, incident) && (!is_avoided || is_of_rule);
  });
  return same == problems_.end() ? nullptr : &*same;
}

void Problems::add_unexplained(const SuiteCase& one) {
  std::vector<const Incident*> incidents;
  for (const Incident& incident : one.incidents) incidents.push_back(&incident);
  // A control has the shortest story.
  std::ranges::stable_sort(incidents, {}, [](const Incident* incident) {
    return std::tuple(incident->is_known, incident->circumstance != Incident::Circumstance::control,
                      !incident->was_alone);
  });
  for (const Incident* incident : incidents) {
    const FoundProblem* problem = is_beside_story(*incident) ? nullptr : blocker_of(one);
    // Once a test has failed, the harm of its other variants is not examined any further.
    const auto own = std::ranges::find(problems_, suite::find_test(one.test).value(), &FoundProblem::test);
    if (problem == nullptr && own != problems_.end() && incident->circumstance == Incident::Circumstance::fitting)
      problem = &*own;
    if (problem == nullptr || !may_cover(*problem, *incident)) problem = problem_with(one, *incident);
    if (problem == nullptr) {
      problem = &problems_.emplace_back(FoundProblem{nullptr, &one, incident, incident->all_findings});
      if (!is_beside_story(*incident)) add_incidents(problems_.back(), one);
    }
    if (is_beside_story(*incident) || one.blame == Blame::cleared || one.blame == Blame::own) continue;
    // It has only shown what an earlier test had left on its cluster.
    const bool is_bystander =
        one.blame == Blame::unproved && one.passes > 0 && !one.main_incident().was_alone && problem->test != nullptr;
    if (!is_bystander) block(one, *problem);
  }
}

}  // namespace faultline::campaign
