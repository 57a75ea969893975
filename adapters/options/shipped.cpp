#include "shipped.hpp"

#include <algorithm>

#include "units.hpp"

namespace faultline::cli {
namespace {

std::filesystem::path shipped_directory(std::string_view kind, std::string_view name) {
  std::error_code error;
  const auto prefix = std::filesystem::read_symlink("/proc/self/exe", error).parent_path().parent_path();
  const auto directory = prefix / "share/faultline" / kind / name;
  const auto real = std::filesystem::canonical(directory, error);
  return error ? directory : real;
}

}  // namespace

std::string_view catalogue_names() {
  return
#include "catalogue_names.inc"
      ;
}

bool is_in_catalogue(std::string_view name) { return std::ranges::count(split(catalogue_names(), '|'), name) > 0; }

std::filesystem::path catalogue_directory(std::string_view name) { return shipped_directory("catalogue", name); }
std::filesystem::path example_directory(std::string_view name) { return shipped_directory("examples", name); }
std::filesystem::path ci_template(std::string_view name) { return shipped_directory("ci", name); }

std::filesystem::path actions_file_named(const std::string& name) {
  if (name != "kubectl" && name != "systemctl") return name;
  return shipped_directory("actions", name + ".toml");
}

}  // namespace faultline::cli
