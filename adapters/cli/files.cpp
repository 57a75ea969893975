#include "files.hpp"

#include <faultline/text.hpp>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fstream>

namespace faultline::cli {

namespace {

constexpr std::string_view field_names[] = {"index", "time",  "type", "process", "f",      "key",
                                            "value", "error", "node", "call",    "return", "result"};

}  // namespace

Result<ReadOptions> read_options(const Settings& settings) {
  ReadOptions options{.format = *parse_format(settings.text("format")), .independent = settings.flag("independent")};
  const std::string order = settings.text("order");
  if (order != "auto") options.order = order == "time" ? LineOrder::time : LineOrder::lines;
  for (const std::string& pair : settings.list("fields")) {
    const std::size_t equals = pair.find('=');
    const std::string field = pair.substr(0, equals);
    const bool known = std::find(std::begin(field_names), std::end(field_names), field) != std::end(field_names);
    if (!known || equals == std::string::npos || equals + 1 == pair.size()) {
      return Error::bad_input(fmt::format("--fields takes FIELD=NAME, found {}", escape_controls(pair)),
                              fmt::format("the fields are {}", fmt::join(field_names, ", ")));
    }
    options.fields.push_back({field, pair.substr(equals + 1)});
  }
  return options;
}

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

}  // namespace faultline::cli
