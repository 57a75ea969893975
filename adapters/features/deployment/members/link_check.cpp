#include "link_check.hpp"

#include <fmt/format.h>

#include "history/base/phrases.hpp"

namespace faultline::members {
namespace {

struct SampledVoter {
  MemberEndpoint endpoint;
  std::optional<ActivePeers> active = {};  // in any sample; nothing if it has never shown them
};

void take_sample(SampledVoter& voter, MemberSource& source) {
  auto active = source.ask_active_peers(voter.endpoint.url, voter.endpoint.member);
  if (!active) return;
  if (voter.active) active->merge(*voter.active);
  voter.active = std::move(active);
}

// A peer without an endpoint may simply be down. But a voter that serves is part of a quorum, so not all of them are.
std::optional<MissingLinks> links_missing_at(const SampledVoter& voter, const std::vector<SampledVoter>& serving,
                                             const MemberView& view) {
  if (!voter.active) return std::nullopt;
  MissingLinks missing{.member = voter.endpoint.name, .peers = {}, .has_no_active_peer = true};
  for (const ListedMember& peer : view.listed_members()) {
    if (voter.active->contains(peer.id)) missing.has_no_active_peer = false;
  }
  for (const ListedMember& peer : view.listed_members()) {
    if (peer.id == voter.endpoint.member || peer.is_learner || voter.active->contains(peer.id)) continue;
    const bool serves =
        std::ranges::any_of(serving, [&](const SampledVoter& one) { return one.endpoint.member == peer.id; });
    if (serves || missing.has_no_active_peer) missing.peers.push_back(peer.name);
  }
  if (missing.peers.empty()) return std::nullopt;
  std::ranges::sort(missing.peers);
  return missing;
}

}  // namespace

std::vector<MissingLinks> find_missing_links(const MemberView& view, MemberSource& source,
                                             const std::function<bool()>& await_next_sample) {
  if (view.listed_members().size() < 2) return {};
  std::vector<SampledVoter> voters;
  for (const MemberEndpoint& endpoint : view.member_endpoints()) {
    if (!view.is_voter(endpoint) || !endpoint.silence.empty()) continue;
    voters.push_back({endpoint});
    take_sample(voters.back(), source);
    // A busy machine may let one attempt time out.
    if (!voters.back().active) take_sample(voters.back(), source);
  }
  const auto lacks_link = [&](const SampledVoter& voter) { return links_missing_at(voter, voters, view).has_value(); };
  while (std::ranges::any_of(voters, lacks_link) && await_next_sample()) {
    for (SampledVoter& voter : voters) {
      if (lacks_link(voter)) take_sample(voter, source);
    }
  }
  std::vector<MissingLinks> found;
  for (const SampledVoter& voter : voters) {
    if (auto missing = links_missing_at(voter, voters, view)) found.push_back(std::move(*missing));
  }
  return found;
}

bool is_blamed(const NodeName& member, const std::vector<MissingLinks>& missing) {
  return std::ranges::any_of(missing, [&](const MissingLinks& links) {
    return links.has_no_active_peer ? links.member == member : std::ranges::count(links.peers, member) > 0;
  });
}

std::string missing_links_text(const std::vector<MissingLinks>& missing) {
  std::vector<std::string> isolated, clauses;
  for (const MissingLinks& links : missing) {
    if (links.has_no_active_peer) {
      isolated.push_back(links.member);
    } else {
      clauses.push_back(
          fmt::format("the metrics of {} show no connection to {}", links.member, join(links.peers, " or ")));
    }
  }
  if (!isolated.empty())
    clauses.insert(clauses.begin(), fmt::format("the metrics of {} show no active peer", join(isolated, " and ")));
  return join(clauses, "; ");
}

}  // namespace faultline::members
