#include "examine_status.hpp"

#include <fmt/format.h>

#include <thread>

#include "clients/clients.hpp"
#include "history/base/phrases.hpp"

namespace faultline::systems {

StatusExamination::StatusExamination(live::Target& target)
    : target_(target),
      source_(dynamic_cast<HasStatus&>(target)),
      clients_(dynamic_cast<HasClients&>(target).clients()) {}

void StatusExamination::sample() {
  for (const NodeName& node : target_.nodes()) {
    const auto samples = source_.read_status(node);
    if (!samples) {
      last_error_ = node + ": " + samples.error().message;
      continue;
    }
    for (const NodeStatus& status : samples.value()) {
      NodeStatus& latest = latest_[node];
      if (!status.role.empty()) latest.role = status.role;
      if (status.term) latest.term = status.term;
    }
  }
}

bool StatusExamination::await(Duration limit, const std::function<bool()>& is_done) {
  const auto deadline = Steady::now() + limit;
  while (!is_done()) {
    if (Steady::now() >= deadline || clients_.options().is_stopping()) return false;
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  }
  return true;
}

std::vector<std::string> StatusExamination::missing_fields() const {
  const auto has_role = [](const auto& node) { return !node.second.role.empty(); };
  const auto has_term = [](const auto& node) { return node.second.term.has_value(); };
  std::vector<std::string> missing;
  if (clients_.system().node.shows_role() && std::ranges::none_of(latest_, has_role)) missing.emplace_back("role");
  if (clients_.system().node.shows_term() && std::ranges::none_of(latest_, has_term)) missing.emplace_back("term");
  return missing;
}

// A deposed leader may not have said so yet.
std::optional<NodeName> StatusExamination::latest_leader() const {
  std::optional<NodeName> leader;
  for (const auto& [node, status] : latest_) {
    if (status.leads() && (!leader || status.term > latest_.at(*leader).term)) leader = node;
  }
  return leader;
}

std::optional<Finding> StatusExamination::check_fields(Duration limit) {
  using enum Finding::State;
  const auto& status = clients_.system().node.status;
  if (!status) return std::nullopt;
  if (!source_.can_read_status())
    return Finding{degraded, "status", "doctor does not read the logs of containers or other machines",
                   "a run reports a pattern that matches no line"};
  const bool is_complete = await(limit, [this] {
    sample();
    return !latest_.empty() && missing_fields().empty();
  });
  if (is_complete) return Finding{ok, "status", status->probe ? "the probe is answered" : "the pattern matches", {}};
  if (!latest_.empty())
    return Finding{degraded, "status", "no node shows a " + join(missing_fields(), " or a "),
                   status->probe ? "check the fields of [node] status; the answers have null or an empty text there"
                                 : "check the groups of [node] status.log; a term has to be a whole number"};
  if (status->probe)
    return Finding{degraded, "status", "the probe works on no node; " + last_error_,
                   "check the request and the fields of [node] status"};
  return Finding{degraded, "status", "the pattern matches no line of any node's log",
                 "correct [node] status.log; a node has to print the line to stdout or stderr, and flush it"};
}

Finding StatusExamination::check_leader(Duration limit) {
  using enum Finding::State;
  if (latest_.empty()) return {degraded, "leader", "no status names a leader", {}};
  const bool has_leader = await(limit, [this] {
    sample();
    return latest_leader().has_value();
  });
  if (has_leader) return {ok, "leader", *latest_leader() + " leads", {}};
  return {degraded, "leader", "no node has logged that it leads",
          "check [node] status.log; status.leader is the role of a leader"};
}

// The peers are paused meanwhile, because their first message would tell the node its term.
Result<std::optional<std::int64_t>> StatusExamination::first_term_after_restart(const NodeName& node) {
  constexpr Duration time_alone = std::chrono::seconds(5), time_with_peers = std::chrono::seconds(2);
  FaultPort& cluster = target_.faults();
  const Fault kill{.kind = "kill", .nodes = {node}};
  Fault pause{.kind = "pause", .nodes = cluster.nodes()};
  std::erase(pause.nodes, node);
  if (const auto killed = cluster.apply(kill); !killed) return killed.error();
  if (!pause.nodes.empty()) (void)cluster.apply(pause).ok();  // without it, the check only finds less
  (void)source_.read_status(node).ok();                       // skips the last lines of the old process
  std::optional<std::int64_t> term;
  const auto shows_term = [&] {
    const auto samples = source_.read_status(node);
    if (!samples) return false;
    for (const NodeStatus& status : samples.value()) {
      if (!term) term = status.term;
    }
    return term.has_value();
  };
  if (cluster.heal(kill)) await(time_alone, shows_term);
  if (const auto healed = cluster.heal_all(); !healed) return healed.error();
  // Some servers show no status until they have reached a peer.
  if (!term) await(time_with_peers, shows_term);
  return term;
}

std::optional<Finding> StatusExamination::check_term_after_restart() {
  using enum Finding::State;
  if (latest_.empty() || clients_.options().is_stopping()) return std::nullopt;
  sample();
  // A term in memory may be ahead of the one on disk, but not that of a leader, nor one that is a second old.
  const auto leader = latest_leader();
  const NodeName node = leader.value_or(latest_.begin()->first);
  const auto before = latest_.at(node).term;
  if (!before) return std::nullopt;
  if (!leader || target_.nodes().size() == 1) std::this_thread::sleep_for(std::chrono::seconds(1));
  const auto restarted = first_term_after_restart(node);
  if (!restarted)
    return Finding{degraded, "term", "in a restart with paused peers: " + restarted.error().message,
                   restarted.error().remedy};
  const auto after = restarted.value();
  if (!after)
    return Finding{degraded, "term", node + " showed no term after a restart",
                   "show the status as soon as the stored state is loaded"};
  const std::string what = fmt::format("{} showed term {} right after a restart, and {} before", node, *after, *before);
  if (*after < *before)
    return Finding{degraded, "term", what,
                   "either the status is shown before the stored state is loaded, or the term is not stored"};
  if (*after == 0) return Finding{degraded, "term", what, "check that [node] status names the current term"};
  return Finding{ok, "term", node + " kept its term across a restart", {}};
}

}  // namespace faultline::systems
