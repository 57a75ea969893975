// Small files, read whole.
#pragma once

#include <filesystem>
#include <string>

#include <faultline/result.hpp>

namespace faultline::inline platform {

// A text of up to 1 GiB, see decoded_text(); the error names the file and why it cannot be read.
Result<std::string> read_file(const std::filesystem::path& path);

// A file that the configuration at `path` names: the one beside it if there is one, wherever the folder lies by now; else as it is named.
std::string beside(const std::string& path, const std::string& file);

// An error about the content of a file, with the file's name in front: FILE:LINE: error: …
Error in_file(const std::string& path, Error error);

}  // namespace faultline::inline platform
