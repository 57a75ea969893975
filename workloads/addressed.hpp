// Addressed operations: invocations that name their node, and belong to no worker. A generator can have any number in
// flight, each with a process of its own. Only a live world performs them. Pure.
#pragma once

#include <faultline/event.hpp>

#include "history/client_names.hpp"

namespace faultline {

// A write with this extra goes to its node even if the description sends writes to the leader, which may be cut off.
inline constexpr const char* stays_field = "stays";

// The client of a write with this extra waits for the reply for so many nanoseconds, and discards it. It sends the same
// request again when another invocation has the second extra, to that one's node. Only a description with `resend` has
// such clients.
inline constexpr const char *loses_reply_field = "loses_reply", *prompts_resend_field = "prompts_resend";

// A read with this extra waits for an acknowledged write of a new key. Its completion has the second extra, and is recorded
// as failed, if the node does not show that write yet.
inline constexpr const char *awaits_write_field = "awaits_write", *lacks_write_field = "lacks_write";

// An invocation of any process with this extra is performed by a client that is opened anew.
inline constexpr const char* new_client_field = "new_client";

// Client c sends to node c modulo the nodes, spares included. A world keeps only the first ones of each node between their
// operations, because many idle connections would use up the threads of some servers.
inline constexpr std::size_t kept_clients_per_node = 2;

// While addressed invocations have this extra, a world keeps the further clients too. The first without it closes them.
inline constexpr const char* keeps_clients_field = "keeps_clients";

inline bool is_addressed(const Event& invocation) {
  return invocation.process >= first_addressed_process && invocation.extra.get(addressee_field).is_string();
}

inline std::size_t addressed_client_of(Process process) {
  return static_cast<std::size_t>(process % most_addressed_clients);
}

}  // namespace faultline
