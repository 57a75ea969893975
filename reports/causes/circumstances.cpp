#include "circumstances.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "history/base/lower_case.hpp"
#include "words.hpp"

namespace faultline::reports {
namespace {

// For this long after its first status, a node counts as just restarted.
constexpr Duration restart_window = std::chrono::milliseconds(1500);

// The times of a wrong read and of the write that it missed, and the state of the answering node.
struct MissedWrite {
  MissedWrite(const History& history, const Roles& roles, const WrongRead& wrong)
      : node(node_text(history, wrong.read)),
        sent(bounded_time(history, history.invoked(wrong.missed))),
        known(bounded_time(history, wrong.known)),
        asked(bounded_time(history, history.invoked(wrong.read))),
        answered(bounded_time(history, history.completed(wrong.read))),
        before(roles.state(node, asked)),
        term_of_write(roles.state(node_text(history, wrong.missed), sent).term),
        forgotten(roles.last_forgotten_term(answered)) {}

  // A forgotten term explains a miss if it came after the write, or if the write was sent in a term used twice.
  // Otherwise it would hide every later bug of the run.
  [[nodiscard]] bool follows_forgotten_term() const {
    return forgotten.time != no_time && (forgotten.time > sent || term_of_write <= forgotten.highest_term);
  }

  std::string node;
  Instant sent, known, asked, answered;
  Roles::State before;
  std::int64_t term_of_write;
  Roles::ForgottenTerm forgotten;
};

// Systems have many words for a follower, and only these for a node that seeks office.
bool is_candidate(const Roles::State& state) { return lower_case(state.role).contains("candidate"); }

// "; n2 was elected in its place". It is empty if the node succeeded itself.
std::string successor_clause(const Roles& roles, const MissedWrite& miss) {
  const Roles::Election election = roles.last_election(miss.known + status_delay);
  const std::string successor = roles.leader(election.highest_term, election.time);
  return successor.empty() || successor == miss.node ? "" : "; " + successor + " was elected in its place";
}

}  // namespace

std::string_view circumstance_name(Circumstance circumstance) {
  switch (circumstance) {
    case Circumstance::amnesia: return "amnesia";
    case Circumstance::deposed_leader: return "deposed-leader";
    case Circumstance::upgraded: return "upgraded";
    case Circumstance::outgoing_writer: return "outgoing-writer";
    case Circumstance::new_leader: return "new-leader";
    case Circumstance::restarted: return "restarted";
    case Circumstance::applied_twice: return "applied-twice";
    case Circumstance::follower: return "follower";
    case Circumstance::other: return "other";
  }
  FL_ASSERT(false && "unknown circumstance");
}

std::vector<Circumstance> circumstances_of(const History& history, const Roles& roles, const Losses& losses,
                                           const WrongRead& wrong) {
  const MissedWrite miss(history, roles, wrong);
  const Roles::Election election = roles.last_election(miss.answered + status_delay);
  // The first sample after a restart may come later than the answer, but not that of a crash which followed it.
  const Instant next_crash = losses.next_crash(miss.node, history.completed(wrong.read));
  const Roles::State after = roles.state(miss.node, std::min(miss.answered + status_delay, next_crash));
  const bool was_read = wrong.last_shown != none;
  const bool has_just_restarted = after.restarted > miss.asked - restart_window;
  std::vector<Circumstance> holding;

  if (miss.follows_forgotten_term() || (was_read && losses.is_lost(wrong) && losses.majority_lost_power(wrong)))
    holding.push_back(Circumstance::amnesia);

  // A node that has just restarted is in an old term without following its leader.
  const bool serves_its_term = miss.before.start == after.start && (miss.before.leads || !has_just_restarted);
  const bool had_successor = roles.last_election(miss.known + status_delay).highest_term > miss.before.term;
  if (serves_its_term && had_successor && !roles.leader(miss.before.term, miss.asked).empty())
    holding.push_back(Circumstance::deposed_leader);

  // A write that is overwritten before any read shows it proves nothing against its writer.
  const bool is_taking_office = after.leads && election.time > std::max(miss.asked - status_delay, miss.known);
  const bool may_have_ended_with_term =
      !was_read && election.highest_term > miss.term_of_write && !losses.has_outlived_its_term(wrong);
  // An undone write alone is no better an explanation than the end of the term: it may be an entry that was in flight.
  if (const FaultBand* rollback = losses.rollback_before(wrong)) {
    const bool has_lost_file = rollback->has_undone_entries && !is_shown_later(history, wrong) && !has_just_restarted;
    const bool explains_loss = losses.is_lost(wrong) && (rollback->has_undone_entries || !may_have_ended_with_term);
    if (has_lost_file || explains_loss) holding.push_back(Circumstance::amnesia);
  }
  if (losses.upgrade_before(wrong) != nullptr) holding.push_back(Circumstance::upgraded);
  if (may_have_ended_with_term && (!is_taking_office || losses.is_lost(wrong)))
    holding.push_back(Circumstance::outgoing_writer);

  // The restart that restores a majority also brings an election, of which the restarted node may not have heard yet.
  const bool follows_restart = has_just_restarted && miss.known < after.restarted;
  const Roles::State answering = roles.state(miss.node, miss.answered);
  const bool is_before_election = follows_restart && answering.start == after.start && !after.leads &&
                                  answering.term < election.highest_term && election.time > miss.answered;
  if (election.time > std::max(miss.asked - status_delay, miss.known) && !is_before_election)
    holding.push_back(Circumstance::new_leader);
  if (follows_restart) holding.push_back(Circumstance::restarted);
  if (wrong.may_be_reapplied && !is_shown_later(history, wrong)) holding.push_back(Circumstance::applied_twice);
  if (miss.before.follows) holding.push_back(Circumstance::follower);
  if (holding.empty()) holding.push_back(Circumstance::other);
  return holding;
}

std::string circumstance_sentence(const History& history, const Roles& roles, const Losses& losses,
                                  const WrongRead& wrong, Circumstance circumstance) {
  const MissedWrite miss(history, roles, wrong);
  const std::string node = miss.node.empty() ? "A node" : miss.node;
  switch (circumstance) {
    case Circumstance::amnesia:
      if (miss.follows_forgotten_term())
        return fmt::format("{} had forgotten term {}.", miss.forgotten.node, miss.forgotten.term);
      if (wrong.last_shown == none || !losses.majority_lost_power(wrong)) return {};
      return "A majority lost power, and forgot a write that had been read.";
    case Circumstance::deposed_leader:
      if (miss.before.leads) return node + " answered as a deposed leader" + successor_clause(roles, miss) + ".";
      if (is_candidate(miss.before)) return node + " answered as a " + miss.before.role + ".";
      return fmt::format("{} answered as a follower of the deposed leader {}.", node,
                         roles.leader(miss.before.term, miss.asked));
    case Circumstance::upgraded: return "The write was stored before a change of version.";
    case Circumstance::outgoing_writer: return "No read shows the write, and the term in which it was sent has ended.";
    case Circumstance::new_leader: return node + " answered while a new leader took office.";
    case Circumstance::restarted: return node + " answered just after it had restarted.";
    case Circumstance::applied_twice: return "A value came back before its write was acknowledged, as after a retry.";
    case Circumstance::follower:
      return node + " answered as a " + (is_candidate(miss.before) ? miss.before.role : "follower") + ".";
    case Circumstance::other: return {};
  }
  FL_ASSERT(false && "unknown circumstance");
}

}  // namespace faultline::reports
