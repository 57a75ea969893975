#include "broken_rules.hpp"

#include <algorithm>

#include "history/notes/raft/raft_rules.hpp"

namespace faultline::campaign {
namespace {

using Interruption = RuleViolation::Interruption;
using TestNames = std::vector<std::string_view>;
using Sighted = std::pair<const SuiteCase*, const RuleSighting*>;

TestNames tests_of_storage(RaftRule rule, Interruption interruption) {
  if (rule == RaftRule::one_vote) return {"forgotten-vote"};
  if (interruption == Interruption::disk_error) return {"failed-write", "unwritten-change", "forgotten-vote"};
  if (rule == RaftRule::up_to_date_vote && interruption == Interruption::restart)
    return {"restart",           "shorter-log",   "older-log",  "synced-compaction",
            "synced-truncation", "late-snapshot", "torn-write", "crash-point"};
  TestNames tests{"synced-write", "synced-compaction", "synced-truncation", "torn-write", "crash-point"};
  if (rule == RaftRule::term_stays || rule == RaftRule::old_term_refused) tests = {"forgotten-vote", "old-leader"};
  if (rule == RaftRule::entries_stay && interruption == Interruption::restart) tests.emplace_back("late-snapshot");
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
    case one_vote: return {how.empty() ? "two-candidates" : ""};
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
              "joining-member",
              "unwritten-change"};
    case vote_majority: return {how.empty() ? "minority" : ""};
    case votes_of_its_term: return {"late-vote"};
    case up_to_date_vote:
      if (how == "late-append") return {"late-append", "late-catch-up", "shorter-log", "older-log"};
      if (how == "late-snapshot") return {"late-snapshot", "shorter-log", "older-log"};
      if (!how.empty()) return {"older-log", "early-change"};
      // A voter that has not kept what it acknowledged compares the logs correctly, and breaks this rule all the same.
      return {"shorter-log", "older-log", "late-append", "late-catch-up", "late-snapshot"};
    case old_term_refused: return {how.empty() ? "old-leader" : ""};
    case commit_majority:
      return {"lost-at-commit", "minority",      "old-acknowledgement", "stale-tail",
              "late-append",    "late-catch-up", "late-snapshot",       "lone-write"};
    case answer_after_commit:
      return {"lone-write", "lost-at-commit", "minority", "old-acknowledgement", "replaced-write", "partitions"};
    case commit_of_its_term: return {"figure-8"};
    case append_matches: return {"stale-tail", "chain-of-leaders"};
    case entries_stay:
      // A leader that has committed alone, after two changes, acknowledges its successor's entries and keeps its own.
      // A node that has recovered a damaged log contradicts itself later on, with no restart between its messages.
      return {how,         "late-append", "late-catch-up", "late-snapshot", "shorter-log",
              "older-log", "two-changes", "torn-write",    "crash-point"};
    case one_entry: return {"", "stale-tail", "chain-of-leaders", "snapshot-install", "torn-write", "crash-point"};
    case leader_append_only: return {"", "chain-of-leaders", "snapshot-install"};
    case term_stays: break;
  }
  return {""};
}

