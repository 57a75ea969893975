// The events that a cluster can tell of: frames as its network sees them, calls as its disk supervisors do, roles and log lines as its nodes tell.
#include <algorithm>

#include "cluster.hpp"
#include "supervision/supervisor.hpp"

namespace faultline::live {

namespace {

constexpr auto between_questions = std::chrono::milliseconds(20);
constexpr auto between_looks = std::chrono::milliseconds(2);

Error none_such(const std::string& what, const std::string& name, std::span<const std::string_view> known) {
  std::string list;
  for (const std::string_view one : known) list += (list.empty() ? "" : ", ") + std::string(one);
  return Error::bad_input("there is no " + what + " '" + name + "'", "known: " + list);
}

bool tells_roles(const Cluster& cluster) {
  return cluster.options.roles && cluster.machines->can(Ability::open_logs, {});
}

Result<void> can_see(const Cluster&, const HealTrigger&) { return {}; }
Result<void> can_see(const Cluster&, const RecoveryTrigger&) { return {}; }
Result<void> can_see(const Cluster&, const LogTrigger& trigger) { return LogPatterns::check(trigger.pattern); }

Result<void> can_see(const Cluster& cluster, const FrameTrigger& trigger) {
  if (auto seen = cluster.machines->can(Ability::frames, {}); !seen) return seen;
  const auto framer = cluster.options.framer ? cluster.options.framer() : nullptr;
  const auto names = framer ? framer->names() : std::span<const std::string_view>();
  if (names.empty()) {
    return Error::bad_input("the fault proxy does not know the message framing of this system",
                            "use a trigger on a role or a call, or a fixed time");
  }
  if (std::find(names.begin(), names.end(), trigger.frame) != names.end()) return {};
  return none_such("frame", trigger.frame, names);
}

Result<void> can_see(const Cluster& cluster, const CallTrigger& trigger) {
  const auto call = action::find_disk_call(trigger.call);
  if (!call) return none_such("call", trigger.call, action::disk_call_words);
  if (auto works = cluster.machines->can(Ability::supervised_disks, {}); !works) return works;
  if (!cluster.options.disks.supervised) {
    return Error::bad_input("file system calls are seen only on nodes whose disks are supervised from their start",
                            "add a disk fault such as power to --nemesis");
  }
  if (call.value() != DiskCall::read || cluster.options.disks.reads) return {};
  return Error::bad_input("reads are not supervised in this run", "use a trigger on a write or an fsync");
}

Result<void> can_see(const Cluster& cluster, const RoleTrigger& trigger) {
  if (tells_roles(cluster)) return {};
  if (!cluster.options.leads) {
    return Error::bad_input("the roles of this system's nodes cannot be observed",
                            "use a trigger on a call or a heal, or a fixed time");
  }
  if (trigger.role == "leader") return {};
  return Error::bad_input("only the leader's role can be observed in this system, not '" + trigger.role + "'",
                          "use a trigger on the role leader");
}

std::vector<RoleWatch::Node> role_sources(const Cluster& cluster) {
  std::vector<RoleWatch::Node> sources;
  for (const NodePlace& place : cluster.places) {
    RoleWatch::Node node{.name = place.name, .enter = {}, .source = nullptr, .pause = between_looks};
    if (tells_roles(cluster)) {
      node.source = cluster.options.roles(place);
    } else {
      node.source = make_leader_poll([&] { return cluster.options.leads(place, cluster.options.attempt_limit); });
      node.enter = [&cluster] { return cluster.network->enter().ok(); };
      node.pause = between_questions;
    }
    sources.push_back(std::move(node));
  }
  return sources;
}

}  // namespace

Result<void> Cluster::can_watch(const EventTrigger& trigger) const {
  return std::visit([this](const auto& what) { return can_see(*this, what); }, trigger.what);
}

Result<void> Cluster::watch(const std::shared_ptr<EventBoard>& board) {
  std::vector<FrameWatch> frames;
  bool roles = false;
  for (const auto& [decision, trigger] : board->watched()) {
    if (auto can = can_watch(trigger); !can) return can;
    const auto seen = [board, id = decision] { board->happened(id); };
    std::function<bool()> holds;
    if (board->may_hold(decision)) holds = [board, id = decision] { return board->holds(id); };
    if (const auto* frame = std::get_if<FrameTrigger>(&trigger.what)) {
      frames.push_back({frame->frame, frame->from, frame->to, frame->nth, seen, holds});
    } else if (const auto* call = std::get_if<CallTrigger>(&trigger.what)) {
      const auto added = nodes[index_of(call->node)].disk->add(
          WatchRule{action::find_disk_call(call->call).value(), call->nth, call->after, call->file, seen, holds});
      if (!added) return added.error();
    } else if (std::holds_alternative<RoleTrigger>(trigger.what)) {
      roles = true;
    } else if (!supervisor) {
      return Error::bad_input("log lines are seen only in a supervised cluster", "call supervise() before set_up()");
    }
  }
  if (supervisor) supervisor->watch_logs(board);
  if (roles) roles_ = std::make_unique<RoleWatch>(board, role_sources(*this));
  return frames.empty() ? Result<void>() : network->watch(std::move(frames));
}

}  // namespace faultline::live
