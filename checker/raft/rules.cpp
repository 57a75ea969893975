#include "rules.hpp"

#include <faultline/formats.hpp>
#include <faultline/text.hpp>

#include <fmt/format.h>

#include <algorithm>

#include "history/base/phrases.hpp"

namespace faultline::raft_check {
namespace {

std::string entry_words(LogPosition entry) { return fmt::format("entry {} of term {}", entry.index, entry.term); }

std::string log_words(LogPosition end) {
  return end.index <= 0 && end.term <= 0 ? "an empty log" : "a log that ends with " + entry_words(end);
}

std::string contents_of(const RaftMessage::Entry& entry) {
  constexpr std::size_t most_shown = 200;
  return entry.contents.is_null() ? "" : clip(to_json(entry.contents), most_shown);
}

// Checks one message. `node_` has sent it, and `request_` is the message itself or the one that it answers.
class MessageCheck {
 public:
  MessageCheck(const Sent& sent, Knowledge& known, RuleBook& book)
      : sent_(sent),
        request_(*sent.request),
        known_(known),
        book_(book),
        from_(sent.arrow->from),
        node_(known.nodes[from_]),
        term_(known.terms[request_.term]) {}

  std::vector<Offence> run() && {
    const RaftMessage& message = sent_.message;
    if (message.is_of_leader()) {
      if (!known_.has_led(from_, request_.term)) check_new_leader();
      if (!request_.successor_term) check_leader_append_only();
      check_one_entry();
      check_commit();
    } else if (!message.is_reply) {
      check_log_of_candidate();
      check_term_of_candidate();
    } else if (message.accepts && message.kind != Kind::pre_vote && !node_.was_wiped) {
      check_old_term();
      if (message.kind == Kind::vote) check_vote();
      if (message.kind == Kind::append && sent_.pairing != Sent::Pairing::term && request_.position) {
        check_match(*request_.position);
        check_refusal(*request_.position);
      }
    }
    return std::move(found_);
  }

 private:
  using enum RaftRule;
  using Kind = RaftMessage::Kind;

  [[nodiscard]] bool says_yes() const { return sent_.message.accepts == true; }
  [[nodiscard]] bool has_restarted_since(const Consent& earlier) const {
    return sent_.arrow->first_boot > earlier.reply->last_boot;
  }

  [[nodiscard]] bool has_stood() const { return term_.candidates.contains(from_); }
  // A node that leads without an election has not voted for itself, so the tests of votes are not about its mistake.
  [[nodiscard]] std::string how_it_led() const { return has_stood() ? "" : "no-election"; }

  void check_new_leader() {
    if (known_.has_grant && known_.majority() > 1) check_votes_of_leader();
    const auto vote = term_.votes.find(from_);
    if (!node_.was_wiped && vote != term_.votes.end() && book_.checks(one_vote)) {
      found_.push_back({.rule = one_vote,
                        .sentence = fmt::format("{} voted for {} in term {}, and also led that term.", node_.name,
                                                known_.name(vote->second.reply->to), request_.term),
                        .remark = "leads the same term",
                        .contradicted = vote->second.reply,
                        .context = {vote->second.request},
                        .circumstance = how_it_led()});
    }
    if (!book_.checks(one_leader) || !term_.leadership) return;
    found_.push_back({.rule = one_leader,
                      .sentence = fmt::format("{} and {} both led term {}.", known_.name(term_.leadership->from),
                                              node_.name, request_.term),
                      .remark = "leads the same term",
                      .contradicted = term_.leadership,
                      .is_damage = true});
  }

