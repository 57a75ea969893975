// Reads a whole file, as it is. For every room that needs one; not installed.
#pragma once

#include <array>
#include <cerrno>
#include <expected>
#include <filesystem>
#include <fstream>
#include <string>
#include <system_error>

namespace faultline {

// The error is file_too_large beyond `limit` bytes.
inline std::expected<std::string, std::error_code> read_bytes(const std::filesystem::path& path,
                                                              std::size_t limit = std::size_t{1} << 30) {
  errno = 0;
  std::ifstream file(path, std::ios::binary);
  std::string bytes;
  std::array<char, 16384> chunk{};
  while (file.read(chunk.data(), chunk.size()) || file.gcount() > 0) {
    bytes.append(chunk.data(), static_cast<std::size_t>(file.gcount()));
    if (bytes.size() > limit) return std::unexpected(std::make_error_code(std::errc::file_too_large));
  }
  if (file.is_open() && !file.bad()) return bytes;
  return std::unexpected(std::error_code(errno != 0 ? errno : EIO, std::generic_category()));
}

}  // namespace faultline
