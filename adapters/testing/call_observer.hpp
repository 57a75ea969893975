// Lets the stress test act at the very beginning and end of a recorded call. Private to this directory.
#pragma once

namespace faultline::detail {

// If a thread has set this, its clients call it after each invocation and before each completion.
inline constinit thread_local void (*call_observer)(bool begins) = nullptr;

}  // namespace faultline::detail
