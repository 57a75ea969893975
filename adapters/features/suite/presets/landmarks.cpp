#include "landmarks.hpp"

#include <faultline/finding.hpp>

#include <fmt/format.h>

#include "adapters/features/suite/playing/run_experience.hpp"
#include "adapters/run/schedule_file.hpp"
#include "history/base/phrases.hpp"
#include "nemesis/episodes.hpp"
#include "nemesis/fault_timeline.hpp"

namespace faultline::runner {
namespace {

constexpr std::size_t most_log_landmarks = 500;

struct Sighting {
  Value on;
  std::uint64_t count = 0;
  std::uint64_t while_catching_up = 0;
};
using Sightings = std::map<std::string, Sighting>;
// The times at which each node came back from a kill, a pause or the minority side of a partition.
using Returns = std::multimap<NodeName, Duration>;

Returns returns_in(const History& history, std::size_t nodes) {
  Returns returns;
  for (const FaultRecord& fault : fault_records(history)) {
    if (!fault.was_injected() || !fault.stop.is_complete() || fault.lasted_until_healing) continue;
    const Duration healed = fault.stop.invoked_at.time_since_epoch();
    for (const auto& [node, role] : fault.victims) {
      if (fault.is_one_of({FaultKind::kill, FaultKind::pause})) returns.emplace(node, healed);
    }
    for (const auto& [node, unheard] : fault.grudge) {
      if (2 * unheard.size() > nodes) returns.emplace(node, healed);
    }
  }
  return returns;
}

bool is_catching_up(const Returns& returns, const NodeName& node, Duration time) {
  constexpr Duration time_to_catch_up = std::chrono::seconds(2);
  const auto [first, last] = returns.equal_range(node);
  return std::any_of(first, last,
                     [&](const auto& one) { return one.second <= time && time < one.second + time_to_catch_up; });
}

void add_log_lines(Sightings& all, const RunInfo& run, const Returns& returns, Duration until) {
  Sightings templates;
  for (const NodeLog& log : run.logs) {
    if (!log.file.ends_with("/daemon.log")) continue;
    for (const LogLine& line : log.lines) {
      if (line.since < Duration() || line.since > until) continue;
      std::string masked = log_template(line.text.substr(0, line.text.find('\n')));
      if (templates.size() >= most_log_landmarks && !templates.contains(masked)) continue;
      Sighting& seen = templates[std::move(masked)];
      ++seen.count;
      if (is_catching_up(returns, log.node, line.since)) ++seen.while_catching_up;
    }
  }
  // Templates that differ only in their masks or their ends are one landmark.
  for (const auto& [masked, seen] : templates) {
    const std::string pattern = pattern_of_template(masked);
    if (pattern.empty()) continue;
    std::string name = "log " + pattern;
    for (std::size_t at = 0; (at = name.find(".*?", at)) != std::string::npos;) name.replace(at, 3, " … ");
    Sighting& sum = all.try_emplace(name, Sighting{Value::map({{"log", pattern}})}).first->second;
    sum.count += seen.count;
    sum.while_catching_up += seen.while_catching_up;
  }
}

// When the first write completed that was invoked after the event and succeeded.
std::optional<Instant> next_write(const History& history, EventIndex after) {
  for (EventIndex i = after; i < history.size(); ++i) {
    if (history.type(i) == EventType::ok && shows_recovery(history.functions()[history.function(i)]) &&
        history.invoked(history.operation_of(i)) > after)
      return history.time(i);
  }
  return std::nullopt;
}

}  // namespace

std::string pattern_of_template(std::string_view masked) {
  constexpr std::size_t most_phrases = 10, shortest_phrase = 3;
  const auto is_literal = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == ' ' || c == '_';
  };
  std::vector<std::string> phrases;
  std::size_t letters = 0;
  while (!masked.empty() && phrases.size() < most_phrases) {
    const auto length = static_cast<std::size_t>(std::ranges::find_if_not(masked, is_literal) - masked.begin());
    std::string_view phrase = masked.substr(0, length);
    // The letter behind a backslash is part of an escape.
    masked.remove_prefix(std::min(masked.size(), length + (masked.substr(length).starts_with('\\') ? 2 : 1)));
    while (phrase.starts_with(' ')) phrase.remove_prefix(1);
    while (phrase.ends_with(' ')) phrase.remove_suffix(1);
    if (phrase.size() < shortest_phrase) continue;
    phrases.emplace_back(phrase);
    letters += phrase.size();
  }
  return letters < 8 ? "" : join(phrases, ".*?");
}

