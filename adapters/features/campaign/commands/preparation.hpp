// What campaigns and hunts find out before their first run.
#pragma once

#include "adapters/cli/console.hpp"
#include "adapters/features/campaign/ledger/matrix.hpp"
#include "adapters/features/campaign/ledger/shard.hpp"
#include "adapters/run/run_config.hpp"

namespace faultline::cli {

// The request with which the run will be started.
Result<Request> settings_of(const campaign::Matrix& matrix, const campaign::RunSpec& run);
// What `run` or `sim` would say to it. Returns the configuration of a live run.
Result<std::optional<runner::RunConfig>> possible(const campaign::Matrix& matrix, const campaign::RunSpec& run,
                                                  Console& console);
using ConfiguredRun = std::pair<campaign::RunSpec, runner::RunConfig>;
struct TargetError {
  std::size_t target;
  campaign::Place place;
  Error error;
};
// A key of the file is refused if none of the runs that it is given to uses it. Each target counts alone.
std::optional<TargetError> option_unused_by_all(const campaign::Matrix& matrix, const std::vector<ConfiguredRun>& runs);
// Warns of each [[known]] table whose date has passed.
void warn_of_expired_failures(const campaign::Matrix& matrix, Console& console);
// Bad input: a live target with runs names no system. Stored campaigns may have such targets, which meant raftd.
Result<void> require_systems(const std::string& path, const campaign::Matrix& matrix);
// By --shard, or by the environment.
Result<campaign::Shard> shard_in(const Request& asked);

}  // namespace faultline::cli
