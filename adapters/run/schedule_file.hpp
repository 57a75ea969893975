// schedule.json: the faults of a run, as `run --schedule` is given them and as every run leaves them.
#pragma once

#include <faultline/schedule.hpp>

#include <filesystem>

namespace faultline::runner {

// It is read once, since it may be a pipe. The errors name the file.
struct ScheduleFile {
  static Result<ScheduleFile> read(const std::filesystem::path& file);
  // `nodes`: those of the cluster; empty: any name will do.
  [[nodiscard]] Result<Schedule> for_nodes(const Nodes& nodes) const;

  std::filesystem::path path;
  Value value;
};
// For any nodes.
Result<Schedule> read_schedule(const std::filesystem::path& file);

// The packages that ask for such faults, each once, in its order: by their names the target knows what to prepare for.
std::vector<std::string> packages_of(const Schedule& schedule);

}  // namespace faultline::runner
