#include "member_changes.hpp"

#include <fmt/format.h>

namespace faultline::runner {
namespace {

std::string role_of_member(const live::MemberState& member) {
  if (member.contact == live::MemberState::Contact::no_endpoint) return "";
  if (member.contact == live::MemberState::Contact::silent) return "away";
  if (member.is_learner) return "learner";
  return member.leads ? "leader" : "follower";
}

std::string change_of_member(const live::MemberState& before, const live::MemberState& now) {
  if (!before.release.empty() && now.release != before.release) return "another release";
  if (before.is_learner && !now.is_learner) return now.name + " was promoted";
  if (!before.is_learner && now.is_learner) return now.name + " lost its vote";
  if (now.urls != before.urls) return now.name + " changed its URL";
  if (now.database_bytes > 0 && now.database_bytes < before.database_bytes)
    return fmt::format("the database of {} shrank", now.name);
  // Where only the leader serves, the clients do not notice that a follower restarts. etcd's members have ids, and all serve.
  if (now.id == 0 && before.silence.empty() && !now.silence.empty()) return now.name + " was away";
  if (before.term > 0 && now.term > before.term) return "a new term";
  return {};
}

reports::MemberNote note_of(const live::MemberState& member, const live::ClusterState& state, std::string change) {
  const std::string role = role_of_member(member);
  const bool is_role_unknown = !state.lacks.roles.empty() && role == "follower";
  return {member.name, is_role_unknown ? "node" : role, member.release, std::move(change)};
}

// Behind a balancer, each sample shows only one of the members.
void keep_last_contact(live::MemberState& member, const live::MemberState& before) {
  member.contact = before.contact;
  member.term = before.term;
  member.leads = before.leads;
  member.release = before.release;
  member.database_bytes = before.database_bytes;
}

}  // namespace

std::vector<reports::MemberNote> MemberChanges::see(live::ClusterState state) {
  const std::size_t unstarted =
      std::erase_if(state.members, [](const live::MemberState& member) { return !member.has_started; });
  const bool is_first = last_.members.empty(), is_other_cluster = !is_first && state.id != last_.id;
  std::vector<reports::MemberNote> notes;
  for (const live::MemberState& former : last_.members) {
    if (std::ranges::count(state.members, former.identity(), &live::MemberState::identity) == 0)
      notes.push_back({former.name, "removed", "", is_other_cluster ? "" : "member " + former.name + " was removed"});
  }
  for (live::MemberState& member : state.members) {
    const auto before = std::ranges::find(last_.members, member.identity(), &live::MemberState::identity);
    std::string change = is_first ? "" : "member " + member.name + " was added";
    if (before != last_.members.end()) {
      if (member.contact == live::MemberState::Contact::no_endpoint) keep_last_contact(member, *before);
      change = change_of_member(*before, member);
      if (change.empty() && role_of_member(member) == role_of_member(*before)) continue;
    }
    if (is_other_cluster) change = "the cluster id changed";
    notes.push_back(note_of(member, state, change));
  }
  if (!is_first && unstarted > unstarted_ && !state.members.empty())
    notes.push_back(note_of(state.members.front(), state, unstarted_member_change));
  unstarted_ = unstarted;
  last_ = std::move(state);
  return notes;
}

}  // namespace faultline::runner
