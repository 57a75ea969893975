// A user's decoder program, which reads every connection of a cluster. docs/your-store/messages.md describes its
// protocol.
#pragma once

#include "reader.hpp"

namespace faultline::wire::formats {

// Starts the program and waits for its first answer. The kernel kills it when the calling thread ends, so that thread
// must outlive the result.
Result<std::unique_ptr<Formats>> open_program(const FormatOptions& options);

}  // namespace faultline::wire::formats
