#include "parts.hpp"

#include "adapters/features/deployment/run/deployment_run.hpp"
#include "adapters/features/maelstrom/figures.hpp"
#include "adapters/features/suite/playing/message_reading.hpp"
#include "adapters/features/suite/playing/playing.hpp"

namespace faultline::runner {
namespace {

struct FinalCheck final : RunPart {
  std::vector<Event> conclude(const RunResult& result, Instant /*now*/) override {
    std::vector<Event> notes;
    for (const SystemEvent& finding : check(result.history)) notes.push_back(to_note(finding));
    return notes;
  }

  std::function<std::vector<SystemEvent>(const History&)> check;
};

std::unique_ptr<RunPart> require_availability(const LiveRun& run, double share) {
  return check_at_end([&run, share](const History& history) {
    const auto lack = run.lost || interrupts() > 0 ? std::nullopt : maelstrom::lack_of_availability(history, share);
    return lack ? std::vector{*lack} : std::vector<SystemEvent>();
  });
}

}  // namespace

std::unique_ptr<RunPart> check_at_end(std::function<std::vector<SystemEvent>(const History&)> check) {
  auto part = std::make_unique<FinalCheck>();
  part->check = std::move(check);
  return part;
}

RunParts parts_of(LiveRun& run) {
  const RunConfig& config = run.config;
  const SystemConfig& system = config.system;
  RunParts parts;
  parts.push_back(show_progress(run));
  if (config.check.is_online) parts.push_back(check_online(run));
  parts.push_back(watch_nodes(run));
  parts.push_back(read_messages(run));
  if (system.row->check_replies != nullptr && !config.mvcc) {
    parts.push_back(
        check_at_end([&system](const History& history) { return system.row->check_replies(history, system.reads); }));
  }
  if (system.maelstrom && system.maelstrom->availability)
    parts.push_back(require_availability(run, *system.maelstrom->availability));
  parts.push_back(std::make_unique<DeploymentRun>(run));
  // Its verdict on the last waits takes account of all the findings above.
  parts.push_back(watch_service(run));
  if (!config.faults.marks.empty()) parts.push_back(read_marks(config.faults.marks));
  if (config.faults.has_episodes()) parts.push_back(play_episodes(run));
  return parts;
}

}  // namespace faultline::runner
