#include "run_directory.hpp"

#include <fmt/format.h>

#include <system_error>

#include "adapters/platform/outputs.hpp"
#include "adapters/platform/system.hpp"

namespace faultline::runner {

namespace {

Error cannot(const std::filesystem::path& path, const std::string& why) {
  return Error::environment(fmt::format("{}: cannot create the run directory: {}", path.string(), why),
                            "choose a writable directory with --out");
}

// Best effort: a filesystem without symbolic links only loses the shortcut.
void link_latest(const std::filesystem::path& out, const std::filesystem::path& target) {
  if (!may_replace_latest(out)) return;
  std::error_code ignored;
  const std::filesystem::path temporary = out / fmt::format(".latest.{:x}", random_seed());
  std::filesystem::create_directory_symlink(target, temporary, ignored);
  if (ignored) return;
  std::filesystem::rename(temporary, out / "latest", ignored);
  if (ignored) std::filesystem::remove(temporary, ignored);
}

}  // namespace

Result<RunDirectory> RunDirectory::create(const std::filesystem::path& out, const std::string& name,
                                          const std::string& utc) {
  std::error_code error;
  std::filesystem::create_directories(out / name, error);
  if (error) return cannot(out / name, error.message());
  constexpr int most_in_one_second = 1000;
  for (int attempt = 1; attempt <= most_in_one_second; ++attempt) {
    const std::string leaf = attempt == 1 ? utc : fmt::format("{}-{}", utc, attempt);
    if (std::filesystem::create_directory(out / name / leaf, error)) {
      link_latest(out, std::filesystem::path(name) / leaf);
      return RunDirectory(out / name / leaf);
    }
    if (error) return cannot(out / name / leaf, error.message());
  }
  return cannot(out / name, "a thousand runs began in this second");
}

Result<RunDirectory> RunDirectory::open(const std::filesystem::path& path) {
  for (const char* needed : {"run.toml", "history.jsonl"}) {
    std::error_code error;
    if (!std::filesystem::exists(path / needed, error)) {
      return Error::bad_input(fmt::format("{}: this is not a run directory: it has no {}", path.string(), needed),
                              "give the directory that `faultline run` printed, e.g. runs/latest");
    }
  }
  return RunDirectory(path);
}

}  // namespace faultline::runner
