// The rules of Raft that its messages can break, in words. checker/raft checks them. Pure.
#pragma once

#include <span>
#include <string_view>

#include "violation.hpp"

namespace faultline {

// The class of the finding that a RuleViolation makes.
inline constexpr std::string_view broken_rule_class = "broken-rule";

enum class RaftRule : std::uint8_t {
  one_vote,
  one_leader,
  vote_majority,
  votes_of_its_term,
  up_to_date_vote,
  old_term_refused,
  term_stays,
  append_matches,
  leader_append_only,
  one_entry,
  commit_majority,
  commit_of_its_term,
  entries_stay,
  answer_after_commit,
};

struct RaftRuleInfo {
  RaftRule rule;
  std::string_view id;              // "one-vote"; it is stored in causes and notes
  std::string_view title;           // the rule: "A node votes once in a term"
  std::string_view failure;         // the title of its finding: "A node voted twice in one term"
  std::string_view source, advice;  // as for a test of the suite
  std::string_view broken_if;       // for the manual
  bool needs_all_messages = false;  // It argues from a message that did not come.
  bool needs_fixed_members = false;
};

// In the order of the enum.
std::span<const RaftRuleInfo> raft_rules();
const RaftRuleInfo& info_of(RaftRule rule);
// Null if there is none.
const RaftRuleInfo* find_raft_rule(std::string_view id);

// Of a wrong commit: a follower has reported an index beyond what it was sent.
inline constexpr std::string_view false_claim_circumstance = "false-claim";

// "one-vote", or "one-vote, across a power loss".
std::string signature_of(const RuleViolation& violation);
// "Look at …". After an interruption it points to the storage, and not to the comparison. REQUIRES: its rule exists.
std::string_view where_to_look(const RuleViolation& violation);
// "Raft paper, section 5.2. Look at …". REQUIRES: its rule exists.
std::string advice_for(const RuleViolation& violation);

}  // namespace faultline
