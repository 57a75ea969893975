// Finds the secrets that the user has not declared, by the names and the syntax around them, and declares them.
//
// A secret without such a name is not found. A word that is wrongly taken for one is masked in all logs, so source code
// and logs are searched more narrowly than configuration.
#pragma once

#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

#include "secrets.hpp"

namespace faultline::live {

// Source code or configuration, by the file's extension.
TextKind kind_of_file(const std::filesystem::path& file);

// The secrets as they are written, each a part of `text`. A value that names a file, from `directory`, is none.
std::vector<std::string_view> find_secrets_in(std::string_view text, TextKind kind,
                                              const std::filesystem::path& directory = {});
// The same, and also those within its string literals, such as the templates of a description, without their escapes.
// If a configuration names the file of a secret, as with --password-file, the content of that file is one too.
std::vector<std::string> secrets_of_file(std::string_view text, TextKind kind, const std::filesystem::path& directory);
// Whether the whole value of a setting with this name is one.
bool is_secret(std::string_view name, std::string_view value, TextKind kind);
// Those of this process's variables.
std::vector<std::string> secrets_of_environment();

void declare_secrets_of_environment();
// Declares those of secrets_of_file().
void declare_secrets_in(std::string_view text, TextKind kind, const std::filesystem::path& directory = {});
// The same for a file. It leaves out programs, and files of more than 1 MiB.
void declare_secrets_of_file(const std::filesystem::path& file);
// Declares those in the text of a log, which may repeat them without their names. A log with ever new ones would make
// masking slow, so a process takes at most 50. Returns all that it found.
std::vector<std::string_view> declare_logged_secrets(std::string_view text);

// The text of a log without the known secrets, and without those that can be found in it.
std::string mask_logged_secrets(const std::string& text, const Secrets& known);

}  // namespace faultline::live
