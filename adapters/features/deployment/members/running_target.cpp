#include <faultline/live/leftovers.hpp>
#include <faultline/nemesis.hpp>

#include <fmt/format.h>

#include <thread>

#include "run_mark.hpp"
#include "running_target.hpp"

namespace faultline::live {

SystemEvent split_event(const std::array<NodeName, 2>& nodes, const std::array<std::string, 2>& ids) {
  return {.kind = SystemEvent::Kind::diverged,
          .nodes = {nodes[0], nodes[1]},
          .what = "different cluster ids",
          .line = fmt::format("{} has the cluster id {}, and {} has {}: they are two clusters", nodes[0], ids[0],
                              nodes[1], ids[1]),
          .detail = "A member that starts without its data may found a cluster of its own."};
}

RunningTarget::RunningTarget(EndpointsOptions options)
    : options_(std::move(options)),
      folder_(fmt::format("{}{}/", options_.folder_of_runs(),
                          options_.run_id.empty() ? fresh_run_id() : options_.run_id)) {}

Result<void> RunningTarget::supports(const Fault& fault) const {
  return Error::environment(
      fault.kind +
          ": faults are disabled with --endpoints, because faultline controls neither those daemons nor their network",
      "omit --endpoints for a cluster with faults");
}

std::map<std::string, std::string> RunningTarget::unavailable_faults() const {
  std::map<std::string, std::string> unavailable;
  for (const Kind& kind : kinds())
    unavailable.emplace(kind.name, supports({.kind = std::string(kind.name)}).error().to_string());
  return unavailable;
}

Result<std::vector<RunningMember>> RunningTarget::healthy_members() {
  std::vector<RunningMember> members;
  for (const NodeName& node : nodes())
    members.push_back({node, client_endpoint(node).host, false, client_endpoint(node).port});
  return members;
}

Result<bool> RunningTarget::is_member_at(const RunningMember& member, const Endpoint& address) {
  return address.host == member.host && address.port == member.port;
}

Result<LeftKeys> RunningTarget::remove_left_keys(Duration pause) {
  const std::string prefix = options_.folder_of_runs();
  const auto before = folders(prefix);
  if (!before) return before.error();
  LeftKeys left;
  std::map<std::string, std::int64_t> marked;
  for (const auto& [folder, revision] : before.value()) {
    const auto has_mark = is_marked(folder);
    if (!has_mark) return has_mark.error();
    if (!has_mark.value()) {
      left.unmarked.push_back(folder);
    } else if (is_run_alive_here(folder)) {
      left.in_use.push_back(folder);
    } else {
      marked.emplace(folder, revision);
    }
  }
  if (marked.empty()) return left;
  std::this_thread::sleep_for(pause);
  const auto now = folders(prefix);
  if (!now) return now.error();
  for (const auto& [folder, revision] : now.value()) {
    if (!marked.contains(folder)) continue;
    if (marked.at(folder) != revision) {
      left.in_use.push_back(folder);
      continue;
    }
    const auto deleted = remove_folder(folder);
    if (!deleted) return deleted.error();
    left.removed.push_back(fmt::format("{}: {} key{}", folder, deleted.value(), deleted.value() == 1 ? "" : "s"));
  }
  return left;
}

}  // namespace faultline::live
