#include "consequences.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace faultline::raft_check {

namespace {

// No damage to the logs makes a node count replies that it has not got.
bool is_mistake_in_counting(RaftRule rule) {
  return rule == RaftRule::votes_of_its_term || rule == RaftRule::vote_majority || rule == RaftRule::commit_majority;
}

}  // namespace

bool has_majority_advanced(const Knowledge& known, std::uint64_t since) {
  const auto has_advanced = [since](const NodeKnowledge& node) { return node.last_progress > since; };
  return static_cast<std::size_t>(std::ranges::count_if(known.nodes, has_advanced)) + 1 >= known.majority();
}

void Consequences::report(const RuleViolation& violation) {
  if (reported_.insert(signature_of(violation)).second) news_.push_back(violation);
}

void Consequences::blame(RuleViolation cause, const std::string& what_followed) {
  cause.did_damage = true;
  if (!what_followed.empty()) cause.followed.push_back(what_followed);
  followers_.insert(cause.rule);
  reported_.insert(signature_of(cause));
  news_.push_back(cause);
  cause_ = std::move(cause);
  suspects_.clear();
}

void Consequences::add(Suspect suspect, bool is_damage) {
  constexpr std::size_t most_suspects = 32;
  RuleViolation& violation = suspect.violation;
  // A mistake that has shown itself without a late vote or a restart also explains the cases with one.
  if (suspect.rule == RaftRule::votes_of_its_term && miscounts_votes_)
    violation.rule = info_of(RaftRule::vote_majority).id;
  if (suspect.rule == RaftRule::vote_majority && violation.circumstance.empty()) miscounts_votes_ = true;
  if (has_reported(suspect.rule)) violation.interruption = RuleViolation::Interruption::nothing;
  if (cause_) {
    if (is_mistake_in_counting(suspect.rule)) return report(violation);
    if (!followers_.insert(violation.rule).second) return;
    cause_->followed.push_back(violation.sentence);
    return news_.push_back(*cause_);
  }
  // An early answer leaves the logs sound, so it is the cause of no other violation.
  if (suspect.rule == RaftRule::answer_after_commit) {
    if (!early_answer_) early_answer_ = violation;
    open_answer_ = std::move(suspect);
    return;
  }
  const auto is_of_election = [&](const Suspect& one) { return one.term == suspect.term && !one.entry; };
  const auto election = std::ranges::find_if(suspects_, is_of_election);
  if (suspect.rule == RaftRule::one_leader && election != suspects_.end()) {
    followers_.insert(violation.rule);
    return blame(election->violation, violation.sentence);
  }
  if (is_damage) return blame(violation, "");
  // A node that leads without an election has voted for itself only in effect.
  if (suspect.rule == RaftRule::one_vote && election != suspects_.end() && election->violation.node == violation.node)
    return;
  report(violation);
  suspects_.push_back(std::move(suspect));
  if (suspects_.size() > most_suspects) suspects_.pop_front();
}

void Consequences::see_leader(const Sent& sent, const Knowledge& known) {
  const std::int64_t term = sent.request->term, commit = sent.request->commit;
  if (!known.terms.contains(term)) return;
  const TermKnowledge& shown = known.terms.at(term);
  const auto replacement = [&](LogPosition entry) {
    return fmt::format("{} won term {}, and replaced entry {}.", known.name(sent.arrow->from), term, entry.index);
  };
  const auto win = [&] { return fmt::format("{} won term {}.", known.name(sent.arrow->from), term); };
  if (open_answer_ && term > open_answer_->term && early_answer_ && !early_answer_->did_damage) {
    early_answer_ = open_answer_->violation;
    early_answer_->did_damage = true;
    early_answer_->followed = {win()};
  }
  for (const Suspect& suspect : suspects_) {
    if (suspect.entry && term > suspect.term && shown.lacks(*suspect.entry, term))
      return blame(suspect.violation, replacement(*suspect.entry));
    const bool has_won_by_it =
        suspect.rule == RaftRule::up_to_date_vote && term == suspect.term && suspect.receiver == sent.arrow->from;
    if (has_won_by_it) return blame(suspect.violation, win());
  }
  if (!suspects_.empty() && term > last_commit_term_ && shown.lacks(last_commit_, term))
    return blame(suspects_.back().violation, replacement(last_commit_));
  if (commit <= last_commit_.index) return;
  last_commit_ = {shown.term_at(commit), commit};
  last_commit_term_ = term;
}

void Consequences::see_acknowledgement(const Knowledge& known) {
  if (open_answer_ && has_majority_advanced(known, open_answer_->write_began)) open_answer_.reset();
  std::erase_if(suspects_, [&](const Suspect& suspect) {
    return suspect.entry &&
           std::any_of(known.terms.lower_bound(suspect.term), known.terms.end(), [&](const auto& later) {
             const bool has_it = later.first == suspect.term || !later.second.lacks(*suspect.entry, later.first);
             return has_it && later.second.entitled >= suspect.entry->index;
           });
  });
}

void Consequences::finish() {
  if (!early_answer_) return;
  // A leader that is stopped at once announces its wrong commit only to its client.
  const bool is_only_sign_of_damage = early_answer_->did_damage && !cause_;
  if (!has_reported(RaftRule::commit_majority)) return report(*early_answer_);
  if (!is_only_sign_of_damage) return;
  early_answer_->rule = info_of(RaftRule::commit_majority).id;
  blame(*early_answer_, "");
}

}  // namespace faultline::raft_check
