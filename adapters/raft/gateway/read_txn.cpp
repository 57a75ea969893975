#include <faultline/assert.hpp>
#include <faultline/raft/gateway/read_txn.hpp>

#include <algorithm>

namespace faultline::raft::gateway {
std::variant<kv::Failure, kv::TxnReply> read_txn(const kv::Store& store, const kv::Txn& txn) {
  kv::TxnReply reply;
  reply.succeeded = std::all_of(txn.compares.begin(), txn.compares.end(),
                                [&](const kv::Compare& compare) { return store.holds(compare); });
  for (const kv::Operation& operation : reply.succeeded ? txn.success : txn.failure) {
    const auto* range = std::get_if<kv::Range>(&operation.request);
    FL_ASSERT(range != nullptr);
    auto answer = store.range(*range);
    if (auto* failure = std::get_if<kv::Failure>(&answer)) return std::move(*failure);
    reply.responses.push_back({store.revision(), std::get<kv::RangeReply>(std::move(answer))});
  }
  return reply;
}

}  // namespace faultline::raft::gateway
