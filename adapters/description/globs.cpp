#include "globs.hpp"

#include <glob.h>

#include <algorithm>
#include <cstring>

namespace faultline::systems {

std::vector<std::string> matches_of(const std::string& pattern) {
  glob_t found{};
  std::vector<std::string> paths;
  if (::glob(pattern.c_str(), 0, nullptr, &found) == 0) paths.assign(found.gl_pathv, found.gl_pathv + found.gl_pathc);
  ::globfree(&found);
  std::ranges::sort(paths,
                    [](const std::string& a, const std::string& b) { return ::strverscmp(a.c_str(), b.c_str()) > 0; });
  return paths;
}

Result<std::vector<std::filesystem::path>> files_matching(const std::filesystem::path& directory,
                                                          const std::string& pattern) {
  namespace fs = std::filesystem;
  constexpr std::size_t most_files = 1000;
  std::string literal;
  for (const char c : directory.string()) {
    if (std::strchr("*?[\\", c) != nullptr) literal += '\\';
    literal += c;
  }
  std::vector<fs::path> files;
  for (const fs::path match : matches_of(literal + "/" + pattern)) {
    std::error_code error, ignored;
    if (fs::is_regular_file(match, ignored)) files.push_back(match.lexically_normal());
    for (fs::recursive_directory_iterator at(match, error), end; !error && at != end && files.size() <= most_files;
         at.increment(error)) {
      const std::string name = at->path().filename().string();
      if (name.starts_with('.') || name == "__pycache__") {
        at.disable_recursion_pending();
      } else if (at->is_regular_file(ignored)) {
        files.push_back(at->path().lexically_normal());
      }
    }
  }
  if (files.size() > most_files) return Error::bad_input("it matches more than 1,000 files; list only the sources");
  return files;
}

}  // namespace faultline::systems
