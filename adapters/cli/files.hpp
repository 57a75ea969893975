// Files the verbs read: histories by the options of the command line, and small files whole.
#pragma once

#include <faultline/formats.hpp>

#include <filesystem>
#include <string>

#include "options/settings.hpp"

namespace faultline::cli {

// How --format, --independent, --fields and --order say a history is to be read.
Result<ReadOptions> read_options(const Settings& settings);

// A text of up to 1 GiB, see utf8_text(); the error names the file and why it cannot be read.
Result<std::string> read_file(const std::filesystem::path& path);

}  // namespace faultline::cli
