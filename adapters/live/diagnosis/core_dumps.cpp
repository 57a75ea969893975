#include "core_dumps.hpp"

#include <elf.h>
#include <sys/resource.h>

#include <algorithm>
#include <cstring>
#include <fstream>

#include "adapters/live/procfs/procfs.hpp"
#include "unwinder.hpp"

namespace faultline::live {
namespace {

namespace fs = std::filesystem;

std::string core_pattern() {
  const std::string text = read_proc("/proc/sys/kernel/core_pattern");
  return text.substr(0, text.find('\n'));
}

bool is_core_file(const fs::path& file) {
  std::error_code ignored;
  if (!fs::is_regular_file(fs::symlink_status(file, ignored))) return false;
  Elf64_Ehdr header{};
  std::ifstream(file, std::ios::binary).read(reinterpret_cast<char*>(&header), sizeof header);
  return std::memcmp(header.e_ident, ELFMAG, SELFMAG) == 0 && header.e_type == ET_CORE;
}

Result<void> set_core_limit(pid_t pid, rlim_t bytes) {
  rlimit limit{};
  if (::prlimit(pid, RLIMIT_CORE, nullptr, &limit) == 0) {
    if (limit.rlim_max == 0) return Error::environment("the hard limit on cores is 0", "raise `ulimit -Hc`");
    limit.rlim_cur = std::min(bytes, limit.rlim_max);
    if (::prlimit(pid, RLIMIT_CORE, &limit, nullptr) == 0) return {};
  }
  if (errno == ESRCH) return {};
  return Error::environment("the daemon's limit on cores cannot be raised", "run with CAP_SYS_RESOURCE");
}

// A core of a process with a sanitizer would span terabytes of shadow memory, and the sanitizer prints a stack itself.
bool has_shadow_memory(pid_t pid) {
  constexpr std::uint64_t most_pages = std::uint64_t{1} << 28;
  return std::strtoull(read_proc(proc_path(pid, "statm")).c_str(), nullptr, 10) > most_pages;
}

}  // namespace

Result<void> check_core_pattern(std::string_view pattern) {
  if (!pattern.empty() && pattern.find_first_of("|@/") == std::string_view::npos) return {};
  return Error::environment("kernel.core_pattern is '" + std::string(pattern) + "'",
                            "run `sudo sysctl kernel.core_pattern=core`, or build with -fsanitize=address");
}

CoreDumps::CoreDumps(const fs::path& data_directory) {
  std::error_code error;
  data_directory_ = fs::canonical(data_directory, error);
  if (error) data_directory_ = data_directory;
  directories_ = {data_directory_};
}

Result<void> CoreDumps::check_directory(const fs::path& directory) const {
  if (!(directory.string() + "/").starts_with(data_directory_.string() + "/"))
    return Error::environment("the daemon works in " + directory.string() + ", where a core must not be left",
                              "let it stay in {data}");
  std::error_code ignored;
  const fs::path core = directory / core_pattern();
  if (fs::exists(core, ignored) && !is_core_file(core))
    return Error::environment("a core would replace " + core.string(), "give that file another name");
  return {};
}

Result<void> CoreDumps::allow(pid_t pid) const {
  // All nodes may crash at once, and their cores must not fill the disk.
  constexpr std::uintmax_t largest_core = std::uintmax_t{2} << 30, shares_of_disk = 8;
  std::error_code ignored;
  return set_core_limit(pid, std::min(largest_core, fs::space(data_directory_, ignored).available / shares_of_disk));
}

void CoreDumps::became_ready(pid_t pid) {
  const std::vector<pid_t> family = family_of(pid);
  const bool was_allowed = allowed_.ok();
  if (family.empty()) return;
  allowed_ = check_core_pattern(core_pattern());
  if (allowed_) allowed_ = has_unwinder();
  for (const pid_t member : family) {
    std::error_code error;
    const fs::path directory = fs::read_symlink("/proc/" + std::to_string(member) + "/cwd", error);
    if (!allowed_ || error == std::errc::no_such_file_or_directory) continue;
    allowed_ = error ? Error::environment("the daemon may not be examined", "run with CAP_SYS_PTRACE")
                     : check_directory(directory);
    if (allowed_) directories_.insert(directory);
  }
  for (const pid_t member : family) {
    if (allowed_ && !has_shadow_memory(member)) allowed_ = allow(member);
    if (!allowed_ && was_allowed) (void)set_core_limit(member, 0).ok();
  }
}

void CoreDumps::launching(pid_t pid) {
  remove_cores();
  if (allowed_) allowed_ = allow(pid);
}

std::vector<fs::path> CoreDumps::cores() const {
  const std::string pattern = core_pattern();
  const std::string prefix = pattern.substr(0, pattern.find('%'));
  std::vector<fs::path> found;
  for (const fs::path& directory : directories_) {
    std::error_code error;
    for (fs::directory_iterator entry(directory, error), end; !error && entry != end; entry.increment(error)) {
      if (entry->path().filename().string().starts_with(prefix) && is_core_file(*entry)) found.push_back(*entry);
    }
  }
  return found;
}

void CoreDumps::remove_cores() const {
  std::error_code ignored;
  for (const fs::path& core : cores()) fs::remove(core, ignored);
}

Result<std::vector<std::string>> CoreDumps::take_stack() {
  const std::vector<fs::path> found = cores();
  if (found.empty() && !allowed_) return allowed_.error();
  if (found.empty())
    return Error::environment("the daemon left no core",
                              "check that it keeps its user and its `ulimit -c`, or build with -fsanitize=address");
  std::error_code ignored;
  const auto written_at = [&ignored](const fs::path& core) { return fs::last_write_time(core, ignored); };
  auto stack = unwind_core(*std::ranges::max_element(found, {}, written_at));
  remove_cores();
  return stack;
}

}  // namespace faultline::live
