// The configuration of a Compose project with everything resolved: override file, `include`, `extends`, variables and
// profiles. Paths in it are absolute, and a literal `$` is written `$$`, so that it is a Compose file itself. Any thread.
#pragma once

#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json.hpp>

#include <faultline/result.hpp>

namespace faultline::live::containers {

using Json = nlohmann::json;

// The result of `docker compose config`. Without `ask_docker`, or without Docker Compose, the files are read here:
// podman-compose has no `config` before version 1.0.6, and no complete one since. Errors are bad input.
Result<Json> compose_config(const std::filesystem::path& file, const std::string& project, bool ask_docker);

// The member of a map; null if there is none.
const Json& field(const Json& map, std::string_view name);
// A string or a number as text; empty for anything else.
std::string scalar_text(const Json& value);

// These two serve compose_config(), and throw ComposeError. Merge keys (`<<: *defaults`) are expanded.
struct ComposeError {
  Error error;
};
Json load_yaml(const std::filesystem::path& file);
Json read_project(const std::vector<std::filesystem::path>& files);

}  // namespace faultline::live::containers
