// The guest's first process. It mounts the host's files under a layer in memory, runs the plan's command, and copies the
// results out. An error goes to the console and ends the guest.
#include <fcntl.h>
#include <net/if.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#include <csignal>
#include <fstream>

#include <fmt/format.h>
#include <faultline/formats.hpp>

#include "adapters/live/procfs/procfs.hpp"
#include "guest.hpp"
#include "history/base/descriptor.hpp"
#include "layout.hpp"

namespace faultline::deterministic {
namespace {

constexpr std::string_view guest_io = "/dev/io", latest_run = "/run/runs/latest";

std::filesystem::path in_io(std::string_view name) { return std::filesystem::path(guest_io) / name; }

void require(bool has_worked, const std::string& what) {
  if (!has_worked) throw std::system_error(errno, std::generic_category(), what);
}

void put_file(const std::filesystem::path& file, std::string_view bytes) {
  std::ofstream out(file, std::ios::binary);
  require(out.write(bytes.data(), static_cast<std::streamsize>(bytes.size())).flush().good(), file);
}

void mount_at(const std::filesystem::path& point, const char* type, const std::string& options = "") {
  std::filesystem::create_directories(point);
  require(::mount(type, point.c_str(), type, 0, options.c_str()) == 0, "mount " + point.string());
}

// The host resolves this path, in the kernel's working directory.
std::string on_host(const std::string& name) { return "/proc/self/cwd/" + name; }

// Shows `lower` at `point`, with the files of `layer`/upper above it.
void mount_overlay(const std::filesystem::path& point, const std::filesystem::path& lower,
                   const std::filesystem::path& layer) {
  std::filesystem::create_directories(layer / "work");
  mount_at(point, "overlay",
           fmt::format("lowerdir={0},upperdir={1}/upper,workdir={1}/work", lower.string(), layer.string()));
}

// Replaces the files that differ between two installations of the same packages.
void mount_root(const std::filesystem::path& root) {
  const std::filesystem::path layer = "/dev/top/system", etc = layer / "upper/etc";
  std::filesystem::create_directories(etc);
  put_file(etc / "hosts", "127.0.0.1 localhost\n");
  put_file(etc / "resolv.conf", "");
  std::string libraries = live::read_proc("/etc/ld.so.cache");
  constexpr std::size_t unit = 1 << 20;  // its size decides the addresses of all libraries
  libraries.resize((libraries.size() / unit + 1) * unit);
  put_file(etc / "ld.so.cache", libraries);
  mount_overlay(root, "/", layer);
  std::filesystem::create_directories(root / "dev");
  require(::mount("/dev", (root / "dev").c_str(), nullptr, MS_BIND, nullptr) == 0, "mount /dev");
  mount_at(root / guest_io.substr(1), "hostfs", on_host("io"));
  mount_at(root / "proc", "proc");
  mount_at(root / "sys", "sysfs");
  mount_at(root / "run", "tmpfs", "size=90%");
  std::filesystem::create_directory("/dev/shm");
  std::filesystem::create_symlink("/proc/self/fd", "/dev/fd");
}

void mount_role(const std::filesystem::path& root, const std::string& role) {
  for (int depth = 0; depth <= mounted_parents; ++depth) {
    const std::filesystem::path layer = fmt::format("/dev/top/{}-{}", role, depth);
    std::string lower = on_host("mounts/" + role + "/.");
    for (int up = depth; up < mounted_parents; ++up) lower += "/..";
    mount_at(layer / "lower", "hostfs", lower);
    std::filesystem::create_directories(layer / (depth < mounted_parents ? "upper/_" : "upper"));
    put_file(layer / "upper/__pycache__", "");  // hides what one checkout has and another lacks
    mount_overlay(root / mount_point(role, depth).relative_path(), layer / "lower", layer);
  }
}

void start_loopback() {
  const Descriptor socket(::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  ifreq request{};
  std::string_view("lo").copy(request.ifr_name, 2);
  request.ifr_flags = IFF_UP;
  require(::ioctl(socket.get(), SIOCSIFFLAGS, &request) == 0, "start lo");
}

void open_as(int number, const std::filesystem::path& file, int flags) {
  const int opened = ::open(file.c_str(), flags, 0644);
  require(opened >= 0 && ::dup2(opened, number) == number, file);
  if (opened != number) ::close(opened);
}

pid_t start_command(const Value& plan) {
  const pid_t child = ::fork();
  require(child >= 0, "fork");
  if (child > 0) return child;
  std::vector<std::string> words;
  for (const Value& word : plan.get("command").as_list()) words.emplace_back(word.as_text());
  std::vector<char*> arguments;
  arguments.reserve(words.size() + 1);
  for (std::string& word : words) arguments.push_back(word.data());
  arguments.push_back(nullptr);
  const std::string path = "PATH=" + std::string(plan.get("PATH").as_text());
  const std::array<const char*, 5> environment{path.c_str(), "HOME=/run", "TMPDIR=/run", "TZ=UTC", nullptr};
  ::execve(arguments[0], arguments.data(), const_cast<char* const*>(environment.data()));
  fmt::print(stderr, "{}: {}\n", words[0], std::generic_category().message(errno));
  ::_exit(127);
}

// Reaps orphans and relays the progress meanwhile. Returns the wait status.
int wait_for_command(pid_t command) {
  sigset_t children{};
  ::sigaddset(&children, SIGCHLD);
  ::sigprocmask(SIG_BLOCK, &children, nullptr);
  for (constexpr timespec pause{.tv_sec = 0, .tv_nsec = 250'000'000};; ::sigtimedwait(&children, nullptr, &pause)) {
    int status = 0;
    for (pid_t ended = 0; (ended = ::waitpid(-1, &status, WNOHANG)) > 0;) {
      if (ended == command) return status;
    }
    put_file(in_io(progress_file), live::read_proc(std::filesystem::path(latest_run) / progress_file));
  }
}

void copy_out(const std::filesystem::path& from, const std::filesystem::path& to) {
  if (std::filesystem::is_regular_file(from)) return put_file(to, live::read_proc(from));
  if (!std::filesystem::is_directory(from)) return;
  std::filesystem::create_directory(to);
  for (const auto& entry : std::filesystem::directory_iterator(from)) copy_out(entry, to / entry.path().filename());
}

// A new process that begins at a fixed time, so that the run does not depend on the calls that the mounts took.
void supervise(const Value& plan) {
  constexpr timespec start{.tv_sec = 1, .tv_nsec = 0};
  ::clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &start, nullptr);
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
  const int status = wait_for_command(start_command(plan));
  if (WIFSIGNALED(status)) fmt::print(stderr, "faultline was killed by signal {} in the guest\n", WTERMSIG(status));
  for (const char* name : results) copy_out(std::filesystem::path(latest_run) / name, in_io(name));
  put_file(in_io("status"), std::to_string(status));
  std::filesystem::rename(in_io("status"), in_io(ended_file));
}

void set_up_and_supervise() {
  mount_at(guest_io, "hostfs", on_host("io"));
  open_as(STDIN_FILENO, "/dev/null", O_RDONLY);
  open_as(STDOUT_FILENO, "/dev/null", O_WRONLY);
  open_as(STDERR_FILENO, in_io(console_file), O_WRONLY | O_CREAT | O_APPEND);
  const Value plan = parse_json(live::read_proc(in_io(plan_file))).value();
  const std::filesystem::path root = "/dev/top/root";
  mount_at(root.parent_path(), "tmpfs");
  mount_root(root);
  for (const Value& role : plan.get("mounts").as_list()) mount_role(root, std::string(role.as_text()));
  require(::chroot(root.c_str()) == 0 && ::chdir("/") == 0, "chroot");
  start_loopback();
  const pid_t supervisor = ::fork();
  require(supervisor >= 0, "fork");
  if (supervisor == 0) return supervise(plan);
  ::waitpid(supervisor, nullptr, 0);
}

}  // namespace

bool is_guest_init(int argc, char** argv) {
  return argc == 2 && std::string_view(argv[1]) == init_argument && ::getpid() == 1;
}

int guest_main() {
  try {
    set_up_and_supervise();
    return 0;
  } catch (const std::system_error& error) {
    fmt::print(stderr, "the guest's first process failed: {}\n", error.what());
    return 1;
  }
}

}  // namespace faultline::deterministic