std::optional<Duration> longest_recovery(const History& history, std::size_t nodes) {
  std::optional<Duration> longest;
  for (const FaultRecord& kill : fault_records(history)) {
    if (kill.kind != FaultKind::kill || !kill.was_injected()) continue;
    const auto written = next_write(history, kill.start.completed);
    if (!written) continue;
    const bool needed_restart =
        2 * kill.victims.size() >= nodes && kill.stop.is_complete() && kill.stop.completed_at < *written;
    longest = std::max(longest.value_or(Duration()), *written - (needed_restart ? kill.stop : kill.start).completed_at);
  }
  return longest;
}

Value landmarks_of(const LiveRun& live, const History& history, const RunInfo& run) {
  const RunConfig& config = live.config;
  Sightings all;
  add_log_lines(all, run, returns_in(history, run.nodes), config.time_limit);
  for (const auto& [kind, count] : live.file_calls) {
    const auto& [call, glob] = kind;
    if (!glob.empty())
      all[fmt::format("{} {}", action::to_string(call), glob)] = {
          Value::map({{"call", action::to_string(call)}, {"file", glob}}), count};
  }
  if (live.sees_leaders && run.leader_changes > 0)
    all["election"] = {Value::map({{"role", "leader"}}), run.leader_changes + run.nodes};
  for (const SystemEvent& assertion : system_events(history, SystemEvent::Kind::reached)) {
    if (const std::string pattern = pattern_of_template(assertion.what); !pattern.empty())
      all["assertion " + assertion.what] = {Value::map({{"log", pattern}}), 1};
  }
  const Schedule injected = schedule_from_history(history, config.seed);
  std::int64_t aimed = 0;
  for (const Decision& decision : injected.decisions) {
    const bool met_its_trigger = std::holds_alternative<EventTrigger>(decision.when);
    aimed += decision.id >= first_aimed_decision && met_its_trigger ? 1 : 0;
    if (const Value& name = decision.fault.parameters.get("name"); name.is_string())
      all[fmt::format("action {}", name.as_text())] = {Value::map({{"action", name}}), 1};
  }
  std::vector<Value> landmarks, groups;
  for (const auto& [name, seen] : all) {
    const auto times = static_cast<std::int64_t>(std::max<std::uint64_t>(1, seen.count / run.nodes));
    const bool is_of_catching_up = 2 * seen.while_catching_up > seen.count;
    landmarks.push_back(
        Value::map({{"name", name}, {"on", seen.on}, {"times", times}, {"catching_up", is_of_catching_up}}));
  }
  for (const std::string& group : packages_of(injected)) groups.emplace_back(group);
  const bool fails_disk_calls = std::ranges::any_of(injected.decisions, [](const Decision& decision) {
    return decision.fault.kind == "io_error" || decision.fault.kind == "fsync_error" || decision.fault.kind == "enospc";
  });
  std::vector<Value::Entry> fields{{"schema", 1},
                                   {"fails_disk_calls", fails_disk_calls},
                                   {"landmarks", Value::list(std::move(landmarks))},
                                   {"groups", Value::list(std::move(groups))},
                                   {"nodes", static_cast<std::int64_t>(run.nodes)},
                                   {"aimed", aimed}};
  std::vector<Value> episodes;
  for (const composed::EpisodeRecord& record : composed::episode_records(history))
    episodes.emplace_back(to_text(record.episode));
  const Value experience = experience_of(config, history).to_value();
  fields.insert(fields.end(), {{"episodes", Value::list(std::move(episodes))},
                               {"experience", experience},
                               {"parts", experience.get("parts")},
                               {"elections_ms", experience.get("elections_ms")}});
  if (const auto recovery = longest_recovery(history, run.nodes))
    fields.emplace_back("recovery_ms", std::chrono::duration_cast<std::chrono::milliseconds>(*recovery).count());
  return Value::map(std::move(fields));
}

}  // namespace faultline::runner
