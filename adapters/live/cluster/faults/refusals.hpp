// Reads the answer with which a system has refused a request, at the moment when the fault's report is written. Pure.
#pragma once

#include <algorithm>
#include <array>
#include <string_view>

#include "nemesis/unknown_request.hpp"

namespace faultline::live {

// The answer may be an HTTP status, also as curl prints it, or that of a shell or a client program.
inline bool says_request_is_unknown(std::string_view answer) {
  constexpr std::array signs{"HTTP 404",
                             "HTTP 405",
                             "HTTP 501",
                             "returned error: 404",
                             "returned error: 405",
                             "returned error: 501",
                             "status 127",
                             "UNIMPLEMENTED",
                             ": unsupported"};
  return std::ranges::any_of(signs, [&](const char* sign) { return answer.find(sign) != std::string_view::npos; });
}

}  // namespace faultline::live
