// The rules. Each compares one new message with what is known, and returns how it breaks the rule. Pure.
#pragma once

#include <array>

#include "history/notes/raft/raft_rules.hpp"
#include "knowledge.hpp"

namespace faultline::raft_check {

// The part of a message that is wrong.
enum class Part : std::uint8_t { term, accepts, last_index, previous_term, entries, commit };

struct Offence {
  RaftRule rule;
  std::string sentence;
  std::string remark;  // beside the wrong message
  Part part = Part::term;
  Evidence contradicted = {};          // an earlier message, if the wrong one contradicts it
  std::vector<Evidence> context = {};  // further messages to show; some may be null
  std::vector<std::int64_t> marked = {};
  bool is_damage = false;  // in itself; see RuleViolation::did_damage
  std::string circumstance = {};
};

// Which rules are in force, and how often each could have been broken.
class RuleBook {
 public:
  // Counts a check, unless the rule is suspended.
  bool checks(RaftRule rule);
  void suspend(RaftRule rule, const std::string& reason) { suspended_.try_emplace(rule, reason); }
  // Until they are known again, the rules that depend on the members are not checked.
  void set_members_unknown(bool are_unknown) { are_members_unknown_ = are_unknown; }
  [[nodiscard]] const std::map<RaftRule, std::int64_t>& counts() const { return counts_; }
  [[nodiscard]] const std::map<RaftRule, std::string>& suspended() const { return suspended_; }

 private:
  std::map<RaftRule, std::int64_t> counts_;
  std::map<RaftRule, std::string> suspended_;
  bool are_members_unknown_ = false;
};

// The first offence explains the others. REQUIRES: the message has a request.
std::vector<Offence> offences_of(const Sent& sent, Knowledge& known, RuleBook& book);

}  // namespace faultline::raft_check
