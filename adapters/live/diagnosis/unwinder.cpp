#include "unwinder.hpp"

#include <algorithm>
#include <cstring>
#include <fstream>

#include <faultline/text.hpp>

#include "history/base/phrases.hpp"
#include "local/spawn.hpp"

namespace faultline::live {
namespace {

// eu-stack prints "#0  ADDRESS FUNCTION - MODULE", and the source location on a line of its own.
std::vector<std::string> frames_of_elfutils(const std::string& output) {
  std::vector<std::string> frames;
  for (const std::string& line : split(output, '\n')) {
    if (line.starts_with("TID ")) frames.push_back("Thread " + line.substr(4));
    if (line.starts_with("    ") && !frames.empty()) frames.back() += " at " + line.substr(4);
    if (!line.starts_with('#')) continue;
    const std::size_t address_end = std::min(line.find(' ', line.find("0x")), line.size());
    const std::size_t name_end = std::min(line.find(" - ", address_end), line.size());
    const std::string name = name_end > address_end ? line.substr(address_end, name_end - address_end) : " ??";
    frames.push_back(line.substr(0, address_end) + " in" + name);
    if (name_end < line.size())
      frames.back() += " from " + std::filesystem::path(line.substr(name_end + 3)).filename().string();
  }
  return frames;
}

std::vector<std::string> frames_of_gdb(const std::string& output) {
  std::vector<std::string> frames;
  for (const std::string& line : split(output, '\n')) {
    // gdb prints the innermost frame once before it is asked to.
    if (line.starts_with("Thread ") || (line.starts_with('#') && !frames.empty())) frames.push_back(line);
  }
  return frames;
}

// The first mapped file in the core's NT_FILE note, which is the program. Unlike eu-stack, gdb has to be told.
std::string program_of_core(const std::filesystem::path& core) {
  constexpr std::string_view note_header("ELIFCORE\0\0\0\0", 12);
  std::string head(std::size_t{4} << 20, '\0');
  std::ifstream(core, std::ios::binary).read(head.data(), std::ssize(head));
  const std::size_t note = head.find(note_header);
  std::size_t mappings = 0;
  if (note > head.size() - note_header.size() - sizeof mappings) return {};
  std::memcpy(&mappings, &head[note + note_header.size()], sizeof mappings);
  // The count and the page size are followed by three words for each mapping, and then by the names.
  const std::size_t names = note + note_header.size() + (2 + 3 * mappings) * sizeof mappings;
  return names < head.size() ? &head[names] : "";
}

Result<std::vector<std::string>> run_unwinder(std::vector<std::string> command,
                                              const std::function<bool()>& is_stopping) {
  constexpr Duration limit = std::chrono::seconds(15);
  const std::string program = command.front();
  // Neither may download symbols.
  command.insert(command.begin(), {"env", "DEBUGINFOD_URLS="});
  const auto ran = run_command(command, "", "", limit, is_stopping);
  if (!ran) return output_of(ran, program).error();
  // Their status is not 0 if one thread could not be unwound to its end.
  auto frames = program == "gdb" ? frames_of_gdb(ran.value().output) : frames_of_elfutils(ran.value().output);
  for (std::string& frame : frames) frame = clip(frame, 1000);
  if (std::ranges::any_of(frames, [](const std::string& line) { return line.starts_with('#'); })) return frames;
  const std::string& errors = ran.value().errors;
  return Error::environment(program + " found no frame (" + clip(errors.substr(0, errors.find('\n')), 200) + ")");
}

// Both programs name their subject by --core=FILE or --pid=PID.
Result<std::vector<std::string>> unwind_threads(const std::string& subject, const std::string& program,
                                                const std::function<bool()>& is_stopping = {}) {
  if (auto installed = has_unwinder(); !installed) return installed.error();
  auto frames = run_unwinder({"eu-stack", "--module", "--source", "--inlines", "-n", "64", subject}, is_stopping);
  if (frames || !find_program("gdb")) return frames;
  std::vector<std::string> gdb{"gdb", "-nx", "-batch", "-iex", "set auto-load off", subject};
  gdb.insert(gdb.end(), {"-ex", "set print frame-arguments none", "-ex", "thread apply all -ascending bt 64"});
  if (!program.empty()) gdb.push_back("--se=" + program);
  return run_unwinder(std::move(gdb), is_stopping);
}

}  // namespace

Result<void> has_unwinder() {
  if (find_program("eu-stack") || find_program("gdb")) return {};
  return Error::environment("neither eu-stack nor gdb is installed", "apt install elfutils");
}

Result<std::vector<std::string>> unwind_core(const std::filesystem::path& core) {
  const auto threads = unwind_threads("--core=" + core.string(), program_of_core(core));
  if (!threads) return threads.error();
  // The kernel writes the crashed thread first.
  const auto is_frame = [](const std::string& line) { return line.starts_with('#'); };
  const auto first = std::ranges::find_if(threads.value(), is_frame);
  return std::vector<std::string>(first, std::find_if_not(first, threads.value().end(), is_frame));
}

Result<std::vector<std::string>> unwind_process(pid_t pid, const std::function<bool()>& is_stopping) {
  return unwind_threads("--pid=" + std::to_string(pid), "", is_stopping);
}

}  // namespace faultline::live
