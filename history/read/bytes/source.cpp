#include "source.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include <fmt/format.h>

namespace faultline {

Result<ByteSource> ByteSource::open(const std::string& path) {
  ByteSource source;
  source.name_ = path == "-" ? "stdin" : path;
  source.fd_ = path == "-" ? STDIN_FILENO : ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  source.owns_ = path != "-";
  const int error = errno;
  if (source.fd_ < 0 && (error == ENOENT || error == ENOTDIR)) {
    return Error::bad_input(fmt::format("{}: error: expected a history file, found none", path),
                            "give the path of an existing file");
  }
  if (source.fd_ < 0) {
    return Error::environment(fmt::format("{}: error: cannot open: {}", path, std::strerror(error)),
                              "make the file readable");
  }
  struct stat facts{};
  if (::fstat(source.fd_, &facts) == 0) {
    if (S_ISDIR(facts.st_mode)) {
      return Error::bad_input(fmt::format("{}: error: expected a history file, found a directory", path),
                              "name the file in it, for a run history.jsonl");
    }
    if (S_ISREG(facts.st_mode)) source.size_hint_ = static_cast<std::uint64_t>(facts.st_size);
  }
  return source;
}

ByteSource ByteSource::memory(std::string_view bytes, std::string_view name) {
  ByteSource source;
  source.name_ = name;
  source.memory_ = bytes;
  source.size_hint_ = bytes.size();
  return source;
}

ByteSource::ByteSource(ByteSource&& other) noexcept
    : name_(std::move(other.name_)),
      fd_(std::exchange(other.fd_, -1)),
      owns_(std::exchange(other.owns_, false)),
      memory_(other.memory_),
      size_hint_(other.size_hint_) {}

ByteSource::~ByteSource() {
  if (owns_ && fd_ >= 0) ::close(fd_);
}

Result<std::size_t> ByteSource::read(char* into, std::size_t size) {
  if (fd_ < 0) {
    const std::size_t n = std::min(size, memory_.size());
    if (n > 0) std::memcpy(into, memory_.data(), n);
    memory_.remove_prefix(n);
    return n;
  }
  for (;;) {
    const ssize_t n = ::read(fd_, into, size);
    if (n >= 0) return static_cast<std::size_t>(n);
    if (errno == EINTR) continue;
    return Error::environment(fmt::format("{}: error: cannot read: {}", name_, std::strerror(errno)),
                              "the file was read only in part, so nothing was checked; check the disk and try again");
  }
}

}  // namespace faultline
