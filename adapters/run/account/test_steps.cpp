#include "test_steps.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "history/notes/fault_record.hpp"
#include "history/notes/faults/leaders.hpp"
#include "history/notes/stored_fields.hpp"
#include "nemesis/episode_records.hpp"
#include "nemesis/episode_words.hpp"
#include "reports/stored/test_steps.hpp"

namespace faultline::runner {
namespace {

// The nodes whose messages the last test before that time has steered.
std::vector<std::string> gated_nodes(const History& history, Instant end) {
  std::vector<std::string> nodes;
  for (const FaultRecord& fault : fault_records(history)) {
    if (fault.kind_name == "gate" && fault.start.invoked_at <= end)
      nodes = stored_fields::strings_in<std::vector<std::string>>(fault.resolved.get("nodes"));
  }
  return nodes;
}

FindingAccount::Step step_of_test(composed::TestStep step, const std::vector<std::string>& nodes) {
  if (step.text.ends_with('.')) step.text.pop_back();
  const StepChange change = step.change ? *step.change : stored::change_in_step(step.text, nodes);
  const std::string_view label = step_change_words.at(static_cast<std::size_t>(change.kind)).label;
  FindingAccount::Step told{step.time, change.nodes, fmt::format(fmt::runtime(label), change.number), step.text};
  if (change.kind == StepChange::Kind::leader) told.kind = FindingAccount::Step::Kind::leader;
  if (change.kind == StepChange::Kind::clock_skewed) told.kind = FindingAccount::Step::Kind::clock_skew;
  return told;
}

// A test records a new leader only when that has committed a write, which would then come before its election.
std::vector<composed::TestStep> with_times_of_elections(std::vector<composed::TestStep> steps, const History& history) {
  const auto first_seen = first_sightings(history);
  for (std::size_t i = 1; i < steps.size(); ++i) {
    const std::optional<StepChange>& change = steps[i].change;
    if (!change || change->kind != StepChange::Kind::leader || change->nodes.empty()) continue;
    if (const auto seen = first_seen.find({change->nodes.front(), change->number}); seen != first_seen.end())
      steps[i].time = std::min(steps[i].time, std::max(steps[i - 1].time, seen->second));
  }
  return steps;
}

}  // namespace

std::optional<PlayedTest> last_test_before(const History& history, Instant end) {
  std::vector<composed::EpisodeRecord> records = composed::episode_records(history);
  std::erase_if(records, [end](const composed::EpisodeRecord& record) {
    if (!record.episode.is_scripted()) return record.began > end;
    return record.test_steps.empty() || record.test_steps.front().time > end;
  });
  if (records.empty() || !records.back().episode.is_scripted()) return std::nullopt;

  const ComposedEpisode& episode = records.back().episode;
  const std::vector<std::string> nodes = gated_nodes(history, end);
  PlayedTest played;
  for (const composed::TestStep& step : with_times_of_elections(records.back().test_steps, history)) {
    if (step.time <= end) played.steps.push_back(step_of_test(step, nodes));
  }
  if (!episode.walk.empty()) {
    played.about = {"The walk",
                    {"No test was written for this story. A schedule plays it as this episode:", to_text(episode)}};
    return played;
  }
  const composed::TestWords test = composed::words_of_test(episode);
  const std::string rule = fmt::format("The test {}:{} is about this rule: {} ({}). The cause may be another.",
                                       episode.test, episode.variant, test.title, test.source);
  played.about = {"The test", {rule, std::string(test.advice)}};
  const auto is_final_restart = [&](const FaultRecord& fault) {
    const Instant time = fault.start.invoked_at;
    return fault.kind == FaultKind::kill && time > records.back().test_steps.back().time && time <= end;
  };
  const bool has_only_failed_restart = episode.restart != ComposedEpisode::Restart::absent &&
                                       std::ranges::any_of(fault_records(history), is_final_restart);
  if (test.is_control || records.back().phase_at(end) == composed::TestPhase::preparation)
    played.about.lines = {
        fmt::format("The test {}:{} had not taken its decisive step, so the harm is not about its rule.", episode.test,
                    episode.variant)};
  if (has_only_failed_restart) {
    const char* event = episode.restart == ComposedEpisode::Restart::power ? "lost power" : "were killed";
    played.about.lines = {fmt::format("The test {}:{} passed its own audit, and the harm showed after all nodes {}.",
                                      episode.test, episode.variant, event),
                          "Look at what a node stores and syncs, and at what it restores when it starts."};
  }
  return played;
}

}  // namespace faultline::runner
