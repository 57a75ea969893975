#include "situations.hpp"

#include <algorithm>

namespace faultline::raft_check {
namespace {

class Recognition {
 public:
  Recognition(const ModelMessage& message, const NodeModel& node, Circumstances circumstances)
      : message_(message),
        node_(node),
        log_(node.log),
        leads_(node.role == Role::leader && circumstances.is_sending),
        has_waiting_client_(circumstances.has_waiting_client) {}

  SituationSet all() {
    using enum RaftMessage::Kind;
    if (message_.is_reply && message_.kind <= vote) {
      see_vote_reply();
    } else if (message_.is_reply) {
      see_reply_to_leader();
    } else if (message_.kind == pre_vote) {
      see_pre_vote();
    } else if (message_.kind == vote) {
      see_vote();
    } else if (message_.kind == snapshot) {
      see_chunk();
    } else {
      see_append();
    }
    return met_;
  }

 private:
  using Role = NodeModel::Role;
  using Fit = NodeModel::Fit;

  void meet(RaftSituationId id, bool holds) { met_[id.row] = holds; }
  [[nodiscard]] bool is_of_older_term() const { return message_.term < node_.term; }
  [[nodiscard]] bool is_of_same_term() const { return message_.term == node_.term; }
  [[nodiscard]] bool is_of_newer_term() const { return message_.term > node_.term; }

  void see_pre_vote() {
    const auto own = log_.known_end();
    meet("pre-vote-at-leader", leads_);
    meet("pre-vote-behind", is_of_newer_term() && own && message_.position && *message_.position < *own);
  }

  void see_vote() {
    meet("vote-older-term", is_of_older_term());
    meet("vote-same-term", is_of_same_term() && !node_.vote);
    if (is_of_same_term() && node_.vote && node_.vote != message_.from) see_rival();
    if (!is_of_newer_term()) return;
    meet("vote-at-leader", leads_);
    meet("vote-at-candidate", node_.role == Role::candidate);
    meet("vote-during-change", node_.has_uncommitted_change());
    if (const auto own = log_.known_end(); own && message_.position) compare_logs(*message_.position, *own);
  }

  void see_rival() {
    meet("vote-rival", true);
    meet("vote-rival-at-winner", leads_);
    meet("vote-rival-after-append", node_.has_leader);
    meet("vote-rival-after-restart", node_.restarted_in == node_.term);
    meet("vote-rival-after-install", node_.installed_in == node_.term);
    meet("vote-rival-after-truncation", node_.truncated_in == node_.term);
    meet("vote-rival-after-compaction", node_.compacted_in == node_.term);
  }

  void compare_logs(LogPosition candidate, LogPosition voter) {
    meet("vote-equal-log", candidate == voter);
    meet("vote-shorter-log", candidate.index < voter.index && candidate.term == voter.term);
    meet("vote-longer-older-log", candidate.index > voter.index && candidate.term < voter.term);
    meet("vote-shorter-newer-log", candidate.index < voter.index && candidate.term > voter.term);
    meet("vote-compacted-log", candidate.index < voter.index && node_.compacted == voter.index);
  }

  void see_vote_reply() {
    const bool stands = node_.role == Role::candidate || node_.role == Role::pre_candidate;
    meet("denial-newer-term", message_.accepts == false && stands && message_.replier_term > node_.term);
    if (message_.accepts != true) return;
    if (message_.kind == RaftMessage::Kind::pre_vote) return meet("grant-late-pre-vote", node_.role == Role::candidate);
    meet("grant-older-term", is_of_older_term() && node_.role == Role::candidate);
    meet("grant-at-winner", is_of_same_term() && leads_);
    meet("grant-at-follower", node_.role == Role::follower);
  }

  void see_append() {
    meet("append-older-term", is_of_older_term());
    meet("append-older-term-at-leader", is_of_older_term() && leads_);
    meet("append-older-term-after-restart", is_of_older_term() && node_.restarted_in == node_.term);
    if (is_of_older_term()) return;
    meet("append-newer-term", is_of_newer_term() && node_.role == Role::follower);
    meet("append-at-candidate", is_of_same_term() && node_.role == Role::candidate);
    meet("append-at-leader", is_of_newer_term() && leads_);
    if (!message_.position) return;
    const LogPosition previous = *message_.position;
    const Fit fit = node_.fit_of(previous);
    meet("append-beyond-log", fit == Fit::beyond);
    meet("append-conflicts-older", fit == Fit::conflicts && log_.term_at(previous.index) < previous.term);
    meet("append-conflicts-newer", fit == Fit::conflicts && log_.term_at(previous.index) > previous.term);
    meet("append-during-transfer", node_.transfer && !message_.entries.empty());
    if (fit != Fit::matches) return;
    const auto conflict = log_.first_conflict(message_.entries);
    const bool has_longer_log = !conflict && log_.last() > std::max(message_.end, node_.commit_at_most);
    meet("append-commit-beyond", has_longer_log && message_.commit > std::max(message_.end, node_.commit_at_most));
    meet("append-commit-behind", message_.commit && *message_.commit < node_.commit);
    if (conflict) see_truncation(*conflict);
    if (!conflict && !message_.entries.empty()) see_entries(previous.index);
  }

  void see_truncation(std::int64_t first_replaced) {
    meet("append-truncates", true);
    meet("append-replaces-change", log_.last_change() >= first_replaced);
    meet("append-replaces-write", has_waiting_client_);
  }

