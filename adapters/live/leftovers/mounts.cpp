#include "mounts.hpp"

#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <fstream>
#include <sstream>
#include <string>
#include <thread>

#include "history/base/descriptor.hpp"

namespace faultline::live {
namespace {

namespace fs = std::filesystem;

constexpr auto busy_limit = std::chrono::seconds(10);

struct Mount {
  dev_t device = 0;
  fs::path point;
};

// mountinfo writes spaces, tabs, newlines and backslashes in octal: "\040".
std::string without_octal_escapes(const std::string& field) {
  std::string text;
  for (std::size_t at = 0; at < field.size(); ++at) {
    const bool is_escape = field[at] == '\\' && at + 3 < field.size();
    text += is_escape ? static_cast<char>(std::stoi(field.substr(at + 1, 3), nullptr, 8)) : field[at];
    if (is_escape) at += 3;
  }
  return text;
}

std::vector<Mount> all_mounts() {
  std::vector<Mount> mounts;
  std::ifstream table("/proc/thread-self/mountinfo");
  for (std::string line; std::getline(table, line);) {
    std::istringstream fields(line);
    std::string skipped, point;
    unsigned major_number = 0, minor_number = 0;
    char colon = 0;
    if (fields >> skipped >> skipped >> major_number >> colon >> minor_number >> skipped >> point)
      mounts.push_back({makedev(major_number, minor_number), without_octal_escapes(point)});
  }
  return mounts;
}

Error holds_a_mount(const fs::path& tree, const fs::path& point) {
  return Error::environment("refusing to delete " + tree.string() + ": a file system is mounted at " + point.string(),
                            "unmount it, then run `faultline doctor --heal`");
}

Result<void> delete_recursively(const fs::path& path) {
  std::error_code error;
  fs::remove_all(path, error);
  if (!error) return {};
  return Error::environment("cannot remove " + path.string() + ": " + error.message(), "remove it by hand");
}

}  // namespace

fs::path image_of(dev_t device) {
  std::ifstream file("/sys/dev/block/" + std::to_string(major(device)) + ":" + std::to_string(minor(device)) +
                     "/loop/backing_file");
  std::string image;
  std::getline(file, image);
  return image;
}

std::vector<fs::path> mount_points_in(const fs::path& folder) {
  std::error_code missing;
  const fs::path real = fs::canonical(folder, missing);
  std::vector<fs::path> points;
  if (missing) return points;
  for (const Mount& mount : all_mounts()) {
    if (std::ranges::mismatch(real, mount.point).in1 == real.end()) points.push_back(mount.point);
  }
  return points;
}

Result<bool> unmount_image(const fs::path& folder, const std::function<bool(const fs::path&)>& is_own) {
  const auto until = std::chrono::steady_clock::now() + busy_limit;
  for (;; std::this_thread::sleep_for(std::chrono::milliseconds(5))) {
    // Mounts at one point are listed from the bottom up, and umount takes the top one.
    std::vector<Mount> stack = all_mounts();
    std::erase_if(stack, [&](const Mount& mount) { return mount.point != folder; });
    const auto own = std::ranges::find_if(stack, [&](const Mount& mount) { return is_own(image_of(mount.device)); });
    if (own == stack.end()) return false;
    const bool is_covered = stack.back().device != own->device;
    if (!is_covered && ::umount2(folder.c_str(), UMOUNT_NOFOLLOW) == 0) return true;
    const int error = is_covered ? EBUSY : errno;
    if (error == EINVAL || error == ENOENT) return false;
    if (error == EBUSY && std::chrono::steady_clock::now() < until) continue;
    return Error::environment("cannot unmount " + folder.string() + ": " +
                                  (is_covered ? "another file system is mounted on top of it" : errno_text(error)),
                              "stop the processes that use it, then: umount " + folder.string());
  }
}

Result<void> remove_tree(const fs::path& path) {
  std::error_code missing;
  if (fs::is_symlink(path, missing)) return delete_recursively(path);
  const std::vector<fs::path> points = mount_points_in(path);
  return points.empty() ? delete_recursively(path) : holds_a_mount(path, points.front());
}

Result<void> empty_tree(const fs::path& folder) {
  std::error_code error;
  if (fs::is_symlink(folder, error))
    return Error::environment("refusing to empty " + folder.string() + ": it is a symbolic link");
  for (const fs::path& point : mount_points_in(folder)) {
    if (!fs::equivalent(point, folder, error)) return holds_a_mount(folder, point);
  }
  std::vector<fs::path> entries;
  for (fs::directory_iterator at(folder, error), end; !error && at != end; at.increment(error)) entries.push_back(*at);
  if (error) return Error::environment("cannot empty " + folder.string() + ": " + error.message());
  for (const fs::path& entry : entries) {
    if (auto removed = delete_recursively(entry); !removed) return removed;
  }
  return {};
}

}  // namespace faultline::live
