#include "run_info.hpp"

#include <faultline/effects.hpp>
#include <faultline/systems/left_data.hpp>
#include <faultline/workload.hpp>

#include <fstream>

#include "adapters/platform/spelling.hpp"
#include "node_logs.hpp"

namespace faultline::runner {
namespace {

// In whole logs: those on the page are cut.
std::uint64_t count_lines(const std::filesystem::path& directory, const live::LogCounter& counter) {
  std::uint64_t count = 0;
  std::error_code ignored;
  for (const auto& node : std::filesystem::directory_iterator(directory / "nodes", ignored)) {
    std::ifstream log(node.path() / counter.file);
    for (std::string line; std::getline(log, line);) {
      for (std::size_t at = 0, end = 0; at < counter.texts.size(); at = end + 1) {
        end = std::min(counter.texts.find('|', at), counter.texts.size());
        count += line.find(counter.texts.substr(at, end - at)) != std::string::npos ? 1 : 0;
      }
    }
  }
  return count;
}

}  // namespace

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
  info.versions.erase("left behind");
  if (std::string left; std::getline(std::ifstream(directory / systems::left_data_file), left))
    info.versions["left behind"] = left;
  info.logs = node_logs(directory, history);
  if (config.workload.objects == Objects::revisions && !config.system.is_running()) {
    for (const live::LogCounter& counter : config.system.row->counters)
      info.counters.push_back({std::string(counter.what), count_lines(directory, counter)});
  }
  for (const KindEffect& effect : fault_effects(history)) {
    info.faults.push_back({.kind = effect.kind,
                           .count = effect.count,
                           .effect = effect.text,
                           .bit = effect.bit,
                           .returned_error = effect.counters.contains("action_errors")});
  }
  for (std::string& name : never_came(history, info.nemesis)) {
    info.faults.push_back({.kind = std::move(name),
                           .count = 0,
                           .effect = "never injected: the run ended first",
                           .bit = false,
                           .came = false});
  }
  return info;
}

}  // namespace faultline::runner
