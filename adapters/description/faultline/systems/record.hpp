// What a run records of the description that it tested, and whether that has changed since.
#pragma once

#include <faultline/systems/description.hpp>

namespace faultline::systems {

// The name of the record in a run directory.
inline constexpr const char* record_file = "description.toml";

// A file in the run directory that names the run's data, for as long as that may be in the cluster.
inline constexpr const char* left_data_file = "left-behind.txt";

// The resolved description without its secrets, after a comment with a digest of each file beside it that its commands name.
std::string record_of(const Description& system);
// The names of the files that differ from such a record, the description's own first.
std::vector<std::string> changed_since(const std::string& record, const Description& system);
// The names of the files in such a record that `directory` does not have.
std::vector<std::string> files_missing_in(const std::string& record, const std::filesystem::path& directory);
// For a run's page: "system", and if it has any, "parameters" without the secrets and the "programs" that were found.
Texts facts_of(const Description& system);

}  // namespace faultline::systems
