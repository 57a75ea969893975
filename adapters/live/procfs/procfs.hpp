// What /proc says about processes. Everything here may be out of date when it returns; callers hold what keeps it true.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace faultline::live {

struct ProcessStat {
  char state = '?';  // R, S, D, T (stopped), t (traced), Z, X
  pid_t parent = 0;
  pid_t group = 0;
  std::uint64_t start_time = 0;  // clock ticks since boot
};

// nullopt: there is no such process (or /proc is not readable).
std::optional<ProcessStat> read_stat(pid_t pid);

// In clock ticks since boot. With the pid, it names a process for good.
std::optional<std::uint64_t> start_time(pid_t pid);
// A field of /proc/PID/status, e.g. "TracerPid"; empty if there is none.
std::string status_field(pid_t pid, std::string_view name);

// In ascending order; empty if it is gone.
std::vector<pid_t> threads_of(pid_t pid);
// The state of one thread, as in ProcessStat; '?' if it is gone.
char thread_state(pid_t pid, pid_t tid);
// The states of all its threads, e.g. "SSST"; empty if it is gone.
std::string thread_states(pid_t pid);

// Whether it has crashed, and the kernel is still writing its core.
bool is_dumping_core(pid_t pid);

// Every process, in ascending order.
std::vector<pid_t> all_processes();
// Members of a process group that are not zombies.
std::vector<pid_t> group_members(pid_t group);
// Live processes whose environment holds exactly `NAME=value`, as far as this user may see.
std::vector<pid_t> processes_with_environment(const std::string& assignment);

// The processes that existed at one moment. A daemon that starts later has none of them in its family, so a search for
// that family need not read them.
class ProcessCensus {
 public:
  ProcessCensus();
  // The newer processes that descend from `pid`, parents first, and then those whose environment has the assignment.
  [[nodiscard]] std::vector<pid_t> marked_family_of(pid_t pid, const std::string& assignment) const;

 private:
  std::map<pid_t, ino_t> inodes_;  // of the directories in /proc; a process that reuses a pid gets another
};

// "/proc/PID/NAME"
inline std::string proc_path(pid_t pid, const std::string& name) { return "/proc/" + std::to_string(pid) + "/" + name; }
// The text of a file of /proc; what could be read of it if its process ends meanwhile.
std::string read_proc(const std::string& path);

// Random per boot; empty if unreadable.
std::string boot_id();

// A process and those that descend from it, parents first; no zombies.
std::vector<pid_t> family_of(pid_t pid);
// The first of the process and its descendants that this one may not look into or trace; 0 if there is none. Without
// CAP_SYS_PTRACE, that is one which has changed its user or is not dumpable.
pid_t hidden_in_family_of(pid_t pid);

struct OpenFile {
  int descriptor = 0;
  std::string target;  // a path, or a name such as "socket:[4711]"
  bool is_written = false;
};
std::vector<OpenFile> files_open_in(pid_t pid);
// Their targets.
std::set<std::string> descriptor_links_of(pid_t pid);
// The numeric address for the hexadecimal words of /proc/net/tcp and tcp6.
std::string address_in_table(const char* hexadecimal);
// The TCP ports on which this process listens: "0.0.0.0:7000", "[::]:7000".
std::vector<std::string> listening_of(pid_t pid);
// The first of its family that listens: the server that a script has started. The process itself if none does.
pid_t server_of(pid_t pid);

}  // namespace faultline::live
