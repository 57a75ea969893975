// Assertions that a program makes with an Antithesis SDK. Outside Antithesis the SDK writes them as JSON lines to the file
// that the variable below names, and truncates that file when the program starts. Pure.
#pragma once

#include <optional>

#include <faultline/system_event.hpp>

namespace faultline::live {

inline constexpr const char* assertions_variable = "ANTITHESIS_SDK_LOCAL_OUTPUT";

// `asserted` for a false `always` or a reached `unreachable`; `declared` or `reached` for a `sometimes` or `reachable`;
// nothing for any other line. Its time is left empty.
std::optional<SystemEvent> assertion_in(std::string_view line, const std::string& node);

}  // namespace faultline::live
