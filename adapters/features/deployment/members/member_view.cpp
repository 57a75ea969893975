// One refresh of a MemberView: who answers where, who has left, and where the clients go.
#include "member_view.hpp"

#include <fmt/format.h>

#include "adapters/live/replicas/replicas.hpp"

namespace faultline::members {
namespace {

bool share_an_address(const std::vector<std::string>& some, const std::vector<std::string>& others) {
  return std::ranges::find_first_of(some, others) != some.end();
}

void take_answer(MemberEndpoint& endpoint, const Result<MemberReport>& answer) {
  const bool has_moved =
      !answer || live::position_of(answer.value().status) != live::position_of(endpoint.report.status);
  if (has_moved) endpoint.behind_since = no_time;
  endpoint.answers = answer.ok();
  endpoint.silence = answer ? "" : answer.error().message;
  endpoint.remedy = answer ? "" : answer.error().remedy;
  endpoint.has_answered = endpoint.has_answered || answer.ok();
  if (answer) endpoint.report = answer.value();
}

}  // namespace

const ListedMember* MemberView::listed(const std::string& member) const {
  const auto found = std::ranges::find(newest_.members, member, &ListedMember::id);
  return found == newest_.members.end() ? nullptr : &*found;
}

// A member that is added again in its old place has a new id, and no client address until it has started.
const ListedMember* MemberView::successor_of(const std::string& former) const {
  if (!ever_listed_.contains(former)) return nullptr;
  const ListedMember& old = ever_listed_.at(former);
  const auto found = std::ranges::find_if(newest_.members, [&](const ListedMember& member) {
    return share_an_address(member.peer_addresses, old.peer_addresses) && !endpoint_of(member.id) &&
           (member.addresses.empty() || share_an_address(member.addresses, old.addresses));
  });
  return found == newest_.members.end() ? nullptr : &*found;
}

bool MemberView::is_other_cluster(const MemberReport& report) const {
  return !report.cluster.empty() && !newest_.cluster.empty() && report.cluster != newest_.cluster;
}

// A listed address comes before the user's, which may be a load balancer's.
std::optional<std::size_t> MemberView::endpoint_of(const std::string& member) const {
  std::optional<std::size_t> best;
  const auto rank = [this](std::size_t n) { return std::pair(endpoints_[n].answers, endpoints_[n].is_followed); };
  for (std::size_t n = 0; n < endpoints_.size() && !member.empty(); ++n) {
    const MemberEndpoint& endpoint = endpoints_[n];
    if (endpoint.member != member || endpoint.has_left || endpoint.is_foreign) continue;
    if (!best || rank(n) > rank(*best)) best = n;
  }
  return best;
}

bool MemberView::is_answering(const std::string& member) const {
  const auto own = endpoint_of(member);
  return own && endpoints_[*own].answers;
}

std::vector<MemberEndpoint> MemberView::member_endpoints() const {
  std::vector<MemberEndpoint> distinct;
  for (std::size_t n = 0; n < endpoints_.size(); ++n) {
    if (endpoint_of(endpoints_[n].member) == n) distinct.push_back(endpoints_[n]);
  }
  if (follows_members_) std::ranges::stable_sort(distinct, {}, &MemberEndpoint::name);
  return distinct;
}

bool MemberView::is_voter(const MemberEndpoint& endpoint) const {
  const ListedMember* member = has_ids_ ? listed(endpoint.member) : nullptr;
  return !endpoint.has_left && !(member == nullptr ? endpoint.report.is_learner : member->is_learner);
}

// With --cluster, an address that its member has given up may pass to a server that is none of this run's business.
MemberView::Answers MemberView::ask_endpoints() {
  const auto is_missing = [this](const ListedMember& member) { return !is_answering(member.id); };
  const bool needs_named = newest_.members.empty() || std::ranges::any_of(newest_.members, is_missing);
  std::vector<http::Url> urls;
  for (std::size_t n = 0; n < endpoints_.size(); ++n) {
    const MemberEndpoint& one = endpoints_[n];
    const bool has_clients = std::ranges::any_of(routes_, [n](const auto& route) { return route.second.now == n; });
    const bool is_needed = has_clients || endpoint_of(one.member) == n || (one.is_named && needs_named);
    const bool is_repeated = std::ranges::any_of(urls, std::bind_front(is_same_url, one.url));
    if ((is_needed || !follows_members_) && !is_repeated) urls.push_back(one.url);
  }
  Answers answers;
  std::vector<Result<MemberReport>> reports = source_->ask_all(urls);
  for (std::size_t n = 0; n < urls.size(); ++n) answers.emplace(url_text(urls[n]), std::move(reports[n]));
  for (MemberEndpoint& endpoint : endpoints_) {
    const auto answer = answers.find(url_text(endpoint.url));
    take_answer(endpoint, answer == answers.end() ? Error::environment("it is no longer asked") : answer->second);
  }
  return answers;
}

// A deposed leader, a removed member and a node that is replaying its log all have an old list. The list of another
// cluster says nothing about this one, unless that has taken its place, as after a restore.
void MemberView::read_list(Instant now) {
  const auto rank = [this](const MemberEndpoint& one) {
    const auto shares_cluster = [&one](const MemberEndpoint& other) {
      return other.answers && other.report.cluster == one.report.cluster;
    };
    const NodeStatus& status = one.report.status;
    return std::tuple(one.answers && !one.report.is_learner, !is_other_cluster(one.report),
                      std::ranges::count_if(endpoints_, shares_cluster), status.leads(), live::progress_of(status),
                      status.term, one.report.why_no_list.empty());
  };
  const MemberEndpoint& best = *std::ranges::max_element(endpoints_, {}, rank);
  const NodeStatus& status = best.report.status;
  if (!best.answers || best.report.is_learner || (split_ && is_other_cluster(best.report))) return;
  if (!status.leads() && live::progress_of(status) < live::progress_of(newest_.status)) return;
  if (status.leads() || live::progress_of(status) != live::progress_of(newest_.status)) last_progress_ = now;
  newest_.why_no_list = best.report.why_no_list;
  if (!best.report.members.empty() || newest_.members.empty()) newest_ = best.report;
  for (ListedMember& member : newest_.members) {
    if (member.name.empty()) member.name = ever_listed_.contains(member.id) ? ever_listed_[member.id].name : member.id;
    ever_listed_[member.id] = member;
  }
  if (first_.members.empty()) first_ = newest_;
}

void MemberView::identify(MemberEndpoint& endpoint) const {
  if (!has_ids_) endpoint.member = endpoint.name;
  if (!endpoint.answers) return;
  endpoint.is_foreign = is_other_cluster(endpoint.report);
  if (!has_ids_ || endpoint.is_foreign || endpoint.report.id.empty()) return;
  const ListedMember* answering = listed(endpoint.report.id);
  const bool is_other_member = endpoint.report.id != endpoint.member;
  // The address of one pod can pass to another. The endpoint then stays with its own member.
  if (is_other_member && endpoint.is_followed && answering != nullptr && listed(endpoint.member) != nullptr) {
    endpoint.answers = false;
    endpoint.silence = fmt::format("{} now leads to {}", endpoint.url.text, answering->name);
    return;
  }
  endpoint.member = endpoint.report.id;
  if (answering == nullptr) {
    if (!source_->traits.answers_prove_service && is_other_member) endpoint.name = endpoint.member;
    return;
  }
  if (is_other_member || endpoint.listed_addresses != answering->addresses)
    endpoint.is_forwarded = !endpoint.is_followed && is_forwarded(endpoint.url, *answering);
  endpoint.name = answering->name;
  endpoint.listed_addresses = answering->addresses;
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
    if (const ListedMember* next = listed(endpoint.member) == nullptr ? successor_of(endpoint.member) : nullptr)
      endpoint.member = next->id;
    const bool is_proven = endpoint.answers && !endpoint.is_foreign && source_->traits.answers_prove_service;
    endpoint.has_left = !endpoint.member.empty() && listed(endpoint.member) == nullptr && !is_proven;
  }
}

