#include <fcntl.h>
#include <sched.h>
#include <sys/socket.h>
#include <sys/statvfs.h>
#include <sys/un.h>
#include <fstream>
#include <set>

#include <fmt/format.h>
#include <faultline/text.hpp>

#include "adapters/live/local/procfs.hpp"
#include "adapters/live/local/spawn.hpp"
#include "adapters/platform/process/process.hpp"
#include "adapters/platform/spelling.hpp"
#include "adapters/platform/system.hpp"
#include "guest.hpp"
#include "guest_files.hpp"
#include "history/base/sha256.hpp"

namespace faultline::deterministic {
namespace {

namespace fs = std::filesystem;

constexpr std::uint64_t guest_memory = 2ULL << 30;
constexpr std::string_view usual_path = "/usr/sbin:/usr/bin:/sbin:/bin";

std::string digest_of(std::string_view bytes) { return hexadecimal(sha256(bytes)).substr(0, 16); }

// As seeded.patch writes it whenever a program gets the processor.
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

// The command line goes into the guest's random numbers, so it names no folder of this run.
ChildCommand boot_command(const fs::path& folder, std::uint64_t seed, int processor) {
  struct statvfs shared{};
  const bool has_room = ::statvfs("/dev/shm", &shared) == 0 && (shared.f_flag & ST_NOEXEC) == 0 &&
                        shared.f_bavail * shared.f_frsize > guest_memory;
  return {.program = "/usr/bin/env",
          .words = {"-i",
                    "-C",
                    folder,
                    "HOME=.",
                    has_room ? "TMPDIR=/dev/shm" : "TMPDIR=././././",
                    fmt::format("SEED={:020}", seed),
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
                    "umid=guest",
                    "con=null",
                    "root=/dev/root",
                    "quiet",
                    "rootfstype=hostfs",
                    "ro",
                    fmt::format("PATH={}", usual_path),
                    "init=/bin/sh",
                    "--",
                    "-c",
                    R"("mkdir /dev/io; mount -t hostfs -o /proc/self/cwd/io io /dev/io; . /dev/io/init")"},
          .out = folder / "kernel.log",
          .err = folder / "kernel.errors",
          .ends_at_once = true};
}

Result<void> boot_and_watch(const fs::path& folder, std::uint64_t seed, Progress& console) {
  constexpr Duration patience = std::chrono::seconds(20), look = std::chrono::milliseconds(100);
  Descriptor claim;
  auto guest = Child::start(boot_command(folder, seed, claim_processor(claim)));
  if (!guest) return guest.error();
  Pulse last;
  for (Duration still{}; interrupts() == 0; wait_for_any({&guest.value()}, look)) {
    const bool has_ended = guest.value().ended().has_value();
    if (fs::exists(folder / "io/ended")) return {};
    if (has_ended)
      return Error::environment(
          "the guest's kernel ended" +
          live::last_lines(live::read_proc(folder / "kernel.log") + live::read_proc(folder / "kernel.errors")));
    Pulse now;
    std::ifstream(folder / "pulse").read(reinterpret_cast<char*>(&now), sizeof now);
    still = now.turns == std::exchange(last, now).turns ? still + look : Duration();
    console.progress(to_text(now.time) + " of virtual time");
    if (still > patience)
      return Error::environment(
          fmt::format("{} spins: it has made no system call for {} since address {:#x}, and virtual time stands at {}",
                      escape_controls(now.program.data()), to_text(patience), now.address, to_text(now.time)),
          "let that loop sleep or yield, or remove --deterministic");
  }
  return Error::environment("it was interrupted", "the same seed repeats the run");
}

// What the hash is known to depend on. Its PATH is the guest's.
std::map<std::string, std::string> ingredients(const GuestRun& run) {
  const std::string processors = live::read_proc("/proc/cpuinfo");
  const auto field = [&](const char* name) {
    const std::size_t at = processors.find(": ", processors.find(name)) + 2;
    return processors.substr(at, processors.find('\n', at) - at);
  };
  std::map<std::string, std::string> all{{"kernel", digest_of(live::read_proc(kernel_path()))},
                                         {"processor", field("model name") + ", features " + digest_of(field("flags"))},
                                         {"PATH", run.path}};
  std::vector<std::string> files = run.inputs;
  files.insert(files.end(), {own_program(), "/etc/ld.so.cache"});
  for (const std::string& file : files) all["file " + file] = digest_of(live::read_proc(file));
  return all;
}

// Moves history, logs and console to the run's folder. Their hash.
std::string bring_out(const fs::path& io, const fs::path& directory) {
  fs::rename(io / "console", io / "run/console.log");
  std::set<fs::path> files;
  for (const char* name : {"history.jsonl", "console.log", "clock.json", "verdict.json", "nodes", "clients"}) {
    std::error_code missing;
    fs::rename(io / "run" / name, directory / name, missing);
    files.insert(directory / name);
    for (const auto& entry : fs::recursive_directory_iterator(directory / name, missing)) files.insert(entry);
  }
  std::string digests;
  for (const fs::path& file : files)
    digests += file.filename() == "verdict.json" ? "" : digest_of(live::read_proc(file));
  return digest_of(digests);
}

}  // namespace

Result<std::map<std::string, std::string>> run_in_guest(const GuestRun& run, const fs::path& directory,
                                                        Progress& console) {
  const fs::path folder = fs::absolute(directory / "guest"), io = folder / "io";
  auto facts = ingredients(run);
  std::error_code error;
  fs::create_directories(io, error);
  fs::create_symlink(kernel_path(), folder / "linux", error);
  if (!run.schedule.empty()) fs::copy(run.schedule, io, error);
  const std::string command = fmt::format("PATH={} HOME=/run TMPDIR=/run exec {} run /dev/io/run.toml >/dev/null\n",
                                          shell_word(facts["PATH"]), shell_word(own_program()));
  for (const auto& written :
       {write_file(io / "run.toml", run.toml), write_file(io / "command", command),
        write_file(io / "init", guest_files::init), write_file(folder / "pulse", std::string(4096, '\0'))}) {
    if (!written) return written.error();
  }
  console.phase("guest");
  if (auto ran = boot_and_watch(folder, run.seed, console); !ran) return ran.error();
  if (!fs::exists(io / "run/verdict.json"))
    return Error::environment("the run did not finish in the guest" +
                              live::last_lines(live::read_proc(io / "console")));
  std::ofstream(io / "run/history.jsonl", std::ios::app).close();  // if no node started
  facts["hash"] = bring_out(io, directory);
  fs::remove_all(folder, error);
  return facts;
}

}  // namespace faultline::deterministic