  void check_votes_of_leader() {
    const std::map<NodeIndex, Consent>& grants = term_.grants[from_];
    const Consent& late = node_.late_vote;
    const bool is_real = node_.is_late_vote_real;
    // A slow voter's pre-vote is often late, so it explains only a win that no vote does.
    const bool has_late_vote = has_stood() && late && late.term <= request_.term && (is_real || grants.empty());
    const bool checks_terms = book_.checks(votes_of_its_term), checks_count = book_.checks(vote_majority);
    if (grants.size() + 1 >= known_.majority() || !(has_late_vote ? checks_terms : checks_count)) return;
    Offence offence{.rule = vote_majority,
                    .sentence = fmt::format(
                        "{} led term {} with {} of the {}{} votes that it needed, its own included.", node_.name,
                        request_.term, grants.size() + 1, known_.majority(), known_.fewest_voters ? " or more" : ""),
                    .remark = "leads without a majority",
                    .context = {has_stood() ? node_.candidacy->arrow : nullptr}};
    for (const auto& [voter, grant] : grants)
      offence.context.insert(offence.context.end(), {grant.request, grant.reply});
    if (has_late_vote) {
      offence.rule = votes_of_its_term;
      offence.sentence += fmt::format(" The {} of {} for term {} had reached it before.", is_real ? "vote" : "pre-vote",
                                      known_.name(late.reply->from), late.term);
      offence.context.insert(offence.context.end(), {late.request, late.reply});
    } else if (!has_stood()) {
      offence.sentence = fmt::format("{} sent a leader's request in term {}, in which it had asked for no vote.",
                                     node_.name, request_.term);
      offence.circumstance = how_it_led();
    }
    found_.push_back(std::move(offence));
  }

  // The terms in a log never fall, so an entry has to lie between the neighbouring terms that the leader has shown.
  void check_leader_append_only() {
    if (term_.log.empty() || request_.kind != Kind::append || !book_.checks(leader_append_only)) return;
    for (const LogPosition shown : outline_of(sent_.message)) {
      const auto same = term_.log.lower_bound(shown.term), later = term_.log.upper_bound(shown.term);
      LogPosition other;
      Evidence evidence;
      if (later != term_.log.end() && later->second.first <= shown.index) {
        other = {later->first, later->second.first};
        evidence = later->second.of_first;
      } else if (same != term_.log.begin() && std::prev(same)->second.last >= shown.index) {
        other = {std::prev(same)->first, std::prev(same)->second.last};
        evidence = std::prev(same)->second.of_last;
      }
      if (!evidence) continue;
      found_.push_back(
          {.rule = leader_append_only,
           .sentence = fmt::format("As the leader of term {}, {} showed {} in one request, and {} in another.",
                                   request_.term, node_.name, entry_words(other), entry_words(shown)),
           .remark = "shows " + entry_words(shown),
           .part = shown == request_.position ? Part::previous_term : Part::entries,
           .contradicted = evidence,
           .marked = {shown.index},
           .is_damage = true});
      return;
    }
  }

  void check_one_entry() {
    std::int64_t index = request_.position.value_or(LogPosition()).index;
    for (const RaftMessage::Entry& entry : sent_.message.entries) {
      const LogPosition position{entry.term.value_or(0), ++index};
      // Each node may make the entries of the bootstrap itself.
      if (position.term <= 0 || index <= known_.initial) continue;
      const auto [first, is_new] = known_.entries.try_emplace(position);
      if (is_new) first->second = {entry.digest, contents_of(entry), sent_.arrow};
      const auto& [digest, contents, evidence] = first->second;
      if (is_new || !book_.checks(one_entry) || digest == entry.digest) continue;
      const std::string both =
          contents.empty() ? "" : fmt::format(" It was {}, and is {}.", contents, contents_of(entry));
      found_.push_back({.rule = one_entry,
                        .sentence = fmt::format("{} sent {} with other contents than {} had sent before.{}", node_.name,
                                                entry_words(position),
                                                evidence->from == from_ ? "it" : known_.name(evidence->from), both),
                        .remark = fmt::format("sends another entry {}", index),
                        .part = Part::entries,
                        .contradicted = evidence,
                        .marked = {index},
                        .is_damage = true});
      return;
    }
  }

