#include "activity.hpp"

#include <faultline/formats.hpp>

#include <optional>
#include <utility>

#include "nemesis/episode_words.hpp"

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

bool HuntActivity::Run::catch_up() {
  if (!history.is_open()) history.open(history_below(directory));
  history.clear();
  bool has_begun = false;
  for (std::string piece; std::getline(history, piece);) {
    partial_line += piece;
    if (history.eof()) break;
    if (const auto episode = episode_begun_by(std::exchange(partial_line, {}))) {
      text = composed::episode_headline(*episode);
      has_begun = true;
    }
  }
  return has_begun;
}

std::string HuntActivity::text() {
  for (auto next = runs_.begin(); next != runs_.end();) {
    const auto run = next++;
    if (run->catch_up()) runs_.splice(runs_.begin(), runs_, run);
  }
  return runs_.empty() ? "" : runs_.front().text;
}

}  // namespace faultline::campaign
