#include "walk_shrinker.hpp"

#include <algorithm>
#include <numeric>

namespace faultline::triage {
namespace {

class WalkShrinker {
 public:
  WalkShrinker(ComposedEpisode walk, std::size_t rounds)
      : walk_(std::move(walk)), rounds_(rounds), left_(walk_.walk.size()) {
    std::iota(left_.begin(), left_.end(), 0);
  }

  std::vector<ShrunkEpisodes> run(const std::set<std::size_t>& taken, const ScreenEpisodes& screen) {
    std::ranges::set_difference(left_, taken, std::back_inserter(idle_));
    std::vector<ShrunkEpisodes> suspects;
    for (std::vector<Indexes> removals; !(removals = open_removals()).empty();) {
      Episodes candidates;
      for (const Indexes& removed : removals) candidates.push_back(with_steps(left_without(removed)));
      const auto trial = screen(candidates);
      if (!trial || trial->played.empty()) break;
      for (const ComposedEpisode& played : trial->played) {
        const auto position = std::ranges::find(candidates, played.walk, &ComposedEpisode::walk);
        const Indexes& removed = removals.at(static_cast<std::size_t>(position - candidates.begin()));
        position->walk.clear();  // Two removals may leave the same steps.
        if (!trial->has_recurred || &played != &trial->played.back()) {
          ++passes_[removed];
          continue;
        }
        suspects.push_back(result());
        left_ = left_without(removed);
        idle_.clear();
      }
    }
    suspects.push_back(result());
    return suspects;
  }

 private:
  using Indexes = std::vector<std::size_t>;  // of the original's steps, ascending

  [[nodiscard]] Indexes left_without(const Indexes& removed) const {
    Indexes rest;
    std::ranges::set_difference(left_, removed, std::back_inserter(rest));
    return rest;
  }

  [[nodiscard]] ComposedEpisode with_steps(const Indexes& indexes) const {
    ComposedEpisode shorter = walk_;
    shorter.walk.clear();
    for (const std::size_t index : indexes) shorter.walk.push_back(walk_.walk[index]);
    if (std::ranges::none_of(shorter.walk, [](const std::string& step) { return step.starts_with("script"); }))
      shorter.test = shorter.variant = "";
    return shorter;
  }

  // The steps that did nothing come first. Then halves, quarters and so on get one try, and single steps all rounds.
  std::vector<Indexes> open_removals() {
    std::vector<Indexes> removals;
    if (!idle_.empty() && idle_.size() < left_.size() && passes_[idle_] == 0) removals.push_back(idle_);
    for (auto size = std::ssize(left_) / 2; size > 1; size /= 2) {
      for (auto first = left_.begin(); left_.end() - first >= size; first += size) {
        if (const Indexes removed(first, first + size); passes_[removed] == 0) removals.push_back(removed);
      }
    }
    for (std::size_t round = 0; round < rounds_ && left_.size() > 1; ++round) {
      for (const std::size_t index : left_) {
        if (passes_[{index}] <= round) removals.push_back({index});
      }
    }
    return removals;
  }

  ShrunkEpisodes result() {
    ShrunkEpisodes shrunk{.episodes = {with_steps(left_)}, .is_minimal = open_removals().empty()};
    for (const std::size_t index : left_) {
      if (const std::size_t passes = passes_[{index}]; passes > 0) shrunk.dependence.needed[walk_.walk[index]] = passes;
    }
    return shrunk;
  }

  const ComposedEpisode walk_;
  const std::size_t rounds_;
  Indexes left_, idle_;
  std::map<Indexes, std::size_t> passes_;  // by the steps that were removed
};

}  // namespace

std::vector<ShrunkEpisodes> shorter_walks(const ComposedEpisode& walk, const std::set<std::size_t>& taken,
                                          std::size_t rounds, const ScreenEpisodes& screen) {
  return WalkShrinker(walk, rounds).run(taken, screen);
}

}  // namespace faultline::triage