  void check_commit() {
    const std::int64_t commit = request_.commit;
    const bool is_understood = known_.has_entries && known_.has_acknowledgement && known_.majority() > 1;
    if (!is_understood || commit <= std::max<std::int64_t>(known_.initial, 0)) return;
    if (commit <= known_.committed && commit <= node_.commit) return;
    const bool checks_count = book_.checks(commit_majority), checks_term = book_.checks(commit_of_its_term);
    const bool has_majority = commit <= node_.counted && term_.term_at(commit) != request_.term;
    if (commit <= known_.committed || !(has_majority ? checks_term : checks_count)) return;
    Offence offence{
        .rule = has_majority ? commit_of_its_term : commit_majority,
        .sentence = fmt::format("{}, the leader of term {}, committed entry {}", node_.name, request_.term, commit),
        .remark = "commits without a majority",
        .part = Part::commit};
    for (std::int64_t index = std::max(known_.committed + 1, commit - 5); index <= commit; ++index)
      offence.marked.push_back(index);
    for (const auto& [voter, grant] : term_.grants[from_]) offence.context = {grant.request, grant.reply};
    for (const auto& [index, follower] : term_.followers)
      offence.context.insert(offence.context.end(), {follower.request, follower.reply});
    if (has_majority) {
      const std::int64_t old = term_.term_at(commit);
      const std::string of_term = old > 0 ? fmt::format("of term {}", old) : "of an earlier term";
      offence.sentence +=
          fmt::format(", which is {}. No majority had acknowledged an entry of term {}.", of_term, request_.term);
      offence.remark = "commits an entry " + of_term;
    } else {
      offence.sentence += ". Acknowledged in that term: " + acknowledgements() + ".";
      point_at_false_claim(offence, commit);
    }
    found_.push_back(std::move(offence));
  }

  // A leader may believe the index that a follower reports.
  void point_at_false_claim(Offence& offence, std::int64_t commit) const {
    for (const auto& [index, follower] : term_.followers) {
      if (follower.claimed < commit || follower.sent >= commit) continue;
      offence.sentence =
          fmt::format("{} claimed to have the leader's entries up to {}, but had been sent them only up to {}. Then {}",
                      known_.name(index), follower.claimed, follower.sent, offence.sentence);
      offence.circumstance = false_claim_circumstance;
      offence.context.push_back(follower.claim);
      return;
    }
  }

  [[nodiscard]] std::string acknowledgements() const {
    std::vector<std::string> parts;
    for (const NodeIndex voter : known_.voters) {
      const auto follower = term_.followers.find(voter);
      const bool has_some = follower != term_.followers.end() && follower->second.reply;
      const std::string amount = has_some ? fmt::format("up to {}", follower->second.match) : "nothing";
      if (voter != from_) parts.push_back(known_.name(voter) + " " + amount);
    }
    return join(parts, ", ");
  }

  [[nodiscard]] Offence lost_entry(const Consent& held, const std::string& denial, Part part) const {
    Offence offence{
        .rule = entries_stay,
        .sentence = fmt::format("{} acknowledged {}, and later {}.", node_.name, entry_words(held.entry), denial),
        .remark = fmt::format("lacks entry {}", held.entry.index),
        .part = part,
        .contradicted = held.reply,
        .context = {held.request, request_.arrow},
        .marked = {held.entry.index},
        .is_damage = true};
    if (node_.late_request && node_.late_request != sent_.request && !has_restarted_since(held)) {
      const bool is_snapshot = node_.late_request->kind == Kind::snapshot;
      offence.circumstance = is_snapshot ? "late-snapshot" : "late-append";
      offence.sentence +=
          fmt::format(" In between it got {} that ends before that entry.", is_snapshot ? "a snapshot" : "an append");
      offence.context.push_back(node_.late_request->arrow);
    }
    return offence;
  }

