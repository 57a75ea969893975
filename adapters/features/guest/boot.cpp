#include "boot.hpp"

#include <fcntl.h>
#include <sched.h>
#include <sys/socket.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <unistd.h>
#include <fstream>

#include <fmt/format.h>
#include <faultline/formats.hpp>
#include <faultline/text.hpp>

#include "adapters/live/local/spawn.hpp"
#include "adapters/live/procfs/procfs.hpp"
#include "adapters/platform/child.hpp"
#include "adapters/platform/system.hpp"
#include "kernel.hpp"
#include "layout.hpp"

namespace faultline::deterministic {
namespace {

namespace fs = std::filesystem;

constexpr std::uint64_t guest_memory = 2ULL << 30;

// As the kernel's watchdog patch writes it whenever a program gets the CPU.
struct Pulse {
  std::uint64_t turns = 0;
  Duration time{};
  std::uint64_t address = 0;
  std::array<char, 17> program{};
};

// The guest hands over to its programs at every system call, which is several times faster on one processor. `claim` keeps other guests off it.
int claim_processor(Descriptor& claim) {
  cpu_set_t allowed{};
  ::sched_getaffinity(0, sizeof allowed, &allowed);
  claim = Descriptor(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  for (int processor = 0; processor < CPU_SETSIZE; ++processor) {
    sockaddr_un name{.sun_family = AF_UNIX};
    fmt::format_to(name.sun_path + 1, "faultline-guest/{}", processor);
    if (CPU_ISSET(processor, &allowed) &&
        ::bind(claim.get(), reinterpret_cast<const sockaddr*>(&name), sizeof name) == 0)
      return processor;
  }
  return ::sched_getcpu();
}

// The command line goes into the guest's random numbers, so it names no directory of this run. It tells the loader
// of init where the program's own C++ library is, which that cannot find before the guest has a /proc.
std::vector<std::string> boot_command(const fs::path& directory, std::uint64_t seed, int processor) {
  struct statvfs shared{};
  const bool has_room = ::statvfs("/dev/shm", &shared) == 0 && (shared.f_flag & ST_NOEXEC) == 0 &&
                        shared.f_bavail * shared.f_frsize > guest_memory;
  return {"/usr/bin/env",
          "-i",
          "-C",
          directory,
          "HOME=.",
          has_room ? "TMPDIR=/dev/shm" : "TMPDIR=././././",
          fmt::format("SEED={:020}", seed),
          fmt::format("CPUID={:d}", fixes_cpuid()),
          "GLIBC_TUNABLES=glibc.pthread.rseq=0",
          "taskset",
          "-c",
          std::to_string(processor),
          "setarch",
          "-R",
          "./linux",
          fmt::format("mem={}", guest_memory),
          "time-travel=inf-cpu",
          "time-travel-start=1700000000000000000",
          "random.trust_cpu=on",
          "umid=guest",
          "con=null",
          "stderr=1",
          "console=stderr",
          "quiet",
          "root=/dev/root",
          "rootfstype=hostfs",
          "ro",
          "init=/proc/self/cwd/init",
          "LD_LIBRARY_PATH=/proc/self/cwd/lib",
          "--",
          init_argument};
}

// Artifact stores drop the permission to execute.
void provide_kernel(const fs::path& as, std::error_code& error) {
  const fs::path kernel = kernel_path();
  if (::access(kernel.c_str(), X_OK) == 0) return fs::create_symlink(kernel, as, error);
  if (fs::copy_file(kernel, as, error)) fs::permissions(as, fs::perms::owner_all, error);
}

Result<void> prepare(const fs::path& directory, const GuestRun& run, const std::vector<std::string>& arguments) {
  std::error_code error;
  fs::create_directories(directory / "mounts", error);
  if (!error) fs::create_symlink(own_program(), directory / "init", error);
  const fs::path own_libraries = fs::path(own_program()).parent_path() / "../lib/faultline";
  if (!error) fs::create_directory_symlink(own_libraries, directory / "lib", error);
  if (!error) provide_kernel(directory / "linux", error);
  auto mounts = run.mounts;
  mounts[harness_role] = fs::path(own_program()).parent_path();
  std::vector<Value> roles, command{Value((harness_in_guest() / fs::path(own_program()).filename()).string())};
  for (const auto& [role, mounted] : mounts) {
    if (!error) fs::create_symlink(mounted, directory / "mounts" / role, error);
    roles.emplace_back(role);
  }
  if (error) return Error::environment(fmt::format("{}: {}", directory.string(), error.message()));
  command.insert(command.end(), arguments.begin(), arguments.end());
  const Value plan = Value::map(
      {{"mounts", Value::list(std::move(roles))}, {"command", Value::list(std::move(command))}, {"PATH", run.path}});
  if (auto written = write_file(directory / "io" / plan_file, to_json(plan)); !written) return written;
  return write_file(directory / "pulse", std::string(4096, '\0'));
}

// Shows the progress.json of the run in the guest. A copy that is half written is skipped.
class ProgressRelay {
 public:
  ProgressRelay(fs::path file, Progress& console) : file_(std::move(file)), console_(console) {}

  void show(Duration since_boot) {
    const auto read = parse_json(live::read_proc(file_));
    if (!read || !read.value().get("phase").is_string()) return;
    const Value& state = read.value();
    if (const std::string phase = escape_controls(state.get("phase").as_text()); phase != phase_)
      console_.phase(phase_ = phase);
    const auto number = [&](const char* name) {
      return state.get(name).is_integer() ? state.get(name).as_integer() : 0;
    };
    if (number("operations") == 0) return console_.progress(to_text(since_boot) + " of virtual time");
    std::string text = fmt::format("{} / {} of virtual time  {} operations", to_text(Duration(number("time"))),
                                   to_text(Duration(number("limit"))), number("operations"));
    if (state.get("faults").is_list()) {
      for (const Value& kind : state.get("faults").as_list())
        text += kind.is_string() ? "  " + escape_controls(kind.as_text()) : "";
    }
    console_.progress(text);
  }

 private:
  fs::path file_;
  Progress& console_;
  std::string phase_;
};

}  // namespace

bool fixes_cpuid() {
#if defined(__x86_64__)
  constexpr int arch_set_cpuid = 0x1012;  // enabling it changes nothing, and fails where it cannot be trapped
  return __builtin_cpu_supports("avx2") && __builtin_cpu_supports("bmi2") && __builtin_cpu_supports("fma") &&
         __builtin_cpu_supports("aes") && ::syscall(SYS_arch_prctl, arch_set_cpuid, 1) == 0;
#else
  return false;
#endif
}

Result<void> boot(const fs::path& directory, const GuestRun& run, const std::vector<std::string>& arguments,
                  Progress& console) {
  constexpr Duration patience = std::chrono::seconds(20), look = std::chrono::milliseconds(100);
  if (auto prepared = prepare(directory, run, arguments); !prepared) return prepared;
  Descriptor claim;
  const auto out = open_output_file(directory / "kernel.out", O_TRUNC);
  const auto err = out ? open_output_file(directory / kernel_log, O_TRUNC) : out.error();
  if (!err) return err.error();
  auto guest = Child::start({.words = boot_command(directory, run.seed, claim_processor(claim)),
                             .output = out.value().get(),
                             .errors = err.value().get(),
                             .group = ChildCommand::Group::own,
                             .inherits_descriptors = true});
  if (!guest) return guest.error();
  ProgressRelay progress(directory / "io" / progress_file, console);
  Pulse last;
  for (Duration still{}; interrupts() == 0; wait_for_any({&guest.value()}, look)) {
    const auto end = guest.value().ended();
    if (std::error_code error; fs::exists(directory / "io" / ended_file, error)) return {};
    if (end)
      return Error::environment(fmt::format(
          "the guest's kernel ended with status {}{}", end->exit_code,
          live::last_lines(live::read_proc(directory / "kernel.out") + live::read_proc(directory / kernel_log))));
    Pulse now;
    std::ifstream(directory / "pulse").read(reinterpret_cast<char*>(&now), sizeof now);
    still = now.turns == std::exchange(last, now).turns ? still + look : Duration();
    progress.show(now.time);
    if (still > patience)
      return Error::environment(
          fmt::format("{} spins: it has made no system call for {} since address {:#x}, and virtual time stands at {}",
                      escape_controls(now.program.data()), to_text(patience), now.address, to_text(now.time)),
          "let that loop sleep or yield, or remove --deterministic");
  }
  return Error::environment("it was interrupted", "the same seed repeats the run");
}

}  // namespace faultline::deterministic
