#include <faultline/raft_invariants.hpp>

#include <fmt/format.h>

#include <algorithm>

#include "history/notes/faults/inferred_status.hpp"

namespace faultline {
namespace {

std::string sample_text(const SystemEvent& sample) {
  return fmt::format("{}{}, start {}: {}", sample.time == no_time ? "" : to_text(sample.time.time_since_epoch()) + "  ",
                     sample.nodes.front(), sample.start, sample.status.to_string());
}

SystemEvent violation_between(const SystemEvent& earlier, const SystemEvent& later, std::string rule,
                              std::string sentence) {
  SystemEvent event{.kind = SystemEvent::Kind::invariant,
                    .nodes = earlier.nodes,
                    .time = later.time,
                    .what = std::move(rule),
                    .line = std::move(sentence),
                    .log = {sample_text(earlier), sample_text(later)}};
  if (later.nodes != earlier.nodes) event.nodes.push_back(later.nodes.front());
  return event;
}

}  // namespace

bool RaftInvariants::is_settled(const Node& node, const SystemEvent& sample) const {
  // A leader without peers needs no vote, and may announce itself before its term is on disk.
  if (sample.status.leads() && nodes_.size() > 1) return true;
  const bool is_candidate = sample.status.role.find("andidate") != std::string::npos;
  return !is_candidate && leaders_.contains(*sample.status.term) && sample.time != no_time &&
         node.same_since != no_time && sample.time - node.same_since >= time_to_settle;
}

std::vector<SystemEvent> RaftInvariants::add(const SystemEvent& sample) {
  if (sample.nodes.size() != 1 || sample.what == inferred_status) return {};
  const std::string& name = sample.nodes.front();
  const NodeStatus& now = sample.status;
  Node& node = nodes_[name];
  if (sample.wipes != node.wipes || !sample.excuse.empty()) node.settled.reset();
  if (sample.start != node.start) node = {.start = sample.start, .wipes = sample.wipes, .settled = node.settled};

  std::vector<SystemEvent> broken;
  if (now.commit) {
    if (const auto& last = node.with_commit; last && *now.commit < *last->status.commit)
      broken.push_back(violation_between(
          *last, sample, "commit index went back",
          fmt::format("The commit index of {} went back from {} to {}", name, *last->status.commit, *now.commit)));
    node.with_commit = sample;
  }
  if (!now.term) return broken;

  const auto went_back = [&](const SystemEvent& last) {
    const char* when = last.start == sample.start ? "" : " after a restart";
    broken.push_back(violation_between(
        last, sample, std::string("term went back") + when,
        fmt::format("The term of {} went back from {} to {}{}", name, *last.status.term, *now.term, when)));
    broken.back().failure = FailureKind::lost_term;
    // Some servers count their terms from 1.
    const bool looks_new = *now.term <= 0 || (*now.term == 1 && now.commit.value_or(0) <= 0);
    if (last.start != sample.start && looks_new)
      broken.back().detail = "Either the term is not stored, or the status is shown before the stored state is loaded.";
    node.settled.reset();
  };
  if (const auto& last = node.with_term ? node.with_term : node.settled; last && *now.term < *last->status.term)
    went_back(*last);
  if (!node.with_term || node.with_term->status.term != now.term || node.with_term->status.role != now.role)
    node.same_since = sample.time;
  if (now.leads()) {
    const SystemEvent& first = leaders_.try_emplace(*now.term, sample).first->second;
    if (first.nodes != sample.nodes && node.same_since == sample.time) {
      broken.push_back(
          violation_between(first, sample, "two leaders in a term",
                            fmt::format("{} and {} both led in term {}", first.nodes[0], name, *now.term)));
      broken.back().failure = FailureKind::two_leaders;
    }
  }
  node.with_term = sample;
  if (sample.excuse.empty() && is_settled(node, sample)) node.settled = sample;
  return broken;
}

std::vector<SystemEvent> broken_invariants(const History& history) {
  RaftInvariants invariants;
  std::vector<SystemEvent> broken;
  for (const SystemEvent& sample : system_events(history, SystemEvent::Kind::status))
    std::ranges::move(invariants.add(sample), std::back_inserter(broken));
  return broken;
}

}  // namespace faultline
