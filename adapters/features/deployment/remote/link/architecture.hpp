// The processor architectures of remote nodes: which agent a node needs, and which programs it cannot run.
//
// A `platform` is what `uname -sm` prints on the node, such as "Linux aarch64". It is empty if the node has no uname.
#pragma once

#include <filesystem>
#include <string>

#include <faultline/result.hpp>

namespace faultline::live::remote {

// The platform that an ELF program is built for. It is empty for any other file, and for other architectures than
// x86-64 and arm64.
std::string platform_of_program(const std::filesystem::path& file);
// From the architecture of a container image, such as "amd64".
std::string platform_of_image(const std::string& architecture);

// The agent for that platform: `own`, which is built for this machine, or the one beside it, as `own`-arm64 or
// `own`-amd64. If that is missing, the error says how to build it.
Result<std::filesystem::path> agent_for(const std::string& platform, const std::filesystem::path& own);

// Refuses a program of another architecture. Scripts and data pass.
Result<void> check_runs_on(const std::string& platform, const std::filesystem::path& file);

}  // namespace faultline::live::remote
