#include "spelling.hpp"

#include <faultline/text.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstdlib>

#include "history/base/phrases.hpp"

namespace faultline::inline platform {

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

std::string program_as_called() {
  const char* program = std::getenv(variable);
  return program == nullptr || *program == '\0' ? "faultline" : shortest(program);
}

std::string called_as() { return shell_word(program_as_called()); }

std::string whole_path(const std::filesystem::path& file) {
  std::error_code error;
  const std::filesystem::path whole = std::filesystem::weakly_canonical(std::filesystem::absolute(file, error), error);
  return (error ? file : whole).string();
}

std::string path_from_here(const std::filesystem::path& file) {
  std::error_code error;
  const std::filesystem::path whole = std::filesystem::absolute(file, error).lexically_normal();
  const std::filesystem::path relative = whole.lexically_relative(std::filesystem::current_path(error));
  const bool is_below = !relative.empty() && *relative.begin() != "..";
  return (is_below ? relative : whole).string();
}

std::string command_on(std::string_view verb, const std::filesystem::path& file) {
  return called_as() + " " + std::string(verb) + " " + shell_word(whole_path(file));
}

std::string harmless_line(std::string_view text) {
  std::string out;
  for (std::size_t at = 0; at <= text.size();) {
    const std::size_t end = std::min(text.find('\\', at), text.size());
    out += escape_controls(text.substr(at, end - at));
    if (end < text.size()) out += '\\';
    at = end + 1;
  }
  return out;
}

std::string bytes_text(std::uint64_t bytes) {
  constexpr std::array<std::pair<std::string_view, double>, 3> size_units{
      {{"KiB", 1024.0}, {"MiB", 1048576.0}, {"GiB", 1073741824.0}}};
  const double amount = static_cast<double>(bytes);
  for (std::size_t i = size_units.size(); i-- > 0;) {
    if (amount >= size_units[i].second)
      return fmt::format("{:.1f} {}", amount / size_units[i].second, size_units[i].first);
  }
  return fmt::format("{} bytes", bytes);
}

}  // namespace faultline::inline platform
