// The options of a run with the workload `mvcc`: what the user has not given is sampled from the seed.
#pragma once

#include <faultline/mvcc_settings.hpp>

#include "adapters/options/settings.hpp"

namespace faultline::cli {

// Writes all that it samples into the settings, so that run.toml repeats the run. Nothing for another workload. Bad
// input: see sample_mvcc_settings(); also --mvcc or --avoid with another workload.
Result<std::optional<MvccSettings>> settle_mvcc(Settings& settings, bool has_schedule);

// The words of --server-flags.
std::vector<std::string> server_flags(const Settings& settings);

}  // namespace faultline::cli
