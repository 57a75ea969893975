// Whether a run reads the messages between its nodes, and with which Reader.
#pragma once

#include "adapters/features/suite/messages/reader.hpp"
#include "adapters/run/run_part.hpp"

namespace faultline::runner {

// Whether the traffic between the nodes has to pass the gate, for a test of the suite or in order to be read.
bool needs_gate(const RunConfig& config);
// Null if the run reads no messages. Bad input: see wire::Reader::open().
Result<std::shared_ptr<wire::Reader>> open_reader(const RunConfig& config, const std::filesystem::path& run_directory);
// Null if it has none. REQUIRES: the target is set up.
wire::Reader* reader_of(live::Target& target);
// Records what that reader finds, and wakes the run for each message at the gate. It does nothing without a gate.
std::unique_ptr<RunPart> read_messages(LiveRun& run);

}  // namespace faultline::runner
