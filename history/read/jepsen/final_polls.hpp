// The results of the final polls of Maelstrom's kafka workload. Private to history/.
//
// Maelstrom's history.edn repeats the request of such a poll where its result belongs. The history.txt beside it has the
// result, but neither the times nor the field `seek-to-beginning?`, so a check needs both files.
#pragma once

#include <string>

#include <faultline/formats.hpp>

namespace faultline {

// Completes the history that was read from `path`, if it lacks results of polls and has a history.txt beside it.
// Bad input: that file cannot be read, or records other operations.
Result<ReadResult> with_final_polls(ReadResult read, const std::string& path, const ReadOptions& options);

}  // namespace faultline
