// Writes the files of `faultline init`.
#pragma once

#include <faultline/systems/description.hpp>

namespace faultline::cli {

// Returns their paths. If one of them exists, or a file is in the place of a directory, it writes nothing.
Result<std::vector<std::string>> write_new_files(const std::filesystem::path& folder, const systems::Texts& files);

}  // namespace faultline::cli
