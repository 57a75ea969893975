#include "parts.hpp"

#include "extension.hpp"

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
  if (system.row->check_replies != nullptr && !config.mvcc) {
    parts.push_back(
        check_at_end([&system](const History& history) { return system.row->check_replies(history, system.reads); }));
  }
  for (const auto& extension : config.extensions) extension->add_parts(run, parts);
  // Its verdict on the last waits takes account of all the findings above.
  parts.push_back(watch_service(run));
  return parts;
}

}  // namespace faultline::runner
