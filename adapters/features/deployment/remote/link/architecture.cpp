#include "architecture.hpp"

#include <elf.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <fstream>

#include <faultline/text.hpp>

#include "node_link.hpp"

namespace faultline::live::remote {
namespace {

struct Architecture {
  std::string_view platform;
  Elf64_Half elf_machine;
  std::string_view name;  // Debian's, which the archives and the agents have in their names
};
constexpr std::array architectures{Architecture{"Linux x86_64", EM_X86_64, "amd64"},
                                   Architecture{"Linux aarch64", EM_AARCH64, "arm64"}};

// `agent` is where the file is expected. Its name is also that of the CMake target which builds it.
std::string how_to_build(const std::filesystem::path& agent) {
  const std::string target = agent.filename();
  const std::filesystem::path build = agent.parent_path().parent_path();
  std::error_code ignored;
  if (std::filesystem::exists(build / "CMakeCache.txt", ignored))
    return fmt::format("in the checkout, run: .ci/toolchain cross && cmake --build {} --target {}",
                       shell_word(build.string()), target);
  return fmt::format(
      "in a checkout of this version, run: .ci/toolchain cross && cmake --preset release && "
      "cmake --build build/release --target {0} && cp build/release/bin/{0} {1}",
      target, shell_word(agent.string()));
}

}  // namespace

std::string platform_of_program(const std::filesystem::path& file) {
  Elf64_Ehdr header{};
  std::ifstream(file, std::ios::binary).read(reinterpret_cast<char*>(&header), sizeof header);
  if (std::memcmp(header.e_ident, ELFMAG, SELFMAG) != 0) return {};
  const auto* found = std::ranges::find(architectures, header.e_machine, &Architecture::elf_machine);
  return found == architectures.end() ? "" : std::string(found->platform);
}

std::string platform_of_image(const std::string& architecture) {
  const auto* found = std::ranges::find(architectures, architecture, &Architecture::name);
  return found == architectures.end() ? "Linux " + architecture : std::string(found->platform);
}

Result<std::filesystem::path> agent_for(const std::string& platform, const std::filesystem::path& own) {
  if (check_runs_on(platform, own)) return own;
  const auto* needed = std::ranges::find(architectures, platform, &Architecture::platform);
  if (needed == architectures.end())
    return Error::bad_input("it runs " + escape_controls(clip(platform, 100)) + ", for which there is no agent",
                            "use hosts that run Linux on x86-64 or arm64");
  const std::filesystem::path other = fmt::format("{}-{}", own.string(), needed->name);
  if (std::error_code ignored; std::filesystem::exists(other, ignored) && check_runs_on(platform, other)) return other;
  return Error::bad_input(fmt::format("it runs {}, and the agent for that is missing at {}", platform, other.string()),
                          how_to_build(other));
}

Result<void> check_runs_on(const std::string& platform, const std::filesystem::path& file) {
  const std::string built_for = platform_of_program(file);
  if (platform.empty() || built_for.empty() || built_for == platform) return {};
  return Error::bad_input(
      fmt::format("it runs {}, but {} is built for {}", platform, file.string(), built_for),
      "name a build for the node's architecture, or install one on each node and name its path there");
}

}  // namespace faultline::live::remote
