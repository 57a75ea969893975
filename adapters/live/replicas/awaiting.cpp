// The check between two episodes, and before the recovery check: do the followers catch up without help?
#include "catch_up.hpp"
#include "supervision/node_wait.hpp"
#include "supervision/supervisor.hpp"

namespace faultline::live {
namespace {

Value unchecked(const char* why) { return Value::map({{"unchecked", why}}); }

Value node_list_as(const char* name, const std::vector<std::string>& nodes) {
  return Value::map({{name, Value::list({nodes.begin(), nodes.end()})}});
}

Result<NodeStatus> ask_replica(const StatusProbe& probe, const NodePlace& node, Duration limit, bool wants_digest) {
  auto answer = probe.ask(node, limit, wants_digest);
  // A digest belongs to the index that came with it, not to a later one.
  if (!answer || !probe.has_applied_all || !answer.value().digest.empty()) return answer;
  NodeStatus& status = answer.value();
  if (status.applied && status.applied < status.commit && probe.has_applied_all(node, limit))
    status.applied = status.commit;
  return answer;
}

service::Poll poll_of(const CatchUp& catch_up, const NodeWait& wait) {
  if (!catch_up.failure()) return catch_up.is_decided() ? service::Poll::reached : service::Poll::unknown;
  // A starved node may keep its former members for longer than a difference usually lasts.
  if (catch_up.is_decided() && !wait.has_lost_much_time()) return service::Poll::refuted;
  return catch_up.stands_still() ? service::Poll::stuck : service::Poll::not_reached;
}

}  // namespace

std::optional<std::int64_t> Supervisor::progress_of(std::size_t node) const { return status_->progress(node); }

void Supervisor::note_unconfirmed_change() { status_->count_progress_from_now(); }

ReplicaComparison::Answers Supervisor::ask_replicas(const Indices& which, bool wants_digest) {
  ReplicaComparison::Answers answers;
  for (const std::size_t node : which)
    answers.emplace(cluster_.places[node].name, Error::environment("it was not asked"));
  const LocalClusterOptions& options = cluster_.options;
  cluster_.wait_unlocked([&, places = cluster_.places] {
    cluster_.visit(which, [&](std::size_t node) {
      answers.at(places[node].name) = ask_replica(options.status, places[node], options.attempt_limit, wants_digest);
    });
  });
  // A node with damaged files may refuse to answer.
  for (const std::size_t node : which) {
    const NodeName& name = cluster_.places[node].name;
    if (cluster_.nodes[node].has_lasting_damage && !answers.at(name)) answers.erase(name);
  }
  return answers;
}

// It may also stay behind. It must only not have other data at the same position.
bool Supervisor::is_lag_of_damaged_nodes(const SystemEvent& failure) const {
  return is_lag(failure) && std::ranges::all_of(cluster_.places, [&](const NodePlace& place) {
           return cluster_.nodes[place.index].has_lasting_damage || std::ranges::count(failure.nodes, place.name) == 0;
         });
}

// A node whose writes failed for a while must catch up if it still runs.
Indices Supervisor::replicas_to_await() const {
  Indices replicas;
  std::size_t sound_members = 0;
  for (std::size_t node = 0; node < cluster_.nodes.size(); ++node) {
    const ClusterNode& at = cluster_.nodes[node];
    if (at.state() != State::running || (at.has_rotten && !at.has_lasting_damage)) continue;
    if (at.standing == Standing::member && !at.has_rotten) ++sound_members;
    if (at.standing == Standing::member || at.unconfirmed_removal_at) replicas.push_back(node);
  }
  // Without a majority, a node that is behind has nobody to catch up from.
  return 2 * sound_members > cluster_.members().size() && replicas.size() > 1 ? replicas : Indices();
}

Value Supervisor::await_replicas() {
  if (!cluster_.options.status.ask || !status_->has_seen_leader()) return unchecked("no status probe names a leader");
  if (has_diverged_) return unchecked("the replicas are known to differ");
  std::map<std::string, std::int64_t> doubtful;
  for (const NodePlace& place : cluster_.places) {
    if (const auto position = cluster_.nodes[place.index].unconfirmed_removal_at) doubtful[place.name] = *position;
  }
  const std::uint64_t faults_before = cluster_.faults_begun;
  CatchUp catch_up(recovery_limit_, std::move(doubtful), steady_now());
  std::optional<NodeWait> wait;  // It begins when a leader is seen.
  WaitResult result = WaitResult::waiting;
  constexpr Duration longest_pause = std::chrono::milliseconds(200);
  for (Duration pause = std::chrono::milliseconds(20);; pause = std::min(2 * pause, longest_pause)) {
    const Indices replicas = replicas_to_await();
    if (replicas.empty()) return unchecked("too few members run");
    auto answers = ask_replicas(replicas, /*wants_digest=*/false);
    if (cluster_.stopping || cluster_.faults_begun != faults_before) return unchecked("it was interrupted");
    catch_up.add(std::move(answers), steady_now(), status_->idle_nodes());
    if (catch_up.leader_seen() == no_time) {
      if (catch_up.is_decided()) return unchecked("there is no leader");
      cluster_.sleep_unlocked(pause);
      continue;
    }
    if (!wait) wait.emplace(cluster_, recovery_limit_);
    result = wait->judge(poll_of(catch_up, *wait));
    if (result == WaitResult::met) record_agreement("catch-up", catch_up.level_nodes(), *wait);
    if (result != WaitResult::waiting) break;
    wait->pause(pause, [&] { cluster_.sleep_unlocked(pause); });
  }
  auto failure = catch_up.failure();
  if (!failure) return node_list_as("caught_up", catch_up.caught_up());
  if (is_lag_of_damaged_nodes(*failure)) return node_list_as("behind", failure->nodes);
  if (result == WaitResult::undecided) {
    record({.kind = SystemEvent::Kind::inconclusive,
            .time = steady_now(),
            .what = "The replicas did not converge, but this machine was starved of CPU time."});
    return unchecked("the nodes were starved of CPU time");
  }
  Value outcome = node_list_as(is_lag(*failure) ? "behind" : "differing", failure->nodes);
  has_diverged_ = true;
  // The roles and the logs have to be read now, since the rest of the run may cure it.
  if (is_lag(*failure)) lag_ = with_stall_cause(*failure);
  record(std::move(*failure));
  return outcome;
}

}  // namespace faultline::live
