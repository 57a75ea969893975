#include "mount_copies.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>

#include "adapters/live/local/spawn.hpp"

namespace faultline::live::containers {
namespace {

namespace fs = std::filesystem;

fs::path real_source(std::string source) {
  if (const char* home = std::getenv("HOME"); home != nullptr && source.starts_with('~')) source.replace(0, 1, home);
  std::error_code ignored;
  return (fs::weakly_canonical(source, ignored) / "").parent_path();
}

bool is_at_or_below(const fs::path& path, const fs::path& directory) {
  return std::ranges::mismatch(directory, path).in1 == directory.end();
}

// Empty if it can be copied.
std::string obstacle_to_copying(const fs::path& source) {
  constexpr std::uintmax_t most_bytes = 1 << 30;
  const auto is_of_kernel = [&](const char* top) { return is_at_or_below(source, top); };
  if (source == "/" || std::ranges::any_of(std::array{"/dev", "/proc", "/sys"}, is_of_kernel))
    return "it has files of the kernel";
  std::error_code error, ignored;
  std::uintmax_t bytes = fs::is_regular_file(source, ignored) ? fs::file_size(source, ignored) : 0;
  for (fs::recursive_directory_iterator at(source, error), end; !error && at != end && bytes <= most_bytes;
       at.increment(error)) {
    if (fs::is_regular_file(at->symlink_status(ignored))) bytes += at->file_size(ignored);
  }
  return bytes > most_bytes ? "it has more than 1 GiB" : "";
}

}  // namespace

// A socket or a device holds no data. The runtime would create a source that is missing, even for a read-only mount.
void MountCopies::add(const std::string& source, bool is_read_only) {
  const fs::path path = real_source(source);
  std::error_code ignored;
  if (!fs::exists(path, ignored) || (!is_read_only && !fs::is_other(path, ignored))) copied_.insert(path);
}

std::string MountCopies::place_of(const std::string& source) const {
  const fs::path path = real_source(source);
  const auto holds_it = [&](const fs::path& copied) { return is_at_or_below(path, copied); };
  std::error_code ignored;
  if (fs::is_other(path, ignored) || std::ranges::none_of(copied_, holds_it)) return source;
  return scratch_ / path.relative_path();
}

bool MountCopies::has_files() const {
  std::error_code ignored;
  return std::ranges::any_of(copied_, [&](const fs::path& path) { return fs::exists(path, ignored); });
}

// A directory comes before what lies below it, which its copy then has already.
Result<void> MountCopies::make() const {
  for (const fs::path& source : copied_) {
    const fs::path copy = scratch_ / source.relative_path();
    std::error_code error, ignored;
    if (const std::string why = obstacle_to_copying(source); !why.empty())
      return Error::environment(
          fmt::format("the bind mount {} cannot be copied for this run, as {}", source.string(), why),
          "make it read-only with `:ro`, or bring the project up to test it as it is");
    if (fs::exists(copy, ignored)) continue;
    const bool is_missing = !fs::exists(source, ignored);
    fs::create_directories(is_missing ? copy : copy.parent_path(), error);
    if (error) return Error::environment(fmt::format("cannot create {}: {}", copy.string(), error.message()));
    if (is_missing) continue;
    if (auto copied = run_checked({"cp", "-aT", source, copy}, "", ""); !copied) return copied.error();
  }
  return {};
}

}  // namespace faultline::live::containers
