#include "killed_run.hpp"

#include <faultline/formats.hpp>
#include <faultline/systems/record.hpp>

#include <algorithm>
#include <fstream>

#include "adapters/live/secrets/masking.hpp"
#include "adapters/live/supervision/log_scanner.hpp"
#include "adapters/platform/read_file.hpp"
#include "adapters/platform/toml_text.hpp"
#include "history/notes/fault_record.hpp"
#include "node_logs.hpp"

namespace faultline::runner {
namespace {

namespace fs = std::filesystem;

// A node may log anything while it is being shut down.
bool was_watching_nodes(const fs::path& directory) {
  const Value phase = parse_json(read_file(directory / "progress.json").value_or("")).value_or({}).get("phase");
  return phase.is_string() && phase != Value("setup") && phase != Value("tear down") && phase != Value("check");
}

// Nullopt if the run's record of its description cannot say which lines are harmless.
std::optional<live::LogPatterns> patterns_of(const RunConfig& config, const fs::path& directory) try {
  if (!config.system.is_described) return live::LogPatterns();
  const toml::table description = toml::parse_file((directory / systems::record_file).string());
  std::map<std::string, std::vector<std::string>> patterns;
  for (const char* key : {"fatal", "harmless", "awaits-restart"}) {
    const auto given = description["node"][key];
    if (!given) continue;
    for (const toml::node& pattern : given.is_array() ? *given.as_array() : toml::array(given.value_or(""))) {
      if (!live::LogPatterns::check(pattern.value_or(""))) return std::nullopt;
      patterns[key].emplace_back(pattern.value_or(""));
    }
  }
  return live::LogPatterns(patterns["fatal"], patterns["harmless"], patterns["awaits-restart"]);
} catch (const toml::parse_error&) {
  return std::nullopt;
}

// Only the run itself could have told whether such a fault explains a line that came after `since`.
bool may_excuse(const FaultRecord& fault, const NodeName& node, Instant since) {
  using enum FaultKind;
  if (fault.is_one_of({partition, kill, pause, clog, swizzle_clog, packet, slow_disk, pressure, load})) return false;
  const bool lasts = fault.is_one_of({io_error, fsync_error, enospc, bit_flip, truncate}) ||
                     !fault.stop.is_complete() || fault.stop.completed_at >= since;
  return lasts && (fault.victims.empty() || fault.victims.contains(node));
}

// `since` counts nanoseconds from 1970.
std::vector<live::LogExcerpt> fatal_lines_in(const fs::path& log, const live::LogPatterns& patterns, std::int64_t since,
                                             Instant time) {
  std::ifstream file(log, std::ios::binary);
  for (const LogArrival& arrival : arrivals_of(log, 0)) {
    if (arrival.time < since) file.seekg(static_cast<std::streamoff>(arrival.end));
  }
  live::LogScanner scanner(patterns);
  for (std::string line; std::getline(file, line);) scanner.add(line + "\n", time);
  return scanner.take_fatal(Instant::max());
}

}  // namespace

std::vector<SystemEvent> unrecorded_fatal_lines(const RunConfig& config, const fs::path& directory,
                                                const History& history) {
  constexpr Duration time_to_record = std::chrono::seconds(2);
  const auto clock = read_run_clock(directory);
  if (!clock || config.is_deterministic || !was_watching_nodes(directory)) return {};
  const auto patterns = patterns_of(config, directory);
  const Instant end = history.empty() ? Instant() : history.time(static_cast<EventIndex>(history.size() - 1));
  if (!patterns || end == no_time) return {};
  const Instant since = end - time_to_record;
  const std::vector<SystemEvent> recorded = system_events(history);
  const std::vector<FaultRecord> faults = fault_records(history);
  std::error_code ignored;
  std::set<NodeName> nodes;
  for (const auto& entry : fs::directory_iterator(directory / "nodes", ignored)) nodes.insert(entry.path().filename());
  std::vector<SystemEvent> events;
  for (const NodeName& node : nodes) {
    if (std::ranges::any_of(faults, [&](const FaultRecord& fault) { return may_excuse(fault, node, since); })) continue;
    const fs::path log = directory / "nodes" / node / "daemon.log";
    for (live::LogExcerpt& fatal :
         fatal_lines_in(log, *patterns, clock->began + since.time_since_epoch().count(), end)) {
      const auto has_line = [&](const SystemEvent& event) {
        return event.nodes == Nodes{node} &&
               (event.line == fatal.line || std::ranges::contains(event.stack, fatal.line));
      };
      if (std::ranges::any_of(recorded, has_line) || fatal.line.contains("o space left on device")) continue;
      fatal.evidence.node_names.assign(nodes.begin(), nodes.end());
      const auto [cause, stack] = diagnose_crash(fatal.evidence);
      events.push_back(live::mask_event({.kind = SystemEvent::Kind::logged,
                                         .nodes = {node},
                                         .time = end,
                                         .line = fatal.line,
                                         .log = fatal.lines,
                                         .cause = cause,
                                         .stack = stack}));
    }
  }
  return events;
}

}  // namespace faultline::runner
