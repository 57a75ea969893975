// The textbook Raft: correct, with each mistake, and with two at once.
#include <gtest/gtest.h>

#include "tests/support/cases.hpp"
#include "textbook.hpp"

namespace faultline::raft_check::test {
namespace {

TEST(TextbookRaft, BreaksNoRuleInAnyLegalVariation) {
  MessageSummary sum;
  for (const std::uint64_t seed : seeds_up_to(scaled(400U))) {
    const TextbookResult result = run_textbook({.seed = seed});
    EXPECT_TRUE(result.is_safe) << "seed " << seed;
    EXPECT_TRUE(result.summary.suspended.empty()) << "seed " << seed;
    for (const RuleViolation& violation : result.violations) ADD_FAILURE() << reproduction(seed, violation);
    sum.add(result.summary);
  }
  for (const RaftRuleInfo& rule : raft_rules()) EXPECT_GT(sum.checks[std::string(rule.id)], 0) << rule.id;
}

struct Mutant {
  std::string name;
  Mistake mistake;
  RaftRule rule;
  RuleViolation::Interruption interruption = RuleViolation::Interruption::nothing;
  // Other rules that the mistake really breaks, in runs whose messages do not show that it was the cause.
  std::set<RaftRule> symptoms = {};
  std::uint64_t seeds = 20;
};

std::vector<Mutant> all_mutants() {
  using enum Mistake;
  using enum RaftRule;
  using enum RuleViolation::Interruption;
  // A node that forgets its term also follows old leaders, and clears its vote when it reaches the term again.
  const std::set forgotten_term{old_term_refused, one_vote, entries_stay, up_to_date_vote};
  return {
      {"VotesTwice", votes_twice, one_vote},
      {"WinsWithTooFewAfterAMemberChange", wins_with_too_few, one_leader},
      // A late vote may arrive by chance. Votes are not counted before the first grant has been understood.
      {"WinsWithTooFew", wins_with_too_few, vote_majority, nothing, {votes_of_its_term, one_leader}},
      // Only the last late vote is kept, and a request that is read late may clear it.
      {"CountsLateVotes", counts_late_votes, votes_of_its_term, nothing, {vote_majority}},
      {"VotesForAnyLog", votes_for_any_log, up_to_date_vote},
      // The wrong reply of these two may be lost unread, or name no request.
      {"AcceptsOldTerms", accepts_old_terms, old_term_refused, nothing, {entries_stay, up_to_date_vote}},
      {"SkipsMatch", skips_match, append_matches, nothing, {entries_stay, leader_append_only, answer_after_commit}},
      {"SendsOwnTermAsPrevious", sends_own_term_as_previous, leader_append_only},
      {"SendsWrongContents", sends_wrong_contents, one_entry},
      // The leader may answer a client, and announce none of that commit, or only its older entries.
      {"CommitsWithTooFew", commits_with_too_few, commit_majority, nothing, {answer_after_commit, commit_of_its_term}},
      {"CommitsOldTerms", commits_old_terms, commit_of_its_term},
      {"AnswersAtOnce", answers_at_once, answer_after_commit},
      {"VoteNotStored", vote_not_stored, one_vote, restart, {}, 100},
      {"VoteNotSynced", vote_not_synced, one_vote, power_loss, {}, 100},
      {"TermNotStored", term_not_stored, term_stays, restart, forgotten_term},
      {"TermNotSynced", term_not_synced, term_stays, power_loss, forgotten_term},
      // A vote may be the first message to show that entries are gone.
      {"AlwaysTruncates", always_truncates, entries_stay, nothing, {up_to_date_vote}},
      {"LogNotStored", log_not_stored, entries_stay, restart, {up_to_date_vote}},
      {"LogNotSynced", log_not_synced, entries_stay, power_loss, {up_to_date_vote}},
  };
}

class RaftMutant : public testing::TestWithParam<Mutant> {};

TEST_P(RaftMutant, IsReportedUnderItsOwnRule) {
  const Mutant& mutant = GetParam();
  int own = 0, exact = 0, symptoms = 0;
  for (const std::uint64_t seed : seeds_up_to(mutant.seeds)) {
    const TextbookResult result = run_textbook(
        {.seed = seed, .mistakes = {mutant.mistake}, .notes_member_change = mutant.rule == RaftRule::one_leader});
    for (const RuleViolation& violation : result.violations) {
      const RaftRule rule = find_raft_rule(violation.rule)->rule;
      if (rule != mutant.rule) {
        EXPECT_TRUE(mutant.symptoms.contains(rule)) << reproduction(seed, violation);
        ++symptoms;
        continue;
      }
      // A worse interruption may lie between the two messages by chance.
      EXPECT_GE(violation.interruption, mutant.interruption) << reproduction(seed, violation);
      ++own;
      if (violation.interruption == mutant.interruption) ++exact;
    }
  }
  EXPECT_GT(exact, 0);
  EXPECT_GT(own, 3 * symptoms);
}

INSTANTIATE_TEST_SUITE_P(Each, RaftMutant, testing::ValuesIn(all_mutants()),
                         [](const auto& mutant) { return mutant.param.name; });

TEST(RaftMutants, CoverEveryRule) {
  std::set<RaftRule> covered;
  for (const Mutant& mutant : all_mutants()) covered.insert(mutant.rule);
  EXPECT_EQ(covered.size(), raft_rules().size());
}

void expect_both_causes(const std::set<Mistake>& mistakes, const std::set<std::string>& rules) {
  bool has_both = false;
  for (const std::uint64_t seed : seeds_up_to(20)) {
    std::set<std::string> found;
    for (const RuleViolation& violation : run_textbook({.seed = seed, .mistakes = mistakes}).violations) {
      EXPECT_TRUE(rules.contains(violation.rule)) << reproduction(seed, violation);
      found.insert(violation.rule);
    }
    has_both = has_both || found == rules;
  }
  EXPECT_TRUE(has_both) << testing::PrintToString(rules);
}

TEST(RaftMutants, TwoIndependentMistakesAreTwoCausesInOneRun) {
  using enum Mistake;
  expect_both_causes({votes_twice, commits_old_terms}, {"one-vote", "commit-of-its-term"});
  expect_both_causes({answers_at_once, votes_for_any_log}, {"answer-after-commit", "up-to-date-vote"});
  expect_both_causes({votes_twice, sends_own_term_as_previous}, {"one-vote", "leader-append-only"});
}

}  // namespace
}  // namespace faultline::raft_check::test
