#include "shell.hpp"

#include <unistd.h>

#include <fstream>
#include <iomanip>
#include <sstream>

#include <faultline/live/daemon.hpp>
#include <faultline/text.hpp>

#include "adapters/live/leftovers/end_processes.hpp"
#include "adapters/live/local/spawn.hpp"
#include "adapters/live/procfs/procfs.hpp"
#include "adapters/live/secrets/secret_search.hpp"
#include "adapters/platform/spelling.hpp"
#include "history/base/phrases.hpp"

namespace faultline::runner {
namespace {

bool listens_on_any(pid_t pid, const std::vector<std::string>& ports) {
  return std::ranges::any_of(live::listening_of(pid), [&](const std::string& address) {
    return std::ranges::count(ports, address.substr(address.rfind(':') + 1)) > 0;
  });
}

bool reads_output_of(pid_t reader, pid_t writer) {
  const auto open_file = [](pid_t pid, const char* descriptor) {
    std::error_code gone;
    return std::filesystem::read_symlink("/proc/" + std::to_string(pid) + "/fd/" + descriptor, gone).string();
  };
  const std::string input = open_file(reader, "0");
  return input.starts_with("pipe:") && (input == open_file(writer, "1") || input == open_file(writer, "2"));
}

}  // namespace

std::vector<pid_t> all_but_members(pid_t root, const std::vector<std::string>& member_ports) {
  std::vector<pid_t> found = live::family_of(root);
  std::ranges::copy(live::group_members(root), std::back_inserter(found));
  std::vector<pid_t> spared;
  for (const pid_t pid : found) {
    if (listens_on_any(pid, member_ports)) std::ranges::copy(live::family_of(pid), std::back_inserter(spared));
  }
  // Without the `tee` of `etcd | tee`, the member would die of its next log line.
  for (std::size_t n = 0; n < spared.size(); ++n) {
    for (const pid_t pid : found) {
      if (std::ranges::count(spared, pid) == 0 && reads_output_of(pid, spared[n])) spared.push_back(pid);
    }
  }
  spared.push_back(::getpid());
  std::erase_if(found, [&](pid_t pid) { return std::ranges::count(spared, pid) > 0; });
  return found;
}

std::vector<std::string> shell_command(const std::string& command, Variables variables) {
  // An undo that a later process takes from the journal must reach the same cluster.
  for (const char* name : {"PATH", "KUBECONFIG"}) {
    const char* value = std::getenv(name);
    variables[name] = value == nullptr ? "" : value;
  }
  std::error_code ignored;
  return live::within(std::filesystem::current_path(ignored), variables, {"/bin/sh", "-ec", command});
}

std::string shown_program(const std::string& command) {
  std::istringstream words(live::mask_secrets(command));
  std::string program, argument;
  while (words >> std::quoted(program, '\'') && program.contains('=')) {
  }
  return shown_line(words >> argument ? program + " …" : program);
}

std::string shown_line(const std::string& text) {
  return harmless_line(live::mask_logged_secrets(text, *live::declared_secrets()));
}

std::string quoted_output(const std::string& output) {
  constexpr std::ptrdiff_t most_lines = 2;
  std::vector<std::string> lines = split(output, '\n');
  std::erase(lines, "");
  lines.erase(std::unique(lines.begin(), lines.end()), lines.end());
  lines.erase(lines.begin(), lines.end() - std::min(std::ssize(lines), most_lines));
  return lines.empty() ? "" : ": " + clip(shown_line(join(lines, "; ")), 400);
}

Result<Child> start_logged(const std::vector<std::string>& words, const std::filesystem::path& log,
                           bool outlives_faultline) {
  std::error_code ignored;
  std::filesystem::create_directories(log.parent_path(), ignored);
  // An undo has to run even if the log cannot be opened any more.
  constexpr const char* redirection = R"(command exec >>"$0" 2>&1; exec "$@")";
  ChildCommand command{.words = {"/bin/sh", "-c", redirection, log.string()},
                       .group = ChildCommand::Group::own,
                       .death_signal = outlives_faultline ? 0 : SIGTERM};
  command.words.insert(command.words.end(), words.begin(), words.end());
  return Child::start(command);
}

bool end_all_but_members(pid_t root, const std::vector<std::string>& member_ports) {
  constexpr Duration grace = std::chrono::seconds(10);
  return live::end_processes([&] { return all_but_members(root, member_ports); }, grace);
}

void end_command(Child& command, pid_t root, const std::vector<std::string>& member_ports) {
  end_all_but_members(root, member_ports);
  // The destructor of a child that is not reaped would kill the members in its group.
  wait_for_any({&command}, std::chrono::seconds(1));
  (void)command.ended();
}

std::vector<std::string> CommandLog::new_lines(bool has_ended) {
  const live::LogChunk chunk = live::lines_from(file_, offset_, has_ended);
  if (std::exchange(offset_, chunk.end) == chunk.end) return {};
  const Duration now = std::chrono::system_clock::now().time_since_epoch();
  std::ofstream(file_.string() + ".arrivals", std::ios::app) << offset_ << ' ' << now.count() << '\n';
  std::vector<std::string> lines = split(chunk.text, '\n');
  std::erase(lines, "");
  for (std::string& line : lines) line = clip(shown_line(line), 300);
  return lines;
}

}  // namespace faultline::runner
