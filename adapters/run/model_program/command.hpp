// The text of --model-program. It is split into words as a shell would split it, but no shell runs it.
//
// A run records the files that the command names as {here}/FILE, where {here} is the directory of the system's
// description. So they move with the description into a bundle, a regression test or another checkout.
#pragma once

#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

#include <faultline/result.hpp>

namespace faultline::model {

// At least one word. The error is bad_input: the command is empty, or a quote is not closed.
Result<std::vector<std::string>> words_of(std::string_view command);

// Whether the command is the name of a shared library, which is loaded instead of being started.
bool is_library(const std::vector<std::string>& words);

// The functions below leave a command as it is if it cannot be split; starting it then says why.

// The command with each file that it names, from the working directory or else from `here`, as {here}/FILE. A file
// outside `here`, and every file if `here` is empty, gets its absolute path.
std::string anchored(const std::string& command, const std::filesystem::path& here);
// The command with {here} replaced.
std::string located(const std::string& command, const std::filesystem::path& here);
// The files that an anchored command names below `here`.
std::vector<std::filesystem::path> files_named(const std::string& command, const std::filesystem::path& here);

}  // namespace faultline::model
