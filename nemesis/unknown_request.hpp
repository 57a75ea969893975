// Tells a request that the system does not know from one that it has considered and refused. Pure.
#pragma once

#include <array>
#include <faultline/fault_record.hpp>

namespace faultline {

// A request that a kill has interrupted has no answer.
inline bool was_accepted(const FaultRecord& request) {
  return request.was_injected() && request.count("interrupted") == 0 && request.refusal().empty();
}

// The refusal quotes the system: its HTTP status, also as curl prints it, or the answer of a shell or a client program.
inline bool is_unknown_request(const FaultRecord& fault) {
  constexpr std::array answers{"HTTP 404",
                               "HTTP 405",
                               "HTTP 501",
                               "returned error: 404",
                               "returned error: 405",
                               "returned error: 501",
                               "status 127",
                               "UNIMPLEMENTED",
                               ": unsupported"};
  const std::string refusal = fault.refusal();
  return std::ranges::any_of(answers, [&](const char* answer) { return refusal.find(answer) != std::string::npos; });
}

}  // namespace faultline