// A mistake that shows only in the tests of special ways is one of these. A restart follows many tests, though.
BrokenRule rule_shown_by(const std::vector<Sighted>& group) {
  const auto is_plainer = [](const Sighted& one) {
    const RuleViolation& violation = *one.second->violation;
    return std::tuple(violation.interruption, violation.rule == info_of(RaftRule::answer_after_commit).id,
                      violation.circumstance.starts_with("late"), violation.circumstance);
  };
  const RuleViolation& plainest = *std::ranges::min(group, {}, is_plainer).second->violation;
  const TestNames tests = tests_of(plainest);
  BrokenRule broken{.test = tests.front()};
  std::set<std::string_view> with_evidence;
  for (const auto& [played, sighting] : group) {
    const bool is_listed = sighting->is_after_decisive_step && std::ranges::count(tests, played->test) > 0;
    if (is_listed || tests_of(*sighting->violation).front() == played->test) broken.tests.insert(played->test);
    if (is_listed) with_evidence.insert(played->test);
    broken.findings.insert(sighting->incident.finding);
    const RuleViolation& violation = *sighting->violation;
    if (played->test == "concurrent-writes" && violation.did_damage &&
        violation.rule == info_of(RaftRule::one_entry).id && violation.interruption == Interruption::nothing)
      broken.damages_every_cluster = true;
  }
  // One variant of a test may meet before its decisive step what another one is about.
  const auto is_of_other_test = [&](const Sighted& one) { return !with_evidence.contains(one.first->test); };
  const bool is_general =
      plainest.interruption == Interruption::nothing && std::ranges::any_of(group, is_of_other_test);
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

// A node that a restart has damaged breaks rules in whichever test comes next, so that gives no test a cross.
BrokenRule broken_rule_of(const std::vector<Sighted>& group) {
  std::vector<Sighted> own;
  std::ranges::copy_if(group, std::back_inserter(own), [](const Sighted& one) { return !one.second->follows_restart; });
  const BrokenRule all = rule_shown_by(group);
  if (all.sighting->incident.finding.empty()) return all;
  if (!own.empty()) {
    BrokenRule broken = rule_shown_by(own);
    broken.findings = all.findings;
    const Incident& incident = broken.sighting->incident;
    // A guess or a known finding must not hide a new one.
    if (!incident.finding.empty() && (!incident.is_known || all.sighting->incident.is_known)) return broken;
  }
  return {.shown_by = all.shown_by,
          .sighting = all.sighting,
          .tests = {tests_of(*all.sighting->violation).front()},
          .findings = all.findings,
          .follows_restart = true};
}

bool follows_tear(const Sighted& one) { return one.first->test == "torn-write"; }
bool follows_unfinished_change(const Sighted& one) { return interrupts_file_change(one.first->test); }

// A torn record and a kill between two file calls need different repairs.
std::vector<std::vector<Sighted>> mistakes_in(std::vector<Sighted> group) {
  if (!std::ranges::all_of(group, follows_unfinished_change)) return {group};
  const auto kills = std::ranges::stable_partition(group, follows_tear);
  if (kills.empty() || kills.size() == group.size()) return {group};
  return {{group.begin(), kills.begin()}, {kills.begin(), kills.end()}};
}

// The sighting of the rule in the run that fails this case; null if the case has not failed, or not by that rule.
const RuleSighting* failure_by(const BrokenRule& rule, const SuiteCase& one) {
  if (one.blame != Blame::own) return nullptr;
  const Incident& failure = one.main_incident();
  if (!rule.findings.contains(failure.finding) || failure.is_known != rule.sighting->incident.is_known) return nullptr;
  const auto found = std::ranges::find_if(one.rule_sightings, [&failure](const RuleSighting& sighting) {
    return sighting.incident.finding == failure.finding && sighting.incident.directory == failure.directory;
  });
  return found == one.rule_sightings.end() ? nullptr : &*found;
}

// A rule without a test of its own belongs to the first test that breaks it alone, and not in its control.
BrokenRule with_failing_test(BrokenRule rule, const SuiteCases& cases) {
  for (const suite::Test* test : suite::tests_in_order()) {
    for (const SuiteCase& one : cases) {
      if (!rule.test.empty()) return rule;
      const RuleSighting* sighting = one.test == test->name ? failure_by(rule, one) : nullptr;
      if (sighting == nullptr) continue;
      std::tie(rule.test, rule.shown_by, rule.sighting) = std::tuple(test->name, &one, sighting);
      rule.tests.insert(test->name);
    }
  }
  return rule;
}

}  // namespace

bool interrupts_file_change(std::string_view test) { return test == "torn-write" || test == "crash-point"; }

bool has_own_test(const RuleSighting& sighting) {
  return !sighting.follows_restart && !tests_of(*sighting.violation).front().empty();
}

bool is_about(std::string_view test, const RuleViolation& violation) {
  return std::ranges::count(tests_of(violation), test) > 0;
}

std::vector<BrokenRule> broken_rules_in(const SuiteCases& cases) {
  using Key = std::pair<RaftRule, Interruption>;
  std::map<Key, std::vector<Sighted>> groups;
  for (const SuiteCase& one : cases) {
    for (const RuleSighting& sighting : one.rule_sightings)
      groups[{find_raft_rule(sighting.violation->rule)->rule, sighting.violation->interruption}].emplace_back(
          &one, &sighting);
  }
  const auto merge = [&groups](Key symptom, Key cause) {
    if (groups.contains(symptom) && groups.contains(cause))
      std::ranges::copy(groups.extract(symptom).mapped(), std::back_inserter(groups.at(cause)));
  };
  // A wrong comparison also shows across restarts. What a restart loses is also lost with the power, unless the node
  // was stopped in the middle of a change to its files.
  for (const RaftRuleInfo& info : raft_rules()) {
    const Key restarts(info.rule, Interruption::restart);
    const bool is_special =
        groups.contains(restarts) && std::ranges::all_of(groups.at(restarts), follows_unfinished_change);
    for (const Interruption worse : {Interruption::power_loss, Interruption::disk_error}) {
      if (!is_special) merge({info.rule, worse}, restarts);
    }
    if (info.rule == RaftRule::entries_stay) continue;  // A node may lose entries in several ways.
    for (const Interruption any : {Interruption::restart, Interruption::power_loss, Interruption::disk_error})
      merge({info.rule, any}, {info.rule, Interruption::nothing});
  }
  merge({RaftRule::answer_after_commit, Interruption::nothing}, {RaftRule::commit_majority, Interruption::nothing});
  // A node that cuts its log at a late append or snapshot then rightly votes for a shorter one.
  const Key votes(RaftRule::up_to_date_vote, Interruption::nothing);
  const auto follows_late_message = [](const Sighted& one) {
    return one.second->violation->circumstance.starts_with("late-");
  };
  if (groups.contains(votes) && std::ranges::all_of(groups.at(votes), follows_late_message))
    merge(votes, {RaftRule::entries_stay, Interruption::nothing});
  std::vector<BrokenRule> rules;
  for (const auto& [key, group] : groups) {
    for (const std::vector<Sighted>& mistake : mistakes_in(group))
      rules.push_back(with_failing_test(broken_rule_of(mistake), cases));
  }
  return rules;
}

}  // namespace faultline::campaign
