// Requests that change the members or the leader. The refusals are those of etcd.
#include <faultline/raft/host.hpp>
#include <faultline/raft/kv/errors.hpp>
#include <faultline/raft/quorum.hpp>

#include <algorithm>

namespace faultline::raft {
namespace {

// The part of a member's address at which its peers reach it.
std::string_view peer_address(const Member& member) {
  return std::string_view(member.address).substr(0, member.address.find('/'));
}

// Why the change makes no sense in this configuration, if it does not.
std::optional<kv::Failure> contradiction(const Config& config, const ChangeMembers& change) {
  const bool is_member = config.find(change.member.id) != nullptr;
  if (change.kind == ChangeMembers::Kind::add_learner) {
    if (is_member) return kv::errors::member_exists();
    if (std::ranges::count(config.members(), peer_address(change.member), peer_address) > 0)
      return kv::errors::peer_url_exists();
    return std::nullopt;
  }
  if (!is_member) return kv::errors::member_not_found();
  if (change.kind == ChangeMembers::Kind::promote && config.is_voter(change.member.id))
    return kv::errors::member_not_learner();
  return std::nullopt;
}

// REQUIRES: the change has no contradiction.
Membership members_after(const Config& config, const ChangeMembers& change) {
  Membership target{config.voters, config.learners};
  const auto is_named = [&](const Member& member) { return member.id == change.member.id; };
  std::erase_if(target.voters, is_named);
  std::erase_if(target.learners, is_named);
  if (change.kind == ChangeMembers::Kind::promote) target.voters.push_back(*config.find(change.member.id));
  if (change.kind == ChangeMembers::Kind::add_learner) target.learners.push_back(change.member);
  return target;
}

// A new leader cannot tell a node that is down from one that has yet to answer it.
bool has_matched_majority(const std::vector<FollowerStatus>& followers, const std::vector<Member>& voters) {
  const auto has_matched = [&](const Member& voter) {
    const auto follower = std::ranges::find(followers, voter, &FollowerStatus::member);
    return follower == followers.end() || follower->match > LogIndex{};
  };
  return static_cast<std::size_t>(std::ranges::count_if(voters, has_matched)) >= majority(voters.size());
}

}  // namespace

bool Host::is_changed(const ChangeMembers& change) const {
  const Config& config = raft_.config();
  if (config.joint() || !raft_.config_committed()) return false;
  const Member* member = config.find(change.member.id);
  if (change.kind == ChangeMembers::Kind::remove) return member == nullptr;
  if (change.kind == ChangeMembers::Kind::promote) return config.is_voter(change.member.id);
  return member != nullptr;
}

// A configuration is in force once it is appended. One whose majority is down could neither be committed nor undone.
bool Host::has_live_majority(const std::vector<Member>& voters) const {
  constexpr int silent_timeouts = 3;  // A shorter silence may be a busy follower or a short partition.
  const std::vector<FollowerStatus> followers = raft_.status().followers;
  const auto is_live = [&](const Member& voter) {
    const auto follower = std::ranges::find(followers, voter, &FollowerStatus::member);
    return follower == followers.end() || follower->silence < silent_timeouts * options_.raft.election_timeout;
  };
  return static_cast<std::size_t>(std::ranges::count_if(voters, is_live)) >= majority(voters.size());
}

void Host::begin_change(RequestId id, const ChangeMembers& change) {
  if (!raft_.is_leader()) return fail(id, kv::errors::not_leader());
  // A leader may change members one at a time, and once it has committed in its own term. Both come soon.
  changes_.insert(id);
  const Config& config = raft_.config();
  if (config.joint() || !raft_.config_committed()) return;
  if (auto refusal = contradiction(config, change)) return fail(id, std::move(*refusal));
  const Membership target = members_after(config, change);
  const bool removes_voter = target.voters.size() < config.voters.size();
  if (removes_voter && !target.voters.empty() && !has_live_majority(target.voters))
    return fail(id, kv::errors::unhealthy_cluster());
  if (removes_voter && !target.voters.empty() && !has_matched_majority(raft_.status().followers, target.voters)) return;
  const Outcome outcome = raft_.change(target);
  pending_.at(id).handed = outcome == Outcome::accepted;
  if (outcome == Outcome::accepted || outcome == Outcome::no_own_commit) return;
  if (outcome == Outcome::not_caught_up) return fail(id, kv::errors::learner_not_ready());
  fail(id, {9, "raftd: the membership change was refused: " + std::string(to_text(outcome))});
}

void Host::settle_members() {
  for (const RequestId id : std::set<RequestId>(changes_)) {
    const Pending& pending = pending_.at(id);
    if (const auto* transfer = std::get_if<Transfer>(&pending.request)) {
      if (raft_.leader() == transfer->target) answer(id, Done{});
    } else if (!pending.handed) {
      begin_change(id, std::get<ChangeMembers>(pending.request));
    } else if (is_changed(std::get<ChangeMembers>(pending.request))) {
      answer(id, Done{});
    }
  }
}

bool says_already_changed(ChangeMembers::Kind kind, std::string_view refusal) {
  if (kind == ChangeMembers::Kind::add_learner) return refusal == kv::errors::member_exists().message;
  if (kind == ChangeMembers::Kind::promote) return refusal == kv::errors::member_not_learner().message;
  return refusal == kv::errors::member_not_found().message;
}

}  // namespace faultline::raft
