#include "member_view.hpp"

#include <fmt/format.h>

#include "adapters/http/urls.hpp"
#include "adapters/live/replicas/replicas.hpp"

namespace faultline::systems {
namespace {

// A follower learns of a commit, and a cluster of its new id, within this time.
constexpr Duration time_to_agree = std::chrono::seconds(2);

std::string lack_of_field(const char* key, const std::string& pointer) {
  if (pointer.empty()) return fmt::format("add `{}` to [node] status", key);
  return fmt::format("the status has no usable `{}` at {}", key, pointer);
}

Result<live::Endpoint> client_address(const std::string& listed, bool is_host_only, const live::Endpoint& named) {
  auto url = http::parse_url(listed, false);
  if (!url) url = http::parse_url(fmt::format("{}:{}", listed, named.port), false);
  if (!url) return Error::environment(fmt::format("'{}' is no address", listed));
  live::Endpoint address = url.value().given;
  if (is_host_only) address.port = named.port;
  if (!http::is_local_host(address.host)) return address;
  const auto known = http::resolve(named);
  if (known && http::is_local_host(known.value().host)) return address;
  return Error::environment(listed + " means this machine");
}

}  // namespace

MemberView::MemberView(const StatusDescription& fields, const std::vector<live::Endpoint>& named, bool follows_members,
                       Ask ask)
    : fields_(&fields), follows_members_(follows_members), ask_(std::move(ask)) {
  for (const live::Endpoint& address : named)
    endpoints_.push_back({address, fmt::format("n{}", endpoints_.size() + 1)});
}

const ListedMember* MemberView::listed(const NodeName& member) const {
  const auto found = std::ranges::find(newest_.members, member, &ListedMember::name);
  return found == newest_.members.end() ? nullptr : &*found;
}

bool MemberView::is_new(const ListedMember& member) const {
  return std::ranges::count(first_members_, member.name, &ListedMember::name) == 0;
}

std::size_t MemberView::removals() const {
  const auto is_gone = [this](const ListedMember& former) { return listed(former.name) == nullptr; };
  return static_cast<std::size_t>(std::ranges::count_if(first_members_, is_gone));
}

// A listed address comes before the user's, which may be a load balancer's.
std::optional<std::size_t> MemberView::endpoint_of(const NodeName& member) const {
  const auto rank = [this](std::size_t n) { return std::pair(endpoints_[n].answers, endpoints_[n].is_followed); };
  std::optional<std::size_t> best;
  for (std::size_t n = 0; n < endpoints_.size(); ++n) {
    const MemberEndpoint& endpoint = endpoints_[n];
    if (endpoint.name != member || endpoint.has_left || (has_ids_ && !endpoint.has_answered)) continue;
    if (!best || rank(n) > rank(*best)) best = n;
  }
  return best;
}

std::vector<MemberEndpoint> MemberView::member_endpoints() const {
  std::vector<MemberEndpoint> distinct;
  for (std::size_t n = 0; n < endpoints_.size(); ++n) {
    if (endpoint_of(endpoints_[n].name) == n) distinct.push_back(endpoints_[n]);
  }
  return distinct;
}

bool MemberView::is_voter(const MemberEndpoint& endpoint) const {
  const ListedMember* member = has_ids_ ? listed(endpoint.name) : nullptr;
  return !endpoint.has_left && (member == nullptr || !member->is_learner);
}

void MemberView::take(MemberEndpoint& endpoint, const Result<MemberReport>& answer) const {
  endpoint.answers = answer.ok();
  endpoint.silence = answer ? "" : answer.error().message;
  endpoint.obstacle.clear();
  if (!answer) {
    if (!answer.error().remedy.empty()) endpoint.obstacle = endpoint.silence + "; " + answer.error().remedy;
    endpoint.behind_since = no_time;
    return;
  }
  if (live::position_of(answer.value().status) != live::position_of(endpoint.report.status))
    endpoint.behind_since = no_time;
  endpoint.has_answered = true;
  endpoint.report = answer.value();
  if (has_ids_ && !endpoint.report.id.empty()) endpoint.name = endpoint.report.id;
}

// A deposed leader, a removed member and a node that is replaying its log all have an old list.
void MemberView::read_list(Instant now) {
  const auto rank = [this](const MemberEndpoint& one) {
    const NodeStatus& status = one.report.status;
    return std::tuple(one.answers, one.report.cluster == newest_.cluster, status.leads(), live::progress_of(status),
                      status.term);
  };
  const MemberEndpoint& best = *std::ranges::max_element(endpoints_, {}, rank);
  const NodeStatus& status = best.report.status;
  leader_ = best.answers && status.leads() ? best.name : "";
  has_seen_leader_ = has_seen_leader_ || !leader_.empty();
  if (!best.answers || (!status.leads() && live::progress_of(status) < live::progress_of(newest_.status))) return;
  if (status.leads() || live::progress_of(status) != live::progress_of(newest_.status)) last_progress_ = now;
  if (!best.report.members.empty() || newest_.members.empty()) newest_ = best.report;
  if (first_members_.empty()) first_members_ = newest_.members;
}

// Nothing but the status probe goes to an address until it has answered as that member.
void MemberView::follow_addresses() {
  for (const ListedMember& member : newest_.members) {
    if (member.address.empty()) continue;
    const auto address = client_address(member.address, !fields_->hosts.empty(), endpoints_.front().address);
    if (address && std::ranges::count(endpoints_, address.value(), &MemberEndpoint::address) > 0) continue;
    // The members may know each other by addresses that this machine cannot reach.
    const auto known = endpoint_of(member.name);
    if (known && endpoints_[*known].answers && why_not_followed_.contains(member.name)) continue;
    const auto answer = address ? ask_({address.value()}).front() : address.error();
    if (!answer) {
      why_not_followed_[member.name] = answer.error().message;
    } else if (answer.value().id != member.name || answer.value().cluster != newest_.cluster) {
      why_not_followed_[member.name] = address.value().to_string() + " leads to another member or cluster";
    } else {
      take(endpoints_.emplace_back(MemberEndpoint{address.value(), member.name, true}), answer);
    }
  }
}

// A member that is cut off from its peers still answers the probe.
void MemberView::find_stuck_members(Instant now) {
  const auto goal = live::position_of(newest_.status);
  for (MemberEndpoint& endpoint : endpoints_) {
    const auto position = live::position_of(endpoint.report.status);
    if (!endpoint.answers || !position || !goal || *position >= *goal) {
      endpoint.behind_since = no_time;
    } else if (endpoint.behind_since == no_time) {
      endpoint.behind_since = now;
    } else if (now - endpoint.behind_since >= time_to_agree) {
      endpoint.silence = fmt::format("it stays at index {}, and the cluster is at {}", *position, *goal);
    }
  }
}

void MemberView::find_departures() {
  if (newest_.members.empty()) return;
  const auto silent = std::ranges::count_if(endpoints_, [](const auto& one) { return !one.silence.empty(); });
  const bool may_all_have_left =
      std::cmp_less_equal(silent, removals()) || silent <= std::ssize(endpoints_) - std::ssize(newest_.members);
  for (MemberEndpoint& endpoint : endpoints_) {
    if (!has_ids_) {
      endpoint.has_left = may_all_have_left && !endpoint.silence.empty();
      continue;
    }
    const ListedMember* member = listed(endpoint.name);
    endpoint.has_left = endpoint.has_answered && member == nullptr;
    if (member != nullptr && endpoint.answers) endpoint.listed_address = member->address;
    if (member == nullptr || member->address == endpoint.listed_address) continue;
    endpoint.obstacle = fmt::format("it has moved to {}; {}", member->address, why_unreached(*member));
  }
}

void MemberView::compare_cluster_ids(Instant now) {
  const auto is_member = [](const MemberEndpoint& one) {
    return one.answers && !one.has_left && !one.report.cluster.empty();
  };
  const auto first = std::ranges::find_if(endpoints_, is_member);
  const auto second = std::find_if(first, endpoints_.end(), [&](const MemberEndpoint& one) {
    return is_member(one) && one.report.cluster != first->report.cluster;
  });
  if (second == endpoints_.end()) {
    differs_since_ = no_time;
  } else if (differs_since_ == no_time) {
    differs_since_ = now;
  } else if (!split_ && now - differs_since_ >= time_to_agree) {
    split_ = live::split_event({first->name, second->name}, {first->report.cluster, second->report.cluster});
    for (const auto& one : {first, second})
      split_->log.push_back(
          fmt::format("{}: member {} of cluster {}", one->address.to_string(), one->name, one->report.cluster));
  }
}

void MemberView::route_clients() {
  std::map<std::size_t, std::size_t> loads;  // by voter
  for (const MemberEndpoint& member : member_endpoints()) {
    if (is_voter(member) && member.silence.empty()) loads[*endpoint_of(member.name)] = 0;
  }
  std::vector<NodeName> displaced;
  for (const NodeName& node : nodes_) {
    const auto own = endpoint_of(node);
    if (!own || !is_voter(endpoints_[*own])) {
      displaced.push_back(node);
      continue;
    }
    routes_[node] = *own;
    if (loads.contains(*own)) ++loads[*own];
  }
  for (const NodeName& node : displaced) {
    if (loads.empty()) break;
    const auto least = std::ranges::min_element(loads, {}, [](const auto& load) { return load.second; });
    routes_[node] = least->first;
    ++least->second;
  }
  // In some systems only the leader serves, and a cluster that has grown may elect a member that has no clients.
  const auto leader = endpoint_of(leader_);
  if (leader && !nodes_.empty() && loads[*leader] == 0) routes_[nodes_.back()] = *leader;
}

void MemberView::refresh(Instant now) {
  std::vector<live::Endpoint> addresses;
  std::ranges::transform(endpoints_, std::back_inserter(addresses), &MemberEndpoint::address);
  const auto answers = ask_(addresses);
  if (nodes_.empty())
    has_ids_ = std::ranges::none_of(answers, [](const auto& one) { return one && one.value().id.empty(); });
  now_ = now;
  for (std::size_t n = 0; n < answers.size(); ++n) take(endpoints_[n], answers[n]);
  read_list(now);
  if (follows_members_ && has_ids_) follow_addresses();
  find_stuck_members(now);
  find_departures();
  compare_cluster_ids(now);
  route_clients();
}

Result<void> MemberView::connect(Instant now) {
  last_progress_ = now;
  refresh(now);
  if (std::ranges::none_of(endpoints_, &MemberEndpoint::answers))
    return Error::environment("[node] status got no answer: " + endpoints_.front().silence);
  for (const MemberEndpoint& member : member_endpoints()) {
    if (!is_voter(member)) continue;
    nodes_.push_back(member.name);
    routes_[member.name] = *endpoint_of(member.name);
  }
  if (!nodes_.empty()) return {};
  return Error::bad_input(
      fmt::format("no endpoint leads to a voter: one has the id '{}', and the list has '{}'",
                  std::ranges::find(endpoints_, true, &MemberEndpoint::answers)->name, newest_.members.front().name),
      "name a voter in --endpoints, and let `id`, `members` and `voters` of [node] status use the same names");
}

std::vector<ListedMember> MemberView::unreached() const {
  std::vector<ListedMember> members = newest_.members;
  if (has_ids_) {
    std::erase_if(members, [this](const ListedMember& member) { return endpoint_of(member.name).has_value(); });
    return members;
  }
  // Only their number is certain. The new entries are the likeliest, and then those that are named like no endpoint.
  std::ranges::stable_sort(members, {}, [this](const ListedMember& one) {
    return std::pair(!is_new(one), endpoint_of(one.name).has_value());
  });
  members.resize(members.size() - std::min(members.size(), member_endpoints().size()));
  return members;
}

std::string MemberView::why_unreached(const ListedMember& member) const {
  if (const auto why = why_not_followed_.find(member.name); why != why_not_followed_.end()) return why->second;
  for (const MemberEndpoint& endpoint : endpoints_) {
    if (has_ids_ && !endpoint.has_answered)
      return "an endpoint that may be its own does not answer: " + endpoint.silence;
  }
  if (!has_ids_)
    return "the list has more members than there are endpoints; name all, and " + lack_of_field("id", fields_->id);
  if (member.address.empty())
    return "no endpoint leads to it; name it, or give --cluster and add `addresses` to [node] status";
  return follows_members_ ? "it does not answer at its address" : "no endpoint leads to it; name it, or add --cluster";
}

// If only the leader serves, a leader that no endpoint leads to looks like an outage.
std::map<std::string, std::string> MemberView::obstacles() const {
  const auto others = unreached();
  const bool has_lost_only_leader =
      has_seen_leader_ && std::ranges::all_of(member_endpoints(), &MemberEndpoint::answers);
  const auto unseen = std::ranges::find_if(
      others, [&](const ListedMember& one) { return !one.is_learner && (is_new(one) || has_lost_only_leader); });
  const bool may_lead_unseen = unseen != others.end() && now_ - last_progress_ >= time_to_agree / 2;
  std::map<std::string, std::string> found;
  for (const NodeName& node : nodes_) {
    if (!route_of(node).obstacle.empty()) found[node] = route_of(node).obstacle;
    if (may_lead_unseen) found[node] = fmt::format("its leader may be {}: {}", unseen->name, why_unreached(*unseen));
  }
  return found;
}

live::ClusterState MemberView::state() const {
  using Contact = live::MemberState::Contact;
  live::ClusterState state{
      .id = std::hash<std::string>()(newest_.cluster), .obstacles = obstacles(), .is_split = split_.has_value()};
  for (const MemberEndpoint& one : member_endpoints()) {
    state.members.push_back({.name = one.name,
                             .urls = one.listed_address,
                             .is_learner = !is_voter(one),
                             .contact = one.silence.empty() ? Contact::serves : Contact::silent,
                             .leads = one.name == leader_,
                             .release = one.report.release,
                             .term = one.report.status.term.value_or(0),
                             .silence = one.silence});
  }
  for (const ListedMember& one : unreached())
    state.members.push_back({.name = one.name, .urls = one.address, .is_learner = one.is_learner});
  std::ranges::stable_sort(state.members, {}, &live::MemberState::name);
  if (!newest_.members.empty())
    state.most_voters = static_cast<std::size_t>(std::ranges::count(newest_.members, false, &ListedMember::is_learner));

  live::ClusterLacks& lacks = state.lacks;
  if (fields_->role.empty()) lacks.roles = lack_of_field("role", "");
  if (newest_.members.empty()) lacks.members = lack_of_field("members", fields_->members);
  if (!newest_.knows_voters) lacks.voters = lack_of_field("voters", fields_->voters);
  if (!has_ids_)
    lacks.voters = fields_->id.empty() ? "add `id` and `voters` to [node] status" : lack_of_field("id", fields_->id);
  if (newest_.release.empty()) lacks.releases = lack_of_field("release", fields_->release);
  if (newest_.cluster.empty()) lacks.identity = lack_of_field("cluster", fields_->cluster);
  if (!live::position_of(newest_.status)) lacks.positions = lack_of_field("applied", fields_->applied);
  if (fields_->digest.empty()) lacks.comparison = "add `digest` and `applied` to [node] status";
  return state;
}

std::vector<live::Unexamined> MemberView::unexamined() const {
  std::vector<live::Unexamined> gaps;
  if (newest_.members.empty() && follows_members_) gaps.push_back({"other members", state().lacks.members, true});
  const bool has_dead_endpoint = has_ids_ && !std::ranges::all_of(endpoints_, &MemberEndpoint::has_answered);
  // A new voter may never have started, and still counts for the quorum.
  for (const ListedMember& member : unreached())
    gaps.push_back({"member " + member.name, why_unreached(member),
                    follows_members_ || has_dead_endpoint || (is_new(member) && !member.is_learner)});
  for (const MemberEndpoint& endpoint : endpoints_) {
    if (endpoint.has_left && has_ids_)
      gaps.push_back({"the final state of " + endpoint.name, "it was removed from the cluster", false, false});
    if (has_ids_ && !endpoint.has_answered && newest_.members.empty())
      gaps.push_back({"member at " + endpoint.address.to_string(), endpoint.silence, true});
  }
  if (!has_ids_ && (removals() > 0 || std::ranges::any_of(endpoints_, &MemberEndpoint::has_left)))
    gaps.push_back({"which members have left", lack_of_field("id", fields_->id), true});
  return gaps;
}

Result<std::vector<live::RunningMember>> MemberView::healthy_members() const {
  if (split_) return Error::environment(split_->line);
  if (const auto others = unreached(); !others.empty())
    return Error::environment(fmt::format("member {}: {}", others.front().name, why_unreached(others.front())));
  std::vector<live::RunningMember> voters;
  for (const MemberEndpoint& one : member_endpoints()) {
    if (!one.silence.empty()) return Error::environment(one.name + " does not serve: " + one.silence);
    if (is_voter(one)) voters.push_back({one.name, one.address.host, one.name == leader_, one.address.port});
  }
  return voters;
}

}  // namespace faultline::systems
