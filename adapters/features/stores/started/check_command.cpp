#include "check_command.hpp"

#include <fmt/format.h>

#include <faultline/text.hpp>

#include "adapters/live/local/spawn.hpp"
#include "history/base/phrases.hpp"

namespace faultline::systems {

Result<std::optional<SystemEvent>> run_check(const Description& system, const std::string& name, const Command& command,
                                             const std::function<bool()>& is_stopping) {
  constexpr int not_executable = 126, not_found = 127;  // by the shell's convention
  constexpr std::ptrdiff_t most_lines = 20;
  auto ran = live::run_command(live::within(system.file.parent_path(), live::as_command({}), command), "", "",
                               std::chrono::minutes(2), is_stopping);
  if (!ran || ran.value().status == not_executable || ran.value().status == not_found) {
    return Error::environment("[cluster] check: " + live::output_of(std::move(ran), command.front()).error().message,
                              "name a command that can be run in the description's directory");
  }
  const live::CommandResult& result = ran.value();
  if (result.status == 0) return std::optional<SystemEvent>();
  std::vector<std::string> lines = split(result.output + "\n" + result.errors, '\n');
  std::erase(lines, "");
  lines.erase(lines.begin(), lines.end() - std::min(std::ssize(lines), most_lines));
  for (std::string& line : lines) line = clip(line, 500);
  const std::string last =
      lines.empty() ? "" : ": " + clip(lines.back().substr(0, lines.back().find_last_not_of('.') + 1), 200);
  return std::optional(SystemEvent{.kind = SystemEvent::Kind::asserted,
                                   .what = clip(name, 200),
                                   .line = fmt::format("After recovery, the check `{}` exited with status {}{}",
                                                       clip(name, 100), result.status, last),
                                   .log = std::move(lines)});
}

}  // namespace faultline::systems
