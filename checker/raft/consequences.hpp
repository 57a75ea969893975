// Consequences tells the violations that are causes from those that only followed. Pure.
//
// Each rule judges a node by what has reached it, so violations are independent of each other while the logs are
// sound. That ends with the first *damage*: two leaders in a term, or entries that are lost or differ. The violation
// behind it is the cause of most later ones. Many do no damage, as when the missing acknowledgement comes just after.
#pragma once

#include <utility>

#include "rules.hpp"

namespace faultline::raft_check {

class Consequences {
 public:
  // A violation that may yet do damage.
  struct Suspect {
    RaftRule rule;
    RuleViolation violation;
    std::int64_t term = 0;
    NodeIndex receiver = 0;                 // of the wrong message
    std::optional<LogPosition> entry = {};  // that it has committed
    std::uint64_t write_began = 0;          // of answer_after_commit
  };

  void add(Suspect suspect, bool is_damage);
  // Looks for damage in a leader's request. REQUIRES: `known` has learnt of it.
  void see_leader(const Sent& sent, const Knowledge& known);
  // Drops the suspects that further acknowledgements have made harmless.
  void see_acknowledgement(const Knowledge& known);
  void finish();

  // The violations that are new, or have changed, since the last call. There are at most a few for each signature.
  std::vector<RuleViolation> take_news() { return std::exchange(news_, {}); }

 private:
  [[nodiscard]] bool has_reported(RaftRule rule) const { return reported_.contains(std::string(info_of(rule).id)); }
  void report(const RuleViolation& violation);
  void blame(RuleViolation cause, const std::string& what_followed);

  std::deque<Suspect> suspects_;
  std::set<std::string> reported_, followers_;  // signatures, and the rules that were broken after the damage
  std::optional<RuleViolation> early_answer_;   // It waits, since a wrong commit may explain it.
  std::optional<Suspect> open_answer_;          // the latest, until a majority may have its write
  std::optional<RuleViolation> cause_;
  bool miscounts_votes_ = false;  // A candidate has won with too few votes, and none was late.
  LogPosition last_commit_ = {.index = no_index};
  std::int64_t last_commit_term_ = 0;
  std::vector<RuleViolation> news_;
};

// Whether enough followers may have acknowledged a new entry since then.
bool has_majority_advanced(const Knowledge& known, std::uint64_t since);

}  // namespace faultline::raft_check
