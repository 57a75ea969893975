#include "run_info.hpp"

#include <faultline/effects.hpp>
#include <faultline/workload.hpp>

#include "adapters/platform/spelling.hpp"
#include "node_logs.hpp"

namespace faultline::runner {

RunInfo run_info(const std::filesystem::path& directory, const RunConfig& config, const History& history,
                 const std::map<std::string, std::string>& versions) {
  RunInfo info{.directory = directory.string(),
               .target = config.system.name,
               .workload = std::string(config.workload.name),
               .nemesis = config.faults.packages,
               .seed = config.seed,
               .nodes = config.system.is_running() ? config.system.access.urls.size() : config.system.nodes,
               .concurrency = config.concurrency,
               .leader_changes = leader_changes(history),
               .versions = versions,
               .repeat = command_on("run", directory / "run.toml")};
  info.began = read_run_clock(directory).value_or(RunClock()).began;
  if (!config.system.is_described) info.reads = config.system.reads;
  info.logs = node_logs(directory, history);
  for (const KindEffect& effect : fault_effects(history)) {
    info.faults.push_back({.kind = effect.kind, .count = effect.count, .effect = effect.text, .bit = effect.bit});
  }
  for (std::string& name : never_came(history, info.nemesis)) {
    info.faults.push_back({.kind = std::move(name),
                           .count = 0,
                           .effect = "never came: the run ended before its first",
                           .bit = false,
                           .came = false});
  }
  return info;
}

}  // namespace faultline::runner
