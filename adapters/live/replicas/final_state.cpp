// The end of a supervised run, after recovery and the final reads: replicas and the user's checks.
#include <faultline/recovery.hpp>

#include <algorithm>

#include "history/base/phrases.hpp"
#include "replicas.hpp"
#include "supervision/overload.hpp"
#include "supervision/supervisor.hpp"

namespace faultline::live {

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

void Supervisor::record_agreement(const char* property, std::vector<std::string> nodes, Instant since) {
  if (nodes.size() < 2) return;
  record({.kind = SystemEvent::Kind::expectation,
          .nodes = std::move(nodes),
          .time = since,
          .what = property,
          .line = "the replicas to agree",
          .waited = steady_now() - since,
          .result = WaitResult::met,
          .limit = recovery_limit_});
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
  Patience patience(steady_now(), recovery_limit_);
  CpuWait cpu_wait(cluster_);
  std::set<std::string> roles;  // of the nodes that report their position or their members
  for (;;) {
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
    cpu_wait.allow_for_starvation(patience);
    if (comparison.is_decided() || patience.is_over(now)) break;
    std::this_thread::sleep_for(pause);
    patience.slept(pause, steady_now() - now);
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
  if (!failure) {
    record_agreement("catch-up", comparison.caught_up(), comparison.began());
    record_agreement("replicas", comparison.agreeing(), comparison.began());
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
  if (!comparison.is_decided() && patience.is_starved()) {
    failure = SystemEvent{.kind = SystemEvent::Kind::inconclusive,
                          .time = steady_now(),
                          .what = "The replicas did not converge, but this machine was starved of CPU time."};
  }
  if (is_lag(*failure)) lag_ = failure;
  record(std::move(*failure));
}

}  // namespace faultline::live