  void see_entries(std::int64_t previous) {
    const bool brings_new_entries = log_.is_known_to_end_before(message_.end);
    const bool has_all = log_.has({message_.entries.back().term, message_.end});
    meet("append-inside-snapshot", message_.end < node_.compacted);
    meet("append-across-snapshot", previous < node_.compacted && node_.compacted > 0 && brings_new_entries);
    meet("append-after-snapshot", previous == node_.compacted && node_.compacted > 0);
    meet("append-committed", message_.end <= node_.commit);
    const bool is_in_log = has_all && message_.end >= node_.compacted;
    meet("append-matches", is_in_log && log_.last() > std::max(message_.end, node_.commit_at_most));
    meet("append-overlaps", brings_new_entries && log_.last() > previous);
  }

  void see_chunk() {
    meet("snapshot-older-term", is_of_older_term());
    meet("snapshot-older-term-ahead", is_of_older_term() && message_.end > node_.commit_at_most);
    if (is_of_older_term()) return;
    meet("snapshot-newer-term", is_of_newer_term());
    meet("snapshot-during-transfer", node_.transfer && node_.transfer->index != message_.end);
    const bool lacks_start = !message_.is_first_chunk && !node_.continues_transfer(message_);
    meet("snapshot-without-start", lacks_start && message_.end > node_.commit_at_most);
    if (!message_.position || !node_.completes_snapshot(message_)) return;
    const std::int64_t index = message_.end;
    const bool is_own_no_newer = std::min(node_.snapshot_at_most, node_.commit_at_most) <= index;
    meet("snapshot-again", index == node_.snapshot && is_own_no_newer);
    meet("snapshot-older", index < node_.snapshot);
    meet("snapshot-committed", index < node_.commit);
    meet("snapshot-applied", index < node_.commit && index > node_.snapshot_at_most);
    if (index > node_.commit_at_most) see_install(*message_.position);
  }

  void see_install(LogPosition last) {
    const std::int64_t own_term = log_.term_at(last.index);
    const bool conflicts = own_term > 0 && last.term > 0 && own_term != last.term;
    meet("snapshot-beyond-log", log_.is_known_to_end_before(last.index));
    meet("snapshot-matches", log_.has(last) && log_.last() > last.index);
    meet("snapshot-matches-end", log_.has(last) && log_.known_end() == last);
    meet("snapshot-conflicts-older", conflicts && own_term < last.term && log_.last() > last.index);
    meet("snapshot-conflicts-newer", conflicts && own_term > last.term);
    meet("snapshot-while-client-waits", has_waiting_client_);
    if (!node_.has_uncommitted_change()) return;
    const std::int64_t change = log_.last_change(), term_of_change = log_.term_at(change);
    const std::int64_t leaders_term = message_.leader_log.term_at(change);
    const bool leader_has_another = term_of_change > 0 && leaders_term > 0 && leaders_term != term_of_change;
    const std::int64_t leaders_change = message_.leader_log.last_change();
    const bool has_later_change = leaders_change > change && leaders_change <= last.index;
    meet("snapshot-replaces-change", change > last.index ? conflicts : leader_has_another || has_later_change);
  }

  void see_reply_to_leader() {
    meet("refusal-newer-term", leads_ && message_.replier_term > node_.term);
    if (message_.kind == RaftMessage::Kind::snapshot && message_.accepts == true) see_installed();
    if (message_.kind != RaftMessage::Kind::append) return;
    if (message_.accepts == true) see_acknowledgement();
    // With a newer term, it was the term that the follower refused, and not the position.
    if (message_.accepts != false || message_.replier_term != message_.term || !leads_) return;
    const std::int64_t refused = message_.position.value_or(LogPosition()).index;
    meet("refusal-older-term", is_of_older_term());
    meet("refusal-overtaken", is_of_same_term() && refused > 0 && refused <= node_.match_of(message_.from));
  }

  void see_acknowledgement() {
    meet("ack-at-deposed", node_.role != Role::leader);
    meet("ack-older-term", leads_ && is_of_older_term());
    if (!leads_ || !is_of_same_term()) return;
    const auto is_inherited = [this](std::int64_t index) {
      return log_.term_at(index) > 0 && log_.term_at(index) < node_.term;
    };
    meet("ack-overtaken", message_.end > 0 && message_.end < node_.match_of(message_.from));
    meet("ack-inherited-entries", message_.end > node_.commit_at_most && is_inherited(message_.end));
    constexpr std::int64_t long_backlog = 20;
    meet("ack-long-backlog", message_.end > node_.commit_at_most && is_inherited(node_.commit_at_most + long_backlog));
    if (!node_.has_uncommitted_change() || message_.end < log_.last_change()) return;
    meet("ack-change", log_.term_at(log_.last_change()) == node_.term);
    meet("ack-inherited-change", is_inherited(log_.last_change()));
  }

  void see_installed() {
    meet("installed-at-deposed", node_.role != Role::leader);
    meet("installed-older-term", leads_ && is_of_older_term());
    if (!leads_ || !is_of_same_term() || message_.end == no_index) return;
    meet("installed-overtaken", message_.end < node_.match_of(message_.from));
    meet("installed-after-next", message_.end < node_.snapshot);
  }

  const ModelMessage& message_;
  const NodeModel& node_;
  const ModelLog& log_;
  const bool leads_, has_waiting_client_;
  SituationSet met_;
};

}  // namespace

SituationSet situations_of(const ModelMessage& message, const NodeModel& receiver, Circumstances circumstances) {
  return Recognition(message, receiver, circumstances).all();
}

SituationSet situations_to_confirm_by_status(const ModelMessage& message, const NodeModel& receiver) {
  SituationSet rows;
  // A node's own snapshot cannot be newer than its commit index.
  if (receiver.commit_at_most <= message.end) return rows;
  return rows.set(RaftSituationId("snapshot-again").row).set(RaftSituationId("snapshot-applied").row);
}

}  // namespace faultline::raft_check
