#include "namespaces.hpp"

#include <linux/capability.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <thread>

#include "history/base/descriptor.hpp"
#include "local/spawn.hpp"

namespace faultline::live {

namespace {

// `ip netns add` ends by returning to the machine's network, which a user namespace does not allow.
Result<void> create_namespace_in_thread(const std::string& path) {
  int error = 0;
  std::thread([&] {
    const bool is_made = ::mknod(path.c_str(), S_IFREG | 0444, 0) == 0 && ::unshare(CLONE_NEWNET) == 0 &&
                         ::mount("/proc/thread-self/ns/net", path.c_str(), nullptr, MS_BIND, nullptr) == 0;
    if (!is_made) error = errno;
  }).join();
  if (error == 0) return {};
  return Error::environment("cannot create the network namespace " + path + ": " + errno_text(error));
}

}  // namespace

bool is_in_user_namespace() {
  return ::geteuid() != 0 && ::prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_IS_SET, CAP_SYS_ADMIN, 0UL, 0UL) == 1 &&
         ::access("/run/netns", W_OK) == 0;
}

std::string namespace_path(const std::string& name) { return "/run/netns/" + name; }

bool namespace_exists(const std::string& name) {
  struct stat entry{};
  return ::lstat(namespace_path(name).c_str(), &entry) == 0;
}

Result<void> create_namespace(const std::string& name) {
  FL_ASSERT(name.starts_with("fl-"));
  if (is_in_user_namespace()) return create_namespace_in_thread(namespace_path(name));
  auto made = run_checked({"ip", "netns", "add", name}, "", "");
  if (!made) return made.error();
  return {};
}

Result<void> delete_namespace(const std::string& name) {
  FL_ASSERT(name.starts_with("fl-"));
  const std::string path = namespace_path(name);
  ::umount2(path.c_str(),
            MNT_DETACH);  // fails if the creation never came to the mount; the file then goes all the same
  if (::unlink(path.c_str()) == 0 || errno == ENOENT) return {};
  return Error::environment("cannot remove network namespace " + name + ": " + errno_text(errno),
                            "as root: ip netns delete " + name);
}

}  // namespace faultline::live
