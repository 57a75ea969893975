// Proves that a second address leads to a known member. Private to adapters/etcd. It blocks.
#pragma once

#include <faultline/etcd/access.hpp>

namespace faultline::etcd {

// etcd derives its ids from the peer URLs and the cluster's token, so two clusters from one manifest have the same ids.
// This therefore writes a fresh key below `prefix` through `known`, and looks for it at `address`, where it only reads
// and sends no password. The error: one of the two gave no answer.
Result<bool> is_same_member(const Gateway& known, std::uint64_t member_id, const live::Endpoint& address,
                            const std::string& prefix);

}  // namespace faultline::etcd
