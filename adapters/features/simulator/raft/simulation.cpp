// The Raft as a target: its options, and what its cluster tells a run.
#include <faultline/raft/sim/simulation.hpp>

#include <algorithm>

#include "cluster.hpp"
#include "liveness.hpp"

namespace faultline::raft::sim {
namespace {

using faultline::sim::Option;
using faultline::sim::SimWorld;

ReadMode mode_of(const std::string& reads) {
  if (reads == "lease") return ReadMode::lease;
  return reads == "local" ? ReadMode::local : ReadMode::index;
}

ClusterOptions cluster_options(const SimRun& run) {
  ClusterOptions options{.founders = *run.nodes, .spares = *run.spares};
  HostOptions& host = options.host;
  host.raft.election_timeout = run.own.at("election_timeout").duration();
  host.raft.heartbeat = run.own.at("heartbeat").duration();
  host.raft.pre_vote = run.own.at("pre_vote").flag();
  // As raftd: a leader that steps down for want of a quorum would make local reads as good as leases.
  host.raft.check_quorum = run.own.at("reads").word() != "local";
  host.raft.lease_reads = run.own.at("reads").word() == "lease";
  if (host.raft.lease_reads) host.raft.max_clock_drift = run.own.at("max_clock_drift").real();
  host.raft.batch_bytes = run.own.at("batch_bytes").number();
  host.raft.window_messages = run.own.at("window_messages").number();
  host.raft.snapshot_chunk_bytes = run.own.at("chunk_bytes").number();
  host.raft.compaction_tail = run.own.at("compaction_tail").number();
  host.reads = mode_of(run.own.at("reads").word());
  host.snapshot_entries = run.own.at("snapshot_entries").number();
  host.request_timeout = std::chrono::seconds(5) + 2 * run.own.at("election_timeout").duration();
  options.keep_revisions = run.own.at("keep_revisions").number();
  options.wal = {.segment_bytes = run.own.at("segment_bytes").number(), .sync = run.own.at("fsync").flag()};
  options.client.codec.reads =
      run.own.at("serializable").flag() ? etcd::Reads::serializable : etcd::Reads::linearizable;
  options.client.codec.objects = find_workload(*run.workload).value().objects;
  if (options.client.codec.objects == Objects::revisions) options.keep_revisions = 0;  // its clients compact
  options.client.operation_timeout = *run.operation_timeout;
  if (run.own.at("retries").flag()) options.client.repeat_after = *run.operation_timeout / 4;
  options.watched = run.detectors == Detectors::all;
  options.traced = run.trace;
  return options;
}

class SimulatedCluster final : public Cluster {
 public:
  explicit SimulatedCluster(const SimRun& run) : Cluster(cluster_options(run)), run_(run) {}

  [[nodiscard]] std::string excuse() const override {
    if (invariants() == nullptr || invariants()->lost_last_sync().empty()) return {};
    return "corruption of the last synced write looks like a torn write: " + invariants()->lost_last_sync();
  }
  Liveness converge(SimWorld& world) override {
    return check_liveness(world, *this, run_, Rng(run_.seed).fork("liveness"));
  }
  void conclude(SimResult& result) const override {
    result.probes = probes().by_name();
    if (invariants() == nullptr) return;
    result.violations.clear();
    for (const auto& finding : invariants()->findings())
      result.violations.push_back({finding.detector, finding.sentence, world_->now(), world_->counters().events});
  }

 private:
  const SimRun& run_;
};

std::vector<Option> own_options() {
  const auto option = [](const char* name, Option::Kind kind) { return Option{.name = name, .kind = kind}; };
  return {
      option("reads", Option::word),            // index, lease or local; never `local` when drawn
      option("max_clock_drift", Option::real),  // R of lease reads: no clock is faster than 1 + R or slower than 1 - R
      option("pre_vote", Option::flag),         // on when drawn
      option("fsync", Option::flag),            // on when drawn
      option("election_timeout", Option::duration),
      option("heartbeat", Option::duration),
      // Small bounds reach in seconds what would take a real cluster hours.
      option("snapshot_entries", Option::number),  // 0: never
      option("segment_bytes", Option::number),     // of the log on disk
      option("compaction_tail", Option::number),   // entries kept behind a snapshot
      option("chunk_bytes", Option::number),       // of a snapshot on its way
      option("batch_bytes", Option::number),       // of entries in one append; 1: one entry each
      option("window_messages", Option::number),   // appends unanswered by one follower
      option("keep_revisions", Option::number),  // of the store's history; the leader has older ones compacted. 0: all
      option("serializable", Option::flag),      // reads of any node's own state: stale by design; off when drawn
      option("retries", Option::flag),  // clients repeat unanswered writes under the sequence number of a session
  };
}

// It has no queues, and simulated clients keep no leases alive.
std::vector<std::string> possible_workloads() {
  std::vector<std::string> names;
  for (const WorkloadInfo& info : workloads()) {
    if (!are_held(info.objects) && info.objects != Objects::queues) names.emplace_back(info.name);
  }
  return names;
}

}  // namespace

const faultline::sim::Target& target() {
  static const faultline::sim::Target raft{
      .name = "raft",
      .system = [](const SimRun& run) { return std::make_unique<SimulatedCluster>(run); },
      .options = own_options(),
      .workloads = {"register", "register", "cas-register", "kv-append"},
      .further_workloads = possible_workloads(),
      .untolerated = {},
      .frames = {frame_names().begin(), frame_names().end()},
      .nodes = {3, 3, 3, 3, 5, 5, 5, 4, 6, 7},
      .operations = {250, 2500},
      .draw = draw_own};
  return raft;
}

}  // namespace faultline::raft::sim
