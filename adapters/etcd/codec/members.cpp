#include <fmt/format.h>

#include <faultline/etcd/codec.hpp>

#include "reply.hpp"

namespace faultline::etcd {
namespace {

Error not_understood(std::string_view what, const Reply& reply) {
  return Error::environment(fmt::format("{}: unexpected reply {}", what, describe(reply)));
}

std::optional<Document> success(const Reply& reply) {
  auto object = reply.status == 200 ? parse_object(reply.body) : std::nullopt;
  if (!object || parse_error(object->root())) return std::nullopt;
  return object;
}

std::optional<std::string> text_field(Json object, std::string_view name) {
  const auto json = field(object, name);
  if (!json) return std::string();
  const auto text = as_text(*json);
  return text ? std::optional(std::string(*text)) : std::nullopt;
}

std::optional<std::vector<std::string>> urls_field(Json object, const std::string& whose) {
  const auto listed = list_field(object, field(object, whose + "_urls") ? whose + "_urls" : whose + "URLs");
  if (!listed) return std::nullopt;
  std::vector<std::string> urls;
  for (const Json& url : *listed) {
    const auto text = as_text(url);
    if (!text) return std::nullopt;
    urls.emplace_back(*text);
  }
  return urls;
}

std::optional<Member> parse_member(Json json) {
  if (!json.is_object()) return std::nullopt;
  const auto id = id_field(json, "ID");
  const auto name = text_field(json, "name");
  const auto client_urls = urls_field(json, "client"), peer_urls = urls_field(json, "peer");
  if (!id || !name || !client_urls || !peer_urls) return std::nullopt;
  return Member{*id, *name, *client_urls, *peer_urls, bool_field(json, "is_learner").value_or(false)};
}

}  // namespace

Request status_request() { return {"/v3/maintenance/status", "{}", false}; }
Request members_request() { return {"/v3/cluster/member/list", "{}", false}; }

Result<MemberStatus> parse_status(const Reply& reply) {
  const auto object = success(reply);
  if (!object) return not_understood("status", reply);
  const auto header = field(object->root(), "header");
  if (!header || !header->is_object()) return not_understood("status", reply);
  const auto member_id = id_field(*header, "member_id");
  const auto raft_term = integer_field(*header, "raft_term");
  const auto leader = id_field(object->root(), "leader");
  const auto version = text_field(object->root(), "version");
  if (!member_id || !raft_term || !leader || !version) return not_understood("status", reply);
  return MemberStatus{*member_id,
                      *leader,
                      *raft_term,
                      *version,
                      id_field(*header, "cluster_id").value_or(0),
                      integer_field(object->root(), "db_size").value_or(0)};
}

Result<std::vector<Member>> parse_members(const Reply& reply) {
  const auto object = success(reply);
  const auto list = object ? list_field(object->root(), "members") : std::nullopt;
  if (!list || list->empty()) return not_understood("member list", reply);
  std::vector<Member> members;
  for (const Json& json : *list) {
    auto member = parse_member(json);
    if (!member) return not_understood("member list", reply);
    members.push_back(std::move(*member));
  }
  return members;
}

Result<std::string> parse_version(const Reply& reply) {
  const auto object = success(reply);
  const auto version = object ? text_field(object->root(), "etcdserver") : std::nullopt;
  if (!version || version->empty()) return not_understood("version", reply);
  return *version;
}

}  // namespace faultline::etcd
