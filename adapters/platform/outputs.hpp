// What a subcommand may replace: only a file that Faultline has written, and never one of its inputs.
//
// A subcommand asks before it begins its work. A file is recognised by a mark in its content. A directory may hold other files, as long as none has a name that the subcommand writes.
#pragma once

#include <cstdint>
#include <filesystem>
#include <vector>

#include <faultline/result.hpp>

namespace faultline {

enum class Output : std::uint8_t {
  nothing,
  // Files.
  page,
  minimal_history,
  certificate,
  scenario,
  // Directories.
  runs,        // run directories, and the link `latest`
  campaign,    // also of a hunt
  suite,       // whole, or a shard
  nights,      // one new file for each campaign
  shrunk_run,  // the directory `shrunk`
  // It depends on the subcommand's arguments, or on --replace. The subcommand then does the check.
  checked_later
};

// Bad input if writing this output there would replace one of `inputs`, or something that Faultline has not written.
Result<void> check_output(const std::filesystem::path& path, Output kind,
                          const std::vector<std::filesystem::path>& inputs = {});

// Whether the name `latest` in this directory is free, or the link to a run.
bool may_replace_latest(const std::filesystem::path& runs);
// Whether it is a run itself, as in a copy that has followed the link. New runs then leave it alone.
bool has_copied_latest(const std::filesystem::path& runs);
// The refusal to replace what Faultline has not written.
Error foreign_output(const std::filesystem::path& path);

// Also true of a link that leads nowhere.
bool is_present(const std::filesystem::path& path);
Result<void> make_output_directory(const std::filesystem::path& directory);
// Whether a campaign, hunt or suite has begun to write its results there.
bool holds_results(const std::filesystem::path& directory);
// The relative path of the page of those results that hold this run or bundle. Empty if there are none.
std::string index_page_above(const std::filesystem::path& run);

// A suite has this file from its start until it writes its result.
inline constexpr const char* unfinished_suite_file = "unfinished-suite";

}  // namespace faultline
