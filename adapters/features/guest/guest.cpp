#include "guest.hpp"

#include <fstream>
#include <set>

#include <fmt/format.h>

#include "adapters/live/local/spawn.hpp"
#include "adapters/platform/child.hpp"
#include "adapters/platform/system.hpp"
#include "boot.hpp"
#include "digest.hpp"
#include "kernel.hpp"
#include "layout.hpp"

namespace faultline::deterministic {
namespace {

namespace fs = std::filesystem;

std::string processor_seen() {
  if (fixes_cpuid()) return "x86-64-v3, the same on every host";
  const std::string processors = live::read_proc("/proc/cpuinfo");
  const auto field = [&](const char* name) {
    const std::size_t at = processors.find(": ", processors.find(name)) + 2;
    return processors.substr(at, processors.find('\n', at) - at);
  };
  return field("model name") + ", features " + digest_of(field("flags"));
}

// The C library stands for the system's libraries and tools.
std::string own_libc() {
  const std::string maps = live::read_proc("/proc/self/maps");
  const std::size_t name = maps.find("/libc.so");
  if (name == std::string::npos) return "";
  const std::size_t begin = maps.rfind(' ', name) + 1;
  return maps.substr(begin, maps.find('\n', name) - begin);
}

// What the hash is known to depend on. Its PATH is the guest's.
std::map<std::string, std::string> ingredients(const GuestRun& run) {
  std::map<std::string, std::string> all{{"kernel", digest_of_file(kernel_path())},
                                         {"kernel recipe", kernel_recipe()},
                                         {"processor", processor_seen()},
                                         {"PATH", run.path}};
  std::set<std::string> files(run.inputs.begin(), run.inputs.end());
  files.insert({own_program(), own_libc()});
  files.erase("");
  for (const std::string& file : files) all["file " + file] = digest_of_file(file);
  return all;
}

// The history, the logs and the console, relative to the run directory.
std::set<fs::path> hashed_files(const fs::path& run) {
  std::set<fs::path> files{"history.jsonl", "clock.json", console_file};
  for (const char* logs : {"nodes", "clients"}) {
    std::error_code missing;
    for (const auto& entry : fs::recursive_directory_iterator(run / logs, missing)) {
      if (entry.is_regular_file()) files.insert(entry.path().lexically_relative(run));
    }
  }
  return files;
}

// Returns the error with the place of the logs that the guest has left.
Error with_logs_kept(Error error, const fs::path& guest, const fs::path& directory) {
  std::error_code ignored;
  fs::rename(guest / "io" / console_file, directory / console_file, ignored);
  fs::rename(guest / kernel_log, directory / kernel_log, ignored);
  fs::remove_all(guest, ignored);
  if (error.remedy.empty())
    error.remedy = fmt::format("see {} and {} in {}", console_file, kernel_log, directory.string());
  return error;
}

struct NoProgress final : Progress {
  void phase(std::string_view /*name*/, std::string_view /*detail*/) override {}
  void progress(std::string_view /*text*/) override {}
  void note(std::string_view /*text*/) override {}
  void log(std::string_view /*text*/) override {}
  void error(std::string_view /*text*/) override {}
};

}  // namespace

fs::path GuestRun::mount(const std::string& role, const fs::path& file) {
  inputs.push_back(file);
  mounts[role] = fs::absolute(file).parent_path();
  return mount_point(role) / file.filename();
}

fs::path harness_in_guest() { return mount_point(harness_role); }

Result<std::map<std::string, std::string>> run_in_guest(const GuestRun& run, const fs::path& directory,
                                                        Progress& console) {
  const fs::path guest = fs::absolute(directory / "guest"), io = guest / "io";
  auto facts = ingredients(run);
  std::error_code error;
  fs::create_directories(io, error);
  if (!run.schedule.empty()) fs::copy(run.schedule, io, error);
  if (auto written = write_file(io / "run.toml", run.toml); !written) return written.error();
  console.phase("guest");
  if (auto ran = boot(guest, run, {"run", "/dev/io/run.toml"}, console); !ran)
    return with_logs_kept(ran.error(), guest, directory);
  if (!fs::exists(io / results.back(), error))
    return with_logs_kept(Error::environment("the run did not finish in the guest" +
                                             live::last_lines(live::read_proc(io / console_file))),
                          guest, directory);
  for (const char* name : results) {
    fs::rename(io / name, directory / name, error);
    if (error && error != std::errc::no_such_file_or_directory)
      return Error::environment(fmt::format("{}: {}", (io / name).string(), error.message()));
  }
  fs::rename(io / console_file, directory / console_file, error);
  std::ofstream(directory / "history.jsonl", std::ios::app).close();  // if no node started
  std::string digests;
  for (const fs::path& file : hashed_files(directory)) digests += digest_of_file(directory / file);
  facts["hash"] = digest_of(digests);
  fs::remove_all(guest, error);
  return facts;
}

std::vector<std::string> changed_files(const fs::path& run, const fs::path& recorded) {
  std::vector<std::string> changed;
  for (const fs::path& file : hashed_files(run)) {
    if (live::read_proc(run / file) != live::read_proc(recorded / file)) changed.push_back(file);
  }
  return changed;
}

Result<void> try_guest() {
  std::error_code error;
  std::string name = fs::absolute(fs::temp_directory_path(error) / "faultline-guest-XXXXXX", error);
  if (::mkdtemp(name.data()) == nullptr)
    return Error::environment(name + ": " + std::generic_category().message(errno));
  const fs::path io = fs::path(name) / "io";
  fs::create_directory(io, error);
  NoProgress quiet;
  auto booted = boot(name, {}, {"--version"}, quiet);
  if (booted && live::read_proc(io / ended_file) != "0")
    booted = Error::environment("faultline does not start in the guest" +
                                live::last_lines(live::read_proc(io / console_file)));
  fs::remove_all(name, error);
  return booted;
}

}  // namespace faultline::deterministic
