#include "output_options.hpp"

#include <fmt/format.h>

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <map>

#include "adapters/platform/system.hpp"

namespace faultline::cli {

// Only an argument can be an input of the same kind as an output. Other inputs are refused for their content.
Result<void> check_output(const std::filesystem::path& path, Output kind, const Request& asked) {
  std::vector<std::filesystem::path> inputs;
  for (const std::string& argument : asked.arguments) inputs.emplace_back(argument == "-" ? "/dev/stdin" : argument);
  return check_output(path, kind, inputs);
}

Result<void> check_outputs(const VerbSpec& verb, const Request& asked) {
  std::map<std::filesystem::path, std::string_view> files;
  for (const OptionSpec& option : verb.options) {
    const std::string path = option.writes == Output::nothing ? "" : asked[option.name].text();
    if (path.empty()) continue;
    if (auto may_write = check_output(path, option.writes, asked); !may_write) return may_write;
    if (option.placeholder != "FILE" || is_stream(path)) continue;
    std::error_code ignored;
    const auto place = std::filesystem::weakly_canonical(std::filesystem::absolute(path, ignored), ignored);
    if (const auto [other, is_new] = files.emplace(place, option.name); !is_new)
      return Error::bad_input(
          fmt::format("{}: error: both --{} and --{} would write this file", path, other->second, option.name),
          "name another file for one of them");
  }
  return {};
}

bool has_output_on_stdout(const Request& asked) {
  struct stat own{};
  if (::fstat(STDOUT_FILENO, &own) != 0 || S_ISCHR(own.st_mode)) return false;
  return std::ranges::any_of(asked.verb->options, [&](const OptionSpec& option) {
    if (option.writes == Output::nothing) return false;
    const std::string path = asked[option.name].text();
    struct stat named{};
    return ::stat(path.c_str(), &named) == 0 && named.st_dev == own.st_dev && named.st_ino == own.st_ino;
  });
}

}  // namespace faultline::cli
