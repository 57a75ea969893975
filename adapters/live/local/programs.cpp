#include <faultline/live/programs.hpp>

#include <fmt/format.h>

#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>

namespace faultline::live {

std::string search_path() {
  const char* path = std::getenv("PATH");
  return path == nullptr ? "" : path;
}

std::optional<std::string> program_in(const std::string& name, std::string_view folders) {
  const auto is_program = [](const std::string& path) {
    std::error_code ignored;
    return ::access(path.c_str(), X_OK) == 0 && !std::filesystem::is_directory(path, ignored);
  };
  if (name.find('/') != std::string::npos) return is_program(name) ? std::optional(name) : std::nullopt;
  for (std::size_t at = 0; at < folders.size();) {
    const std::size_t end = std::min(folders.find(':', at), folders.size());
    std::string candidate = fmt::format("{}/{}", folders.substr(at, end - at), name);
    if (end > at && is_program(candidate)) return candidate;
    at = end + 1;
  }
  return std::nullopt;
}

Result<std::string> find_daemon(const TargetFacts& facts, const std::string& wanted) {
  const std::string name = wanted.empty() ? std::string(facts.program) : wanted;
  std::string folders = search_path();
  if (facts.package.empty()) {
    std::error_code ignored;
    const auto here = std::filesystem::read_symlink("/proc/self/exe", ignored).parent_path();
    folders = fmt::format("{}:{}:{}", here.string(), (here.parent_path() / "bin").string(), folders);
  }
  if (auto found = program_in(name, folders)) return *found;
  return Error::environment(fmt::format("{} is not installed: no program '{}' in {}", facts.name, name, folders),
                            facts.package.empty() ? "build it: it is part of every full build and installation"
                                                  : fmt::format("apt install {}", facts.package));
}

}  // namespace faultline::live
