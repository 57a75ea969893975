#include "peer_check.hpp"

#include <fmt/format.h>

#include <faultline/text.hpp>

#include "history/base/phrases.hpp"

namespace faultline::members {
namespace {

using PeerKind = PeerAnswer::Kind;

// The best answer at any of its addresses.
PeerAnswer ask_peer_addresses(const ListedMember& member, const MemberEndpoint& endpoint, MemberSource& source) {
  PeerAnswer best{PeerKind::unreachable, "it is no address that this machine can use"};
  for (const std::string& address : member.peer_addresses) {
    const auto url = http::parse_url(address, false);
    if (!url || best.kind == PeerKind::listens) continue;
    const bool means_this_machine = http::is_local_host(url.value().given.host);
    if (means_this_machine && (endpoint.is_forwarded || !resolves_to_loopback(endpoint.url.given))) continue;
    if (PeerAnswer answer = source.ask_peer(url.value()); answer.kind <= best.kind) best = std::move(answer);
  }
  return best;
}

// Hosts and ports. Over TLS, a proxy may tell several names of one host apart, so those are not resolved.
std::set<std::string> places_of(const std::vector<std::string>& addresses) {
  std::set<std::string> places;
  for (const std::string& address : addresses) {
    const auto url = http::parse_url(address, false);
    if (!url) continue;
    places.insert(url.value().given.to_string());
    if (url.value().is_secure) continue;
    if (const auto resolved = http::resolve(url.value().given)) places.insert(resolved.value().to_string());
  }
  return places;
}

}  // namespace

bool PeerCheck::has_changed(const ListedMember& member) const {
  return !std::ranges::is_permutation(first_.at(member.id).peer_addresses, member.peer_addresses);
}

const ListedMember* PeerCheck::owner_of_address(const ListedMember& member, const MemberView& view) const {
  const std::set<std::string> own = places_of(member.peer_addresses);
  const auto overlaps = [&](const ListedMember& other) {
    const std::set<std::string> theirs = places_of(other.peer_addresses);
    return std::ranges::find_first_of(own, theirs) != own.end();
  };
  for (const ListedMember& other : view.listed_members()) {
    if (other.id == member.id) continue;
    // A member that has moved, as a pod does, has new client addresses too, and another may take its place.
    const ListedMember& first = first_.at(other.id);
    if (overlaps(other) || (first.addresses == other.addresses && overlaps(first))) return &other;
  }
  return nullptr;
}

std::vector<PeerDoubt> PeerCheck::examine(const MemberView& view, MemberSource& source) {
  const std::vector<MemberEndpoint> endpoints = view.member_endpoints();
  for (const ListedMember& member : view.listed_members()) {
    if (ListedMember& first = first_[member.id]; first.peer_addresses.empty()) first = member;
  }
  const auto shown = [](const ListedMember& member) {
    return escape_controls(clip(join(member.peer_addresses, ","), 200));
  };
  std::vector<PeerDoubt> doubts;
  std::vector<std::pair<const ListedMember*, PeerAnswer>> unanswered;
  for (const ListedMember& member : view.listed_members()) {
    if (member.peer_addresses.empty() || view.listed_members().size() < 2) continue;
    if (has_changed(member) && !view.follows_members()) {
      doubts.push_back(
          {member.name,
           fmt::format("its peer address has changed to {}; add --cluster, which checks it", shown(member)), true});
    }
    const auto endpoint = std::ranges::find(endpoints, member.id, &MemberEndpoint::member);
    if (!view.follows_members() || endpoint == endpoints.end() || !endpoint->silence.empty()) continue;
    // A peer port does not say whose it is.
    if (const ListedMember* owner = has_changed(member) ? owner_of_address(member, view) : nullptr) {
      doubts.push_back(
          {member.name,
           fmt::format("its peer address has changed to {}, where {} was listening", shown(member), owner->name), true,
           true});
      continue;
    }
    PeerAnswer answer = ask_peer_addresses(member, *endpoint, source);
    // A busy machine may let one attempt time out.
    if (answer.kind == PeerKind::unreachable && have_listened_.contains(member.id))
      answer = ask_peer_addresses(member, *endpoint, source);
    if (answer.kind == PeerKind::listens) {
      have_listened_.insert(member.id);
    } else {
      unanswered.emplace_back(&member, std::move(answer));
    }
  }
  for (const auto& [member, answer] : unanswered) {
    const std::string place = fmt::format("{} ({})", shown(*member), answer.reason);
    if (answer.kind == PeerKind::absent && !have_listened_.empty()) {
      doubts.push_back({member->name, fmt::format("it does not listen at its peer address {}", place), true, true});
    } else if (!have_listened_.empty() || has_changed(*member)) {
      doubts.push_back({member->name, "it does not answer this machine at its peer address " + place,
                        have_listened_.contains(member->id)});
    }
  }
  return doubts;
}

}  // namespace faultline::members
