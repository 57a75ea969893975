#include "suite_run.hpp"

#include <faultline/formats.hpp>

#include "adapters/features/suite/presets/landmarks.hpp"
#include "adapters/platform/system.hpp"
#include "episode_goals.hpp"
#include "message_reading.hpp"
#include "playing.hpp"

namespace faultline::runner {

// A saved test of the suite can be replayed with other options.
Result<void> SuiteRun::check(const RunConfig& config) const {
  const Placement& placement = config.system.placement;
  if (!needs_gate(config) || (placement.is_default() && !config.is_deterministic)) return {};
  const std::string subject = config.check.reads_messages ? "--messages" : "a test of the Raft suite";
  const std::string obstacle = placement.is_default() ? "--deterministic" : placement.name;
  return Error::bad_input(
      subject + " cannot be used with " + obstacle + ": the messages between the nodes cannot be held there",
      "let faultline start the nodes as processes of this machine");
}

Result<void> SuiteRun::adjust_target(const RunConfig& config, live::TargetOptions& options) const {
  auto reader = open_reader(config, options.run_directory);
  if (!reader) return reader.error();
  options.needs.gate = needs_gate(config);
  options.needs.reader = std::move(reader).value();
  // The tests of the suite wait for many elections and snapshots.
  if (config.faults.plays_tests() && is_tuned_for_suite(config.system)) {
    options.election_timeout = std::chrono::milliseconds(300);
    options.heartbeat_interval = std::chrono::milliseconds(50);
    options.catch_up_entries = config.system.log_entries.value_or(20);
  }
  return {};
}

void SuiteRun::add_parts(LiveRun& run, RunParts& parts) const {
  parts.push_back(read_messages(run));
  if (run.config.faults.has_episodes()) parts.push_back(play_episodes(run));
}

Result<void> SuiteRun::write_files(const LiveRun& run, const History& history, const RunInfo& info) const {
  if (!run.config.check.writes_landmarks) return {};
  return write_file(run.directory.file("landmarks.json"), to_json(landmarks_of(run, history, info)) + "\n");
}

void SuiteRun::add_fault_goals(const RunConfig& config, const History& history, std::vector<TestGoal>& goals) const {
  std::ranges::move(episode_goals(config, history), std::back_inserter(goals));
}

}  // namespace faultline::runner
