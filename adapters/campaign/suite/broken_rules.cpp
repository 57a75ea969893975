#include "broken_rules.hpp"

#include <algorithm>

#include "history/raft/raft_rules.hpp"

namespace faultline::campaign {
namespace {

using Interruption = RuleViolation::Interruption;
using TestNames = std::vector<std::string_view>;
using Sighted = std::pair<const SuiteCase*, const RuleSighting*>;

TestNames tests_of_storage(RaftRule rule, Interruption interruption) {
  if (interruption == Interruption::disk_error) return {"failed-write", "unwritten-change"};
  if (rule == RaftRule::one_vote) return {"forgotten-vote"};
  if (rule == RaftRule::up_to_date_vote && interruption == Interruption::restart)
    return {"restart", "shorter-log", "older-log", "synced-compaction", "synced-truncation"};
  TestNames tests{"synced-write", "synced-compaction", "synced-truncation", "torn-write"};
  if (rule == RaftRule::term_stays || rule == RaftRule::old_term_refused) tests = {"forgotten-vote", "old-leader"};
  tests.insert(tests.begin(), interruption == Interruption::restart ? "restart" : "power-loss");
  return tests;
}

// The first is the test of the rule itself, or empty. The others are each about one way to break it.
TestNames tests_of(const RuleViolation& violation) {
  using enum RaftRule;
  const RaftRule rule = find_raft_rule(violation.rule)->rule;
  const std::string& how = violation.circumstance;
  if (violation.interruption != Interruption::nothing) return tests_of_storage(rule, violation.interruption);
  switch (rule) {
    case one_vote: return {"two-candidates"};
    case one_leader:
      return {"",
              "minority",
              "late-vote",
              "learner",
              "two-changes",
              "early-change",
              "overwritten-change",
              "removed-voter",
              "missed-change",
              "unwritten-change"};
    case vote_majority: return {how.empty() ? "minority" : ""};
    case votes_of_its_term: return {"late-vote"};
    case up_to_date_vote:
      if (how == "late-append") return {"late-append", "late-catch-up", "shorter-log", "older-log"};
      return how.empty() ? TestNames{"shorter-log", "older-log"} : TestNames{"older-log"};
    case old_term_refused: return {how.empty() ? "old-leader" : ""};
    case commit_majority:
      return {"lost-at-commit", "minority",      "old-acknowledgement", "stale-tail",
              "late-append",    "late-catch-up", "late-snapshot",       "lone-write"};
    case answer_after_commit:
      return {"lone-write", "lost-at-commit", "minority", "old-acknowledgement", "replaced-write", "partitions"};
    case commit_of_its_term: return {"figure-8"};
    case append_matches: return {"stale-tail", "chain-of-leaders"};
    case entries_stay: return {how, "late-append", "late-catch-up", "late-snapshot", "shorter-log", "older-log"};
    case one_entry: return {"", "stale-tail", "chain-of-leaders", "snapshot-install"};
    case leader_append_only: return {"", "chain-of-leaders", "snapshot-install"};
    case term_stays: break;
  }
  return {""};
}

// A mistake that shows only in the tests of special ways is one of these. A restart follows many tests, though.
BrokenRule broken_rule_of(const std::vector<Sighted>& group) {
  const auto is_plainer = [](const Sighted& one) {
    const RuleViolation& violation = *one.second->violation;
    return std::tuple(violation.interruption, violation.rule == info_of(RaftRule::answer_after_commit).id,
                      violation.circumstance.starts_with("late"), violation.circumstance);
  };
  const RuleViolation& plainest = *std::ranges::min(group, {}, is_plainer).second->violation;
  const TestNames tests = tests_of(plainest);
  BrokenRule broken{.test = tests.front()};
  bool is_general = false;
  for (const auto& [played, sighting] : group) {
    const bool is_listed = sighting->is_after_decisive_step && std::ranges::count(tests, played->test) > 0;
    if (is_listed) broken.tests.insert(played->test);
    is_general = is_general || (!is_listed && plainest.interruption == Interruption::nothing);
    broken.findings.insert(sighting->incident.finding);
    const RuleViolation& violation = *sighting->violation;
    if (played->test == "concurrent-writes" && violation.did_damage &&
        violation.rule == info_of(RaftRule::one_entry).id && violation.interruption == Interruption::nothing)
      broken.damages_every_cluster = true;
  }
  const auto special = std::ranges::find_first_of(tests, broken.tests);
  if (!is_general && special != tests.end()) broken.test = *special;
  if (broken.damages_every_cluster) broken.test = "concurrent-writes";
  broken.tests.insert(broken.test);
  std::tie(broken.shown_by, broken.sighting) = std::ranges::min(group, {}, [&](const Sighted& one) {
    const Incident& incident = one.second->incident;
    return std::tuple(incident.finding.empty(), incident.is_known,
                      signature_of(*one.second->violation) != signature_of(plainest), one.first->test != broken.test,
                      !one.second->violation->did_damage);
  });
  return broken;
}

}  // namespace

// A wrong comparison also shows across restarts, and a wrong commit also answers clients too early. But a node may lose
// entries in several ways.
std::vector<BrokenRule> broken_rules_in(const SuiteCases& cases) {
  std::map<std::pair<RaftRule, bool>, std::vector<Sighted>> groups;
  for (const SuiteCase& one : cases) {
    for (const RuleSighting& sighting : one.rule_sightings) {
      RaftRule rule = find_raft_rule(sighting.violation->rule)->rule;
      if (rule == RaftRule::answer_after_commit) rule = RaftRule::commit_majority;
      const bool is_of_storage =
          rule == RaftRule::entries_stay && sighting.violation->interruption != Interruption::nothing;
      groups[{rule, is_of_storage}].emplace_back(&one, &sighting);
    }
  }
  // A node that cuts its log at a late append then rightly votes for a shorter one.
  const std::pair votes(RaftRule::up_to_date_vote, false);
  const auto follows_late_append = [](const Sighted& one) {
    return one.second->violation->circumstance == "late-append";
  };
  if (groups.contains(votes) && std::ranges::all_of(groups.at(votes), follows_late_append))
    std::ranges::copy(groups.extract(votes).mapped(), std::back_inserter(groups[{RaftRule::entries_stay, false}]));
  std::vector<BrokenRule> rules;
  rules.reserve(groups.size());
  for (const auto& [key, group] : groups) rules.push_back(broken_rule_of(group));
  return rules;
}

}  // namespace faultline::campaign
