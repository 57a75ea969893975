#include "raft_rules.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

namespace faultline {

std::span<const RaftRuleInfo> raft_rules() {
  using enum RaftRule;
  static constexpr auto rules = std::to_array<RaftRuleInfo>({
      {.rule = one_vote,
       .id = "one-vote",
       .title = "A node votes once in a term",
       .failure = "A node voted twice in one term",
       .source = "Raft paper, section 5.2",
       .advice = "Look at where the vote is compared, and at each place that clears it.",
       .broken_if = "a node grants two candidates of one term their votes, or grants one and leads that term"},
      {.rule = one_leader,
       .id = "one-leader",
       .title = "A term has one leader",
       .failure = "Two nodes led the same term",
       .source = "Raft paper, section 5.2",
       .advice = "Look at how votes are counted, and at which members count.",
       .broken_if = "two nodes send a leader's requests in one term"},
      {.rule = vote_majority,
       .id = "vote-majority",
       .title = "A leader has a majority of votes",
       .failure = "A node led without a majority of votes",
       .source = "Raft paper, section 5.2",
       .advice =
           "Look at how votes are counted, and at whether a sender checks that it still leads when it reads the term.",
       .broken_if = "a node sends a leader's request before enough votes of that term have reached it",
       .needs_all_messages = true,
       .needs_fixed_members = true},
      {.rule = votes_of_its_term,
       .id = "votes-of-its-term",
       .title = "A late vote does not count",
       .failure = "A candidate counted a pre-vote or a late vote",
       .source = "Raft paper, section 5.1",
       .advice = "Look at whether a candidate checks that a reply belongs to its present election.",
       .broken_if = "a candidate wins with a pre-vote, or with a vote of an earlier term",
       .needs_all_messages = true,
       .needs_fixed_members = true},
      {.rule = up_to_date_vote,
       .id = "up-to-date-vote",
       .title = "No vote goes to an older log",
       .failure = "A node voted for a log that lacks an entry it had acknowledged",
       .source = "Raft paper, section 5.4.1",
       .advice = "Look at how a voter finds the end of its log, and compares it with the candidate's.",
       .broken_if = "a node votes for a log that ends before an entry that it has acknowledged",
       .needs_all_messages = true},
      {.rule = old_term_refused,
       .id = "old-term-refused",
       .title = "A request of an old term is refused",
       .failure = "A node accepted a request of an old term",
       .source = "Raft paper, section 5.1",
       .advice = "Look at where the term of a request is compared with the node's own.",
       .broken_if = "a node accepts a request after it has accepted one of a later term"},
      {.rule = term_stays,
       .id = "term-stays",
       .title = "A node remembers its term",
       .failure = "A node forgot its term",
       .source = "Raft paper, figure 2",
       .advice = "Look at where the term is stored.",
       .broken_if = "a restarted node asks for votes in a term that it had already reached"},
      {.rule = append_matches,
       .id = "append-matches",
       .title = "An append must match the log",
       .failure = "A follower accepted an append that does not match its log",
       .source = "Raft paper, section 5.3",
       .advice = "Look at where a follower compares the previous index and term, also for a request without entries.",
       .broken_if = "a follower accepts a request that follows an entry which it was never sent",
       .needs_all_messages = true,
       .needs_fixed_members = true},
      {.rule = leader_append_only,
       .id = "leader-append-only",
       .title = "A leader's log only grows",
       .failure = "A leader contradicted itself about its log",
       .source = "Raft paper, figure 3",
       .advice =
           "Look at how a request gets its previous term and its entries, also after a compaction or a step-down.",
       .broken_if = "the requests of one leader disagree on the terms of its entries"},
      {.rule = one_entry,
       .id = "one-entry",
       .title = "An index and a term name one entry",
       .failure = "Two different entries have the same index and term",
       .source = "Raft paper, figure 3",
       .advice = "Look at how indexes map to places in the log, and at who can change entries while they are sent.",
       .broken_if = "two requests have different entries with the same index and term"},
      {.rule = commit_majority,
       .id = "commit-majority",
       .title = "Only acknowledged entries count",
       .failure = "A leader committed an entry without a majority",
       .source = "Raft paper, section 5.3",
       .advice = "Look at where the leader sets a follower's match index, and at how it finds the majority.",
       .broken_if = "a leader announces a commit before enough acknowledgements of its term have reached it",
       .needs_all_messages = true,
       .needs_fixed_members = true},
      {.rule = commit_of_its_term,
       .id = "commit-of-its-term",
       .title = "Entries of old terms are not committed by count",
       .failure = "A leader committed an entry of an old term by counting replicas",
       .source = "Raft paper, section 5.4.2",
       .advice = "Look at where the leader advances its commit index.",
       .broken_if = "a leader commits an old entry that some node lacks, before a majority has one of its own term",
       .needs_all_messages = true,
       .needs_fixed_members = true},
      {.rule = entries_stay,
       .id = "entries-stay",
       .title = "Acknowledged entries stay",
       .failure = "A node lost an entry that it had acknowledged",
       .source = "Raft paper, figure 2",
       .advice = "Look at each place that shortens the log, and at how its end is found after a snapshot.",
       .broken_if = "a node denies an entry that it has acknowledged, and no later leader has reached it",
       .needs_all_messages = true},
      {.rule = answer_after_commit,
       .id = "answer-after-commit",
       .title = "A write is acknowledged only after its commit",
       .failure = "A write was acknowledged before its commit",
       .source = "Raft paper, section 5.3",
       .advice = "Look at what a client's request waits for.",
       .broken_if = "a write succeeds although too few followers have acknowledged any new entry since it began",
       .needs_all_messages = true,
       .needs_fixed_members = true},
  });
  return rules;
}

const RaftRuleInfo& info_of(RaftRule rule) { return raft_rules()[static_cast<std::size_t>(rule)]; }

const RaftRuleInfo* find_raft_rule(std::string_view id) {
  const auto rules = raft_rules();
  const auto found = std::ranges::find(rules, id, &RaftRuleInfo::id);
  return found == rules.end() ? nullptr : &*found;
}

std::string signature_of(const RuleViolation& violation) {
  constexpr std::array endings{"", ", across a restart", ", across a power loss", ", across a disk error"};
  return violation.rule + endings.at(static_cast<std::size_t>(violation.interruption));
}

std::string_view where_to_look(const RuleViolation& violation) {
  const RaftRuleInfo& rule = *find_raft_rule(violation.rule);
  if (violation.circumstance == false_claim_circumstance)
    return "Look at the index that a follower reports: it must be that of the request, and not the end of its own log.";
  // A node that has cut its log rightly votes for a shorter one.
  if (violation.circumstance.starts_with("late-") && rule.rule == RaftRule::up_to_date_vote)
    return info_of(RaftRule::entries_stay).advice;
  const std::array<std::string_view, 4> advice{
      rule.advice, "Look at what a node stores before it answers, and at what it reads when it starts.",
      "Look at whether a node syncs its files and their directory before it answers.",
      "Look at what a node answers after a write to its disk has failed."};
  return advice.at(static_cast<std::size_t>(violation.interruption));
}

std::string advice_for(const RuleViolation& violation) {
  return fmt::format("{}. {}", find_raft_rule(violation.rule)->source, where_to_look(violation));
}

}  // namespace faultline