  void check_log_of_candidate() {
    const Consent& held = node_.held;
    if (!request_.position || !known_.must_keep(from_, held)) return;
    // A pre-vote carries a future term, and a term that was never stored may be left again in a crash.
    const bool is_later_term =
        request_.kind == Kind::vote && request_.term > held.term && sent_.arrow->first_boot >= held.reply->last_boot;
    if (!is_later_term && !has_restarted_since(held)) return;
    if (book_.checks(entries_stay) && *request_.position < held.entry)
      found_.push_back(lost_entry(held, "asked for votes with " + log_words(*request_.position), Part::last_index));
  }

  void check_term_of_candidate() {
    const Consent& newest = node_.newest;
    if (node_.was_wiped || !newest || !has_restarted_since(newest) || !book_.checks(term_stays)) return;
    // Some pre-votes carry the present term.
    if (request_.term > newest.term || (request_.term == newest.term && request_.kind == Kind::pre_vote)) return;
    found_.push_back({.rule = term_stays,
                      .sentence = fmt::format("{} accepted a request of term {}, and later asked for votes in term {}.",
                                              node_.name, newest.term, request_.term),
                      .remark = fmt::format("has forgotten term {}", newest.term),
                      .contradicted = newest.reply,
                      .context = {newest.request},
                      .is_damage = true});
  }

  void check_old_term() {
    const Consent& newest = request_.newest;
    if (!newest || request_.term >= newest.term || !book_.checks(old_term_refused) || !says_yes()) return;
    found_.push_back({.rule = old_term_refused,
                      .sentence = fmt::format("{} accepted a request of term {} after one of term {}.", node_.name,
                                              request_.term, newest.term),
                      .remark = fmt::format("accepts term {}", request_.term),
                      .part = Part::accepts,
                      .contradicted = newest.reply,
                      .context = {newest.request, request_.arrow},
                      .is_damage = request_.has_entries(),
                      .circumstance = request_.kind == Kind::vote ? "vote" : ""});
  }

  void check_vote() {
    const std::string& candidate = known_.name(sent_.arrow->to);
    Consent first = term_.votes.contains(from_) ? term_.votes.at(from_) : Consent();
    const bool has_led = known_.has_led(from_, request_.term);
    if (has_led) first = {.reply = term_.leadership};
    if (first && (has_led || first.reply->to != sent_.arrow->to) && book_.checks(one_vote) && says_yes()) {
      found_.push_back(
          {.rule = one_vote,
           .sentence = fmt::format("{} voted for {} and for {} in term {}.", node_.name,
                                   has_led ? "itself" : known_.name(first.reply->to), candidate, request_.term),
           .remark = "votes a second time",
           .part = Part::accepts,
           .contradicted = first.reply,
           .context = {first.request, request_.arrow},
           .circumstance = has_led ? how_it_led() : ""});
    }
    // A repeated request may be granted again when its candidate already leads.
    const Consent& held = node_.held;
    if (!request_.position || !known_.must_keep(from_, held) || held.term >= request_.term) return;
    if (*request_.position >= held.entry || !book_.checks(up_to_date_vote) || !says_yes()) return;
    found_.push_back(
        {.rule = up_to_date_vote,
         .sentence = fmt::format("{} acknowledged {}, and in term {} voted for {}, which has {}.", node_.name,
                                 entry_words(held.entry), request_.term, candidate, log_words(*request_.position)),
         .remark = "votes for an older log",
         .part = Part::accepts,
         .contradicted = held.reply,
         .context = {held.request, request_.arrow},
         .marked = {held.entry.index},
         .circumstance = request_.position->index >= held.entry.index ? "longer-log" : ""});
    const auto& late = node_.late_request;
    if (!late || has_restarted_since(held)) return;
    const bool is_snapshot = late->kind == Kind::snapshot;
    // Unless the candidate has all that this message has, the cut would not explain the vote.
    if (!is_snapshot && (!late->has_entries() || *request_.position < late->last)) return;
    if (is_snapshot && request_.position->index < late->last.index) return;
    found_.back().circumstance = is_snapshot ? "late-snapshot" : "late-append";
    found_.back().sentence +=
        fmt::format(" In between it got a late {}, which may have cut its log.", is_snapshot ? "snapshot" : "append");
    found_.back().context.push_back(late->arrow);
  }

