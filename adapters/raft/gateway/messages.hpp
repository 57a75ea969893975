// From the JSON of a body to the messages of etcd's API, field by field in their order. Pure. Errors stay in the Reader.
#pragma once

#include "fields.hpp"

#include <faultline/raft/gateway/request.hpp>

#include <optional>

namespace faultline::raft::gateway {

kv::Put read_put(Reader& reader, const Json& message);
Read read_range(Reader& reader, const Json& message);
kv::DeleteRange read_delete_range(Reader& reader, const Json& message);

// What a transaction needs to be judged: its operations, and whether a branch holds anything but ranges.
struct ReadTxnMessage {
  kv::Txn txn;
  bool only_reads = true;
  bool serializable = true;
  std::optional<kv::Failure> refused;  // well-formed JSON that no kv::Txn can hold
};
ReadTxnMessage read_txn_message(Reader& reader, const Json& message);

// Nothing if the message holds no request.
std::optional<WatchRequest> read_watch_request(Reader& reader, const Json& message);

}  // namespace faultline::raft::gateway
