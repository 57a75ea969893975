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

// A file that the configuration at `path` names: the one beside it if there is one, wherever the folder lies by now; else as it is named.
std::string beside(const std::string& path, const std::string& file);

}  // namespace faultline::cli
