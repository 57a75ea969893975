// Files the verbs read: histories by the options of the command line, and small files whole.
#pragma once

#include <faultline/formats.hpp>

#include <filesystem>
#include <string>

#include "adapters/platform/read_file.hpp"
#include "options/settings.hpp"

namespace faultline::cli {

// How --format, --independent, --fields and --order say a history is to be read.
Result<ReadOptions> read_options(const Settings& settings);

}  // namespace faultline::cli
