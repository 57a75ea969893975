// Converts between the settings of `run` and the typed options on which adapters/features/campaign/triage works.
#pragma once

#include "adapters/features/campaign/triage/recorded_options.hpp"
#include "adapters/options/settings.hpp"

namespace faultline::cli {

triage::RecordedOptions to_recorded(Settings run);
Settings to_settings(const triage::RecordedOptions& run);

// A triage::ReadOptionsFile.
Result<triage::RecordedOptions> read_run_options(const std::filesystem::path& file, std::string_view section);

// How many runs of this system may go side by side: --parallel in `asked`, unless its nodes exist only once.
std::size_t trials_at_once(const Settings& run, const Settings& asked);

}  // namespace faultline::cli
