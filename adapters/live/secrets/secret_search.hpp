// Finds the secrets that nobody has declared, by the names and the syntax around them.
//
// A secret without such a name is not found. A word that is wrongly taken for one is masked in the whole bundle, and
// may break its replay, so source code and logs are searched more narrowly than configuration.
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

#include "secrets.hpp"

namespace faultline::live {

enum class TextKind : std::uint8_t { configuration, source_code, log };
// Source code or configuration, by the file's extension.
TextKind kind_of_file(const std::filesystem::path& file);

// The secrets as they are written, each a part of `text`. A value that names a file, from `directory`, is none.
std::vector<std::string_view> find_secrets_in(std::string_view text, TextKind kind,
                                              const std::filesystem::path& directory = {});
// The same, and also those within its string literals, such as the templates of a description, without their escapes.
std::vector<std::string> secrets_of_file(std::string_view text, TextKind kind, const std::filesystem::path& directory);
// Those of this process's variables.
std::vector<std::string> secrets_of_environment();
// The text of a log without the known secrets, and without those that can be found in it.
std::string mask_logged_secrets(const std::string& text, const Secrets& known);

}  // namespace faultline::live
