#include "test_steps.hpp"

#include <faultline/fault_record.hpp>

#include <fmt/format.h>

#include <algorithm>

#include "nemesis/episodes/situations.hpp"
#include "nemesis/suite/catalogue.hpp"

namespace faultline::runner {

std::optional<PlayedTest> last_test_before(const History& history, Instant end) {
  std::vector<composed::EpisodeRecord> records = composed::episode_records(history);
  std::erase_if(records, [end](const composed::EpisodeRecord& record) {
    if (!record.episode.is_scripted()) return record.began > end;
    return record.test_steps.empty() || record.test_steps.front().time > end;
  });
  if (records.empty() || !records.back().episode.is_scripted()) return std::nullopt;

  const ComposedEpisode& episode = records.back().episode;
  PlayedTest played;
  for (auto [time, text] : records.back().test_steps) {
    if (text.ends_with('.')) text.pop_back();
    if (time <= end) played.steps.push_back({time, {}, "", std::move(text)});
  }
  if (!episode.walk.empty()) {
    played.about = {"The walk",
                    {"No test was written for this story. A schedule plays it as this episode:", to_text(episode)}};
    return played;
  }
  const suite::Test& test = *suite::find_test(episode.test).value();
  const std::string rule = fmt::format("The test {}:{} is about this rule: {} ({}). The cause may be another.",
                                       test.name, episode.variant, test.title, test.source);
  played.about = {"The test", {rule, std::string(test.advice)}};
  const auto is_final_restart = [&](const FaultRecord& fault) {
    const Instant time = fault.start.invoked_at;
    return fault.kind == FaultKind::kill && time > records.back().test_steps.back().time && time <= end;
  };
  const bool has_only_failed_restart = episode.restart != ComposedEpisode::Restart::absent &&
                                       std::ranges::any_of(fault_records(history), is_final_restart);
  if (episode.variant.ends_with(suite::control_word) ||
      records.back().phase_at(end) == composed::TestPhase::preparation)
    played.about.lines = {
        fmt::format("The test {}:{} had not taken its decisive step, so the harm is not about its rule.", test.name,
                    episode.variant)};
  if (has_only_failed_restart) {
    const char* event = episode.restart == ComposedEpisode::Restart::power ? "lost power" : "were killed";
    played.about.lines = {fmt::format("The test {}:{} passed its own audit, and the harm showed after all nodes {}.",
                                      test.name, episode.variant, event),
                          "Look at what a node stores and syncs, and at what it restores when it starts."};
  }
  return played;
}

}  // namespace faultline::runner
