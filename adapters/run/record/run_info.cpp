#include "run_info.hpp"

#include <faultline/workload.hpp>

#include <faultline/systems/record.hpp>
#include <fstream>

#include "adapters/platform/spelling.hpp"
#include "adapters/platform/system.hpp"
#include "extension.hpp"
#include "history/base/phrases.hpp"
#include "nemesis/effects.hpp"
#include "node_logs.hpp"
#include "sampling.hpp"

namespace faultline::runner {
namespace {

std::span<const live::LogCounter> log_counters_of(const RunConfig& config) {
  if (config.workload.objects != Objects::revisions || !config.system.placement.is_supervised) return {};
  return config.system.row->counters;
}

// Counts in whole logs, since those on the page are cut. A count without one of the logs would be too low, so there is none.
std::optional<std::uint64_t> count_lines(const std::filesystem::path& directory, const live::LogCounter& counter,
                                         std::size_t nodes) {
  std::uint64_t count = 0;
  std::size_t logs = 0;
  std::error_code ignored;
  for (const auto& node : std::filesystem::directory_iterator(directory / "nodes", ignored)) {
    const std::filesystem::path file = node.path() / counter.file;
    if (!std::filesystem::exists(file, ignored)) continue;  // A spare node may never have run.
    std::ifstream log(file);
    for (std::string line; std::getline(log, line);) {
      for (std::size_t at = 0, end = 0; at < counter.texts.size(); at = end + 1) {
        end = std::min(counter.texts.find('|', at), counter.texts.size());
        count += line.find(counter.texts.substr(at, end - at)) != std::string::npos ? 1 : 0;
      }
    }
    if (!log.eof()) return std::nullopt;
    ++logs;
  }
  return logs < nodes ? std::nullopt : std::optional(count);
}

// raftd has no releases of its own. Unless the user names another, it is the one that comes with Faultline.
std::string bundled_program(const SystemConfig& system) {
  std::vector<std::string> programs{system.binary};
  if (system.binary.empty()) {
    const std::string name(system.row->facts.program);
    programs.front() =
        system.placement.is_this_machine ? name + " of Faultline " + tool_versions().at("version") : name;
  }
  programs.insert(programs.end(), system.upgrades.begin(), system.upgrades.end());
  return join(programs, ", then ");
}

std::string program_with_release(const SystemConfig& system, const std::map<std::string, std::string>& versions) {
  const live::TargetFacts& facts = system.row->facts;
  const bool is_built_in = !system.is_described && !facts.program.empty();
  if (is_built_in && facts.package.empty()) return bundled_program(system);
  const std::string program = is_built_in ? std::string(facts.program) : system.name;
  const auto release = versions.find(is_built_in ? std::string(facts.name) : system.name);
  return release == versions.end() || release->second == "unknown" ? program : program + " " + release->second;
}

}  // namespace

std::map<std::string, std::string> with_program(const SystemConfig& system,
                                                std::map<std::string, std::string> versions) {
  // The target for Maelstrom's nodes has named its program already.
  versions.try_emplace("program", program_with_release(system, versions));
  return versions;
}

RunInfo run_info(const std::filesystem::path& directory, const RunConfig& config, const History& history,
                 const std::map<std::string, std::string>& versions, const RunRemarks& remarks) {
  RunInfo info{.directory = directory.string(),
               .target = config.system.name,
               .workload = std::string(config.workload.name),
               .nemesis = config.faults.packages,
               .seed = config.seed,
               .nodes = config.system.endpoint_count(),
               .concurrency = config.concurrency,
               .leader_changes = leader_changes(history),
               .versions = versions,
               .repeat = {"run", whole_path(directory / "run.toml")},
               .remarks = remarks,
               .is_described = config.system.is_described,
               .was_running = !config.system.placement.is_supervised};
  if (config.system.access.follows_members)
    info.nodes = static_cast<std::size_t>(
        std::ranges::count_if(versions, [](const auto& fact) { return fact.first.starts_with("node "); }));
  info.began = read_run_clock(directory).value_or(RunClock()).began;
  if (!config.system.is_described) info.reads = config.system.reads;
  info.max_clock_drift = clock_promise_of(config.system).max_drift;
  info.remarks.left_behind.clear();
  std::getline(std::ifstream(directory / systems::left_data_file), info.remarks.left_behind);
  for (const auto& extension : config.extensions) extension->add_to_info(config, history, info);
  info.logs = node_logs(directory, history);
  for (const live::LogCounter& counter : log_counters_of(config)) {
    if (const auto count = count_lines(directory, counter, info.nodes))
      info.counters.push_back({std::string(counter.what), *count});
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

std::vector<TestGoal> log_goals(const RunConfig& config, const RunInfo& run) {
  std::vector<TestGoal> goals;
  for (const live::LogCounter& counter : log_counters_of(config)) {
    const bool is_counted = std::ranges::count(run.counters, counter.what, &Exercised::what) > 0;
    goals.push_back({TestGoal::Area::probe, "count of " + std::string(counter.what), 1, is_counted ? 1U : 0U,
                     is_counted ? "" : "the log of a node could not be read"});
  }
  return goals;
}

}  // namespace faultline::runner
