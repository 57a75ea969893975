// The guest's kernel: built once for each recipe, and kept in the user's cache.
#include <fcntl.h>
#include <sys/file.h>
#include <sys/personality.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/wait.h>
#include <algorithm>
#include <csignal>
#include <thread>

#include <fmt/format.h>

#include "adapters/live/local/spawn.hpp"
#include "adapters/platform/process/process.hpp"
#include "adapters/platform/read_file.hpp"
#include "adapters/platform/spelling.hpp"
#include "adapters/platform/system.hpp"
#include "guest.hpp"
#include "guest_files.hpp"
#include "history/base/sha256.hpp"

namespace faultline::deterministic {

namespace fs = std::filesystem;

Result<void> can_be_deterministic() {
#if defined(__SANITIZE_ADDRESS__) || defined(FL_LINKS_SANITIZERS)
  return Error::environment("--deterministic: programs with AddressSanitizer do not run in the guest",
                            "use a build without it");
#elif defined(__x86_64__)
  const pid_t child = ::fork();
  if (child == 0) {
    ::signal(SIGSEGV, [](int) {
      ::_exit(::ptrace(PTRACE_TRACEME, 0, 0, 0) == 0 && ::personality(ADDR_NO_RANDOMIZE) >= 0 ? 0 : 1);
    });
    ::prctl(PR_SET_TSC, PR_TSC_SIGSEGV);
    asm volatile("rdtsc" ::: "rax", "rdx");
    ::_exit(2);
  }
  int status = -1;
  if (child > 0 && ::waitpid(child, &status, 0) == child && status == 0) return {};
  if (WEXITSTATUS(status) == 2)
    return Error::environment("--deterministic: this machine does not trap reads of the time stamp counter",
                              "use one with another hypervisor, or none");
  return Error::environment("--deterministic needs ptrace and fixed addresses",
                            "in a container: --security-opt seccomp=unconfined");
#else
  return Error::environment("--deterministic needs x86-64");
#endif
}

fs::path kernel_path() {
  const char *named = std::getenv("FAULTLINE_KERNEL"), *cache = std::getenv("XDG_CACHE_HOME"),
             *home = std::getenv("HOME");
  if (named != nullptr) return fs::absolute(named);
  const std::string recipe = hexadecimal(sha256(std::string(guest_files::build) + guest_files::patch)).substr(0, 12);
  return fs::absolute(cache != nullptr && *cache == '/' ? fs::path(cache)
                                                        : fs::path(home != nullptr ? home : ".") / ".cache") /
         "faultline" / ("kernel-" + recipe) / "linux";
}

Result<void> build_kernel_once(Progress& console) {
  if (auto can = can_be_deterministic(); !can) return can;
  const fs::path kernel = kernel_path(), folder = kernel.parent_path(), log = folder / "build.log";
  std::error_code error;
  if (fs::exists(kernel, error)) return {};
  if (std::getenv("FAULTLINE_KERNEL") != nullptr)
    return Error::environment("FAULTLINE_KERNEL: there is no " + kernel.string(), "unset it, and one is built");
  console.note(fmt::format(
      "building the guest's kernel, once: 140 MB to download, 2 GB of disk, about 10 CPU minutes; {}", log.string()));
  console.phase("kernel");
  fs::create_directories(folder, error);
  const Descriptor turn(::open(folder.c_str(), O_RDONLY | O_CLOEXEC));
  const Error interrupted =
      Error::environment("it was interrupted while the kernel was built", "the same command resumes");
  for (; turn && ::flock(turn.get(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK;
       std::this_thread::sleep_for(std::chrono::milliseconds(200))) {
    if (interrupts() > 0) return interrupted;
  }
  if (fs::exists(kernel, error)) return {};
  if (auto written = write_file(folder / "seeded.patch", guest_files::patch); !written) return written;
  auto child = Child::start({.program = "/usr/bin/env",
                             .words = {"-C", folder, "sh", "-c", std::string("exec 2>&1\n") + guest_files::build},
                             .out = log,
                             .err = "/dev/null"});
  if (!child) return child.error();
  const auto said = [&] {
    const auto text = read_file(log);
    return text ? text.value() : "";
  };
  for (; !child.value().ended(); wait_for_any({&child.value()}, std::chrono::seconds(1))) {
    if (interrupts() > 0) return interrupted;
    console.progress(fmt::format("step {} of about 1100", std::ranges::count(said(), '\n')));
  }
  if (!fs::exists(kernel, error))
    return Error::environment("the guest's kernel could not be built" + live::last_lines(said()),
                              "see " + log.string());
  fs::remove_all(folder / "source", error);
  return {};
}

}  // namespace faultline::deterministic