// A restore gives all members a new id at once, so the difference has to last, or the first server is asked again.
void MemberView::compare_cluster_ids(Instant now) {
  std::vector<MemberEndpoint> others = strangers_;
  std::ranges::copy_if(endpoints_, std::back_inserter(others), [this](const MemberEndpoint& one) {
    // A server that is about to join may have an id of its own until then.
    const bool has_role = !one.member.empty() || !is_connected_ || std::ranges::count(nodes_, one.name) > 0;
    return one.answers && one.is_foreign && !one.has_left && has_role && !is_answering(one.member);
  });
  const auto first = std::ranges::find_if(endpoints_, [this](const MemberEndpoint& one) {
    return one.answers && !one.has_left && one.report.cluster == newest_.cluster;
  });
  if (split_ || others.empty() || first == endpoints_.end()) return void(differs_since_ = no_time);
  if (differs_since_ == no_time) differs_since_ = now;
  if (source_->traits.answers_prove_service) {
    const auto again = source_->ask(first->url);
    if (!again || again.value().cluster != newest_.cluster) return;
  } else if (now - differs_since_ < time_to_agree) {
    return;
  }
  const MemberEndpoint& second = others.front();
  split_ = live::split_event({first->name, second.name}, {first->report.cluster, second.report.cluster});
  for (const MemberEndpoint& one : {*first, second})
    split_->log.push_back(fmt::format("{}: member {} of cluster {}", one.url.text, one.report.id, one.report.cluster));
}

