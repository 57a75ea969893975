// How commands are spelled that a person is told: with the program as it was called, and paths that mean the same in every folder.
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <string_view>

#include <faultline/text.hpp>

namespace faultline::inline platform {

// Told once, by main, with its first word. What the launcher or the process that started this one says of itself comes first: it is what
// the user typed.
void remember_call(const char* program);
// "faultline", "./faultline"
std::string program_as_called();
// The same as a word of the shell.
std::string called_as();

// Not through runs/latest, which means another run tomorrow.
std::string whole_path(const std::filesystem::path& file);
// Relative if the file is below the working directory, so that it means the same in another checkout; else absolute.
std::string path_from_here(const std::filesystem::path& file);
// "./faultline replay /home/ann/runs/latest"
std::string command_on(std::string_view verb, const std::filesystem::path& file);

// Controls spelled out, backslashes as they are: for sentences in which values are quoted already.
std::string harmless_line(std::string_view text);

// "1.8 GiB"
std::string bytes_text(std::uint64_t bytes);

}  // namespace faultline::inline platform
