// The mark of a status sample that was inferred from a node's messages, and not reported by the node. Not installed.
#pragma once

namespace faultline {

// It is the sample's SystemEvent::what. Such a sample may be drawn and may steer faults, but no finding rests on it.
inline constexpr const char* inferred_status = "inferred";

}  // namespace faultline
