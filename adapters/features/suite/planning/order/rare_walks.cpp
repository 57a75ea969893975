#include "rare_walks.hpp"

#include <algorithm>

namespace faultline::campaign {

void RareWalks::learn(const SuiteBatch& batch, const SuiteRun& run) {
  if (!run.messages) return;
  const std::vector<std::vector<std::string>>& by_episode = run.messages->situations_by_episode;
  for (std::size_t index = 0; index < std::min(run.episodes.size(), by_episode.size()); ++index) {
    const composed::EpisodeRecord& record = run.episodes[index];
    if (record.walk_steps.empty()) continue;
    ++walks_;
    // A walk with a finding would only bring that finding again. Any walk of its run may have caused it.
    const bool is_worth_repeating = run.sightings.empty() && record.ended != no_time;
    for (const std::string& id : by_episode[index]) {
      Situation& situation = situations_[id];
      ++situation.walks;
      const bool is_shortest =
          !situation.shortest || record.episode.walk.size() <= situation.shortest->episode.walk.size();
      if (is_worth_repeating && is_shortest) situation.shortest = Walk{record.episode, batch.options};
    }
  }
}

const RareWalks::Walk* RareWalks::sample(Rng& rng, const std::function<bool(const Walk&)>& fits) const {
  // A situation is rare if at most one walk in so many has met it.
  constexpr std::size_t rarity = 12;
  const Walk* chosen = nullptr;
  double total_weight = 0;
  for (const auto& [id, situation] : situations_) {
    const std::size_t tries = situation.walks + situation.variations;
    if (!situation.shortest || tries * rarity > walks_ || !fits(*situation.shortest)) continue;
    const double weight = 1 / static_cast<double>(tries * tries);
    total_weight += weight;
    if (rng.unit() * total_weight <= weight) chosen = &*situation.shortest;
  }
  return chosen;
}

void RareWalks::note_variation_of(const Walk& walk) {
  for (auto& [id, situation] : situations_) {
    if (situation.shortest && &*situation.shortest == &walk) ++situation.variations;
  }
}

}  // namespace faultline::campaign
