#include "thread_dump.hpp"

#include <elf.h>

#include <algorithm>
#include <csignal>
#include <fstream>
#include <set>
#include <thread>

#include <faultline/live/traffic.hpp>

#include "adapters/live/procfs/procfs.hpp"
#include "leftovers/signals.hpp"
#include "supervision/log_scanner.hpp"
#include "unwinder.hpp"
#include "virtual_threads.hpp"

namespace faultline::live {
namespace {

// Go's linker adds sections of its own, and stripping keeps them.
bool is_go_program(const std::string& file) {
  std::ifstream in(file, std::ios::binary);
  const auto read_at = [&in](std::uint64_t offset, void* into, std::size_t size) {
    in.seekg(static_cast<std::streamoff>(offset)).read(static_cast<char*>(into), static_cast<std::streamsize>(size));
  };
  Elf64_Ehdr header{};
  Elf64_Shdr table{};
  std::string section_names(4096, '\0');
  read_at(0, &header, sizeof header);
  read_at(header.e_shoff + header.e_shstrndx * sizeof table, &table, sizeof table);
  read_at(table.sh_offset, section_names.data(), std::min<std::size_t>(table.sh_size, section_names.size()));
  return section_names.find(".go.buildi") != std::string::npos;
}

// Drops the frames of Go's runtime, and the goroutines that have no others.
std::vector<std::string> own_goroutines(const std::vector<std::string>& dump) {
  std::vector<std::vector<std::string>> goroutines;
  for (std::size_t at = 0; at + 1 < dump.size(); ++at) {
    const std::string& line = dump[at];
    if (line.starts_with("goroutine ")) goroutines.push_back({line});
    const bool is_call = line.ends_with(')') && dump[at + 1].starts_with("    ");
    if (goroutines.empty() || !is_call || line.starts_with("runtime.")) continue;
    const std::string location = dump[at + 1].substr(4);
    const std::size_t location_end = std::min(location.find(" +0x"), location.find(" fp="));
    goroutines.back().push_back("    " + line.substr(0, line.rfind('(')) + " at " + location.substr(0, location_end));
  }
  std::vector<std::string> kept;
  for (const std::vector<std::string>& lines : goroutines) {
    if (lines.size() > 1) kept.insert(kept.end(), lines.begin(), lines.end());
  }
  return kept;
}

// Virtual threads come first: they hold the program's own code, and a long dump loses its end.
std::vector<std::string> with_virtual_threads(std::vector<std::string> dump, const NodeDaemon& daemon, pid_t jvm,
                                              const std::function<bool()>& is_stopping) {
  const DaemonSpec spec = daemon.spec();
  const auto temporary = spec.environment.find("TMPDIR");
  const bool has_directory = temporary != spec.environment.end() && temporary->second.starts_with('/');
  const auto threads = dump_virtual_threads(jvm, has_directory ? temporary->second : "/tmp", is_stopping);
  if (threads) {
    dump.insert(dump.begin(), threads.value().begin(), threads.value().end());
  } else if (std::ranges::any_of(dump, [](const std::string& line) { return line.starts_with("\"VirtualThread-"); })) {
    dump.insert(dump.begin(), "Virtual threads are missing: " + threads.error().message);
  }
  return dump;
}

}  // namespace

std::vector<std::string> await_dump(const NodeDaemon& daemon, std::uint64_t log_end,
                                    const std::function<bool()>& is_stopping, std::string_view first) {
  constexpr Duration pause = std::chrono::milliseconds(250), limit = std::chrono::seconds(5);
  std::string text;
  for (const Instant until = steady_now() + limit; steady_now() < until && !is_stopping();) {
    std::this_thread::sleep_for(pause);
    const LogChunk chunk = daemon.read_log(log_end, /*to_end=*/false);
    log_end = chunk.end;
    text += chunk.text;
    if (chunk.text.empty() && !text.empty() && text.find(first) != std::string::npos) break;
  }
  return plain_lines(std::string_view(text).substr(std::min(text.find(first), text.size())));
}

Result<std::vector<std::string>> dump_threads(const NodeDaemon& daemon, std::uint64_t log_end,
                                              const std::function<bool()>& is_stopping) {
  const pid_t root = daemon.identity().pid;
  const pid_t server = server_of(root);
  const std::string process = "/proc/" + std::to_string(server);
  const bool is_go = is_go_program(process + "/exe");
  const bool is_jvm = read_proc(process + "/maps").find("/libjvm.so") != std::string::npos;
  if (!is_go && !is_jvm) return unwind_process(server, is_stopping);
  if (!signal_member({.root = root, .mark = {}}, server, SIGQUIT)) return Error::environment("the daemon has ended");
  std::vector<std::string> dump = await_dump(daemon, log_end, is_stopping, is_go ? "goroutine " : "Full thread dump");
  if (is_go) dump = own_goroutines(dump);
  if (dump.empty()) return Error::environment("the daemon logged none after SIGQUIT");
  return is_go ? dump : with_virtual_threads(std::move(dump), daemon, server, is_stopping);
}

}  // namespace faultline::live
