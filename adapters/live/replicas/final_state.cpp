// The end of a supervised run, after recovery and the final reads: replicas and the user's checks.
#include <algorithm>

#include "history/base/phrases.hpp"
#include "replicas.hpp"
#include "supervision/node_wait.hpp"
#include "supervision/supervisor.hpp"

namespace faultline::live {
namespace {

service::Poll poll_of(const ReplicaComparison& comparison) {
  const auto failure = comparison.failure();
  if (!failure) return comparison.is_decided() ? service::Poll::reached : service::Poll::unknown;
  if (comparison.is_decided()) return service::Poll::refuted;
  return failure->kind == SystemEvent::Kind::inconclusive ? service::Poll::unknown : service::Poll::not_reached;
}

}  // namespace

Result<void> Supervisor::check_final_state(const std::function<bool()>& is_stopping) {
  if (!has_diverged_) compare_replicas(is_stopping);
  // Earlier, they would have prevented the recovery check, and hidden a cluster that serves nothing at all.
  for (SystemEvent& event : std::exchange(of_members_, {})) record(std::move(event));
  if (!cluster_.options.final_checks || is_stopping()) return {};
  Result<std::vector<SystemEvent>> failed = Error::environment("cannot enter the client network");
  cluster_.visit_unlocked({0}, [&](std::size_t) { failed = cluster_.options.final_checks(is_stopping); });
  if (!failed) return failed.error();
  for (SystemEvent& event : failed.value()) {
    event.time = steady_now();
    record(std::move(event));
  }
  return {};
}

void Supervisor::record_agreement(const char* property, std::vector<std::string> nodes, const NodeWait& wait) {
  if (nodes.size() > 1) record(wait.note_of_success(property, "the replicas to agree", std::move(nodes)));
}

void Supervisor::compare_replicas(const std::function<bool()>& is_stopping) {
  constexpr Duration pause = std::chrono::milliseconds(100);
  const StatusProbe& probe = cluster_.options.status;
  if (probe.is_required && !probe.ask && !status_->has_samples()) {
    return record({.kind = SystemEvent::Kind::inconclusive,
                   .time = steady_now(),
                   .what = "The status probe matched no line of any log; check [node] status."});
  }
  Indices sound = cluster_.members();
  const std::size_t members = sound.size();
  std::erase_if(sound, [&](std::size_t node) {
    const ClusterNode& at = cluster_.nodes[node];
    return at.state() == State::down || (!excuse_of(node).empty() && !at.has_lasting_damage);
  });
  // Without a majority, a node that is behind has nobody to catch up from.
  if (!probe.ask || 2 * sound.size() <= members || !(probe.is_required || status_->has_samples())) return;
  ReplicaComparison comparison;
  NodeWait wait(cluster_, recovery_limit_);
  WaitResult result = WaitResult::waiting;
  std::set<std::string> roles;  // of the nodes that report their position or their members
  while (result == WaitResult::waiting) {
    auto answers = ask_replicas(sound, /*wants_digest=*/true);
    const Instant now = steady_now();
    for (const auto& [node, answer] : answers) {
      const bool is_comparable = answer && (position_of(answer.value()) || !answer.value().members.empty());
      if (is_comparable && !answer.value().role.empty()) roles.insert(answer.value().role);
    }
    comparison.add(std::move(answers), now);
    if (is_stopping()) return;
    // A node that has crashed meanwhile will not catch up. The others are compared without it.
    const auto is_down = [this](std::size_t node) { return cluster_.nodes[node].state() == State::down; };
    if (std::ranges::any_of(sound, is_down)) return compare_replicas(is_stopping);
    result = wait.judge(poll_of(comparison));
    if (result == WaitResult::waiting) wait.pause(pause, [&] { std::this_thread::sleep_for(pause); });
  }
  auto failure = comparison.failure();
  if (failure && is_lag_of_damaged_nodes(*failure)) return;
  if (!failure && probe.is_required && roles.size() > 1 && !roles.contains("leader") && !status_->has_seen_leader()) {
    return record(
        {.kind = SystemEvent::Kind::inconclusive,
         .time = steady_now(),
         .what = "The followers were not compared with a leader, because the status probe saw only the roles " +
                 join(std::vector(roles.begin(), roles.end()), ", ") + "; name the leader's in [node] status.leader."});
  }
  if (result == WaitResult::met) {
    record_agreement("catch-up", comparison.caught_up(), wait);
    record_agreement("replicas", comparison.agreeing(), wait);
  }
  if (!failure && probe.compare) {
    std::vector<NodePlace> places;
    for (const std::size_t node : sound) places.push_back(cluster_.places[node]);
    if (cluster_.places.back().is_learner) places.push_back(cluster_.places.back());
    cluster_.visit_unlocked({0}, [&](std::size_t) { failure = probe.compare(places, is_stopping).failure; });
    if (!failure) return;
    failure->time = steady_now();
    return record(std::move(*failure));
  }
  if (!failure || (failure->kind == SystemEvent::Kind::inconclusive && !probe.is_required)) return;
  if (result == WaitResult::undecided) {
    failure = SystemEvent{.kind = SystemEvent::Kind::inconclusive,
                          .time = steady_now(),
                          .what = "The replicas did not converge, but this machine was starved of CPU time."};
  }
  if (is_lag(*failure)) lag_ = failure;
  record(std::move(*failure));
}

}  // namespace faultline::live
