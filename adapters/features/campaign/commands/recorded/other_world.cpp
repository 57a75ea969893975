#include "other_world.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "adapters/configure/stages.hpp"
#include "adapters/features/simulator/commands/simulated.hpp"

namespace faultline::cli {
namespace {

using sim::SimRun;

// Any other option of `run` is refused if the user has chosen it, and so is one that is added later.
constexpr auto carried_to_simulator = std::to_array<std::string_view>(
    {"target", "seed", "nodes", "workload", "concurrency", "keys", "rate", "time-limit", "operation-timeout", "reads",
     "fsync", "max-clock-drift", "log-entries", "consistency"});
// The schedule has what the first ones have decided. The others concern only the harness.
constexpr auto without_bearing = std::to_array<std::string_view>(
    {"nemesis",          "prepare-for",  "schedule",      "clock-skew",    "require-faults", "preset",
     "without",          "episodes",     "recovery-time", "election-time", "experience",     "aim",
     "landmarks",        "out",          "network",       "replace-after", "online",         "keep-going",
     "check-time-limit", "memory-limit", "threads",       "deterministic", "guest-path",     "skip-hashkv",
     "ignore-unused"});

Result<void> refuse_lost_options(const Request& live) {
  for (const OptionSpec& row : live.verb->options) {
    const bool is_fine =
        std::ranges::contains(carried_to_simulator, row.name) || std::ranges::contains(without_bearing, row.name);
    if (is_fine || !live[row.name].is_chosen()) continue;
    return Error::bad_input(fmt::format("the run has --{}, which the simulator cannot honour", row.name),
                            "remove --in");
  }
  return {};
}

// A stored run has all of its options. One that its seed would not have sampled was named by the user or a preset.
bool was_named(const SimRun& run, const std::string& name) {
  SimRun without = run;
  without.own.erase(name);
  const auto sampled = drawn(without);
  return !sampled || sampled.value().own.at(name) != run.own.at(name);
}

std::string in_milliseconds(Duration time) { return fmt::format("{}ms", time / std::chrono::milliseconds(1)); }

// The flags of raftd for the named options that `run` has no option for.
Result<std::vector<std::string>> server_flags_for(const SimRun& run) {
  constexpr auto carried =
      std::to_array<std::string_view>({"reads", "serializable", "fsync", "max_clock_drift", "pre_vote",
                                       "snapshot_entries", "election_timeout", "heartbeat"});
  for (const auto& [name, value] : run.own) {
    if (!std::ranges::contains(carried, name) && was_named(run, name))
      return Error::bad_input(fmt::format("the run sets {}, which only the simulator has", name), "remove --in");
  }
  std::vector<std::string> flags;
  if (!run.own.at("pre_vote").flag()) flags.emplace_back("--prevote=off");
  if (was_named(run, "snapshot_entries"))
    flags.push_back(fmt::format("--snapshot-entries={}", run.own.at("snapshot_entries").number()));
  if (was_named(run, "election_timeout") || was_named(run, "heartbeat")) {
    flags.push_back("--election-timeout=" + in_milliseconds(run.own.at("election_timeout").duration()));
    flags.push_back("--heartbeat=" + in_milliseconds(run.own.at("heartbeat").duration()));
  }
  return flags;
}

}  // namespace

Result<SimRun> simulated_run_for(const Request& live, Schedule schedule) {
  if (live.endpoints.is_given() || live.is_described() || !target_row(live).facts.is_simulated)
    return Error::bad_input("only runs of raftd can be repeated in the simulator", "this run tested another system");
  if (!schedule.episodes.empty()) return Error::bad_input("composed episodes cannot be simulated", "remove --in");
  if (auto whole = refuse_lost_options(live); !whole) return whole.error();
  SimRun run{.seed = live.seed()};
  run.nodes = live.nodes();
  run.workload = live.workload();
  run.concurrency = live.concurrency();
  run.keys = live.keys();
  run.rate = live.rate();
  run.duration = live.time_limit();
  run.operation_timeout = live.operation_timeout();
  if (live.consistency.is_chosen()) run.consistency = live.consistency();
  run.own["election_timeout"] = std::chrono::milliseconds(1000);  // as live clusters have them
  run.own["heartbeat"] = std::chrono::milliseconds(100);
  run.own["fsync"] = live.fsync() != "off";
  run.own["max_clock_drift"] = live.max_clock_drift();
  if (live.log_entries.is_given()) run.own["snapshot_entries"] = live.log_entries();
  const std::string reads = live.reads();
  run.own["serializable"] = reads == "serializable";
  run.own["reads"] = reads.empty() || run.own.at("serializable").flag() ? "index" : reads;
  const auto changes_members = [](const Decision& decision) { return decision.fault.kind == "membership"; };
  run.spares = std::ranges::any_of(schedule.decisions, changes_members) ? 2 : 0;
  run.schedule = std::move(schedule);
  return run;
}

Result<Request> live_request_for(const SimRun& run) {
  if (&target_of(run) != simulated_target("").value())
    return Error::bad_input(run.target + " only runs in the simulator", "remove --in");
  const auto flags = server_flags_for(run);
  if (!flags) return flags.error();
  std::vector<std::string> words;
  const auto add = [&](std::string_view name, const auto& value) {
    words.push_back(fmt::format("--{}={}", name, value));
  };
  add("workload", run.workload.value_or(""));
  add("nodes", run.nodes.value_or(0));
  add("concurrency", run.concurrency.value_or(0));
  add("keys", run.keys.value_or(0));
  add("rate", fmt::format("{}/s", run.rate.value_or(0)));
  add("time-limit", in_milliseconds(run.duration.value_or(Duration())));
  add("operation-timeout", in_milliseconds(run.operation_timeout.value_or(Duration())));
  const std::string reads = run.own.at("serializable").flag() ? "serializable" : run.own.at("reads").word();
  add("reads", reads);
  add("seed", run.seed);
  if (reads == "lease") add("max-clock-drift", run.own.at("max_clock_drift").real());
  if (!run.own.at("fsync").flag()) add("fsync", "off");
  if (run.consistency) add("consistency", *run.consistency);
  if (!flags.value().empty()) add("server-flags", join(flags.value(), " "));
  return Request::parse(*find_verb("run"), words);
}

}  // namespace faultline::cli
