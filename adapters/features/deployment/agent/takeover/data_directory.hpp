// DataDirectory: moves a service's data between the states of DataState.
//
// Each step exchanges two names, so a host that loses power never boots with a missing or partial directory, in which its
// service would found a new member. Each is durable when it returns. The caller makes sure that the service is stopped.
#pragma once

#include <filesystem>

#include <faultline/result.hpp>

namespace faultline::live::agent {

class DataDirectory {
 public:
  explicit DataDirectory(std::filesystem::path path) : path_(std::move(path)) {}

  [[nodiscard]] const std::filesystem::path& path() const { return path_; }
  [[nodiscard]] std::filesystem::path original() const { return path_.string() + ".before-faultline"; }
  [[nodiscard]] std::filesystem::path copy() const { return path_.string() + ".faultline-copy"; }
  [[nodiscard]] bool is_set_aside() const { return std::filesystem::is_directory(original()); }
  [[nodiscard]] bool is_blocked() const { return std::filesystem::is_regular_file(path_); }

  // From `original` to `blocked`.
  Result<void> set_aside() const { return block(original()); }
  // From `blocked` to `copy`.
  Result<void> install_copy() const;
  // From `copy` to `blocked`. The copy is then at copy().
  Result<void> withdraw_copy() const;
  // From `blocked` to `original`. It also cleans up after an interrupted set_aside() or restore().
  Result<void> restore() const;

 private:
  Result<void> block(const std::filesystem::path& destination) const;
  Result<void> unblock(const std::filesystem::path& source) const;

  std::filesystem::path path_;
};

}  // namespace faultline::live::agent
