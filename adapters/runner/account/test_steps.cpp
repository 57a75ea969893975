#include "test_steps.hpp"

#include <fmt/format.h>

#include "nemesis/episodes/situations.hpp"
#include "nemesis/suite/catalogue.hpp"

namespace faultline::runner {

std::optional<PlayedTest> last_test_before(const History& history, Instant end) {
  std::vector<composed::EpisodeRecord> records = composed::episode_records(history);
  std::erase_if(records, [end](const composed::EpisodeRecord& record) {
    if (record.episode.test.empty()) return record.began > end;
    return record.test_steps.empty() || record.test_steps.front().time > end;
  });
  if (records.empty() || records.back().episode.test.empty()) return std::nullopt;

  const ComposedEpisode& episode = records.back().episode;
  const suite::Test& test = *suite::find_test(episode.test).value();
  const std::string rule = fmt::format("The test {}:{} is about this rule: {} ({}). The cause may be another.",
                                       test.name, episode.variant, test.title, test.source);
  PlayedTest played{.steps = {}, .about = {"The test", {rule, std::string(test.advice)}}};
  for (auto [time, text] : records.back().test_steps) {
    if (text.ends_with('.')) text.pop_back();
    if (time <= end) played.steps.push_back({time, {}, "", std::move(text)});
  }
  return played;
}

}  // namespace faultline::runner