  void check_match(LogPosition previous) {
    const auto offered = node_.offered.find(previous.term);
    const auto author = known_.terms.find(previous.term);
    const bool may_have_it =
        previous.index <= std::max({known_.initial, node_.may_have_installed, std::int64_t{0}}) ||
        node_.snapshot_term >= previous.term || (offered != node_.offered.end() && offered->second >= previous.index) ||
        author == known_.terms.end() || !author->second.leadership || known_.has_led(from_, previous.term);
    if (may_have_it || !known_.has_entries || !book_.checks(append_matches) || !says_yes()) return;
    if (sent_.message.match && *sent_.message.match < previous.index) return;
    node_.checks_heartbeats = node_.checks_heartbeats && request_.has_entries();
    // A heartbeat does harm if it lets the follower commit entries that the leader does not have.
    const bool commits_own_entries = request_.commit > node_.commit && term_.lacks(node_.log_end, request_.term);
    found_.push_back(
        {.rule = append_matches,
         .sentence = fmt::format("{} accepted {} after {}, which it had never been sent.", node_.name,
                                 request_.has_entries() ? "entries" : "a heartbeat", entry_words(previous)),
         .remark = "lacks " + entry_words(previous),
         .part = Part::accepts,
         .context = {node_.held.request, node_.held.reply, request_.arrow},
         .marked = {previous.index},
         .is_damage = request_.has_entries() || commits_own_entries});
  }

  // A refusal has the follower's term, so by its index alone it also fits a request of the leader's earlier terms.
  [[nodiscard]] bool may_answer_older_term(std::int64_t index) const {
    if (sent_.pairing == Sent::Pairing::exact) return false;
    return std::any_of(known_.terms.begin(), known_.terms.find(request_.term), [&](const auto& older) {
      const auto& followers = older.second.followers;
      return known_.has_led(sent_.arrow->to, older.first) && followers.contains(from_) &&
             followers.at(from_).sent >= index;
    });
  }

  // A follower may also refuse because it cannot write, is installing a snapshot, or has compacted the entry.
  void check_refusal(LogPosition previous) {
    const Consent& held = request_.held;
    if (!known_.must_keep(from_, held) || held.term != request_.term || sent_.message.term != request_.term) return;
    if (node_.endings.back() == RuleViolation::Interruption::disk_error || node_.snapshot_term >= request_.term) return;
    const bool is_its_last = previous.index == term_.followers[from_].sent &&
                             previous.index >= node_.may_have_committed && has_restarted_since(held);
    const bool is_in_log = previous.index > std::max(node_.may_have_committed, known_.initial) || is_its_last;
    if (previous.index > held.entry.index || previous.term <= 0 || !is_in_log) return;
    if (!says_yes() && may_answer_older_term(previous.index)) return;
    if (book_.checks(entries_stay) && !says_yes())
      found_.push_back(lost_entry(held, fmt::format("refused the same leader's append after entry {}", previous.index),
                                  Part::accepts));
  }

  const Sent& sent_;
  const Request& request_;
  Knowledge& known_;
  RuleBook& book_;
  const NodeIndex from_;
  NodeKnowledge& node_;
  TermKnowledge& term_;
  std::vector<Offence> found_;
};

}  // namespace

bool RuleBook::checks(RaftRule rule) {
  if (suspended_.contains(rule) || (are_members_unknown_ && info_of(rule).needs_fixed_members)) return false;
  ++counts_[rule];
  return true;
}

std::vector<Offence> offences_of(const Sent& sent, Knowledge& known, RuleBook& book) {
  return MessageCheck(sent, known, book).run();
}

}  // namespace faultline::raft_check
