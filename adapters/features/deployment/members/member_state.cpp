// What a MemberView reports as of its last refresh. None of this contacts a server.
#include <fmt/format.h>

#include "history/base/phrases.hpp"
#include "member_view.hpp"

namespace faultline::members {
namespace {

live::MemberState state_in_list(const ListedMember& member) {
  return {.id = member.number,
          .name = member.name,
          .urls = join(member.addresses, ",") + " " + join(member.peer_addresses, ","),
          .is_learner = member.is_learner,
          .has_started = member.has_started.value_or(true)};
}

}  // namespace

bool MemberView::is_new(const ListedMember& member) const {
  return std::ranges::count(first_.members, member.id, &ListedMember::id) == 0;
}

// What an earlier join has left has no vote and no data.
bool MemberView::is_idle_learner(const ListedMember& member) const {
  return member.is_learner && member.has_started == false && !is_new(member);
}

std::size_t MemberView::removals() const {
  const auto is_gone = [this](const ListedMember& former) { return listed(former.id) == nullptr; };
  return static_cast<std::size_t>(std::ranges::count_if(first_.members, is_gone));
}

std::vector<ListedMember> MemberView::unreached() const {
  std::vector<ListedMember> members = newest_.members;
  if (has_ids_) {
    std::erase_if(members, [this](const ListedMember& member) { return endpoint_of(member.id).has_value(); });
    std::ranges::stable_sort(members, {}, &ListedMember::name);
    return members;
  }
  // Only their number is certain. The new entries are the likeliest, and then those that are named like no endpoint.
  std::ranges::stable_sort(members, {}, [this](const ListedMember& one) {
    return std::pair(!is_new(one), endpoint_of(one.id).has_value());
  });
  members.resize(members.size() - std::min(members.size(), member_endpoints().size()));
  return members;
}

// If only the leader serves, a leader that no endpoint leads to looks like an outage.
std::map<std::string, std::string> MemberView::obstacles() const {
  const std::vector<ListedMember> others = unreached();
  const std::vector<MemberEndpoint> reached = member_endpoints();
  const bool has_lost_only_leader = has_seen_leader_ && std::ranges::all_of(reached, &MemberEndpoint::answers);
  const auto unseen = std::ranges::find_if(
      others, [&](const ListedMember& one) { return !one.is_learner && (is_new(one) || has_lost_only_leader); });
  const bool may_lead_unseen =
      !source_->traits.answers_prove_service && unseen != others.end() && now_ - last_progress_ >= time_to_agree / 2;
  std::map<std::string, std::string> found;
  std::set<NodeName> with_clients;
  for (const NodeName& node : nodes_) {
    with_clients.insert(route_of(node).name);
    if (!route_of(node).obstacle.empty()) found[node] = route_of(node).obstacle;
    if (may_lead_unseen)
      found[node] = fmt::format("its leader may be {}: {}", unseen->name, absence_of(*unseen).reason);
  }
  for (const MemberEndpoint& one : reached) {
    if (!one.obstacle.empty() && !with_clients.contains(one.name)) found[one.name] = one.obstacle;
  }
  return found;
}

live::ClusterState MemberView::state() const {
  using Contact = live::MemberState::Contact;
  live::ClusterState state{.id = std::hash<std::string>()(newest_.cluster),
                           .obstacles = obstacles(),
                           .is_split = split_.has_value(),
                           .lacks = lacks(),
                           .follows_members = follows_members_};
  for (const MemberEndpoint& one : member_endpoints()) {
    const ListedMember* member = has_ids_ ? listed(one.member) : nullptr;
    if (member == nullptr && has_ids_ && !newest_.members.empty()) continue;
    live::MemberState& seen = state.members.emplace_back(
        member == nullptr ? live::MemberState{.name = one.name, .is_learner = !is_voter(one)} : state_in_list(*member));
    seen.contact = one.silence.empty() ? Contact::serves : Contact::silent;
    seen.leads = one.name == leader_;
    seen.release = one.report.release;
    seen.database_bytes = one.report.database_bytes;
    seen.term = one.report.status.term.value_or(0);
    seen.silence = one.silence;
  }
  std::ranges::transform(unreached(), std::back_inserter(state.members), state_in_list);
  std::ranges::stable_sort(state.members, {}, &live::MemberState::name);
  if (!newest_.members.empty())
    state.most_voters = static_cast<std::size_t>(std::ranges::count(newest_.members, false, &ListedMember::is_learner));
  return state;
}

std::vector<live::Unexamined> MemberView::unexamined() const {
  std::vector<live::Unexamined> gaps;
  if (newest_.members.empty() && (follows_members_ || !newest_.why_no_list.empty()))
    gaps.push_back({"other members", lacks().members, follows_members_});
  const auto is_dead = [this](const MemberEndpoint& one) { return has_ids_ && one.member.empty() && !one.answers; };
  for (const ListedMember& member : unreached()) {
    // A new voter may never have started, and still counts for the quorum.
    const bool is_doubtful_voter = is_new(member) && !member.is_learner && !member.has_started.has_value();
    const bool is_required = follows_members_ || is_doubtful_voter || std::ranges::any_of(endpoints_, is_dead);
    const Absence absence = absence_of(member);
    gaps.push_back({.name = "member " + member.name,
                    .reason = absence.reason,
                    .is_required = is_required && !is_idle_learner(member),
                    .hides_data = member.has_started != false,
                    .is_damage = absence.may_be_down,
                    .is_of_comparison = true});
  }
  for (const MemberEndpoint& endpoint : endpoints_) {
    const std::string name = "the final state of " + endpoint.name;
    if (endpoint.has_left && has_ids_ && std::ranges::count(gaps, name, &live::Unexamined::name) == 0)
      gaps.push_back({name, "it was removed from the cluster", false, false});
    if (is_dead(endpoint) && newest_.members.empty())
      gaps.push_back({.name = "member at " + endpoint.url.text,
                      .reason = endpoint.silence,
                      .is_required = true,
                      .is_damage = endpoint.remedy.empty(),
                      .is_of_comparison = true});
  }
  if (!has_ids_ && (removals() > 0 || std::ranges::any_of(endpoints_, &MemberEndpoint::has_left)))
    gaps.push_back({"which members have left", lacks().voters, true});
  return gaps;
}

Result<std::vector<live::RunningMember>> MemberView::healthy_members() const {
  if (split_) return Error::environment(split_->line);
  for (const ListedMember& member : unreached()) {
    if (!is_idle_learner(member))
      return Error::environment(fmt::format("member {}: {}", member.name, absence_of(member).reason));
  }
  std::vector<live::RunningMember> voters;
  for (const MemberEndpoint& one : member_endpoints()) {
    if (!one.silence.empty()) return Error::environment(one.name + " does not serve: " + one.silence);
    if (!is_voter(one)) continue;
    voters.push_back({one.name, one.url.given.host, one.name == leader_, one.url.given.port});
    const ListedMember* const member = has_ids_ ? listed(one.member) : nullptr;
    for (const std::string& address : member == nullptr ? std::vector<std::string>() : member->peer_addresses) {
      if (const auto url = http::parse_url(address, false)) voters.back().peers.push_back(url.value().given);
    }
  }
  // A system that has never shown its list is struck with a warning, but etcd's could only be hidden by a proxy.
  const bool needs_list = !newest_.members.empty() || source_->traits.answers_prove_service;
  if (needs_list && !newest_.why_no_list.empty())
    return Error::environment("the members could not be listed: " + newest_.why_no_list);
  return voters;
}

std::string MemberView::changes() const {
  if (first_.members.empty() || !has_ids_) return {};
  if (is_other_cluster(first_))
    return fmt::format("the cluster id changed from {} to {}", first_.cluster, newest_.cluster);
  std::vector<std::string> changes;
  for (const auto& [id, member] : ever_listed_) {
    if (listed(id) == nullptr) changes.insert(changes.begin(), "member " + member.name + " was removed");
    if (is_new(member)) changes.push_back("member " + member.name + " was added");
  }
  return join(changes, ", ");
}

}  // namespace faultline::members
