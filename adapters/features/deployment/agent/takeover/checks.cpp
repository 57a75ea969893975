#include "checks.hpp"

#include <sys/stat.h>

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "adapters/live/leftovers/mounts.hpp"
#include "adapters/live/local/ports.hpp"
#include "adapters/live/procfs/procfs.hpp"

namespace faultline::live::agent {
namespace {

namespace fs = std::filesystem;

bool is_inside(const fs::path& path, const fs::path& folder) {
  return std::ranges::mismatch(folder, path).in1 == folder.end();
}

// An empty file is a lock, and a deleted one is scratch space.
bool may_hold_state(const fs::path& file) {
  std::error_code gone;
  const auto has_it = [&](const char* folder) { return is_inside(file, folder); };
  return fs::is_regular_file(file, gone) && fs::file_size(file, gone) > 0 && file.extension() != ".pid" &&
         file.extension() != ".lock" && std::ranges::none_of(std::array{"/dev", "/proc", "/sys", "/var/log"}, has_it);
}

}  // namespace

Result<void> check_data_can_be_copied(const fs::path& data) {
  if (!fs::exists(data)) return {};
  if (const auto points = mount_points_in(data); !points.empty())
    return Error::environment(
        fmt::format("cannot set {} aside: {} is a mount point", data.string(), points.front().string()),
        "name a data-directory that neither is nor holds a mount point");
  std::uintmax_t bytes = 0;
  std::error_code error, gone;
  for (fs::recursive_directory_iterator at(data, error), end; !error && at != end; at.increment(error)) {
    if (struct stat status{}; ::lstat(at->path().c_str(), &status) == 0)
      bytes += static_cast<std::uintmax_t>(status.st_blocks) * S_BLKSIZE;
    if (at->is_symlink(gone) && at->is_directory(gone) && !is_inside(fs::canonical(*at, gone), data))
      return Error::environment(fmt::format("{} is a link to {}, which a copy of the data would share",
                                            at->path().string(), fs::canonical(*at, gone).string()),
                                "name a data-directory that holds both");
  }
  if (error && error != std::errc::no_such_file_or_directory)
    return Error::environment("cannot read " + data.string() + ": " + error.message(), "set sudo = true");
  constexpr std::uintmax_t mebibyte = 1 << 20, for_the_test = 64 * mebibyte;
  const std::uintmax_t available = fs::space(data.parent_path()).available;
  if (available >= bytes + for_the_test) return {};
  return Error::environment(fmt::format("a copy of {} needs {} MiB of disk space, and {} MiB are free", data.string(),
                                        (bytes + for_the_test) / mebibyte, available / mebibyte),
                            "free some disk space on the node");
}

Result<void> check_writes_stay_inside(const std::vector<ProcessIdentity>& daemon, const fs::path& data,
                                      const std::vector<fs::path>& logs) {
  std::vector<fs::path> harmless = logs;
  std::vector<std::pair<pid_t, fs::path>> written;
  for (const ProcessIdentity& process : daemon) {
    for (const OpenFile& file : files_open_in(process.pid)) {
      if (file.descriptor == 1 || file.descriptor == 2) harmless.emplace_back(file.target);
      if (file.is_written && !is_inside(file.target, data)) written.emplace_back(process.pid, file.target);
    }
  }
  for (const auto& [pid, file] : written) {
    std::error_code missing;
    const auto is_same = [&, &path = file](const fs::path& log) { return fs::equivalent(log, path, missing); };
    if (!may_hold_state(file) || std::ranges::any_of(harmless, is_same)) continue;
    return Error::environment(fmt::format("{} writes {}, which is outside {} and would not be restored",
                                          process_text(pid), file.string(), data.string()),
                              "name a data-directory that holds it; if it is only a text log, list it in log-files");
  }
  return {};
}

}  // namespace faultline::live::agent
