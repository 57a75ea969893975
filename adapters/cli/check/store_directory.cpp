#include "store_directory.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>

#include "checker/consistency.hpp"
#include "history/read/records/etcd_directory.hpp"

namespace faultline::cli {

Result<std::string> history_file(const std::string& path) {
  namespace fs = std::filesystem;
  std::error_code ignored;
  if (!fs::is_directory(path, ignored) || is_etcd_directory(path)) return path;
  for (const fs::path& directory : {fs::path(path), fs::path(path) / "latest"}) {
    for (const char* name : {"history.edn", "history.jsonl", "history.json", "history.txt"}) {
      for (const char* compression : {"", ".gz", ".zst"}) {
        const fs::path file = directory / (std::string(name) + compression);
        if (fs::is_regular_file(file, ignored)) return file.string();
      }
    }
  }
  return Error::bad_input(
      fmt::format("{}: error: the directory holds no history.edn, history.jsonl or history.txt", path),
      fs::exists(fs::path(path) / "test.jepsen", ignored)
          ? "test.jepsen is Jepsen's binary format; export its history as EDN"
          : "name the directory of one test, such as store/latest, or the history's file");
}

std::string model_of_store(const std::string& file) {
  std::error_code ignored;
  const std::filesystem::path whole = std::filesystem::canonical(file, ignored);
  const std::string workload = whole.parent_path().parent_path().filename().string();
  const bool is_stored = whole.filename().string().starts_with("history.");
  return is_stored && std::ranges::count(convergence_models, workload) > 0 ? workload : "";
}

}  // namespace faultline::cli
