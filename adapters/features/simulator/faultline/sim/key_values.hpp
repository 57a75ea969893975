// What clients ask and are answered, and a store that does it. Plain values, which may be sent and kept.
#pragma once

#include <faultline/sim/messages.hpp>
#include <faultline/sim/system.hpp>

namespace faultline::sim {

// Reaches Replica::serve() once at most: clients never retry.
struct Request {
  std::string f;  // empty: nothing is asked
  Value key, value;
  std::string session;         // of the last Answer that this client got with one
  std::uint64_t id = 0;        // no two of a run are equal
  NodeIndex origin = no_node;  // where the client is connected
  Connection connection;
  FL_MESSAGE(Request, f, key, value, session, id, origin, connection.client, connection.number)

  [[nodiscard]] bool reads() const { return f == "read" || f == "get"; }
};

struct Answer {
  Value value;
  std::string error = {};  // not empty: it certainly had no effect, and never will
  std::string session = {};
  FL_MESSAGE(Answer, value, error, session)
};

// For the workloads register, cas-register and kv-append.
struct KeyValues {
  std::map<Value, Value> values;
  FL_MESSAGE(KeyValues, values)

  Answer apply(const Request& request) {
    if (request.f.empty()) return {};
    Value& held = values[request.key];
    if (request.reads()) return {held};
    if (request.f == "cas" && held != request.value.as_list()[0]) return {request.value, "precondition-failed"};
    const bool appends = request.f == "append" && !held.is_null();
    held = appends              ? std::string(held.as_text()).append(request.value.as_text())
           : request.f == "cas" ? request.value.as_list()[1]
                                : request.value;
    return {request.value};
  }
};

}  // namespace faultline::sim
