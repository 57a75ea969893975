#include "member_source.hpp"

#include <fmt/format.h>

#include "adapters/live/replicas/replicas.hpp"

namespace faultline::systems {
namespace {

std::string lack_of_field(const char* key, const std::string& pointer) {
  if (pointer.empty()) return fmt::format("add `{}` to [node] status", key);
  return fmt::format("the status has no usable `{}` at {}", key, pointer);
}

}  // namespace

http::Url DescribedMembers::url_at(const live::Endpoint& address) const {
  return {.text = address.to_string(), .given = address, .is_secure = sites_.at(address).tls != nullptr};
}

std::vector<members::MemberEndpoint> DescribedMembers::named() const {
  std::vector<members::MemberEndpoint> endpoints;
  for (const live::Endpoint& address : sites_.addresses())
    endpoints.push_back({url_at(address), fmt::format("n{}", endpoints.size() + 1)});
  return endpoints;
}

Result<http::Url> DescribedMembers::url_of(const std::string& listed) const {
  const std::uint16_t named_port = sites_.addresses().front().port;
  auto url = http::parse_url(listed, false);
  if (!url) url = http::parse_url(fmt::format("{}:{}", listed, named_port), false);
  if (!url) return Error::environment(fmt::format("'{}' is no address", listed));
  const live::Endpoint& address = url.value().given;
  return url_at({address.host, traits.lists_only_hosts ? named_port : address.port});
}

live::ClusterLacks DescribedMembers::lacks(const members::MemberReport& newest, bool has_ids) const {
  live::ClusterLacks lacks;
  if (fields_.role.empty()) lacks.roles = lack_of_field("role", "");
  if (newest.members.empty()) {
    lacks.members = newest.why_no_list.empty() ? lack_of_field("members", fields_.members)
                                               : "the members could not be listed: " + newest.why_no_list;
  }
  if (!newest.knows_voters) lacks.voters = lack_of_field("voters", fields_.voters);
  if (!has_ids)
    lacks.voters = fields_.id.empty() ? "add `id` and `voters` to [node] status" : lack_of_field("id", fields_.id);
  if (newest.release.empty()) lacks.releases = lack_of_field("release", fields_.release);
  if (newest.cluster.empty()) lacks.identity = lack_of_field("cluster", fields_.cluster);
  if (!live::position_of(newest.status)) lacks.positions = lack_of_field("applied", fields_.applied);
  if (fields_.digest.empty())
    lacks.comparison =
        fields_.applied.empty() ? "add `digest` and `applied` to [node] status" : "add `digest` to [node] status";
  return lacks;
}

}  // namespace faultline::systems
