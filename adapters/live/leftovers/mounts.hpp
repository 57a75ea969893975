// Mounts and directory trees: unmounting and deleting, with the check that nothing else is hit. Any thread.
#pragma once

#include <sys/types.h>

#include <filesystem>
#include <functional>
#include <vector>

#include <faultline/result.hpp>

namespace faultline::live {

// The image file behind a loop device; empty for any other device.
std::filesystem::path image_of(dev_t device);

// The mount points at or below a directory, bind mounts included.
std::vector<std::filesystem::path> mount_points_in(const std::filesystem::path& folder);

// Unmounts the image at `folder` if `is_own` accepts it, waiting up to 10 s for its last user. False: no such image is
// mounted there. Any other mount stays, and it is an error if one covers the image.
Result<bool> unmount_image(const std::filesystem::path& folder,
                           const std::function<bool(const std::filesystem::path& image)>& is_own);

// Recursive deletes. They follow no symbolic link, and delete nothing if a file system is mounted in the tree.
Result<void> remove_tree(const std::filesystem::path& path);
// The directory itself stays, and may be a mount point.
Result<void> empty_tree(const std::filesystem::path& folder);

}  // namespace faultline::live
