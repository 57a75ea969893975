#include "read_file.hpp"

#include <fmt/format.h>

#include "history/base/read_bytes.hpp"
#include "history/unicode.hpp"

namespace faultline::inline platform {

Result<std::string> read_file(const std::filesystem::path& path) {
  auto bytes = read_bytes(path);
  if (!bytes && bytes.error() == std::errc::file_too_large)
    return Error::bad_input(fmt::format("{}: larger than 1 GiB", path.string()));
  if (!bytes) {
    return Error::environment(fmt::format("{}: cannot read it: {}", path.string(), bytes.error().message()),
                              "check the path and its permissions");
  }
  auto text = decoded_text(std::move(*bytes));
  if (!text) return in_file(path.string(), text.error());
  return text;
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
