// etcd's gRPC methods by their paths in the JSON gateway, and their messages in both encodings. Pure; private to
// adapters/etcd.
//
// The gateway is a proxy that translates JSON to these messages. Doing the same here lets one codec serve both
// protocols. Only the fields that Faultline uses are known; their numbers are those of etcd's
// api/etcdserverpb/rpc.proto.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include <faultline/result.hpp>

namespace faultline::etcd::grpc {

struct Field;

struct Message {
  const Field* fields = nullptr;
  std::size_t count = 0;
};

struct Field {
  enum class Type : std::uint8_t { int64, uint64, boolean, bytes, text, enumeration, message };
  std::uint32_t number;
  std::string_view name;
  Type type;
  Message message = {};
  bool is_repeated = false;
  std::span<const std::string_view> words = {};  // of an enumeration, from 0
};

struct Method {
  std::string_view path;  // "/v3/kv/put"
  std::string_view name;  // "/etcdserverpb.KV/Put"
  Message request, response;
  bool is_stream = false;  // the gateway wraps each of its responses: {"result":…}
};

// The gateway has no such path. The reply is that of a range, with the number of its messages as `chunks`.
inline constexpr const char* range_stream_path = "/v3/kv/rangestream";

// Null: there is none.
const Method* method_at(std::string_view path);
// REQUIRES: the JSON is such a message, as the codec writes it.
std::string encode(const Message& type, std::string_view json);
// Unknown fields are skipped. An error: the bytes are no such message.
Result<std::string> decode(const Message& type, std::string_view encoded);
// Merges the messages of a RangeStream into one reply.
Result<std::string> decode_range_stream(std::span<const std::string> chunks);

}  // namespace faultline::etcd::grpc
