// RecordedOptions: the options of a live run, as triage reads, changes and stores them. Plain data.
//
// Only the command line knows all options, so it supplies the function that reads and validates them.
#pragma once

#include <filesystem>
#include <functional>
#include <map>
#include <memory>

#include <faultline/result.hpp>
#include <faultline/schedule.hpp>

namespace faultline::runner {
struct RunConfig;
}

namespace faultline::triage {

struct RecordedOptions {
  // Triage changes these, and to_toml() writes them. An empty path is left out.
  std::uint64_t seed = 1;
  Duration time_limit{};
  bool is_online = false, keeps_going = false, uses_disk_images = false;
  std::filesystem::path system = {}, schedule = {}, out = {};
  std::map<std::string, std::string> parameters = {};

  // It only reads these.
  bool is_deterministic = false, has_endpoints = false, can_check_online = false;
  std::string description = {};  // its path, also for a system of the catalogue; empty for a built-in one
  std::string model_program = {}, password_file = {};
  std::shared_ptr<const runner::RunConfig> config = {};  // as it was read: enough to check the history again
  std::string toml = {};                                 // as it was read

  [[nodiscard]] std::string to_toml() const;
  // The options without those that these faults contradict. The caller adds the schedule's file.
  [[nodiscard]] RecordedOptions fitted_to(const Schedule& faults) const;
};

// Reads a run.toml, or only the table `section` of a file. The error names the file and the line.
using ReadOptionsFile =
    std::function<Result<RecordedOptions>(const std::filesystem::path& file, std::string_view section)>;

}  // namespace faultline::triage
