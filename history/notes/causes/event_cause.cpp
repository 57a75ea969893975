// The causes of stalls, and of events that were recorded without one.
#include <algorithm>
#include <set>

#include "history/base/phrases.hpp"
#include "history/notes/node_cause.hpp"
#include "log_text.hpp"

namespace faultline {
namespace {

std::string what_is_stuck(const SystemEvent& event, const std::map<std::string, bool>& leads) {
  if (event.kind == SystemEvent::Kind::restart_failed) return "a restarted node does not become ready";
  const bool has_leader = std::ranges::any_of(leads, [](const auto& node) { return node.second; });
  if (!leads.empty() && !has_leader) return "no leader";
  const std::string failure = is_lag(event) ? " never caught up" : " does not serve " + event.what;
  if (!has_leader) return (event.whole_cluster ? "the cluster" : "a node") + failure;
  const auto is_leader = [&](const std::string& node) { return leads.contains(node) && leads.at(node); };
  const bool is_leader_stuck = event.whole_cluster || std::ranges::any_of(event.nodes, is_leader);
  return (is_leader_stuck ? "the leader" : "a follower") + failure;
}

// The distinct answers of the stalled nodes, sorted, so that it does not matter which node gave which.
std::string refusals_of(const SystemEvent& stall, const std::vector<std::string>& node_names) {
  const std::set<std::string, std::less<>> stalled(stall.nodes.begin(), stall.nodes.end());
  std::set<std::string> answers{causes::masked(stall.line, node_names)};
  for (const std::string& line : stall.log) {
    if (stalled.contains(causes::before(line, " ")))
      answers.insert(causes::masked(causes::after(line, ": "), node_names));
  }
  answers.erase("ok");
  answers.erase("");
  // Whether a probe was still waiting for its timeout is chance.
  if (answers.size() > 1) answers.erase("no answer");
  return join({answers.begin(), answers.end()}, ", ");
}

std::string cause_in_excerpt(const SystemEvent& event) {
  constexpr std::ptrdiff_t most_lines = 400;
  CrashEvidence evidence{.log = {event.log.begin(), event.log.begin() + std::min(std::ssize(event.log), most_lines)}};
  if (!event.nodes.empty()) evidence.node_names = {event.nodes.front()};
  if (event.kind != SystemEvent::Kind::logged) evidence.end = event.what.empty() ? "ended" : event.what;
  if (event.line.empty()) return diagnose_crash(evidence).cause;
  const auto at = static_cast<std::size_t>(std::ranges::find(evidence.log, event.line) - evidence.log.begin());
  if (at == evidence.log.size()) evidence.log.push_back(event.line);
  // The line of a failed restart need not have been fatal. If it was not, the excerpt is the end of the log.
  if (event.kind != SystemEvent::Kind::restart_failed || causes::has_any(event.line, {"===", "==> ", "Guru"}))
    evidence.fatal_line = at;
  return diagnose_crash(evidence).cause;
}

}  // namespace

bool is_lag(const SystemEvent& event) {
  return event.kind == SystemEvent::Kind::diverged && event.what == lag_signature;
}

std::string stall_cause(const SystemEvent& event, const StallEvidence& evidence) {
  std::string cause = "stalled: " + what_is_stuck(event, evidence.leads);
  if (!evidence.repeated_line.empty()) {
    cause += "; log repeats: " + message_template(evidence.repeated_line, evidence.node_names);
  } else if (event.kind == SystemEvent::Kind::restart_failed && !event.line.empty()) {
    cause += "; log says: " + message_template(event.line, evidence.node_names);
  }
  if (event.kind == SystemEvent::Kind::stalled && !reports_trouble(evidence.repeated_line)) {
    const std::string refusals = refusals_of(event, evidence.node_names);
    if (!refusals.empty()) cause += "; answer: " + refusals;
  }
  return causes::shortened(cause);
}

std::string cause_of(const SystemEvent& event) {
  using Kind = SystemEvent::Kind;
  if (!event.cause.empty()) return causes::shortened(event.cause);
  if (event.kind == Kind::stalled || is_lag(event) || event.hangs) return stall_cause(event, {});
  const std::string rule = event.what.empty() ? "unnamed" : event.what;
  switch (event.kind) {
    case Kind::lost_writes:
      return causes::shortened("lost: acknowledged " + (event.line.empty() ? "appends" : event.line));
    case Kind::diverged: return causes::shortened("diverged: " + rule);
    case Kind::invariant: return causes::shortened("invariant: " + rule);
    case Kind::revision: return causes::shortened("revision: " + rule);
    case Kind::asserted: return causes::shortened("asserted: " + rule);
    default: return cause_in_excerpt(event);
  }
}

}  // namespace faultline
