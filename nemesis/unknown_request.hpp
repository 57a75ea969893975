// Tells a request that the system does not know from one that it has considered and refused. Pure.
#pragma once

#include "history/notes/fault_record.hpp"

namespace faultline {

// A request that a kill has interrupted has no answer.
inline bool was_accepted(const FaultRecord& request) {
  return request.was_injected() && request.count("interrupted") == 0 && request.refusal().empty();
}

// A fault's report has this flag beside "refused" if the system does not know the request.
inline constexpr const char* unknown_request_field = "unknown_request";

inline bool is_unknown_request(const FaultRecord& fault) {
  return fault.start.done.get(unknown_request_field) == Value(true);
}

}  // namespace faultline
