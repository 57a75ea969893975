// The listed addresses in a MemberView: which may be followed, and why a member cannot be reached.
#include <fmt/format.h>

#include <faultline/text.hpp>

#include "history/base/phrases.hpp"
#include "member_view.hpp"

namespace faultline::members {
namespace {

constexpr const char* tunnel_remedy = "; run faultline where it reaches the members' own URLs, such as in a pod";

}  // namespace

// With only hosts in the list, a port says nothing.
bool MemberView::is_forwarded(const http::Url& url, const ListedMember& member) const {
  if (member.addresses.empty() || !http::is_local_host(url.given.host)) return false;
  const auto own = http::resolve(url.given);
  return std::ranges::none_of(member.addresses, [&](const std::string& text) {
    const auto listed_url = source_->url_of(text);
    const auto address = listed_url ? http::resolve(listed_url.value().given) : listed_url.error();
    if (!address || !http::is_local_host(address.value().host)) return false;
    if (!source_->traits.lists_only_hosts) return address.value().port == url.given.port;
    return address.value().host == "0.0.0.0" || (own && own.value().host == address.value().host);
  });
}

bool MemberView::has_tunnel() const { return std::ranges::any_of(member_endpoints(), &MemberEndpoint::is_forwarded); }

Result<http::Url> MemberView::url_to_follow(const std::string& address) const {
  auto url = source_->url_of(address);
  if (!url) return url;
  const std::string shown = escape_controls(clip(address, 200));
  const http::Url& named = endpoints_.front().url;
  if (named.is_secure && !url.value().is_secure)
    return Error::environment(shown + " would send your credentials without TLS");
  if (http::is_local_host(url.value().given.host) && !resolves_to_loopback(named.given))
    return Error::environment(shown + " means this machine");
  const auto may_list_it = [&](const ListedMember& member) {
    return member.addresses.empty() || std::ranges::any_of(member.addresses, [&](const std::string& other) {
             const auto other_url = source_->url_of(other);
             return other_url && is_same_url(other_url.value(), url.value());
           });
  };
  const auto with_addresses =
      std::ranges::count_if(newest_.members, [](const auto& one) { return !one.addresses.empty(); });
  if (with_addresses < 2 || !std::ranges::all_of(newest_.members, may_list_it)) return url;
  return Error::environment(
      fmt::format("all members are listed at {}, which cannot lead to each of them; name each member in --endpoints",
                  url.value().text));
}

// Nothing but the source's question goes to an address until it has answered as that member.
std::optional<MemberView::Absence> MemberView::follow(const ListedMember& member, const std::string& address,
                                                      Answers& answers) {
  const auto url = url_to_follow(address);
  if (!url) return Absence{url.error().message};
  const std::string key = url_text(url.value());
  if (!answers.contains(key)) answers.emplace(key, source_->ask(url.value()));
  const Result<MemberReport>& answer = answers.at(key);
  if (!answer) {
    const Error& error = answer.error();
    if (!error.remedy.empty()) return Absence{error.message + "; " + error.remedy};
    return Absence{error.message + (has_tunnel() ? tunnel_remedy : ""), !has_tunnel()};
  }
  MemberEndpoint found{.url = url.value(),
                       .name = member.name,
                       .is_named = false,
                       .is_followed = true,
                       .answers = true,
                       .has_answered = true,
                       .report = answer.value()};
  if (is_other_cluster(found.report)) {
    // Behind a tunnel, an address of the loopback may lead to a server that has nothing to do with this cluster.
    const bool is_unrelated = has_tunnel() && http::is_local_host(found.url.given.host);
    if (!is_unrelated && !is_answering(member.id)) strangers_.push_back(found);
    return Absence{fmt::format("{} leads to a server of the cluster {}", found.url.text, found.report.cluster),
                   !is_unrelated};
  }
  if (found.report.id.empty()) {
    const std::string& why = found.report.why_no_list;
    return Absence{found.url.text + " does not say which member it is" + (why.empty() ? "" : ": " + why), !why.empty()};
  }
  if (found.report.id != member.id) {
    const ListedMember* other = listed(found.report.id);
    return Absence{fmt::format("{} leads to {}; name the member's own URL in --endpoints", found.url.text,
                               other == nullptr ? "another server" : other->name)};
  }
  identify(found);
  for (MemberEndpoint& former : endpoints_) former.is_followed = former.is_followed && former.member != member.id;
  const auto known = std::ranges::find_if(endpoints_, [&](const MemberEndpoint& one) {
    return one.member == member.id && is_same_url(one.url, found.url);
  });
  if (known == endpoints_.end()) {
    endpoints_.push_back(std::move(found));
  } else {
    found.is_named = known->is_named;
    *known = std::move(found);
  }
  return std::nullopt;
}

void MemberView::follow_addresses(Answers& answers) {
  strangers_.clear();
  for (const ListedMember& member : newest_.members) {
    // The members may know each other by addresses that this machine cannot reach.
    const auto failed = not_followed_.find(member.id);
    const bool is_in_vain = failed != not_followed_.end() && failed->second.addresses == member.addresses;
    if (is_answering(member.id) && (is_in_vain || endpoints_[*endpoint_of(member.id)].is_followed)) continue;
    not_followed_.erase(member.id);
    for (const std::string& address : member.addresses) {
      std::optional<Absence> absence = follow(member, address, answers);
      if (!absence) {
        not_followed_.erase(member.id);
        break;
      }
      absence->addresses = member.addresses;
      const auto [kept, is_first] = not_followed_.try_emplace(member.id, *absence);
      if (!is_first && absence->may_be_down) kept->second = *absence;
    }
  }
}

MemberView::Absence MemberView::absence_of(const ListedMember& member) const {
  if (member.has_started == false) return {"it was added, and has not started; start it or remove it", true};
  if (const auto absence = not_followed_.find(member.id); absence != not_followed_.end()) return absence->second;
  if (!has_ids_) return {"the list has more members than there are endpoints; name all, and " + lacks().voters};
  for (const MemberEndpoint& endpoint : endpoints_) {
    if (endpoint.member.empty() && !endpoint.answers)
      return {"an endpoint that may be its own does not answer: " + endpoint.silence, endpoint.remedy.empty()};
  }
  if (!member.addresses.empty())
    return {follows_members_ ? "its listed address does not lead to it; name it in --endpoints"
                             : "no endpoint leads to it; name it, or add --cluster"};
  return {"no endpoint leads to it, and the list has no address for it; name it in --endpoints"};
}

std::string MemberView::obstacle_at(const MemberEndpoint& endpoint) const {
  if (endpoint.answers || endpoint.has_left) return {};
  if (!endpoint.remedy.empty()) return endpoint.silence + "; " + endpoint.remedy;
  const ListedMember* member = has_ids_ ? listed(endpoint.member) : nullptr;
  if (member == nullptr || is_answering(member->id)) return {};
  // Its address has come through the log, so the member may well be running.
  if (!member->addresses.empty() && member->addresses != endpoint.listed_addresses) {
    return fmt::format("it has moved to {}; {}", escape_controls(join(member->addresses, ",")),
                       follows_members_ ? "run faultline where that can be reached" : "add --cluster to follow it");
  }
  // A member that responds through the tunnel, although it does not serve, is at fault itself.
  if (endpoint.is_forwarded && !source_->responds(endpoint.url, endpoint.silence))
    return endpoint.url.text + " is no URL of the member, and may be a tunnel that has ended" + tunnel_remedy;
  return {};
}

}  // namespace faultline::members
