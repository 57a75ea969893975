// The bodies of Maelstrom's client messages: the request for an invocation, and the completion that a reply means. Pure.
//
// A wrong `fail` invents violations, so only the error codes that the protocol calls definite make a write fail.
#pragma once

#include <faultline/workload.hpp>

namespace faultline::maelstrom {

// Returns the body without its msg_id, or null if the operation needs no message.
Value request_for(const WorkloadInfo& workload, const Event& invocation);
// The error says how the reply breaks the protocol.
Result<Event> completion_for(const WorkloadInfo& workload, Event invocation, const Value& reply);
// Returns the completion of an operation that did not succeed.
Event unsuccessful(Event invocation, bool is_definite, const std::string& error);
// Returns the invocation that commits the offsets of a completed poll, if that has returned messages.
std::optional<Event> commit_after(const Event& invocation, const Event& completion);
// Returns the name of a field that the protocol does not have in a successful reply, or else an empty text.
std::string surplus_field(const WorkloadInfo& workload, const Event& invocation, const Value& reply);

}  // namespace faultline::maelstrom
