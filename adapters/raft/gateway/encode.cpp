#include <faultline/assert.hpp>
#include <faultline/raft/gateway/reply.hpp>

#include "messages_out.hpp"
#include "writer.hpp"

#include <boost/json/serialize.hpp>

#include <algorithm>
#include <array>
#include <type_traits>

namespace faultline::raft::gateway {
namespace {

constexpr std::size_t header_bytes = 128;     // about
constexpr std::size_t key_value_bytes = 160;  // beside key and value, about

template <class Id>
std::int64_t number(Id id) {
  return static_cast<std::int64_t>(id);
}

void append_operation(std::string& out, const kv::OperationReply& reply);

void append_fields(Object& object, const kv::PutReply& reply) {
  if (reply.prev_kv) append_key_value(object.name("prev_kv"), *reply.prev_kv);
}

void append_fields(Object& object, const kv::RangeReply& reply) {
  object.list("kvs", reply.kvs, append_key_value);
  object.yes("more", reply.more);
  object.quoted("count", reply.count);
}

void append_fields(Object& object, const kv::DeleteReply& reply) {
  object.quoted("deleted", reply.deleted);
  object.list("prev_kvs", reply.prev_kvs, append_key_value);
}

void append_fields(Object& object, const kv::TxnReply& reply) {
  object.yes("succeeded", reply.succeeded);
  object.list("responses", reply.responses, append_operation);
}

std::string_view response_name(const kv::OperationReply& reply) {
  constexpr std::array<std::string_view, 4> names{"response_put", "response_range", "response_delete_range",
                                                  "response_txn"};
  return names[reply.response.index()];
}

// Recursion is as deep as the request, which the decoder has bounded.
void append_operation(std::string& out, const kv::OperationReply& reply) {
  Object operation(out);
  Object response(operation.name(response_name(reply)));
  Object(response.name("header")).quoted("revision", reply.revision);
  std::visit([&response](const auto& inner) { append_fields(response, inner); }, reply.response);
}

// An object that begins with the header and goes on as `write(object)` says.
template <class Write>
HttpReply with_header(const Header& header, kv::Revision revision, std::size_t bytes, Write write) {
  HttpReply reply;
  reply.body.reserve(header_bytes + bytes);
  {
    Object object(reply.body);
    append_header(object, header, revision);
    write(object);
  }
  return reply;
}
HttpReply only_header(const Header& header, kv::Revision revision) {
  return with_header(header, revision, 0, [](Object&) {});
}

std::size_t bytes_of(const std::vector<kv::KeyValue>& kvs) {
  std::size_t bytes = 0;
  for (const kv::KeyValue& kv : kvs) bytes += key_value_bytes + (kv.key.size() + kv.value.size()) * 4 / 3;
  return bytes;
}

HttpReply lease_reply(Call call, const Header& header, kv::Revision revision, const kv::LeaseReply& lease) {
  FL_ASSERT(call == Call::lease_grant || call == Call::lease_revoke);
  if (call == Call::lease_revoke) return only_header(header, revision);
  return with_header(header, revision, 64, [&](Object& object) {
    object.quoted("ID", number(lease.id));
    object.quoted("TTL", lease.ttl);
  });
}

struct HttpError {
  int grpc_code;
  int status;
  std::string_view reason;
};

HttpError http_error(int grpc_code) {
  constexpr HttpError errors[] = {
      {1, 408, "Request Timeout"}, {3, 400, "Bad Request"},       {4, 504, "Gateway Timeout"},
      {5, 404, "Not Found"},       {8, 429, "Too Many Requests"}, {9, 412, "Precondition Failed"},
      {11, 400, "Bad Request"},    {12, 501, "Not Implemented"},  {14, 503, "Service Unavailable"}};
  const HttpError* found = std::ranges::find(errors, grpc_code, &HttpError::grpc_code);
  return found == std::end(errors) ? HttpError{grpc_code, 500, "Internal Server Error"} : *found;
}

}  // namespace

void append_json_string(std::string& out, std::string_view text) {
  out += boost::json::serialize(boost::json::string_view(text));
}

void append_header(Object& object, const Header& header, kv::Revision revision) {
  Object out(object.name("header"));
  out.quoted("cluster_id", header.cluster_id);
  out.quoted("member_id", header.member_id);
  out.quoted("revision", revision);
  out.quoted("raft_term", header.raft_term);
}

void append_key_value(std::string& out, const kv::KeyValue& kv) {
  Object object(out);
  object.bytes("key", kv.key);
  object.quoted("create_revision", kv.create_revision);
  object.quoted("mod_revision", kv.mod_revision);
  object.quoted("version", kv.version);
  object.bytes("value", kv.value);
  object.quoted("lease", number(kv.lease));
}

HttpReply to_reply(Call call, const Header& header, const kv::Reply& reply) {
  const kv::Revision revision = reply.revision;
  return std::visit(
      [&](const auto& r) -> HttpReply {
        using R = std::decay_t<decltype(r)>;
        if constexpr (std::is_same_v<R, kv::Failure>) return error_reply(call, r);
        if constexpr (std::is_same_v<R, kv::PutReply>) {
          return with_header(header, revision, 0, [&](Object& object) { append_fields(object, r); });
        }
        if constexpr (std::is_same_v<R, kv::DeleteReply>) {
          if (call == Call::unlock) return only_header(header, revision);
          return with_header(header, revision, bytes_of(r.prev_kvs), [&](Object& object) { append_fields(object, r); });
        }
        if constexpr (std::is_same_v<R, kv::TxnReply>) return txn_reply(header, revision, r);
        if constexpr (std::is_same_v<R, kv::CompactionReply>) return only_header(header, revision);
        if constexpr (std::is_same_v<R, kv::LeaseReply>) return lease_reply(call, header, revision, r);
        if constexpr (std::is_same_v<R, kv::SessionReply>) {
          return with_header(header, revision, 32,
                             [&](Object& object) { object.quoted("ID", static_cast<std::uint64_t>(r.id)); });
        }
      },
      reply.response);
}

HttpReply range_reply(const Header& header, kv::Revision revision, const kv::RangeReply& reply) {
  return with_header(header, revision, bytes_of(reply.kvs), [&](Object& object) { append_fields(object, reply); });
}

HttpReply txn_reply(const Header& header, kv::Revision revision, const kv::TxnReply& reply) {
  return with_header(header, revision, 80 * reply.responses.size(),
                     [&](Object& object) { append_fields(object, reply); });
}

HttpReply time_to_live_reply(const Header& header, const TimeToLiveReply& reply) {
  return with_header(header, reply.revision, 64, [&](Object& object) {
    object.quoted("ID", number(reply.id));
    object.quoted("TTL", reply.ttl);
    object.quoted("grantedTTL", reply.granted_ttl);
    object.list("keys", reply.keys, append_json_bytes);
  });
}

HttpReply leases_reply(const Header& header, kv::Revision revision, const std::vector<kv::LeaseId>& leases) {
  return with_header(header, revision, 32 * leases.size(), [&](Object& object) {
    object.list("leases", leases, [](std::string& out, kv::LeaseId id) { Object(out).quoted("ID", number(id)); });
  });
}

HttpReply lock_reply(const Header& header, kv::Revision revision, std::string_view key) {
  return with_header(header, revision, 2 * key.size(), [&](Object& object) { object.bytes("key", key); });
}

HttpReply status_reply(const Header& header, const StatusReply& reply) {
  return with_header(header, reply.revision, 256, [&](Object& object) {
    object.text("version", reply.version);
    object.quoted("dbSize", reply.db_size);
    object.quoted("leader", reply.leader);
    object.quoted("raftIndex", reply.raft_index);
    object.quoted("raftTerm", header.raft_term);
    object.quoted("raftAppliedIndex", reply.raft_applied_index);
    object.list("errors", reply.errors, append_json_string);
    object.quoted("dbSizeInUse", reply.db_size_in_use);
    object.yes("isLearner", reply.is_learner);
  });
}

HttpReply member_list_reply(const Header& header, const std::vector<MemberReply>& members) {
  return with_header(header, 0, 160 * members.size(), [&](Object& object) {
    object.list("members", members, [](std::string& out, const MemberReply& member) {
      Object one(out);
      one.quoted("ID", member.id);
      one.text("name", member.name);
      one.list("peerURLs", member.peer_urls, append_json_string);
      one.list("clientURLs", member.client_urls, append_json_string);
      one.yes("isLearner", member.is_learner);
    });
  });
}

HttpReply empty_reply() { return {.body = "{}"}; }

HttpReply version_reply(std::string_view etcd_version, std::string_view cluster_version, std::string_view raftd) {
  HttpReply reply;
  {
    Object object(reply.body);
    object.text("etcdserver", etcd_version);
    object.text("etcdcluster", cluster_version);
    object.text("raftd", raftd);
  }
  return reply;
}

HttpReply health_reply(bool healthy) {
  return {healthy ? 200 : 503, "text/plain; charset=utf-8", healthy ? R"({"health":"true"})" : R"({"health":"false"})"};
}

HttpReply error_reply(Call call, const kv::Failure& failure) {
  const bool in_lock_service = call == Call::lock || call == Call::unlock;
  return plain_error_reply({in_lock_service ? 2 : failure.code, failure.message});
}

HttpReply plain_error_reply(const kv::Failure& failure) {
  HttpReply reply{.status = http_status(failure.code)};
  {
    Object object(reply.body);
    append_json_string(object.name("error"), failure.message);
    append_json_string(object.name("message"), failure.message);
    append_number(object.name("code"), failure.code);
  }
  return reply;
}

std::string keepalive_line(const Header& header, kv::Revision revision, kv::LeaseId id, std::int64_t ttl) {
  std::string line;
  {
    Object object(line);
    Object result(object.name("result"));
    append_header(result, header, revision);
    result.quoted("ID", number(id));
    result.quoted("TTL", ttl);
  }
  return line += '\n';
}

HttpReply stream_error_reply(const kv::Failure& failure) {
  HttpReply reply{.status = http_status(failure.code)};
  {
    Object object(reply.body);
    Object error(object.name("error"));
    append_number(error.name("grpc_code"), failure.code);
    append_number(error.name("http_code"), reply.status);
    append_json_string(error.name("message"), failure.message);
    append_json_string(error.name("http_status"), http_error(failure.code).reason);
  }
  reply.body += '\n';
  return reply;
}

int http_status(int grpc_code) { return grpc_code == 0 ? 200 : http_error(grpc_code).status; }

}  // namespace faultline::raft::gateway
