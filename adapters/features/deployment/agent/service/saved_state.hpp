// What the agent writes down before it changes a user's service, so that another process can undo the change.
#pragma once

#include <filesystem>

#include <nlohmann/json.hpp>

#include <faultline/result.hpp>

namespace faultline::live::agent {

// Replaces the file atomically. It survives a power loss once this returns.
Result<void> save_text(const std::filesystem::path& file, const std::string& text);
Result<void> sync_directory(const std::filesystem::path& directory);

// Returns an empty object if the file is missing.
nlohmann::json load_state(const std::filesystem::path& file);

// The fields by which has_rebooted_since() recognises the current boot.
nlohmann::json boot_fields();
bool has_rebooted_since(const nlohmann::json& state);

}  // namespace faultline::live::agent
