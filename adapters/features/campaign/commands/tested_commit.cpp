#include "tested_commit.hpp"

#include <faultline/text.hpp>

#include <cstdlib>
#include <filesystem>

#include "adapters/live/local/spawn.hpp"

namespace faultline::cli {
namespace {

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

}  // namespace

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

}  // namespace faultline::cli
