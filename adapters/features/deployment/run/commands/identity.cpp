#include "identity.hpp"

#include <charconv>

#include <fmt/format.h>

#include "action_guard.hpp"
#include "adapters/platform/read_file.hpp"
#include "adapters/platform/system.hpp"
#include "history/base/phrases.hpp"

namespace faultline::runner {
namespace {

// The cluster chooses its names, and one such as `--all` must not reach kubectl.
bool is_plain_word(const std::string& word) {
  const auto is_plain = [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '.' || c == '_' || c == '-' || c == ':';
  };
  return !word.empty() && word.front() != '-' && word.front() != '.' && std::ranges::all_of(word, is_plain);
}

// "m1:2379" or "[::1]:2379"
std::optional<live::Endpoint> as_address(const std::string& line) {
  const std::size_t colon = line.rfind(':');
  if (colon == std::string::npos || line.find_first_of(" \t/") != std::string::npos) return std::nullopt;
  live::Endpoint address{line.substr(0, colon), 0};
  std::erase_if(address.host, [](char c) { return c == '[' || c == ']'; });
  const char* const end = line.data() + line.size();
  const bool has_port = std::from_chars(line.data() + colon + 1, end, address.port).ptr == end && address.port != 0;
  return has_port && !address.host.empty() ? std::optional(address) : std::nullopt;
}

// An address has to be a whole line, since an error message may name that of some other server.
std::vector<live::Endpoint> addresses_in(const std::string& output) {
  std::vector<live::Endpoint> addresses;
  for (const std::string& line : split(output.substr(0, output.rfind('\n') + 1), '\n')) {
    if (const auto address = as_address(line)) addresses.push_back(*address);
  }
  return addresses;
}

Result<void> examine_addresses(live::RunningTarget& target, const live::RunningMember& member, Child& command,
                               const std::filesystem::path& output_file) {
  Duration limit = std::chrono::minutes(1);
  std::size_t tried = 0;
  std::string no_answer;
  for (const Stopwatch watch;;) {
    wait_for_any({&command}, std::chrono::milliseconds(50));
    const auto end = command.ended();
    const auto read = read_file(output_file);
    const std::string output = (read ? read.value() : "") + (end ? "\n" : "");
    for (const auto addresses = addresses_in(output); tried < addresses.size(); ++tried) {
      const auto is_same = target.is_member_at(member, addresses[tried]);
      if (is_same && is_same.value()) return {};
      if (is_same) return Error::environment("what the actions would strike is another cluster, or another member");
      no_answer = "what the actions would strike gave no answer: " + shown_line(is_same.error().message);
      limit = watch.elapsed() + std::chrono::seconds(5);
    }
    if (!end && watch.elapsed() < limit && interrupts() == 0) continue;
    if (!no_answer.empty()) return Error::environment(no_answer);
    if (end && end->exit_code != 0) return Error::environment("its command failed" + quoted_output(output));
    return Error::environment("it printed no line HOST:PORT" + quoted_output(output));
  }
}

}  // namespace

Error unhealthy_cluster(const std::string& why) {
  if (interrupts() > 0) return Error::environment("the run was interrupted before its first fault");
  return Error::environment("the cluster is not healthy: " + why, "bring every member back, then run again");
}

Result<std::vector<live::RunningMember>> list_healthy_members(live::RunningTarget& target) {
  auto members = target.healthy_members();
  if (!members) return unhealthy_cluster(shown_line(members.error().message));
  for (const live::RunningMember& member : members.value()) {
    if (!is_plain_word(member.name) || !is_plain_word(member.host))
      return Error::environment(fmt::format("the name or host of member '{}' is not safe in a command", member.name));
  }
  return members;
}

Result<void> identify_member(live::RunningTarget& target, const live::RunningMember& member, const std::string& command,
                             const Variables& variables, const std::filesystem::path& scratch_file) {
  // The guard ends a tunnel even if Faultline is killed.
  auto guard =
      start_action_guard({.action = {.run = command}, .variables = variables, .log = scratch_file}, "/dev/null");
  if (!guard) return guard.error();
  auto identified = examine_addresses(target, member, guard.value(), scratch_file);
  cut_action_short(guard.value());
  while (!guard.value().ended()) wait_for_any({&guard.value()}, std::chrono::seconds(1));
  std::error_code ignored;
  std::filesystem::remove(scratch_file, ignored);
  return identified;
}

}  // namespace faultline::runner
