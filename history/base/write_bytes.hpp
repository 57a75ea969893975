// Writes all bytes to a descriptor, however many calls that takes. For every room that needs it; not installed.
#pragma once

#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <optional>
#include <string_view>

namespace faultline {

// Returns 0, or an errno. With an offset, the descriptor's own position stays.
inline int write_bytes(int file, std::string_view bytes, std::optional<std::uint64_t> offset = {}) {
  while (!bytes.empty()) {
    const ssize_t written = offset ? ::pwrite(file, bytes.data(), bytes.size(), static_cast<off_t>(*offset))
                                   : ::write(file, bytes.data(), bytes.size());
    if (written < 0 && errno == EINTR) continue;
    if (written <= 0) return errno = written < 0 ? errno : EIO;
    bytes.remove_prefix(static_cast<std::size_t>(written));
    if (offset) *offset += static_cast<std::uint64_t>(written);
  }
  return 0;
}

}  // namespace faultline
