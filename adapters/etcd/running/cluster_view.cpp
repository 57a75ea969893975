#include "cluster_view.hpp"

#include <fmt/format.h>

#include <faultline/text.hpp>

#include "history/base/phrases.hpp"
#include "quota.hpp"

namespace faultline::etcd {
namespace {

constexpr const char* tunnel_remedy = "; run faultline where it reaches the members' own URLs, such as in a pod";

std::string member_name(const Member& member) {
  return member.name.empty() ? fmt::format("{:x}", member.id) : escape_controls(clip(member.name, 60));
}

bool share_a_url(const std::vector<std::string>& some, const std::vector<std::string>& others) {
  return std::ranges::find_first_of(some, others) != some.end();
}

}  // namespace

const Member* ClusterView::member_with(std::uint64_t id) const {
  const auto found = std::ranges::find(members_, id, &Member::id);
  return found == members_.end() ? nullptr : &*found;
}

bool ClusterView::is_reached(const Member& member) const {
  return std::ranges::any_of(endpoints_, [&](const ClusterEndpoint& one) { return one.status.member_id == member.id; });
}

bool ClusterView::is_served(const Member& member) const {
  return std::ranges::any_of(
      endpoints_, [&](const ClusterEndpoint& one) { return one.status.member_id == member.id && one.silence.empty(); });
}

bool ClusterView::is_forwarded(const ClusterEndpoint& endpoint) const {
  const Member* member = member_with(endpoint.status.member_id);
  if (member == nullptr || member->client_urls.empty() || !http::is_local_host(endpoint.url.given.host)) return false;
  return std::ranges::none_of(member->client_urls, [&](const std::string& text) {
    const auto url = http::parse_url(text, false);
    const auto address = url ? http::resolve(url.value().given) : url.error();
    return address && address.value().port == endpoint.url.given.port && http::is_local_host(address.value().host);
  });
}

// A member that is added again in its old place has a new id, and no client URLs until it has started.
bool ClusterView::has_successor(const Member& former) const {
  return std::ranges::any_of(members_, [&](const Member& member) {
    return share_a_url(member.peer_urls, former.peer_urls) &&
           (member.client_urls.empty() || share_a_url(member.client_urls, former.client_urls));
  });
}

// Some users may not ask for the members, and a grpc-proxy lists itself without an id.
void ClusterView::list_members(const ClusterEndpoint& serving) {
  auto listed = ask_members(serving.gateway, probe_limit);
  if (listed && listed.value().front().id == 0) listed = Error::environment("a proxy hides them");
  why_no_list_ = listed ? "" : listed.error().message;
  if (!listed) return;
  members_ = std::move(listed).value();
  cluster_id_ = serving.status.cluster_id;
  for (const Member& member : members_) ever_listed_[member.id] = member;
}

// Unless another URL leads to a member of that name.
void ClusterView::name_after_member(ClusterEndpoint& endpoint) {
  const Member* member = member_with(endpoint.status.member_id);
  if (member != nullptr && !member->name.empty() &&
      std::ranges::count(endpoints_, member_name(*member), &ClusterEndpoint::name) == 0)
    endpoint.name = member_name(*member);
}

// A restore gives all members a new id at once, so the first endpoint is asked again.
void ClusterView::compare_cluster_ids(ClusterEndpoint first, const ClusterEndpoint& second) {
  const auto differ = [&] {
    return first.status.cluster_id != second.status.cluster_id && first.status.cluster_id != 0 &&
           second.status.cluster_id != 0;
  };
  if (split_ || !differ() || !first.reach(probe_limit) || !differ()) return;
  const auto identity = [](const ClusterEndpoint& one) {
    return fmt::format("{}: member {:x} of cluster {:x}", one.url.text, one.status.member_id, one.status.cluster_id);
  };
  split_ = live::split_event({first.name, second.name}, {fmt::format("{:x}", first.status.cluster_id),
                                                         fmt::format("{:x}", second.status.cluster_id)});
  split_->log = {identity(first), identity(second)};
}

Result<ClusterEndpoint> ClusterView::find_endpoint_of(const Member& member, const ClusterEndpoint& serving) {
  const auto at = [&](const std::string& url) -> Result<ClusterEndpoint> {
    auto made = factory_.make(url);
    if (!made) return made;
    ClusterEndpoint& endpoint = made.value();
    if (serving.url.is_secure && !endpoint.url.is_secure)
      return Error::environment(url + " would send your credentials without TLS");
    const auto address = http::resolve(serving.url.given);
    const bool is_local = http::is_local_host(endpoint.url.given.host);
    if (is_local && !(address && http::is_local_host(address.value().host)))
      return Error::environment(url + " means this machine");
    if (auto reached = endpoint.reach(probe_limit); !reached) return reached.error();
    if (endpoint.status.cluster_id == cluster_id_ && endpoint.status.member_id == member.id) return made;
    // Behind a forwarded port, the default URL may lead to an etcd that has nothing to do with this one.
    if (!is_local || endpoint.url.given.port != 2379) compare_cluster_ids(serving, endpoint);
    return Error::environment(fmt::format("{} leads to member {:x} of the cluster id {:x}", url,
                                          endpoint.status.member_id, endpoint.status.cluster_id));
  };
  Result<ClusterEndpoint> found = Error::environment("it has not started, and has no client URL");
  for (const std::string& url : member.client_urls) {
    if (!found) found = at(url);
  }
  return found;
}

void ClusterView::add_listed_endpoints(const ClusterEndpoint& serving) {
  for (const Member& member : members_) {
    if (is_served(member)) continue;
    const auto own = std::ranges::find(endpoints_, member.id, [](const auto& one) { return one.status.member_id; });
    if (own != endpoints_.end() && own->advertised == member.client_urls && !own->is_forwarded) continue;
    auto found = find_endpoint_of(member, serving);
    if (!found) {
      why_unreached_[member.id] = found.error().message + (serving.is_forwarded ? tunnel_remedy : "");
      continue;
    }
    found.value().advertised = member.client_urls;
    if (own != endpoints_.end()) {
      found.value().name = own->name;
      found.value().quota = own->quota;
      *own = std::move(found).value();
      continue;
    }
    const auto is_same_url = [&](const ClusterEndpoint& known) { return known.url.given == found.value().url.given; };
    if (const auto known = std::ranges::find_if(endpoints_, is_same_url); known != endpoints_.end()) {
      known->status = found.value().status;
      known->silence.clear();
      continue;
    }
    name_after_member(found.value());
    found.value().quota = ask_quota(found.value().gateway, probe_limit);
    endpoints_.push_back(std::move(found).value());
  }
}

Result<void> ClusterView::connect(Duration limit) {
  std::vector<ClusterEndpoint> named;
  Error refusal = Error::environment("--endpoints names only learners, which serve no writes", "add a voting member");
  for (ClusterEndpoint endpoint : endpoints_) {
    if (const auto reached = endpoint.reach(limit)) {
      named.push_back(std::move(endpoint));
    } else {
      refusal = endpoint.explain(reached.error());
      if (follows_members_) continue;
      if (endpoints_.size() > 1 && reached.error().remedy.empty())
        refusal.remedy += "; for a command that replaces a dead member, add --cluster --repair";
      return refusal;
    }
  }
  const auto voter = std::ranges::find(named, false, &ClusterEndpoint::is_learner);
  if (voter == named.end()) return refusal;
  list_members(*voter);
  for (ClusterEndpoint& endpoint : named) endpoint.is_forwarded = is_forwarded(endpoint);
  first_members_ = members_;
  first_cluster_id_ = cluster_id_;
  // The listed URLs come first, since the user's may be a load balancer's.
  if (follows_members_) seeds_ = named;
  endpoints_.clear();
  if (follows_members_) add_listed_endpoints(*voter);
  for (ClusterEndpoint& endpoint : named) {
    if (endpoint.is_learner) (void)endpoint.reach(probe_limit).ok();
    if (follows_members_ && is_reached({.id = endpoint.status.member_id})) continue;
    name_after_member(endpoint);
    compare_cluster_ids(*voter, endpoint);
    endpoint.quota = ask_quota(endpoint.gateway, probe_limit);
    if (const Member* member = member_with(endpoint.status.member_id)) endpoint.advertised = member->client_urls;
    endpoints_.push_back(endpoint);
  }
  if (follows_members_) std::ranges::sort(endpoints_, {}, &ClusterEndpoint::name);
  return {};
}

// The address of one pod can pass to another. The endpoint then stays with its own member.
void ClusterView::ask_again(ClusterEndpoint& endpoint) {
  ClusterEndpoint asked = endpoint;
  const auto reached = asked.reach(probe_limit);
  const Member* own = member_with(endpoint.status.member_id);
  const Member* answering = member_with(asked.status.member_id);
  endpoint.access_remedy.clear();
  if (!reached) {
    endpoint.silence = reached.error().message;
    // The only other error with a remedy is an unknown host, and a pod's name disappears with the pod.
    if (endpoint.silence.find("cannot look up") == std::string::npos) endpoint.access_remedy = reached.error().remedy;
  } else if (follows_members_ && own != nullptr && answering != nullptr && own != answering) {
    endpoint.silence = fmt::format("{} now leads to {}", endpoint.url.text, member_name(*answering));
    // The URL may also be a balancer's, so all of the member's URLs are tried again.
    endpoint.advertised.clear();
  } else {
    endpoint = std::move(asked);
    endpoint.silence.clear();
    if (answering != nullptr) endpoint.advertised = answering->client_urls;
  }
}

// If all members have moved at once, only a name or a balancer that the user has given still leads to them.
std::optional<ClusterEndpoint> ClusterView::serving_seed() {
  for (ClusterEndpoint& seed : seeds_) {
    if (seed.reach(probe_limit) && !seed.is_learner) return seed;
  }
  return std::nullopt;
}

std::string ClusterView::obstacle_at(const ClusterEndpoint& silent) const {
  if (!silent.access_remedy.empty()) return silent.silence + "; " + silent.access_remedy;
  const Member* member = member_with(silent.status.member_id);
  // A member publishes its URLs through the log, so it has been running.
  if (member != nullptr && !silent.advertised.empty() && member->client_urls != silent.advertised) {
    return fmt::format("it has moved to {}; {}", escape_controls(join(member->client_urls, ",")),
                       follows_members_ ? "run faultline where that can be reached" : "add --cluster to follow it");
  }
  // A member that answers through the tunnel, although it does not serve, is at fault itself.
  if (silent.is_forwarded && !ask_version(silent.gateway, probe_limit))
    return silent.url.text + " is no URL of the member, and may be a tunnel that has ended" + tunnel_remedy;
  return {};
}

void ClusterView::refresh() {
  std::optional<ClusterEndpoint> serving;
  for (ClusterEndpoint& endpoint : endpoints_) {
    // Another etcd may get the address of a removed member. With --cluster, the list says when it is ours again.
    if (endpoint.has_left && follows_members_ && endpoint.status.cluster_id == cluster_id_) continue;
    ask_again(endpoint);
    if (!endpoint.silence.empty()) continue;
    if (serving) compare_cluster_ids(*serving, endpoint);
    if (!serving && !endpoint.is_learner) serving = endpoint;
  }
  if (!serving) serving = serving_seed();
  // The list of another cluster says nothing about the members of this one, unless that has taken its place.
  const auto is_of_former_cluster = [this](const ClusterEndpoint& one) {
    return one.silence.empty() && one.status.cluster_id == cluster_id_;
  };
  const bool is_replaced = !split_ && std::ranges::none_of(endpoints_, is_of_former_cluster);
  if (serving && (serving->status.cluster_id == cluster_id_ || is_replaced)) {
    list_members(*serving);
    if (follows_members_) add_listed_endpoints(*serving);
  }
  for (ClusterEndpoint& endpoint : endpoints_) {
    const bool is_silent = !endpoint.silence.empty();
    const auto former = ever_listed_.find(endpoint.status.member_id);
    endpoint.has_left = is_silent && former != ever_listed_.end() && member_with(former->first) == nullptr &&
                        !has_successor(former->second);
    endpoint.obstacle = is_silent && !endpoint.has_left ? obstacle_at(endpoint) : "";
  }
}

std::vector<ClusterEndpoint> ClusterView::distinct_members() const {
  std::vector<ClusterEndpoint> distinct;
  std::set<std::uint64_t> ids;
  for (const ClusterEndpoint& endpoint : endpoints_) {
    if (!endpoint.has_left && ids.insert(endpoint.status.member_id).second) distinct.push_back(endpoint);
  }
  return distinct;
}

std::string ClusterView::changes() const {
  if (first_members_.empty()) return {};
  if (cluster_id_ != first_cluster_id_)
    return fmt::format("the cluster id changed from {:x} to {:x}", first_cluster_id_, cluster_id_);
  std::vector<std::string> changes;
  for (const auto& [id, member] : ever_listed_) {
    if (member_with(id) == nullptr) changes.insert(changes.begin(), "member " + member_name(member) + " was removed");
    if (std::ranges::count(first_members_, id, &Member::id) == 0)
      changes.push_back("member " + member_name(member) + " was added");
  }
  return join(changes, ", ");
}

std::vector<live::Unexamined> ClusterView::unexamined() const {
  if (members_.empty()) return {{"other members", "they could not be listed: " + why_no_list_, follows_members_}};
  std::vector<live::Unexamined> gaps;
  for (const Member& member : members_) {
    if (is_reached(member)) continue;
    const auto why = why_unreached_.find(member.id);
    gaps.push_back({"member " + member_name(member),
                    why == why_unreached_.end() ? "no endpoint leads to it; name it, or add --cluster" : why->second,
                    follows_members_});
  }
  std::ranges::sort(gaps, {}, &live::Unexamined::name);
  for (const ClusterEndpoint& endpoint : endpoints_) {
    if (endpoint.has_left)
      gaps.push_back({"the final state of " + endpoint.name, "it was removed from the cluster", false, false});
  }
  return gaps;
}

Result<std::vector<live::RunningMember>> ClusterView::healthy_members() const {
  if (split_) return Error::environment(split_->line);
  for (const ClusterEndpoint& endpoint : endpoints_) {
    if (!endpoint.silence.empty() && !endpoint.has_left)
      return Error::environment(endpoint.name + " does not serve: " + endpoint.silence);
  }
  if (!why_no_list_.empty()) return Error::environment("the members could not be listed: " + why_no_list_);
  if (!std::ranges::all_of(members_, std::bind_front(&ClusterView::is_reached, this))) {
    const live::Unexamined first = unexamined().front();
    return Error::environment(first.name + ": " + first.reason);
  }
  std::vector<live::RunningMember> healthy;
  for (const ClusterEndpoint& endpoint : distinct_members()) {
    const Member* member = member_with(endpoint.status.member_id);
    if (member != nullptr && !member->is_learner)
      healthy.push_back({member_name(*member), endpoint.url.given.host, endpoint.status.believes_it_leads(),
                         endpoint.url.given.port});
  }
  return healthy;
}

live::ClusterState ClusterView::state() const {
  using Contact = live::MemberState::Contact;
  live::ClusterState state{.id = cluster_id_, .is_split = split_.has_value()};
  for (const Member& member : members_) {
    live::MemberState& seen = state.members.emplace_back(live::MemberState{.id = member.id,
                                                                           .name = member_name(member),
                                                                           .urls = join(member.client_urls, ","),
                                                                           .is_learner = member.is_learner,
                                                                           .has_started = !member.name.empty()});
    for (const ClusterEndpoint& endpoint : endpoints_) {
      if (endpoint.status.member_id != member.id || seen.contact == Contact::serves) continue;
      seen.contact = endpoint.silence.empty() ? Contact::serves : Contact::silent;
      seen.silence = endpoint.silence;
      seen.leads = endpoint.silence.empty() && endpoint.status.believes_it_leads();
      seen.release = escape_controls(clip(endpoint.status.version, 40));
      seen.database_bytes = endpoint.status.database_bytes;
    }
  }
  std::ranges::sort(state.members, {}, &live::MemberState::name);
  for (const ClusterEndpoint& endpoint : endpoints_) {
    if (!endpoint.obstacle.empty()) state.obstacles[endpoint.name] = endpoint.obstacle;
  }
  return state;
}

}  // namespace faultline::etcd
