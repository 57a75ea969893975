// Confirmation tests whether the fields that were recognised by their names behave as Raft's do. Pure.
//
// Where nothing has disturbed an exchange, the earlier messages predict a field of the next one: once a follower has
// accepted the entries up to 7, the leader goes on after 7. Each such trial goes into the Tally of that field. A broken
// rule is a finding only if all the fields that it rests on are confirmed, or were named by the user.
//
// Some fields stay unconfirmed. The end of a log shows only in a second election, and a commit index that is wrong from
// the first write on cannot be told from a field that means something else.
#pragma once

#include <array>
#include <map>
#include <set>

#include "checker/raft/knowledge.hpp"
#include "meanings.hpp"
#include "tally.hpp"

namespace faultline::wire {

class Confirmation {
 public:
  // REQUIRES: both outlive it.
  Confirmation(Meanings& meanings, const raft_check::Knowledge& known) : meanings_(meanings), known_(known) {}

  // `name` is that of the WireMessage. REQUIRES: for both, `known` has just learnt of the same event.
  void read(const raft_check::Sent& sent, std::string_view name, const FoundFields& fields);
  void delivered(const raft_check::Sent& sent);

  // Later messages may change each of these answers. Field::entries stands for the contents of the entries.
  [[nodiscard]] bool confirms(Field field) const;
  [[nodiscard]] bool contradicts(Field field) const;
  // Whether all the fields are confirmed that the violation rests on.
  [[nodiscard]] bool covers(const RuleViolation& violation) const;

 private:
  using Sent = raft_check::Sent;
  using NodeIndex = raft_check::NodeIndex;

  // The latest election of one node.
  struct Candidacy {
    std::int64_t term = 0, log_end = 0;
    std::set<NodeIndex> granting = {}, refusing = {};
    bool has_led = false, has_replicated = false;
    bool is_ambiguous = false;  // The node may have stood again, with what is read as the same term.
    std::int64_t new_entries = 0;
  };
  struct Node {
    Candidacy latest = {};
    std::int64_t pre_vote_term = 0;
    std::map<std::int64_t, bool> elections = {};  // by term, the last few: whether it has led after a vote for it
    std::pair<LogPosition, LogPosition> tested_vote = {};
  };
  // From the leader of one term to one follower.
  struct Link {
    std::int64_t term = 0;
    std::optional<std::int64_t> previous = {};  // of the latest append
    // The latest append with entries, and its reply.
    std::shared_ptr<const raft_check::Request> request = {};
    bool is_alone = false;  // It follows all that was sent before, so a reply that names no request is its own.
    raft_check::Evidence reply = {};
    std::optional<bool> answer = {};  // once that is delivered, and until the leader has reacted
    // The follower has accepted so far, and the leader has not yet gone beyond the entry after that.
    std::optional<LogPosition> accepted = {};
    std::optional<std::uint64_t> next_entry = {};
    std::optional<std::int64_t> tested_commit = {};
  };
  // The parts of a message that are not read. If they differ where the read parts do not, they may hold the meaning.
  struct Remainder {
    std::uint64_t words = 0, numbers = 0;
    friend bool operator==(const Remainder&, const Remainder&) = default;
  };
  struct Answers {
    std::map<RaftMessage::Kind, Remainder> first_yes = {};
    bool has_no = false, do_numbers_vary = false;
  };

  [[nodiscard]] Tally& tally(Field field) { return tallies_.at(static_cast<std::size_t>(field)); }
  [[nodiscard]] const Tally& tally(Field field) const { return tallies_.at(static_cast<std::size_t>(field)); }
  [[nodiscard]] bool has_enough_hits(Field field) const;
  [[nodiscard]] bool stands_alone(Field field) const;
  [[nodiscard]] bool behaves(Field field) const;

  static Remainder remainder_of(const FoundFields& fields, const Value::Entry* flag);
  void read_vote(const Sent& sent, std::string_view name, const FoundFields& fields);
  void test_end_of_log(const Sent& vote, const FoundFields& fields);
  void test_election(const Sent& request);
  void test_sender(const Sent& request, std::string_view name, const FoundFields& fields);
  void read_append(const Sent& sent, const FoundFields& fields);
  void test_term(const Sent& append, const FoundFields& fields);
  void test_position(Link& link, const Sent& append, const FoundFields& fields);
  void test_entry_term(const Sent& append, const FoundFields& fields);
  void test_contents(const Sent& append);
  void test_commit(const Sent& request, const FoundFields& fields);
  void test_answer(const Sent& reply, const FoundFields& fields);
  void read_acknowledgement(const Sent& reply, const FoundFields& fields);

  Meanings& meanings_;
  const raft_check::Knowledge& known_;
  std::array<Tally, field_count> tallies_;
  Tally reply_term_;
  std::array<Tally, 3> contents_;           // of an entry that is sent again: as before, after its commit, by another
  std::map<std::uint64_t, Tally> senders_;  // by the name and type of a request that names no position
  Answers votes_, acknowledgements_;
  bool has_match_ = false;

  std::map<NodeIndex, Node> nodes_;
  std::map<std::pair<NodeIndex, NodeIndex>, Link> links_;
  std::map<std::pair<NodeIndex, NodeIndex>, Remainder> first_votes_;
  std::int64_t highest_ = raft_check::no_index;    // of the indexes that requests have named, apart from commits
  std::int64_t commit_hit_ = 0, commit_miss_ = 0;  // the last of each, since a value counts once
};

}  // namespace faultline::wire
