// The operations of the workload `mvcc` (docs/internals/etcd.md) as requests, and replies as their values. Pure; private
// to the codec.
//
// A value is stored as its JSON text, followed by dots up to the size that the put asks for. Keys are stored after the
// prefix.
#pragma once

#include "reply.hpp"

namespace faultline::etcd {

// The request for any operation but `watch`. Bad input: an unknown one, or a value without JSON text.
Result<Request> mvcc_request(std::string_view f, const Value& asked, const CodecOptions& options);
// The value of its completion. An error: the reply does not say what it must.
Result<Value> mvcc_result(std::string_view f, const Value& asked, std::string_view prefix, Json reply);
// The value of a `fail`.
Value mvcc_refusal(const Value& asked, const ServerError& error);

// "key":"…","range_end":"…"
std::string mvcc_range_fields(const Value& asked, const std::string& prefix);
// The fields of a KeyValue message in a history; nothing if it is malformed.
std::optional<std::vector<Value::Entry>> mvcc_key_value(Json json, std::string_view prefix, bool is_deleted = false);

inline std::int64_t whole_number(const Value& object, std::string_view name) {
  return object.get(name).is_integer() ? object.get(name).as_integer() : 0;
}
inline std::span<const Value> listed_in(const Value& object, std::string_view name) {
  return object.get(name).is_list() ? object.get(name).as_list() : std::span<const Value>();
}
inline bool is_set(const Value& object, std::string_view name) { return object.get(name) == Value(true); }

}  // namespace faultline::etcd
