// Where programs are. Functions of the file system and of PATH, for any thread.
#pragma once

#include <optional>
#include <string>

#include <faultline/live/target_row.hpp>

namespace faultline::live {

// PATH, or empty.
std::string search_path();
// A name with a slash as it is, any other in the first of these folders (separated by ':') that has it; nothing if that is no program.
std::optional<std::string> program_in(const std::string& name, std::string_view folders = search_path());
// The daemon of a target; `wanted` empty: its usual one. The error says what installs it.
Result<std::string> find_daemon(const TargetFacts& facts, const std::string& wanted = {});

}  // namespace faultline::live
