// Knowledge: what the messages of one cluster have shown so far. The rules read it; it judges nothing itself. Pure.
//
// Only two orders are known. What was read before a request was delivered came before its handling, and a message can
// depend only on what was delivered before it was read. Two messages of one sender have no order, except by their
// terms.
// So each field is a bound: a node has *at least* what it has acknowledged, and knows *at most* what was delivered to
// it.
#pragma once

#include <deque>
#include <limits>
#include <map>
#include <memory>
#include <set>

#include "history/notes/raft/raft_message.hpp"
#include "history/notes/raft/violation.hpp"

namespace faultline::raft_check {

using NodeIndex = std::size_t;
inline constexpr std::int64_t no_index = -1;  // Logs begin at 0 or 1.

// A message as a picture needs it.
struct Arrow {
  std::uint64_t serial = 0;  // when it was read
  NodeIndex from = 0, to = 0;
  std::string label;
  bool is_of_leader = false;
  std::size_t first_boot = 0, last_boot = 0;             // One of these processes of the sender has sent it.
  RaftMessage::Kind request = RaftMessage::Kind::other;  // see RuleViolation::Row
  std::int64_t term = 0;
  bool is_refusal = false;
};
using Evidence = std::shared_ptr<const Arrow>;

// A request that a node has accepted.
struct Consent {
  std::int64_t term = 0;
  LogPosition entry = {};  // the last that it has acknowledged by that
  Evidence request = {}, reply = {};
  explicit operator bool() const { return reply != nullptr; }
};

struct Request {
  Evidence arrow;
  RaftMessage::Kind kind = RaftMessage::Kind::other;
  std::int64_t term = 0;
  std::optional<LogPosition> position = {};
  LogPosition last = {};  // Its term is 0 if the entries show none.
  std::int64_t commit = no_index;
  // A later leader that had reached its sender. hashicorp/raft then fills a request of the old term from the new log.
  std::optional<std::int64_t> successor_term = {};
  bool is_delivered = false;
  Instant delivered_at = {};       // No rule uses it.
  Consent newest = {}, held = {};  // those of its receiver at its delivery

  [[nodiscard]] bool has_entries() const { return position && last.index > position->index; }
};

struct ModelMessage;

// A message that has been read.
struct Sent {
  // How much of `request` is true of the request that a reply really answers. That one was delivered no earlier.
  enum class Pairing : std::uint8_t { term, position, exact };
  RaftMessage message;
  Evidence arrow;
  std::shared_ptr<Request> request = {};  // itself, or the one that it answers; null if there is none
  Pairing pairing = Pairing::exact;
  std::shared_ptr<const ModelMessage> model = {};  // for the SituationWatch
};

struct NodeKnowledge {
  std::string name;
  std::vector<RuleViolation::Interruption> endings = {};  // of each of its processes, the present one included
  bool is_disk_failing = false;
  bool was_wiped = false;  // Its name may stand for another member since, so nothing is held against it.

  Consent newest = {};  // in its highest term
  Consent held = {};    // with its highest entry
  // An append or a snapshot that ends before that entry, and was delivered afterwards.
  std::shared_ptr<const Request> late_request = {};
  std::uint64_t late_delivery = 0;
  bool checks_heartbeats = true;  // False once it has accepted one that does not match its log.

  std::int64_t leader_term = 0;                       // the highest in which a leader has reached it
  std::int64_t snapshot_term = 0;                     // the same for a snapshot
  std::int64_t may_have_committed = no_index;         // and so may have compacted
  std::int64_t may_have_installed = no_index;         // without getting the entries
  std::map<std::int64_t, std::int64_t> offered = {};  // by the term of entries: the highest index that has reached it
  // The first append to reach it with each term and previous index, for replies that name only these.
  std::map<LogPosition, std::shared_ptr<Request>> first_appends = {};
  LogPosition forgotten_appends = {.term = -1};

  std::shared_ptr<const Request> candidacy = {};  // its first request for votes in its highest term
  Consent late_vote = {};                         // of another election, which has reached it since
  Consent unused_vote = {};                       // the last to reach it in this election, unless it has led since
  bool is_late_vote_real = false;                 // It is no pre-vote.
  std::int64_t counted = no_index;                // A majority may have acknowledged so far to it.
  std::uint64_t last_progress = 0;                // when a leader last learnt that it may have more entries

