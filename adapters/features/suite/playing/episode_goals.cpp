#include "episode_goals.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "history/base/phrases.hpp"
#include "nemesis/episode_records.hpp"

namespace faultline::runner {
namespace {

// A cluster is upgraded only once, by the first variant that applies to it.
bool has_substitute(const composed::EpisodeRecord& record, const std::vector<composed::EpisodeRecord>& all) {
  const auto is_substitute = [&](const composed::EpisodeRecord& other) {
    return other.episode.test == record.episode.test && other.why_unreached().empty();
  };
  return record.test_result && record.test_result->reach == composed::TestResult::Reach::inapplicable &&
         std::ranges::count(groups_of(record.episode), "upgrade") > 0 && std::ranges::any_of(all, is_substitute);
}

std::optional<TestGoal> goal_of_upgraded_snapshots(const History& history) {
  const std::vector<composed::EpisodeRecord> records = composed::episode_records(history);
  if (records.empty() || !has_substitute(records.front(), records)) return std::nullopt;
  return TestGoal{
      .area = TestGoal::Area::fault, .name = "an upgrade with snapshots", .reason = records.front().why_unreached()};
}

// A run has one workload, and the usual one of the suite has no compare-and-set.
std::optional<TestGoal> goal_of_upgraded_swaps(const RunConfig& config) {
  const auto& system = config.system.description;
  if (!system || !system->client.http.contains("cas") || config.workload.model == "cas-register") return std::nullopt;
  if (std::ranges::count(config.faults.schedule->episodes, "upgrade", &ComposedEpisode::test) == 0) return std::nullopt;
  return TestGoal{
      .area = TestGoal::Area::fault, .name = "cas across an upgrade", .reason = "repeat with --workload cas-register"};
}

// A hunt requires no faults, and expects its walks to leave steps out.
std::optional<TestGoal> goal_of_walks(const FaultConfig& faults, const History& history) {
  const bool is_required = faults.required != RequiredFaults::none;
  if (!is_required && faults.schedule->episodes.size() > 1) return std::nullopt;
  std::set<std::string> taken, missed;
  for (const composed::EpisodeRecord& record : composed::episode_records(history)) {
    for (std::size_t index = 0; record.test_result && index < record.episode.walk.size(); ++index)
      (record.walk_steps.contains(index) ? taken : missed).insert(record.episode.walk[index]);
  }
  std::vector<std::string> never;
  std::ranges::set_difference(missed, taken, std::back_inserter(never));
  if (never.empty()) return std::nullopt;
  const auto needs_action = [](const std::string& step) {
    return step.starts_with("outgrow") || step.starts_with("snapshot");
  };
  const bool lacks_action =
      faults.schedule->episodes.back().compaction.empty() && std::ranges::any_of(never, needs_action);
  const char* const hint = lacks_action ? "; if an action takes snapshots, add compaction=ACTION" : "";
  return TestGoal{.area = TestGoal::Area::fault,
                  .name = "each step of the walk",
                  .reason = "it left out or gave up " + join(never, ", ") + hint,
                  .need = is_required ? TestGoal::Need::required : TestGoal::Need::noted};
}

TestGoal goal_of_episodes(const FaultConfig& faults, const History& history) {
  const std::vector<composed::EpisodeRecord> records = composed::episode_records(history);
  const auto passed = std::ranges::count_if(records, [](const auto& record) { return record.ended != no_time; });
  const bool is_each_required = faults.required == RequiredFaults::each;
  TestGoal goal{TestGoal::Area::fault, "episodes", is_each_required ? faults.schedule->episodes.size() : records.size(),
                static_cast<std::uint64_t>(passed)};
  goal.check = "episodes";
  if (is_each_required) goal.need = TestGoal::Need::required;
  if (goal.count < (is_each_required ? goal.attempts : 1))
    goal.reason = fmt::format("the run ended before episode {} had passed its audits", goal.count + 1);
  for (const composed::EpisodeRecord& record : records) {
    if (!is_each_required || record.ended == no_time || record.why_unreached().empty()) continue;
    --goal.count;
    if (has_substitute(record, records)) {
      --goal.attempts;
    } else {
      goal.reason = record.why_unreached();
    }
  }
  return goal;
}

}  // namespace

std::vector<TestGoal> episode_goals(const RunConfig& config, const History& history) {
  if (!config.faults.has_episodes()) return {};
  std::vector<TestGoal> goals{goal_of_episodes(config.faults, history)};
  for (const auto& gap :
       {goal_of_upgraded_snapshots(history), goal_of_upgraded_swaps(config), goal_of_walks(config.faults, history)}) {
    if (gap) goals.push_back(*gap);
  }
  return goals;
}

}  // namespace faultline::runner
