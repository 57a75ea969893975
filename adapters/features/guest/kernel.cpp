#include "kernel.hpp"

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
#include <faultline/text.hpp>

#include "adapters/live/local/spawn.hpp"
#include "adapters/platform/child.hpp"
#include "adapters/platform/system.hpp"
#include "digest.hpp"
#include "guest_files.hpp"

namespace faultline::deterministic {
namespace {

namespace fs = std::filesystem;

constexpr const char *kernel_variable = "FAULTLINE_KERNEL", *kept_kernel = "guest-kernel";

Result<void> can_run_guest() {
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

fs::path cache_directory() {
  const char *cache = std::getenv("XDG_CACHE_HOME"), *home = std::getenv("HOME");
  const bool is_named = cache != nullptr && *cache == '/';
  return fs::absolute(is_named ? fs::path(cache) : fs::path(home != nullptr ? home : ".") / ".cache") / "faultline";
}

Result<void> can_build_kernel() {
  if (std::getenv(kernel_variable) != nullptr)
    return Error::environment("FAULTLINE_KERNEL: there is no " + kernel_path().string(),
                              "unset it; faultline then builds a kernel");
  const auto checked = live::run_command({"sh", "-s", "check"}, guest_files::build, "", std::chrono::minutes(1));
  if (!checked) return checked.error();
  if (checked.value().status == 0) return {};
  const std::string& said = checked.value().output;
  return Error::environment("the guest's kernel cannot be built: " + escape_controls(said.substr(0, said.find('\n'))));
}

Result<void> run_build(const fs::path& directory, const Error& interrupted, Progress& console) {
  const fs::path log = directory / "build.log";
  std::error_code error;
  fs::create_directories(directory / "patches", error);
  for (const auto& written : {write_file(directory / "build", guest_files::build),
                              write_file(directory / "patches/all.patch", guest_files::patches)}) {
    if (!written) return written;
  }
  const auto output = open_output_file(log, O_TRUNC);
  if (!output) return output.error();
  auto child = Child::start({.words = {"sh", "build"},
                             .directory = directory,
                             .output = output.value().get(),
                             .errors = output.value().get(),
                             .death_signal = SIGTERM,
                             .inherits_descriptors = true});
  if (!child) return child.error();
  for (; !child.value().ended(); wait_for_any({&child.value()}, std::chrono::seconds(1))) {
    if (interrupts() > 0) return interrupted;
    console.progress(fmt::format("step {} of about 1100", std::ranges::count(live::read_proc(log), '\n')));
  }
  if (!fs::exists(directory / "linux", error))
    return Error::environment("the guest's kernel could not be built" + live::last_lines(live::read_proc(log)),
                              "see " + log.string());
  fs::remove_all(directory / "source", error);
  fs::remove(directory / "linux-source.tar.xz", error);
  return {};
}

// The usual one first, and the run's own copy last.
std::vector<fs::path> kernels_for(const fs::path& run) {
  std::vector<fs::path> kernels{kernel_path()};
  std::error_code no_cache;
  for (const auto& entry : fs::directory_iterator(cache_directory(), no_cache))
    kernels.push_back(entry.path() / "linux");
  kernels.push_back(fs::absolute(run / kept_kernel));
  return kernels;
}

}  // namespace

Result<void> can_be_deterministic() {
  if (auto can = can_run_guest(); !can) return can;
  std::error_code error;
  return fs::exists(kernel_path(), error) ? Result<void>() : can_build_kernel();
}

std::string kernel_recipe() { return digest_of(std::string(guest_files::build) + guest_files::patches).substr(0, 12); }

fs::path kernel_path() {
  if (const char* named = std::getenv(kernel_variable)) return fs::absolute(named);
  const fs::path file = fs::path("kernel-" + kernel_recipe()) / "linux";
  const fs::path packaged = fs::path(own_program()).parent_path().parent_path() / "lib/faultline" / file;
  std::error_code error;
  return fs::exists(packaged, error) ? packaged : cache_directory() / file;
}

Result<void> build_kernel_once(Progress& console) {
  ask_launcher_for_guest();
  if (auto can = can_be_deterministic(); !can) return can;
  const fs::path kernel = kernel_path(), directory = kernel.parent_path();
  std::error_code error;
  if (fs::exists(kernel, error)) return {};
  console.note(
      fmt::format("building the guest's kernel, once: 140 MB to download, 2 GB of disk, about 10 CPU minutes; {}",
                  (directory / "build.log").string()));
  console.phase("kernel");
  fs::create_directories(directory, error);
  const Descriptor turn(::open(directory.c_str(), O_RDONLY | O_CLOEXEC));
  const Error interrupted =
      Error::environment("it was interrupted while the kernel was built", "the same command resumes");
  for (; turn && ::flock(turn.get(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK;
       std::this_thread::sleep_for(std::chrono::milliseconds(200))) {
    if (interrupts() > 0) return interrupted;
  }
  return fs::exists(kernel, error) ? Result<void>() : run_build(directory, interrupted, console);
}

Result<void> keep_kernel_in(const fs::path& run) {
  std::error_code error;
  fs::create_hard_link(fs::canonical(kernel_path(), error), run / kept_kernel, error);
  if (error) fs::copy_file(kernel_path(), run / kept_kernel, error);
  if (!error) return {};
  return Error::environment(fmt::format("{}: {}", (run / kept_kernel).string(), error.message()));
}

Result<void> use_kernel_of(const fs::path& run, const Value& versions, Progress& console) {
  const Value& digest = versions.get("kernel");
  if (!digest.is_string()) return {};
  ask_launcher_for_guest();
  const bool is_of_this_recipe = versions.get("kernel recipe") == Value(kernel_recipe());
  const std::string needs = fmt::format("this run needs the guest kernel {} of another version of faultline",
                                        escape_controls(digest.as_text()));
  for (const fs::path& kernel : kernels_for(run)) {
    if (digest_of_file(kernel) != digest.as_text()) continue;
    if (!is_of_this_recipe || kernel != kernel_path())
      console.note((is_of_this_recipe ? "using the recorded kernel " : needs + "; using ") + kernel.string());
    ::setenv(kernel_variable, kernel.c_str(), 1);
    return {};
  }
  if (is_of_this_recipe) return {};
  return Error::environment(
      fmt::format("{}, which is not in {}", needs, cache_directory().string()),
      fmt::format("name it in FAULTLINE_KERNEL, or try the seed on the current kernel: faultline run {}",
                  (run / "run.toml").string()));
}

}  // namespace faultline::deterministic
