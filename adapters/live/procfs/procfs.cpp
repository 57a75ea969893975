#include "procfs.hpp"

#include <arpa/inet.h>
#include <dirent.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <filesystem>
#include <map>
#include <memory>
#include <set>
#include <sstream>
#include <string_view>

#include <fcntl.h>
#include <unistd.h>

#include "history/base/descriptor.hpp"
#include "history/base/parse_number.hpp"

namespace faultline::live {
namespace {

template <class Visit>
void for_each_entry(const std::string& directory, Visit visit) {
  const std::unique_ptr<DIR, int (*)(DIR*)> stream(::opendir(directory.c_str()), [](DIR* d) { return ::closedir(d); });
  if (!stream) return;
  while (const dirent* entry = ::readdir(stream.get())) visit(std::string_view(entry->d_name), entry->d_ino);
}

// The command's name, in parentheses, may hold anything, also ')': fields are counted from the last one.
std::optional<ProcessStat> parse_stat(const std::string& text) {
  const auto close = text.rfind(')');
  if (close == std::string::npos) return std::nullopt;
  std::istringstream fields(text.substr(close + 1));
  ProcessStat stat;
  fields >> stat.state >> stat.parent >> stat.group;
  std::string skipped;
  constexpr int first_skipped = 6;
  constexpr int start_time_field = 22;
  for (int field = first_skipped; field < start_time_field; ++field) fields >> skipped;
  fields >> stat.start_time;
  if (!fields) return std::nullopt;
  return stat;
}

std::map<pid_t, ino_t> process_inodes() {
  std::map<pid_t, ino_t> inodes;
  for_each_entry("/proc", [&](std::string_view name, ino_t inode) {
    if (const auto pid = parse_number<pid_t>(name)) inodes.emplace(*pid, inode);
  });
  return inodes;
}

bool has_in_environment(pid_t pid, const std::string& assignment) {
  const std::string environment = '\0' + read_proc(proc_path(pid, "environ")) + '\0';
  return environment.find('\0' + assignment + '\0') != std::string::npos;
}

std::vector<pid_t> family_among(pid_t pid, const std::vector<pid_t>& candidates) {
  std::multimap<pid_t, pid_t> children;
  std::vector<pid_t> family;
  for (const pid_t other : candidates) {
    const auto stat = read_stat(other);
    if (!stat || stat->state == 'Z' || stat->state == 'X') continue;
    if (other == pid) family.push_back(pid);
    if (other != pid) children.emplace(stat->parent, other);
  }
  for (std::size_t i = 0; i < family.size(); ++i) {
    for (auto [child, end] = children.equal_range(family[i]); child != end; ++child) family.push_back(child->second);
  }
  return family;
}

}  // namespace

// Files of /proc have no size and may fail halfway, when their process ends; what was read until then is returned.
std::string read_proc(const std::string& path) {
  const Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  std::string text;
  std::array<char, 16384> chunk{};
  for (ssize_t n = 0; file && (n = ::read(file.get(), chunk.data(), chunk.size())) > 0;) {
    text.append(chunk.data(), static_cast<std::size_t>(n));
  }
  return text;
}

std::optional<ProcessStat> read_stat(pid_t pid) { return parse_stat(read_proc(proc_path(pid, "stat"))); }

std::optional<std::uint64_t> start_time(pid_t pid) {
  return read_stat(pid).transform([](const ProcessStat& stat) { return stat.start_time; });
}

std::string status_field(pid_t pid, std::string_view name) {
  std::istringstream lines(read_proc(proc_path(pid, "status")));
  const std::string prefix = std::string(name) + ":";
  for (std::string line; std::getline(lines, line);) {
    if (line.starts_with(prefix)) return line.erase(0, line.find_first_not_of(" \t", prefix.size()));
  }
  return {};
}

std::vector<pid_t> threads_of(pid_t pid) {
  std::vector<pid_t> tids;
  for_each_entry(proc_path(pid, "task"), [&](std::string_view name, ino_t) {
    if (const auto tid = parse_number<pid_t>(name)) tids.push_back(*tid);
  });
  std::ranges::sort(tids);
  return tids;
}

char thread_state(pid_t pid, pid_t tid) {
  return parse_stat(read_proc(proc_path(pid, "task/" + std::to_string(tid) + "/stat"))).value_or(ProcessStat()).state;
}

std::string thread_states(pid_t pid) {
  std::string states;
  for (const pid_t tid : threads_of(pid)) states += thread_state(pid, tid);
  std::erase(states, '?');
  return states;
}

std::vector<pid_t> all_processes() {
  std::vector<pid_t> pids;
  for (const auto& [pid, inode] : process_inodes()) pids.push_back(pid);
  return pids;
}

std::vector<pid_t> group_members(pid_t group) {
  std::vector<pid_t> members;
  if (group > 1 && ::kill(-group, 0) != 0 && errno == ESRCH) return members;
  for (const pid_t pid : all_processes()) {
    const auto stat = ::getpgid(pid) == group ? read_stat(pid) : std::nullopt;
    if (stat && stat->state != 'Z' && stat->state != 'X') members.push_back(pid);
  }
  return members;
}

std::vector<pid_t> processes_with_environment(const std::string& assignment) {
  std::vector<pid_t> found = all_processes();
  std::erase_if(found, [&](pid_t pid) { return !has_in_environment(pid, assignment); });
  return found;
}

ProcessCensus::ProcessCensus() : inodes_(process_inodes()) {}

std::vector<pid_t> ProcessCensus::marked_family_of(pid_t pid, const std::string& assignment) const {
  std::vector<pid_t> newer;
  for (const auto& [other, inode] : process_inodes()) {
    const auto known = inodes_.find(other);
    if (known == inodes_.end() || known->second != inode) newer.push_back(other);
  }
  std::vector<pid_t> family = family_among(pid, newer);
  for (const pid_t other : newer) {
    if (std::ranges::count(family, other) == 0 && has_in_environment(other, assignment)) family.push_back(other);
  }
  return family;
}

std::string boot_id() {
  std::string id = read_proc("/proc/sys/kernel/random/boot_id");
  while (!id.empty() && id.back() == '\n') id.pop_back();
  return id;
}

std::vector<pid_t> family_of(pid_t pid) { return family_among(pid, all_processes()); }

// A process that is ending is hidden too, but has no command line any more.
pid_t hidden_in_family_of(pid_t pid) {
  for (const pid_t member : family_of(pid)) {
    std::error_code error;
    (void)std::filesystem::read_symlink(proc_path(member, "exe"), error);
    if (error == std::errc::permission_denied && !read_proc(proc_path(member, "cmdline")).empty()) return member;
  }
  return 0;
}

std::vector<OpenFile> files_open_in(pid_t pid) {
  namespace fs = std::filesystem;
  std::vector<OpenFile> files;
  std::error_code error, gone;
  for (fs::directory_iterator at(proc_path(pid, "fd"), error), end; !error && at != end; at.increment(error)) {
    const bool is_written = (at->symlink_status(gone).permissions() & fs::perms::owner_write) != fs::perms::none;
    files.push_back({std::stoi(at->path().filename()), fs::read_symlink(*at, gone), is_written});
  }
  return files;
}

std::set<std::string> descriptor_links_of(pid_t pid) {
  std::set<std::string> links;
  for (OpenFile& file : files_open_in(pid)) links.insert(std::move(file.target));
  return links;
}

std::string address_in_table(const char* hexadecimal) {
  std::array<unsigned, 4> words{};
  const bool is_v4 = std::sscanf(hexadecimal, "%8x%8x%8x%8x", &words[0], &words[1], &words[2], &words[3]) == 1;
  const bool is_mapped = words[0] == 0 && words[1] == 0 && words[2] == htonl(0xffff);
  std::array<char, INET6_ADDRSTRLEN> text{};
  return ::inet_ntop(is_v4 || is_mapped ? AF_INET : AF_INET6, &words[is_mapped ? 3 : 0], text.data(), text.size());
}

std::vector<std::string> listening_of(pid_t pid) {
  const std::set<std::string> open = descriptor_links_of(pid);
  std::vector<std::string> found;
  std::istringstream lines(read_proc(proc_path(pid, "net/tcp")) + read_proc(proc_path(pid, "net/tcp6")));
  for (std::string line; std::getline(lines, line);) {
    // Columns as in proc_net(5); the state 0A is "listening".
    std::array<char, 33> host{};
    unsigned port = 0;
    unsigned long inode = 0;
    if (std::sscanf(line.c_str(), "%*s %32[0-9A-F]:%x %*s 0A %*s %*s %*s %*s %*s %lu", host.data(), &port, &inode) != 3)
      continue;
    if (!open.contains("socket:[" + std::to_string(inode) + "]")) continue;
    std::string name = address_in_table(host.data());
    if (name.find(':') != std::string::npos) name = '[' + name + ']';
    found.push_back(name + ":" + std::to_string(port));
  }
  return found;
}

bool is_dumping_core(pid_t pid) { return status_field(pid, "CoreDumping") == "1"; }

pid_t server_of(pid_t pid) {
  for (const pid_t member : family_of(pid)) {
    if (!listening_of(member).empty()) return member;
  }
  return pid;
}

}  // namespace faultline::live
