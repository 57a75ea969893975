// The parts of a log line: its prefix, its level and its message. Pure; not installed.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

namespace faultline::causes {

using Phrases = std::initializer_list<std::string_view>;

inline constexpr std::size_t longest_cause = 200;
inline constexpr std::string_view digits = "0123456789";

bool has(std::string_view text, std::string_view part);
bool has_any(std::string_view text, Phrases parts);
bool starts_with_any(std::string_view text, Phrases prefixes);
// The text before the first mark, or all of it.
std::string_view before(std::string_view text, std::string_view mark);
// The text after the first mark, or nothing.
std::string_view after(std::string_view text, std::string_view mark);
// The text after the last of these characters, or all of it.
std::string_view after_last(std::string_view text, std::string_view characters);
std::string_view trimmed(std::string_view text);

// "log.rs" for "src/raft/log.rs:88:9".
std::string file_name(std::string_view location);

// The line without the prefix that journald, Compose or a timestamping pipe adds. Its indentation stays.
std::string_view as_printed(std::string_view line);

enum class Level : std::uint8_t { none, info, warning, error, fatal };
Level level_of(std::string_view line);

// Whether the line only announces a failure or an exit, as "=== BUG REPORT ===" and "fatal error, exiting" do.
bool is_banner(std::string_view line);
// Whether the line is about an unreachable peer or a client that left. Faults fill healthy logs with these.
bool is_network_noise(std::string_view line);

// The text with `#` for numbers, ids, node names and directories.
std::string masked(std::string_view text, const std::vector<std::string>& node_names = {});
// One line of valid UTF-8. A longer text loses its middle, since wrapped errors have their reason at the end.
std::string shortened(std::string_view text, std::size_t limit = longest_cause);

}  // namespace faultline::causes
