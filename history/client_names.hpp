// What the clients of a history are called, for sentences and reports.
//
// People record clients by names ("client-2", :reader, 1.0); a History numbers them, and their events carry the name as
// the extra field "process". Clients that are known by their number have no such field.
#pragma once

#include <string>

#include <faultline/history.hpp>

namespace faultline {

// The extra of an addressed invocation (addressed.hpp) that has the name of its node.
inline constexpr const char* addressee_field = "to";

// Its client stays with one node and has one operation at a time. Client c begins as process first_addressed_process
// + c, and after an `info` continues as a process that is higher by most_addressed_clients.
inline constexpr Process first_addressed_process = 1'000'000, most_addressed_clients = 1000;

// The name of the client that an event is of; null if it is known by its number.
const Value& client_name(const History& history, EventIndex event);

// The client in a sentence: client-2, :reader, 3. A name that looks like a number is quoted. Addressed clients
// have letters.
std::string client_text(const Event& event);
std::string client_text(const History& history, EventIndex event);

}  // namespace faultline
