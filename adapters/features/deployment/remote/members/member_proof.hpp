// Proves that the process which an agent has located is the server behind a member's endpoint. Names, ids and addresses
// prove nothing, since two clusters from one template have the same ones. Any thread; it blocks.
#pragma once

#include "machines.hpp"

namespace faultline::live::remote {

// The agent has to see new connections to the endpoint arrive at that process. Where NAT changes their ports,
// `is_member_at` examines the process through a tunnel instead. The endpoint's host is numeric.
Result<void> prove_member(NodeLink& link, const Endpoint& endpoint,
                          const std::function<Result<bool>(const Endpoint&)>& is_member_at);

}  // namespace faultline::live::remote
