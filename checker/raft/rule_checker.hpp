// RuleChecker checks the messages of one Raft cluster against its rules, in bounded memory. Pure; one thread.
//
// Call read() at any time between the sending of a message and its delivery, and delivered() at any time between that
// and its handling. Any such timing is sound: see knowledge.hpp. A lost message need not be read at all.
#pragma once

#include <functional>

#include "consequences.hpp"
#include "history/notes/raft/rule_notes.hpp"
#include "situation_watch.hpp"

namespace faultline::raft_check {

struct Observation {
  struct Quote {
    std::string text, field;  // see RuleViolation
  };
  NodeIndex from = 0, to = 0;
  RaftMessage message;
  std::shared_ptr<Request> answers = {};  // of a reply whose transport names its request
  std::size_t first_boot = 0;             // boot_of(from) at some time before it was sent
  Instant time = {};
  std::function<Quote(Part)> quote = {};  // It is called only for a wrong message.
  MessageHints hints = {};
};

// No rule depends on these.
struct Delivery {
  Instant time = {};
  bool has_receiver_closed = false;  // its end of the connection, as a caller does that has given up
};

class RuleChecker {
 public:
  // The node is added if it is new.
  NodeIndex node(const std::string& name);
  [[nodiscard]] std::size_t boot_of(NodeIndex node) const { return known_.nodes[node].endings.size() - 1; }

  Sent read(Observation observation);
  void delivered(const Sent& sent, Delivery delivery = {});

  // A client's write: call the first before it is sent, and give its result to the second if it has succeeded.
  std::uint64_t begin_write() { return ++known_.serial; }
  void acknowledge_write(std::uint64_t began, Instant time);

  // Call each before it takes effect.
  void restart(NodeIndex node, bool is_wiped);
  void lose_power(NodeIndex node);
  void set_disk_failing(NodeIndex node, bool is_failing);
  // From now on, an entry that changes the members suspends the rules that depend on them.
  void fix_members() { members_fixed_at_ = known_.highest; }

  // The reasons are clauses. A rule stays suspended.
  void suspend(RaftRule rule, const std::string& reason) { book_.suspend(rule, reason); }
  void suspend_all(const std::string& reason);
  void note_member_change();
  // The same for a change that the caller has asked for, before it takes effect. With it, at most so many of the first
  // voters are removed. The rules of majorities stay in force, with the smallest that any configuration has had.
  void note_known_member_change(std::size_t removed);
  // While it is not yet known which nodes a change removes.
  void set_members_unknown(bool are_unknown) { book_.set_members_unknown(are_unknown); }
  void note_unread(const std::string& reason);

  // No message follows.
  void finish() { consequences_.finish(); }
  std::vector<RuleViolation> take_violations() { return consequences_.take_news(); }
  // Without the format and the confirmation.
  [[nodiscard]] MessageSummary summary() const;
  [[nodiscard]] const Knowledge& known() const { return known_; }
  // It is shown the messages and the restarts, and takes what else the caller knows.
  SituationWatch& situations() { return situations_; }

 private:
  void find_request(Sent& sent);
  void note_limits_of(const RaftMessage& request);

  Knowledge known_;
  RuleBook book_;
  Consequences consequences_;
  SituationWatch situations_;
  std::optional<std::int64_t> members_fixed_at_;
  std::optional<std::size_t> first_voters_;  // at the first known change
  std::int64_t messages_ = 0;
  std::string problem_;
};

}  // namespace faultline::raft_check
