#include "episode_shrinker.hpp"

#include <algorithm>
#include <set>

#include "nemesis/suite/episodes/words.hpp"
#include "walk_shrinker.hpp"

namespace faultline::triage {
namespace {

// The first part in which they differ. Those that depend on it come later.
std::string removed_part(const ComposedEpisode& episode, const ComposedEpisode& plainer) {
  Recipe before = composed::recipe_of(episode), after = composed::recipe_of(plainer);
  const std::vector<std::string_view> names = composed::part_names();
  const auto differs = [&](std::string_view name) { return before[std::string(name)] != after[std::string(name)]; };
  const std::string part(*std::ranges::find_if(names, differs));
  return part + "=" + before[part];
}

class EpisodeShrinker {
 public:
  explicit EpisodeShrinker(const PlayEpisodes& play) : play_(play) {}

  ShrunkEpisodes run(const Episodes& played, const ScreenEpisodes& screen) {
    // A finding may show only when the next episode has begun, or need what earlier ones have left.
    for (std::size_t count = 1; result_.episodes.empty() && count < 3 * played.size(); count *= 3) {
      const auto first = played.end() - static_cast<std::ptrdiff_t>(std::min(count, played.size()));
      attempt({first, played.end()}, std::max<std::size_t>(most_rounds / count, 1));
    }
    for (Episodes earlier = result_.episodes; result_.episodes.size() > 1 && earlier.size() > 1;) {
      earlier.pop_back();
      attempt({earlier.back()}, least_rounds);
    }
    if (result_.episodes.size() != 1) return result_;
    result_.is_minimal = true;
    if (!result_.episodes.front().walk.empty()) remove_steps(screen);
    remove_parts();
    return result_;
  }

 private:
  static constexpr std::size_t least_rounds = 4, most_rounds = 10;

  std::optional<EpisodeTrial> attempt(const Episodes& episodes, std::size_t rounds) {
    auto trial = play_(episodes, rounds);
    if (!trial || !trial->has_recurred) return trial;
    result_.episodes = episodes;
    taken_ = trial->taken;
    rounds_ = std::clamp(3 * trial->played.size(), rounds_, most_rounds);
    return trial;
  }

  void remove_steps(const ScreenEpisodes& screen) {
    std::vector<ShrunkEpisodes> suspects = shorter_walks(result_.episodes.front(), taken_, rounds_ - 1, screen);
    while (suspects.size() > 1 && !attempt(suspects.back().episodes, most_rounds).value_or(EpisodeTrial()).has_recurred)
      suspects.pop_back();
    result_ = suspects.back();
  }

  void remove_parts() {
    for (std::set<std::string> tried;;) {
      const ComposedEpisode current = result_.episodes.front();
      const Episodes plainer = plainer_episodes(current);
      const auto next = std::ranges::find_if(
          plainer, [&](const ComposedEpisode& one) { return !tried.contains(removed_part(current, one)); });
      if (next == plainer.end()) return;
      const std::string part = *tried.insert(removed_part(current, *next)).first;
      const auto trial = attempt({*next}, rounds_);
      if (!trial) {
        result_.is_minimal = false;
      } else if (trial->has_recurred) {
        result_.dependence.unneeded.push_back(part);
      } else {
        result_.dependence.needed[part] = trial->played.size();
      }
    }
  }

  const PlayEpisodes& play_;
  ShrunkEpisodes result_;
  std::set<std::size_t> taken_;
  std::size_t rounds_ = least_rounds;  // after which a miss counts
};

}  // namespace

ShrunkEpisodes shrink_episodes(const Episodes& played, const PlayEpisodes& play, const ScreenEpisodes& screen) {
  return EpisodeShrinker(play).run(played, screen);
}

}  // namespace faultline::triage
