#include "read_file.hpp"

#include <faultline/formats.hpp>

#include <fmt/format.h>

#include <cerrno>
#include <cstring>
#include <fstream>

namespace faultline::inline platform {

Result<std::string> read_file(const std::filesystem::path& path) {
  constexpr std::size_t limit = 1U << 30;
  errno = 0;
  std::ifstream file(path, std::ios::binary);
  const auto failed = [&] {
    return Error::environment(fmt::format("{}: cannot read it: {}", path.string(), std::strerror(errno ? errno : EIO)),
                              "check the path and its permissions");
  };
  if (!file) return failed();
  std::string bytes;
  std::string chunk(1 << 16, '\0');
  while (file.read(chunk.data(), static_cast<std::streamsize>(chunk.size())) || file.gcount() > 0) {
    bytes.append(chunk, 0, static_cast<std::size_t>(file.gcount()));
    if (bytes.size() > limit) return Error::bad_input(fmt::format("{}: larger than 1 GiB", path.string()));
  }
  if (file.bad()) return failed();
  return utf8_text(std::move(bytes));
}

std::string beside(const std::string& path, const std::string& file) {
  std::error_code ignored;
  const std::filesystem::path found = std::filesystem::path(path).parent_path() / file;
  return std::filesystem::exists(found, ignored) ? found.string() : file;
}

Error in_file(const std::string& path, Error error) {
  error.message = error.line != 0 ? fmt::format("{}:{}: error: {}", path, error.line, error.problem)
                                  : fmt::format("{}: error: {}", path, error.message);
  return error;
}

}  // namespace faultline::inline platform
