// The catalogue: the descriptions that ship with faultline, one directory each in adapters/features/stores/catalogue.
#pragma once

#include <filesystem>
#include <string_view>

namespace faultline::cli {

// "consul|galera|…"
std::string_view catalogue_names();
bool is_in_catalogue(std::string_view name);
// The system's directory in share/faultline/catalogue beside the program's own. It may be missing.
std::filesystem::path catalogue_directory(std::string_view name);
// The sources of a small server on a Raft library, with its description. They are installed beside the catalogue.
std::filesystem::path example_directory(std::string_view name);
// A file of adapters/cli/ci.
std::filesystem::path ci_template(std::string_view name);

// The actions file `kubectl` or `systemctl`. Any other name is the user's own path.
std::filesystem::path actions_file_named(const std::string& name);

}  // namespace faultline::cli
