#include "tested_build.hpp"

#include <faultline/live/programs.hpp>
#include <faultline/text.hpp>

#include <fmt/format.h>

#include <cstdlib>
#include <filesystem>
#include <set>

#include "adapters/cli/run/features.hpp"
#include "adapters/live/local/spawn.hpp"
#include "adapters/live/secrets/secret_search.hpp"
#include "adapters/platform/outputs.hpp"
#include "adapters/platform/read_file.hpp"
#include "adapters/platform/system.hpp"
#include "history/base/phrases.hpp"

namespace faultline::cli {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t digits_of_commit = 12;

// Without the option, `git status` would rewrite the user's index, perhaps as root.
std::string output_of_git(const std::filesystem::path& directory, std::vector<std::string> words) {
  words.insert(words.begin(), {"git", "--no-optional-locks", "-C", directory.string()});
  const auto ran = live::run_command(words, "", "", std::chrono::minutes(1));
  return ran ? ran.value().output : "";
}

std::string commit_of_description(std::filesystem::path directory) {
  if (std::error_code ignored; !std::filesystem::is_directory(directory, ignored)) directory = directory.parent_path();
  // A directory that merely lies in a checkout, such as Faultline's own, is not of that commit.
  if (output_of_git(directory, {"ls-files"}).empty()) return {};
  const std::string commit = output_of_git(directory, {"rev-parse", "--verify", "HEAD"}).substr(0, digits_of_commit);
  const bool is_dirty = !commit.empty() && !output_of_git(directory, {"status", "--porcelain", "-uno"}).empty();
  return is_dirty ? commit + "-dirty" : commit;
}

std::string commit_in_variable(const char* name) {
  const char* const text = std::getenv(name);
  return text == nullptr ? "" : clip(escape_controls(text), 80);
}

std::string tested_commit(const campaign::Matrix& matrix) {
  std::string commit = commit_in_variable("FAULTLINE_COMMIT");
  for (const campaign::Subject& target : matrix.targets) {
    const bool is_tested = !matrix.hunt || &target == &matrix.targets[matrix.hunt->target];
    if (commit.empty() && is_tested && target.options.contains("system"))
      commit = commit_of_description(target.options.at("system"));
  }
  for (const char* name : {"GITHUB_SHA", "CI_COMMIT_SHA"}) {
    if (commit.empty()) commit = commit_in_variable(name).substr(0, digits_of_commit);
  }
  return commit;
}

// Only contents count, so that a checkout may move. SHA-256 would take a second for a large server, and nothing here is
// hostile. Results store the digest of the programs, so it must not change.
std::string digest_of(const std::set<std::string>& files, std::set<std::string> parts) {
  for (const std::string& file : files) {
    std::error_code ignored;
    const auto bytes = fs::is_regular_file(file, ignored) ? read_file(file) : std::string();
    if (bytes) parts.insert(std::to_string(std::hash<std::string>()(bytes.value())));
  }
  return fmt::format("{:016x}", std::hash<std::string>()(join({parts.begin(), parts.end()}, " ")));
}

std::string digest_of_programs(const std::vector<runner::RunConfig>& configs) {
  std::set<std::string> files, parts;
  for (const runner::RunConfig& config : configs) {
    const runner::SystemConfig& system = config.system;
    parts.insert(consent().hashed_actions(config));
    files.insert(system.upgrades.begin(), system.upgrades.end());
    if (const auto& described = system.description) {
      files.insert(described->file);
      files.insert(described->own_files.begin(), described->own_files.end());
      for (const auto& [need, path] : described->paths) files.insert(path);
      for (const systems::Command& start : described->node.versions)
        files.insert(live::program_in(start.front()).value_or(""));
    } else if (const auto daemon = live::find_daemon(system.row->facts, system.binary);
               daemon && system.placement.is_supervised) {
      files.insert(daemon.value());
    }
  }
  return digest_of(files, parts);
}

// These mark a run or bundle, a cache, a build of CMake, and the packages of Python or Node.js. All differ between machines.
bool is_generated(const fs::path& directory) {
  const auto has = [&directory](const char* name) { return is_present(directory / name); };
  return holds_results(directory) || directory.filename() == "node_modules" ||
         std::ranges::any_of(std::array{"run.toml", "CACHEDIR.TAG", "CMakeCache.txt", "pyvenv.cfg"}, has);
}

// A server may import any of them. Other files there are as likely to be its data or its logs.
std::set<std::string> sources_below(const fs::path& directory) {
  std::set<std::string> files;
  std::error_code error, ignored;
  for (fs::recursive_directory_iterator at(directory, fs::directory_options::skip_permission_denied, error), end;
       !error && at != end; at.increment(error)) {
    const bool is_hidden = at->path().filename().string().starts_with('.');
    if (is_hidden || (at->is_directory(ignored) && is_generated(at->path()))) {
      at.disable_recursion_pending();
    } else if (live::kind_of_file(at->path()) == live::TextKind::source_code) {
      files.insert(at->path());
    }
  }
  return files;
}

}  // namespace

campaign::Build tested_build(const campaign::Matrix& matrix, const std::vector<runner::RunConfig>& configs) {
  std::set<fs::path> directories;
  for (const runner::RunConfig& config : configs) {
    if (config.system.description) directories.insert(config.system.description->file.parent_path());
  }
  std::set<std::string> sources;
  for (const fs::path& directory : directories) sources.merge(sources_below(directory));
  campaign::Build build{.sources = digest_of(sources, {})};
  if (std::ranges::any_of(matrix.runs, [&](const campaign::RunSpec& run) { return matrix.simulated(run); }))
    build.simulator = tool_versions().at("version") + " " + tool_versions().at("commit");
  if (configs.empty()) return build;
  build.programs = digest_of_programs(configs);
  build.commit = tested_commit(matrix);
  return build;
}

}  // namespace faultline::cli
