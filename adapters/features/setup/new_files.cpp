#include "new_files.hpp"

#include "adapters/platform/system.hpp"

namespace faultline::cli {

Result<std::vector<std::string>> write_new_files(const std::filesystem::path& folder, const systems::Texts& files) {
  namespace fs = std::filesystem;
  std::error_code ignored;  // writing tells
  std::vector<std::string> paths;
  for (const auto& file : files) {
    paths.push_back(folder / file.first);
    fs::path existing = paths.back();
    while (existing.has_relative_path() && !fs::exists(fs::symlink_status(existing, ignored)))
      existing = existing.parent_path();
    if (existing == paths.back() || (!existing.empty() && !fs::is_directory(existing, ignored)))
      return Error::bad_input(existing.string() + " exists; nothing was written",
                              "move it away, and merge your changes into the new file afterwards");
  }
  for (const auto& [name, text] : files) {
    fs::create_directories((folder / name).parent_path(), ignored);
    if (auto written = write_file(folder / name, text); !written) return written.error();
  }
  return paths;
}

}  // namespace faultline::cli
