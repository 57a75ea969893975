#include "virtual_threads.hpp"

#include <fmt/format.h>

#include <fstream>

#include <faultline/live/programs.hpp>
#include <faultline/text.hpp>

#include "local/spawn.hpp"

namespace faultline::live {
namespace {

// A thread begins with `#30 "name" virtual WAITING 2027-01-02T03:04:05Z`, and its frames are indented.
std::vector<std::string> virtual_threads_in(std::istream& dump) {
  constexpr std::size_t most_lines = 500'000;
  std::vector<std::string> lines;
  bool is_virtual = false;
  for (std::string line; lines.size() < most_lines && std::getline(dump, line);) {
    if (line.starts_with('#')) {
      is_virtual = line.contains("\" virtual");
      if (is_virtual) lines.push_back("Virtual thread " + line);
    } else if (is_virtual && line.starts_with(' ')) {
      lines.push_back(line);
    }
  }
  return lines;
}

}  // namespace

Result<std::vector<std::string>> dump_virtual_threads(pid_t jvm, const std::filesystem::path& directory,
                                                      const std::function<bool()>& is_stopping) {
  namespace fs = std::filesystem;
  const fs::path process = fmt::format("/proc/{}", jvm);
  std::error_code ignored;
  const fs::path java = fs::read_symlink(process / "exe", ignored);
  const auto jcmd = program_in("jcmd", java.parent_path().string() + ":" + search_path());
  if (!jcmd) return Error::environment("jcmd is not installed", "install a JDK");

  const fs::path file = directory / fmt::format("faultline-threads-{}.txt", jvm);
  // The JVM opens this socket for jcmd, and leaves it behind when it is killed. It opens it again for the next one.
  const fs::path socket = process / fmt::format("root/tmp/.java_pid{}", jvm);
  const bool had_socket = fs::exists(socket, ignored);
  const auto ran = run_command({*jcmd, std::to_string(jvm), "Thread.dump_to_file", file.string()}, "", "",
                               std::chrono::seconds(15), is_stopping);
  if (!had_socket) fs::remove(socket, ignored);
  std::ifstream dump(file);
  fs::remove(file, ignored);
  if (!ran) return ran.error();
  if (!dump) return Error::environment("jcmd failed: " + clip(ran.value().output + ran.value().errors, 200));
  return virtual_threads_in(dump);
}

}  // namespace faultline::live
