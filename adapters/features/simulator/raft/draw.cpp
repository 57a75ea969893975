// The Raft's own options: whatever a run leaves open, from its seed, each from a stream of its own.
#include <fmt/format.h>

#include <algorithm>

#include <faultline/raft/sim/simulation.hpp>
#include <faultline/text.hpp>

namespace faultline::raft::sim {
namespace {

using faultline::sim::log_uniform;
using std::chrono::milliseconds;

void draw_system(SimRun& run) {
  const faultline::sim::Draw draw(run.seed);
  draw.fill(run.spares, "spares", [](Rng& rng) { return rng.below(3); });
  draw.fill(run.own, "reads", [](Rng& rng) { return rng.chance(0.25) ? "lease" : "index"; });
  draw.fill(run.own, "max_clock_drift", [](Rng& rng) {
    constexpr std::array<double, 4> bounds{0.01, 0.1, 0.5, 0.75};
    return rng.pick(bounds);
  });
  draw.fill(run.own, "pre_vote", [](Rng&) { return true; });
  draw.fill(run.own, "fsync", [](Rng&) { return true; });
  draw.fill(run.own, "election_timeout", [](Rng& rng) {
    constexpr std::array<milliseconds, 3> timeouts{milliseconds(300), milliseconds(500), milliseconds(1000)};
    return rng.pick(timeouts);
  });
  const Duration timeout = run.own.at("election_timeout").duration();
  draw.fill(run.own, "heartbeat", [&](Rng& rng) { return timeout / (5 + static_cast<int>(rng.below(6))); });
  draw.fill(run.own, "snapshot_entries",
            [](Rng& rng) { return rng.chance(0.1) ? 0 : log_uniform(rng, 4, rng.chance(0.4) ? 32 : 500); });
  draw.fill(run.own, "segment_bytes", [](Rng& rng) { return log_uniform(rng, 4 << 10, 256 << 10); });
  draw.fill(run.own, "compaction_tail", [](Rng& rng) { return rng.chance(0.3) ? 0 : log_uniform(rng, 1, 200); });
  draw.fill(run.own, "chunk_bytes", [](Rng& rng) { return log_uniform(rng, 2 << 10, 256 << 10); });
  draw.fill(run.own, "batch_bytes", [](Rng& rng) { return rng.chance(0.25) ? 1 : log_uniform(rng, 256, 1 << 20); });
  draw.fill(run.own, "window_messages", [](Rng& rng) { return log_uniform(rng, 1, 256); });
  draw.fill(run.own, "keep_revisions", [](Rng& rng) { return log_uniform(rng, 1000, 4000); });
  draw.fill(run.own, "serializable", [](Rng&) { return false; });
  draw.fill(run.own, "retries", [](Rng& rng) { return rng.chance(0.25); });
}

Result<void> check(const SimRun& run) {
  const auto refuse = [](std::string message) { return Error::bad_input(std::move(message)); };
  constexpr std::array<std::string_view, 3> reads{"index", "lease", "local"};
  if (std::find(reads.begin(), reads.end(), run.own.at("reads").word()) == reads.end()) {
    return refuse(fmt::format("reads: expected index, lease or local, found '{}'",
                              escape_controls(clip(run.own.at("reads").word(), 80))));
  }
  if (!(run.own.at("max_clock_drift").real() >= 0 && run.own.at("max_clock_drift").real() < 1))
    return refuse("max_clock_drift: must be at least 0 and below 1");
  if (run.own.at("heartbeat").duration() <= Duration::zero() ||
      run.own.at("election_timeout").duration() <= run.own.at("heartbeat").duration()) {
    return refuse("election_timeout: must be longer than the heartbeat, which must be longer than 0");
  }
  if (run.own.at("segment_bytes").number() < 4096 || run.own.at("segment_bytes").number() > (1U << 30))
    return refuse("segment_bytes: must be from 4096 to 2^30");
  if (run.own.at("chunk_bytes").number() == 0 || run.own.at("batch_bytes").number() == 0 ||
      run.own.at("window_messages").number() == 0) {
    return refuse("chunk_bytes, batch_bytes, window_messages: each must be at least 1");
  }
  return {};
}

}  // namespace

Result<void> draw_own(SimRun& run, Drawing& drawing) {
  draw_system(run);
  drawing.scale = run.own.at("election_timeout").duration();
  drawing.files = {"wal/*", "snap/*"};
  if (run.own.at("reads").word() == "lease") drawing.drift = run.own.at("max_clock_drift").real();
  return check(run);
}

}  // namespace faultline::raft::sim
