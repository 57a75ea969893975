#include "activity.hpp"

#include <faultline/formats.hpp>

#include <optional>
#include <utility>

#include "nemesis/episodes/episode_sentence.hpp"

namespace faultline::campaign {
namespace {

namespace fs = std::filesystem;

// It is in ATTEMPT/NAME/UTC. The nodes' data lies deeper, and may be on a disk that a fault has frozen.
fs::path history_below(const fs::path& directory) {
  constexpr int depth_of_run = 2;
  std::error_code error;
  for (fs::recursive_directory_iterator at(directory, error), end; !error && at != end; at.increment(error)) {
    if (at.depth() == depth_of_run) return at->path() / "history.jsonl";
  }
  return {};
}

std::optional<ComposedEpisode> episode_begun_by(const std::string& line) {
  if (line.find(R"("process":-1,"f":"episode")") == std::string::npos) return std::nullopt;
  const auto event = parse_json(line);
  const Value parts = event ? event.value().get("value").get("parts") : Value();
  if (!parts.is_string()) return std::nullopt;
  const auto episode = parse_episode(parts.as_text());
  return episode ? std::optional(episode.value()) : std::nullopt;
}

}  // namespace

void HuntActivity::add_run(fs::path directory, std::string plan) {
  runs_.push_back({std::move(directory), std::move(plan)});
}

void HuntActivity::remove_run(const fs::path& directory) {
  runs_.remove_if([&](const Run& run) { return run.directory == directory; });
}

std::string HuntActivity::text() {
  if (runs_.empty()) return {};
  Run& run = runs_.front();
  if (!run.history.is_open()) run.history.open(history_below(run.directory));
  run.history.clear();
  for (std::string piece; std::getline(run.history, piece);) {
    run.partial_line += piece;
    if (run.history.eof()) break;
    if (const auto episode = episode_begun_by(std::exchange(run.partial_line, {})))
      run.text = composed::episode_sentence(*episode);
  }
  return run.text;
}

}  // namespace faultline::campaign