// Without --cluster the clients stay at the URL that the user has named, which may be a load balancer's.
std::optional<std::size_t> MemberView::home_of(const NodeName& node) const {
  std::size_t home = routes_.at(node).home;
  if (follows_members_ || !endpoints_[home].answers) home = endpoint_of(endpoints_[home].member).value_or(home);
  if (is_voter(endpoints_[home])) return home;
  const auto namesake = std::ranges::find(newest_.members, node, &ListedMember::name);
  const auto returned = namesake == newest_.members.end() ? std::nullopt : endpoint_of(namesake->id);
  return returned && is_voter(endpoints_[*returned]) ? returned : std::nullopt;
}

void MemberView::route_clients() {
  std::map<std::size_t, std::size_t> loads;  // by voter
  std::optional<std::size_t> leader;
  for (const MemberEndpoint& member : member_endpoints()) {
    if (!is_voter(member) || !member.silence.empty()) continue;
    loads[*endpoint_of(member.member)] = 0;
    if (member.name == leader_) leader = endpoint_of(member.member);
  }
  std::vector<NodeName> displaced;
  for (const NodeName& node : nodes_) {
    const auto home = home_of(node);
    if (!home) displaced.push_back(node);
    if (!home) continue;
    routes_[node].now = *home;
    if (follows_members_) routes_[node].home = *home;
    if (loads.contains(*home)) ++loads[*home];
  }
  for (const NodeName& node : displaced) {
    if (loads.empty()) break;
    const auto least = std::ranges::min_element(loads, {}, [](const auto& load) { return load.second; });
    routes_[node].now = least->first;
    ++least->second;
  }
  // In some systems only the leader serves, and a cluster that has grown may elect a member that has no clients.
  if (leader && !nodes_.empty() && loads[*leader] == 0 && !source_->traits.answers_prove_service)
    routes_[nodes_.back()].now = *leader;
}

void MemberView::refresh(Instant now) {
  now_ = now;
  Answers answers = ask_endpoints();
  const auto has_no_id = [](const MemberEndpoint& one) { return one.answers && one.report.id.empty(); };
  const auto shows_no_ids = [&](const MemberEndpoint& one) {
    return has_no_id(one) && !one.report.is_learner && one.report.why_no_list.empty();
  };
  const auto shows_id = [&](const MemberEndpoint& one) { return one.answers && !has_no_id(one); };
  if (!is_connected_)
    has_ids_ = std::ranges::any_of(endpoints_, shows_id) && std::ranges::none_of(endpoints_, shows_no_ids);
  read_list(now);
  for (MemberEndpoint& endpoint : endpoints_) identify(endpoint);
  find_stuck_members(now);
  find_departures();
  if (follows_members_ && has_ids_) follow_addresses(answers);
  for (MemberEndpoint& endpoint : endpoints_) endpoint.obstacle = obstacle_at(endpoint);

  const auto rank = [](const MemberEndpoint& one) {
    const NodeStatus& status = one.report.status;
    return std::tuple(one.answers && !one.is_foreign && status.leads(), live::progress_of(status), status.term);
  };
  const MemberEndpoint& best = *std::ranges::max_element(endpoints_, {}, rank);
  leader_ = std::get<0>(rank(best)) ? best.name : "";
  has_seen_leader_ = has_seen_leader_ || !leader_.empty();
  compare_cluster_ids(now);
  route_clients();
}

Result<void> MemberView::connect(Instant now) {
  last_progress_ = now;
  refresh(now);
  if (std::ranges::none_of(endpoints_, &MemberEndpoint::answers))
    return Error::environment(endpoints_.front().silence, endpoints_.front().remedy);
  is_connected_ = true;
  for (std::size_t n = 0; n < endpoints_.size(); ++n) {
    const MemberEndpoint& one = endpoints_[n];
    const bool is_members_own = endpoint_of(one.member) == n;
    if (!is_voter(one) || !(is_members_own || one.is_foreign || (one.answers && !follows_members_))) continue;
    // Two proxies may lead to one member.
    const NodeName& name = is_members_own && !routes_.contains(one.name) ? one.name : one.url.text;
    if (!routes_.try_emplace(name, Route{n, n}).second) continue;
    nodes_.push_back(name);
    if (one.is_foreign) endpoints_[n].name = nodes_.back();
  }
  if (follows_members_) std::ranges::sort(nodes_);
  return {};
}

}  // namespace faultline::members
