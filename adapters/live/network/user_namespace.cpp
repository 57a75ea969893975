// Gives an ordinary user network namespaces, inside a user namespace that maps only the user's own id.
//
// The process keeps the machine's network, so that a client's build can still download. It cannot return there once a
// thread has entered the clients' network. Its capabilities count only inside, and are ambient so that ip and nft get them.
#include <fcntl.h>
#include <linux/capability.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <filesystem>
#include <span>

#include <faultline/live/network.hpp>

#include "history/base/descriptor.hpp"
#include "leftovers/namespaces.hpp"
#include "local/spawn.hpp"

namespace faultline::live {
namespace {

// One entry of the machine's /run, which the private one must show too: name resolution, for one, may depend on it.
struct RunEntry {
  std::string name, path;
  std::string link_target;  // empty unless it is a symbolic link
  bool is_directory = false;
};

// All that entering needs. It is made first, because the child of a trial must not allocate.
struct UserNamespacePlan {
  std::string users = fmt::format("{0} {0} 1", ::geteuid()), groups = fmt::format("{0} {0} 1", ::getegid());
  std::vector<RunEntry> entries;
};

UserNamespacePlan plan_user_namespace() {
  UserNamespacePlan plan;
  std::error_code ignored;
  for (const auto& entry : std::filesystem::directory_iterator("/run", ignored)) {
    if (entry.path().filename() == "netns") continue;
    plan.entries.push_back({.name = entry.path().filename(),
                            .path = entry.path(),
                            .link_target = std::filesystem::read_symlink(entry.path(), ignored),
                            .is_directory = entry.is_directory(ignored)});
  }
  return plan;
}

bool write_setting(const char* path, std::string_view text) {
  const Descriptor file(::open(path, O_WRONLY | O_CLOEXEC));
  return file && ::write(file.get(), text.data(), text.size()) == std::ssize(text);
}

// The working directory stays in the machine's /run while that is covered, so the entries' names lead to the originals.
bool make_private_run(const UserNamespacePlan& plan) {
  const Descriptor before(::open(".", O_PATH | O_CLOEXEC));
  if (!before || ::chdir("/run") != 0) return false;
  const bool is_covered = ::mount("tmpfs", "/run", "tmpfs", MS_NOSUID | MS_NODEV, "mode=755") == 0;
  for (const RunEntry& entry : is_covered ? std::span(plan.entries) : std::span<const RunEntry>()) {
    if (!entry.link_target.empty()) {
      [[maybe_unused]] const int linked = ::symlink(entry.link_target.c_str(), entry.path.c_str());
      continue;
    }
    const int made = entry.is_directory ? ::mkdir(entry.path.c_str(), 0755) : ::mknod(entry.path.c_str(), S_IFREG, 0);
    if (made == 0) ::mount(entry.name.c_str(), entry.path.c_str(), nullptr, MS_BIND | MS_REC, nullptr);
  }
  return ::fchdir(before.get()) == 0 && is_covered && ::mkdir("/run/netns", 0755) == 0;
}

// All others are dropped, so that file permissions still hold for the user's own files.
bool keep_network_capabilities() {
  constexpr std::array<unsigned long, 3> kept{CAP_NET_ADMIN, CAP_NET_RAW, CAP_SYS_ADMIN};
  __user_cap_header_struct header{.version = _LINUX_CAPABILITY_VERSION_3, .pid = 0};
  std::array<__user_cap_data_struct, 2> sets{};
  for (const unsigned long capability : kept) sets[0].permitted |= 1U << capability;
  sets[0].effective = sets[0].inheritable = sets[0].permitted;
  const auto raise = [](unsigned long capability) {
    return ::prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_RAISE, capability, 0UL, 0UL) == 0;
  };
  return ::syscall(SYS_capset, &header, sets.data()) == 0 && std::ranges::all_of(kept, raise);
}

// Sets errno if it fails.
bool enter_by(const UserNamespacePlan& plan) {
  return ::unshare(CLONE_NEWUSER | CLONE_NEWNS) == 0 && write_setting("/proc/self/setgroups", "deny") &&
         write_setting("/proc/self/uid_map", plan.users) && write_setting("/proc/self/gid_map", plan.groups) &&
         make_private_run(plan) && keep_network_capabilities();
}

Error user_namespace_error(int error) {
  return Error::environment("network namespaces need root, or a user namespace: " + errno_text(error),
                            "run as root, or allow unprivileged user namespaces; on Ubuntu: "
                            "sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0");
}

// AppArmor may let the namespace be created and then deny its use, which cannot be undone. So a child tries first.
Result<void> try_user_namespace() {
  if (auto ip = find_program("ip"); !ip) return Error::environment(ip.error().message, "apt install iproute2");
  const UserNamespacePlan plan = plan_user_namespace();
  const pid_t child = ::fork();
  if (child == 0) ::_exit(enter_by(plan) && ::unshare(CLONE_NEWNET) == 0 ? 0 : std::max(errno, 1));
  if (child < 0) return user_namespace_error(errno);
  int status = 0;
  while (::waitpid(child, &status, 0) < 0 && errno == EINTR) {
  }
  if (status == 0) return {};
  return user_namespace_error(WIFEXITED(status) ? WEXITSTATUS(status) : EPERM);
}

}  // namespace

Result<void> user_namespace_works() {
  static const Result<void> works = is_in_user_namespace() ? Result<void>() : try_user_namespace();
  return works;
}

Result<void> enter_user_namespace() {
  if (::geteuid() == 0 || is_in_user_namespace()) return {};
  if (auto works = user_namespace_works(); !works) return works;
  return enter_by(plan_user_namespace()) ? Result<void>() : user_namespace_error(errno);
}

}  // namespace faultline::live
