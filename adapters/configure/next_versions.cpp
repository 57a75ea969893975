#include "next_versions.hpp"

#include <faultline/live/programs.hpp>
#include <faultline/text.hpp>

#include <fmt/format.h>

#include <algorithm>

namespace faultline::cli {
namespace {

// A script or a jar takes the place of the file with its extension, and leaves the interpreter as it is.
Result<void> add_version(systems::Launch& launch, const std::filesystem::path& program) {
  systems::Command command = launch.versions.front();
  const auto is_alike = [&](const std::filesystem::path& word) {
    std::error_code ignored;
    return program.has_extension() && word.extension() == program.extension() && is_regular_file(word, ignored);
  };
  auto place = std::ranges::find_if(command, is_alike);
  if (place == command.end()) place = command.begin();
  const std::string replaced = std::filesystem::path(*place).filename();
  const bool is_wrapper = replaced == "sh" || replaced == "bash" || replaced == "env";
  if (place == command.begin() && (is_wrapper || !live::program_in(program)))
    return Error::bad_input(
        fmt::format("--upgrade-to {}: it cannot take the place of {} in [node] start",
                    escape_controls(program.string()), replaced),
        "name a program that takes the same arguments, or write its whole command under [node] upgrade");
  *place = program;
  launch.versions.push_back(std::move(command));
  return {};
}

}  // namespace

std::string path_of_program(const std::string& name) {
  std::error_code ignored;
  if (std::filesystem::is_regular_file(name, ignored))
    return std::filesystem::absolute(name, ignored).lexically_normal();
  const auto found = live::program_in(name);
  return found ? std::filesystem::absolute(*found, ignored).string() : "";
}

Result<void> add_next_versions(systems::Description& system, const std::vector<std::string>& programs) {
  if (programs.empty()) return {};
  if (system.node.versions.empty())
    return Error::bad_input("--upgrade-to needs nodes that [node] start runs",
                            "to upgrade a running cluster, put your command after --");
  std::vector<systems::Launch*> launches{&system.node};
  for (auto& [number, launch] : system.node.roles) launches.push_back(&launch);
  for (systems::Launch* launch : launches) launch->versions.resize(1);
  for (const std::string& name : programs) {
    const std::string path = path_of_program(name);
    if (path.empty())
      return Error::bad_input(fmt::format("--upgrade-to {}: there is no such program", escape_controls(name)),
                              "give its path, or a name that is found in the PATH");
    for (systems::Launch* launch : launches) {
      if (auto added = add_version(*launch, path); !added) return added;
    }
    if (std::ranges::count(system.node.uploads, path) == 0) system.node.uploads.push_back(path);
  }
  return {};
}

}  // namespace faultline::cli
