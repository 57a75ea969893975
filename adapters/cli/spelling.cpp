#include "spelling.hpp"

#include <cstdlib>

#include "options/units.hpp"

namespace faultline::cli {

namespace {

constexpr const char* variable = "FAULTLINE_CALLED_AS";

// What is found by its name in the PATH was called by its name: the kernel tells a script its whole path.
std::string shortest(const std::filesystem::path& program) {
  if (!program.is_absolute()) return program.string();
  const char* path = std::getenv("PATH");
  std::error_code ignored;
  for (const std::string& folder : split(path == nullptr ? "" : path, ':')) {
    const std::filesystem::path found = std::filesystem::path(folder) / program.filename();
    if (std::filesystem::exists(found, ignored))
      return found == program ? program.filename().string() : program.string();
  }
  return program.string();
}

}  // namespace

void remember_call(const char* program) {
  if (program != nullptr && *program != '\0') ::setenv(variable, program, 0);
}

std::string called_as() {
  const char* program = std::getenv(variable);
  return program == nullptr || *program == '\0' ? "faultline" : shell_word(shortest(program));
}

std::string whole_path(const std::filesystem::path& file) {
  std::error_code error;
  const std::filesystem::path whole = std::filesystem::weakly_canonical(std::filesystem::absolute(file, error), error);
  return shell_word((error ? file : whole).string());
}

std::string command_on(std::string_view verb, const std::filesystem::path& file) {
  return called_as() + " " + std::string(verb) + " " + whole_path(file);
}

}  // namespace faultline::cli