  // These are only for pictures.
  LogPosition log_end = {};
  std::optional<std::int64_t> commit = {};
  std::int64_t led_term = 0;
};

struct TermKnowledge {
  // The indexes at which the leader has shown entries of one term.
  struct Span {
    std::int64_t first = 0, last = 0;
    Evidence of_first, of_last;
  };
  struct Follower {
    std::int64_t sent = no_index;   // the highest index in a request that has reached it
    std::int64_t match = no_index;  // the highest that the leader may count
    Evidence request = {}, reply = {};
    std::int64_t claimed = no_index;  // the highest that a reply has named beyond what had reached it
    Evidence claim = {};
  };
  using RequestKey = std::tuple<NodeIndex, NodeIndex, RaftMessage::Kind>;

  Evidence leadership;                                       // the leader's first request
  std::set<NodeIndex> candidates;                            // They were seen to ask for votes.
  std::map<NodeIndex, Consent> votes;                        // by voter
  std::map<NodeIndex, std::map<NodeIndex, Consent>> grants;  // by candidate and voter: those that may have reached it
  std::map<std::int64_t, Span> log;
  std::map<NodeIndex, Follower> followers;
  std::int64_t entitled = no_index;  // Its leader may commit so far.
  std::map<RequestKey, std::shared_ptr<Request>> first_requests;
  std::optional<LogPosition> predecessor;  // of its first entry

  // 0 if the leader has not shown it.
  [[nodiscard]] std::int64_t term_at(std::int64_t index) const;
  // Whether the leader has shown that it lacks the entry. REQUIRES: `own` is this term, and later than the entry's.
  [[nodiscard]] bool lacks(LogPosition entry, std::int64_t own) const;
  // The highest index that so many followers may have acknowledged.
  [[nodiscard]] std::int64_t acknowledged_by(std::size_t count) const;
};

// An entry as the first request that had it showed it.
struct SeenEntry {
  std::uint64_t digest = 0;
  std::string contents;  // clipped; empty if the format has no text for it
  Evidence request;
};

struct Knowledge {
  static constexpr std::size_t most_terms = 1024, most_entries = 8192, most_appends = 512;

  std::deque<NodeKnowledge> nodes;
  std::map<std::int64_t, TermKnowledge> terms;
  std::int64_t forgotten_term = std::numeric_limits<std::int64_t>::min();  // and all before it
  std::map<LogPosition, SeenEntry> entries;                                // the latest
  // The nodes that have asked or been asked for a vote. So a learner, or a node that has yet to join, does not count.
  std::set<NodeIndex> voters;
  // Once the members have changed: no configuration so far has had fewer voters. Any of them may still be in force.
  std::optional<std::size_t> fewest_voters;
  std::uint64_t serial = 0;  // counts readings and deliveries

  std::int64_t initial = no_index;    // Entries up to here may have come with the bootstrap.
  std::int64_t highest = no_index;    // of all indexes in requests
  std::int64_t committed = no_index;  // Some leader may commit, or has announced, so far.
  bool has_leader = false;
  // Until these were seen once, their absence may as well mean that they are not understood.
  bool has_grant = false, has_entries = false, has_acknowledgement = false;

  [[nodiscard]] std::size_t voter_count() const { return fewest_voters.value_or(voters.size()); }
  [[nodiscard]] std::size_t majority() const { return voter_count() / 2 + 1; }
  [[nodiscard]] const std::string& name(NodeIndex node) const { return nodes[node].name; }
  [[nodiscard]] bool has_led(NodeIndex node, std::int64_t term) const;
  // Whether the node must still have what it has acknowledged, since no later leader has reached it.
  [[nodiscard]] bool must_keep(NodeIndex node, const Consent& held) const;
  // What happened to the sender of both messages between them.
  [[nodiscard]] RuleViolation::Interruption between(const Arrow& earlier, const Arrow& later) const;

  // Gives a reply that names no request the earliest that fits it, which claims the least. There may be none.
  void pair(Sent& reply) const;
  // The rules see a message before learn_sent() does. REQUIRES: it has a request, unless its kind is `other`.
  void learn_sent(const Sent& sent);
  void learn_delivered(const Sent& sent);
  // The acknowledgements that have arrived may be enough for the smaller majority.
  void lower_voters_to(std::size_t count);

 private:
  void learn_leader(const Sent& sent);
  void learn_consent(const Sent& reply);
  void deliver_request(const Sent& sent);
  void deliver_vote(const Sent& reply);
  void deliver_acknowledgement(const Sent& reply);
  void count_acknowledgements(std::int64_t of_term, NodeIndex leader);
  void forget_the_oldest();
};

// The position of an append, and the first and the last of its entries of each term, as far as their terms are known.
std::vector<LogPosition> outline_of(const RaftMessage& append);

}  // namespace faultline::raft_check
