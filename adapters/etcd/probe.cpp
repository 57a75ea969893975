#include <faultline/etcd/probe.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <chrono>

#include <faultline/live/status_probe.hpp>

#include "ask_object.hpp"
#include "codec/text.hpp"
#include "connection.hpp"
#include "history/base/sha256.hpp"
#include "key_range.hpp"
#include "login.hpp"

namespace faultline::etcd {
namespace {

Event probe_invocation(std::string f) { return {.f = std::move(f), .key = Value("faultline-probe")}; }

std::string named(const Gateway& gateway, std::string_view what) {
  return fmt::format("{}: {}", gateway.endpoint.to_string(), what);
}

// The reply, unless it says that nobody gets in like that.
Result<Reply> let_in(const Gateway& gateway, Result<Reply> reply) {
  const auto refused = reply ? refusal(reply.value(), gateway.key_prefix) : std::nullopt;
  if (refused) return Error::environment(named(gateway, refused->message), refused->remedy);
  return reply;
}

Result<std::string> ask_digest(const Gateway& gateway, const std::string& prefix, Duration limit) {
  const std::string range = range_of(prefix);
  const auto reply =
      call(gateway, Request{"/v3/kv/range", fmt::format(R"({{{},"serializable":true,"limit":5000}})", range)}, limit);
  if (!reply) return reply.error();
  const auto object = reply.value().status == 200 ? parse_object(reply.value().body) : std::nullopt;
  const auto header = object ? parse_header(object->root()) : std::nullopt;
  const auto keys = object ? list_field(object->root(), "kvs") : std::nullopt;
  if (!header || !keys) return Error::environment(named(gateway, describe(reply.value())));
  Sha256 hash;
  for (const Json& json : *keys) {
    if (!json.is_object()) return Error::environment(named(gateway, describe(reply.value())));
    hash.add(fmt::format("{}\n{}\n{}\n", bytes_field(json, "key").value_or(""), bytes_field(json, "value").value_or(""),
                         integer_field(json, "mod_revision").value_or(0)));
  }
  return fmt::format("{} of {} keys at revision {}", hexadecimal(hash.finish()).substr(0, 16), keys->size(),
                     header->revision.value_or(0));
}

}  // namespace

Result<Reply> ask(const Gateway& gateway, const Request& request, Duration limit) {
  return call(gateway, request, limit);
}

Result<Document> ask_object(const Gateway& gateway, const Request& request, Duration limit) {
  const auto reply = call(gateway, request, limit);
  if (!reply) return reply.error();
  if (is_foreign(reply.value())) return Error::environment("its JSON gateway does not serve this request");
  auto object = parse_object(reply.value().body);
  if (const auto error = object ? parse_error(object->root()) : std::nullopt) return Error::environment(error->message);
  if (reply.value().status != 200 || !object || !(request.writes || parse_header(object->root())))
    return Error::environment(describe(reply.value()));
  return std::move(*object);
}

Result<std::int64_t> ask_revision(const Gateway& gateway, const std::string& prefix, Duration limit) {
  const auto object =
      ask_object(gateway, {"/v3/kv/range", fmt::format(R"({{{},"count_only":true}})", range_of(prefix))}, limit);
  if (!object) return object.error();
  const auto revision = parse_header(object.value().root()).value_or(Header()).revision;
  if (!revision) return Error::environment("its reply has no revision");
  return *revision;
}

Result<MemberStatus> ask_status(const Gateway& gateway, Duration limit) {
  const auto reply = let_in(gateway, call(gateway, status_request(), limit));
  return reply ? parse_status(reply.value()) : reply.error();
}

Result<std::vector<Member>> ask_members(const Gateway& gateway, Duration limit) {
  const auto reply = let_in(gateway, call(gateway, members_request(), limit));
  return reply ? parse_members(reply.value()) : reply.error();
}

Result<std::string> ask_version(const Gateway& gateway, Duration limit) {
  const auto reply = call(gateway, get("/version", gateway), limit);
  auto version = reply ? parse_version(reply.value()) : reply.error();
  if (version || !gateway.allows_grpc()) return version;
  const auto answer = call(gateway.speaking(true), status_request(), limit);
  if (!answer) return !reply && reply.error().remedy == gateway.grpc_remedy ? answer.error() : version;
  if (denies_permission(answer.value())) return std::string("of unknown version");
  const auto told = let_in(gateway, answer);
  const auto status = told ? parse_status(told.value()) : told.error();
  return status ? Result<std::string>(status.value().version) : status.error();
}

Result<MemberStatus> ask_whether_it_serves(const Gateway& gateway, Duration limit) {
  const auto deadline = std::chrono::steady_clock::now() + limit;
  const auto answer = call(gateway, status_request(), limit);
  // etcd 3.5.30 and early 3.6 tell their status to root alone (etcd-io/etcd#21663); the read shows the same.
  const bool is_withheld = answer && denies_permission(answer.value());
  const auto told = is_withheld ? answer : let_in(gateway, answer);
  if (!told) return told.error();
  auto status = is_withheld ? MemberStatus() : parse_status(told.value());
  if (!status) return status.error();
  // Every member of etcd has an id, with or without a leader.
  if (!is_withheld && status.value().member_id == 0 && status.value().leader == 0)
    return Error::environment(
        named(gateway, "this is kine or another emulation of etcd: its status names no member and no leader"),
        "name the members of a real etcd; kine serves only the requests that Kubernetes sends");
  if (!is_withheld && status.value().leader == 0) return Error::environment(named(gateway, "knows no leader"));

  auto read = Conversation::start(probe_invocation("read"), {.key_prefix = gateway.key_prefix});
  FL_ASSERT(read.ok());
  const auto reply =
      let_in(gateway, call(gateway, read.value().request(), deadline - std::chrono::steady_clock::now()));
  if (!reply) return reply.error();
  const auto completion = read.value().receive(reply.value());
  FL_ASSERT(completion.has_value());
  if (completion->type != EventType::ok)
    return Error::environment(named(gateway, "no linearizable read: " + completion->error));
  if (!is_withheld) return status;
  status.value().member_id = completion->member_id.value_or(0);
  if (const auto header = parse_status(reply.value())) status.value().cluster_id = header.value().cluster_id;
  return status;
}

Result<NodeStatus> ask_node_status(const Gateway& gateway, const std::optional<std::string>& digest_prefix,
                                   Duration limit) {
  const auto reply = call(gateway, status_request(), limit);
  const auto member = reply ? parse_status(reply.value()) : reply.error();
  if (!member) return member.error();
  const auto object = parse_object(reply.value().body);
  // The gateway leaves out a zero, and etcd before 3.4 has no applied index.
  const auto index = [&object](std::string_view name) {
    const auto value = integer_field(object->root(), name);
    return value == 0 ? std::nullopt : value;
  };
  NodeStatus status{.role = member.value().believes_it_leads() ? "leader"
                            : member.value().leader != 0       ? "follower"
                                                               : "candidate",
                    .term = member.value().raft_term,
                    .commit = index("raft_index"),
                    .applied = index("raft_applied_index")};
  if (!digest_prefix) return status;
  auto digest = ask_digest(gateway, *digest_prefix, limit);
  if (!digest) return digest.error();
  status.digest = std::move(digest).value();
  return status;
}

std::optional<NodeStatus> status_in_log(std::string_view line) {
  if (line.find(" became ") == std::string_view::npos) return std::nullopt;
  static const live::StatusInLog read =
      live::status_by_pattern(R"([0-9a-f] became (?<role>[a-z-]+) at term (?<term>\d+))", "leader");
  return read(line);
}

Result<std::int64_t> delete_keys(const Gateway& gateway, const std::string& prefix, Duration limit) {
  FL_ASSERT(!prefix.empty());
  const Request request{"/v3/kv/deleterange", fmt::format("{{{}}}", range_of(prefix)), true};
  const auto reply = let_in(gateway, call(gateway, request, limit));
  if (!reply) return reply.error();
  const auto object = reply.value().status == 200 ? parse_object(reply.value().body) : std::nullopt;
  const auto deleted = object ? integer_field(object->root(), "deleted") : std::nullopt;
  if (deleted) return *deleted;
  return Error::environment(named(gateway, describe(reply.value())));
}

Result<std::map<std::string, std::int64_t>> ask_folders(const Gateway& gateway, const std::string& prefix,
                                                        Duration limit) {
  const Request request{"/v3/kv/range", fmt::format(R"({{{},"keys_only":true}})", range_of(prefix)), false};
  const auto reply = let_in(gateway, call(gateway, request, limit));
  if (!reply) return reply.error();
  const auto object = reply.value().status == 200 ? parse_object(reply.value().body) : std::nullopt;
  const auto keys = object ? list_field(object->root(), "kvs") : std::nullopt;
  if (!keys) return Error::environment(named(gateway, describe(reply.value())));
  std::map<std::string, std::int64_t> folders;
  for (const Json& json : *keys) {
    const auto key = json.is_object() ? bytes_field(json, "key") : std::nullopt;
    const auto revision = json.is_object() ? integer_field(json, "mod_revision") : std::nullopt;
    if (!key || !revision) return Error::environment(named(gateway, describe(reply.value())));
    const std::size_t end = key->find('/', prefix.size());
    if (end == std::string::npos) continue;
    std::int64_t& newest = folders[key->substr(0, end + 1)];
    newest = std::max(newest, *revision);
  }
  return folders;
}

}  // namespace faultline::etcd
