// MountCopies: the bind mounts of a Compose project's copy, moved into a scratch directory so that the originals stay as
// they are. The directory mirrors the original paths, so mounts that overlap still see each other's files.
#pragma once

#include <filesystem>
#include <set>
#include <string>

#include <faultline/result.hpp>

namespace faultline::live::containers {

class MountCopies {
 public:
  explicit MountCopies(std::filesystem::path scratch) : scratch_(std::move(scratch)) {}

  // Takes note of a bind mount. Call it for all of them before the other functions.
  void add(const std::string& source, bool is_read_only);
  // The path that the copy mounts instead, which is `source` itself if no container can change it.
  [[nodiscard]] std::string place_of(const std::string& source) const;
  // Whether some copy begins with the user's files.
  [[nodiscard]] bool has_files() const;
  // Makes the copies. It refuses a source that is too large, or that is no ordinary directory.
  [[nodiscard]] Result<void> make() const;

 private:
  std::filesystem::path scratch_;
  std::set<std::filesystem::path> copied_;
};

}  // namespace faultline::live::containers
