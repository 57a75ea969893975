// What the trials add up to. They are made in trials.cpp.
#include "confirmation.hpp"

#include <algorithm>

#include "history/notes/raft/raft_rules.hpp"

namespace faultline::wire {
namespace {

// The fields that a rule reads beside the terms. The previous index and the commit index are often equal, and each
// shows where the other counts from, so neither is trusted alone.
std::vector<Field> fields_behind(RaftRule rule, bool is_refusal) {
  using enum RaftRule;
  using enum Field;
  switch (rule) {
    case one_leader: return {};
    case one_vote:
    case vote_majority:
    case votes_of_its_term: return {granted};
    case old_term_refused:
    case term_stays: return {granted, success};
    case leader_append_only: return {previous_index, commit};
    case one_entry: return {previous_index, commit, entries};
    case append_matches:
    case commit_majority:
    case commit_of_its_term:
    case answer_after_commit: return {previous_index, commit, success, match};
    case entries_stay:
      if (is_refusal) return {previous_index, commit, success, match};
      return {previous_index, commit, success, match, last_index, last_term};
    case up_to_date_vote: break;
  }
  return {previous_index, commit, success, match, last_index, last_term, granted};
}

}  // namespace

bool Confirmation::has_enough_hits(Field field) const {
  const Tally& own = tally(field);
  // Elections are few. But their trials are exact, so a wrong reading does not pass one by chance.
  const bool is_of_election = field == Field::last_index || field == Field::last_term || field == Field::granted;
  if (is_of_election) return own.hits() > 0 && own.hits() >= own.misses() && !own.is_refuted();
  return own.hits() > 1 && own.is_mostly_right();
}

bool Confirmation::stands_alone(Field field) const {
  return has_enough_hits(field) && tally(field).beats_rivals([](Field) { return false; });
}

bool Confirmation::behaves(Field field) const {
  const auto is_known = [this](Field other) { return stands_alone(other); };
  const bool holds = has_enough_hits(field) && tally(field).beats_rivals(is_known);
  // A flag that is always true may be a receipt of the transport, beside a number that has the real answer.
  const auto is_telling = [](const Answers& answers) { return answers.has_no || !answers.do_numbers_vary; };
  const auto is_of_leaders = [](const auto& named) { return named.second.is_mostly_right(); };
  switch (field) {
    case Field::term: return holds && reply_term_.has_no_objection() && std::ranges::all_of(senders_, is_of_leaders);
    case Field::granted: return holds && is_telling(votes_);
    case Field::success: return holds && is_telling(acknowledgements_);
    case Field::entries: return std::ranges::all_of(contents_, &Tally::has_no_objection);
    case Field::match: return holds || !has_match_;
    case Field::entry_term: return tally(field).misses() == 0 && (holds || tally(field).hits() == 0);
    default: return holds;
  }
}

bool Confirmation::confirms(Field field) const { return behaves(field) || meanings_.is_vouched_for(field); }

bool Confirmation::contradicts(Field field) const {
  return tally(field).is_mostly_wrong() && !meanings_.is_vouched_for(field);
}

bool Confirmation::covers(const RuleViolation& violation) const {
  const bool is_refusal =
      std::ranges::any_of(violation.rows, [](const RuleViolation::Row& row) { return row.is_wrong && row.is_refusal; });
  // A refusal shows a lost entry only if its term is that of the follower, and no echo of the request's.
  const bool has_own_term = reply_term_.is_mostly_right() && reply_term_.beats_rivals([](Field) { return false; });
  if (is_refusal && !has_own_term && !meanings_.is_vouched_for(Field::term)) return false;
  std::vector<Field> fields = fields_behind(find_raft_rule(violation.rule)->rule, is_refusal);
  // The term is constant while one node leads. Only the terms in its log show that it is more than that.
  fields.insert(fields.end(), {Field::term, Field::previous_term, Field::entry_term});
  return std::ranges::all_of(fields, [this](Field field) { return confirms(field); });
}

}  // namespace faultline::wire
