#include "run_info.hpp"

#include <faultline/effects.hpp>
#include <faultline/workload.hpp>

#include "node_logs.hpp"
#include "options/units.hpp"
#include "spelling.hpp"
#include "targets/described.hpp"

namespace faultline::cli {

RunInfo run_info(const std::filesystem::path& directory, const Settings& settings, const History& history,
                 const std::map<std::string, std::string>& versions) {
  RunInfo info{.directory = directory.string(),
               .target = name_of_target(settings),
               .workload = settings.text("workload"),
               .nemesis = settings.list("nemesis"),
               .seed = settings.number("seed"),
               .nodes = settings.given("endpoints") ? settings.list("endpoints").size() : settings.number("nodes"),
               .concurrency = settings.number("concurrency"),
               .leader_changes = leader_changes(history),
               .versions = versions,
               .repeat = command_on("run", directory / "run.toml")};
  info.began = read_run_clock(directory).value_or(RunClock()).began;
  if (!settings.given("system")) info.reads = settings.text("reads");
  info.logs = node_logs(directory, history);
  std::erase(info.nemesis, "none");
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

std::string model_of(std::string_view workload) { return std::string(find_workload(workload).value().model); }

}  // namespace faultline::cli
