#include "output_options.hpp"

#include <fmt/format.h>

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

}  // namespace faultline::cli
