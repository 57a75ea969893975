#include "episode_coverage.hpp"

#include <algorithm>
#include <array>

#include "fields.hpp"

namespace faultline::campaign {
namespace {

constexpr std::array<std::string_view, 4> main_parts{"command", "condition", "disruption", "load"};

std::vector<std::string> pairs_of(const Recipe& recipe) {
  std::vector<std::string> pairs;
  for (auto first = recipe.begin(); first != recipe.end(); ++first) {
    for (auto second = std::next(first); second != recipe.end(); ++second)
      pairs.push_back(to_text(Recipe{*first, *second}));
  }
  return pairs;
}

}  // namespace

void EpisodeCoverage::add_parts(const Value& parts) {
  for (const auto& [part, words] : entries_in(parts)) {
    for (const auto& [word, weight] : entries_in(words)) {
      if (as_count(weight) > 0) space_[as_string(part)][as_string(word)] = as_count(weight);
    }
  }
}

void EpisodeCoverage::add_elections(const Value& milliseconds) {
  constexpr std::size_t most_samples = 200;
  for (const Value& time : items_in(milliseconds)) {
    if (elections_ms_.size() < most_samples) elections_ms_.push_back(as_count(time));
  }
}

void EpisodeCoverage::add_run(const Value& landmarks) {
  add_parts(landmarks.get("parts"));
  add_elections(landmarks.get("elections_ms"));
  for (const Value& text : items_in(landmarks.get("episodes"))) {
    const auto recipe = parse_recipe(as_string(text));
    for (const std::string& pair : pairs_of(recipe ? recipe.value() : Recipe())) ++runs_by_pair_[pair];
  }
}

void EpisodeCoverage::merge(const EpisodeCoverage& other) {
  const Value theirs = other.to_value();
  add_parts(theirs.get("parts"));
  add_elections(theirs.get("elections_ms"));
  for (const auto& [pair, runs] : other.runs_by_pair_) runs_by_pair_[pair] += runs;
}

// Only the main parts count: there are so many other pairs that rare words would win in every run of a short hunt. A word
// that is sampled by its weight leaves the mix as it is.
Recipe EpisodeCoverage::propose(Rng& rng) const {
  Recipe recipe = sample_recipe(space_, {}, rng);
  std::erase_if(recipe, [](const auto& part) { return std::ranges::count(main_parts, part.first) == 0; });
  for (const std::string& pair : pairs_of(recipe)) {
    if (!runs_by_pair_.contains(pair)) return parse_recipe(pair).value();
  }
  const auto load = recipe.find("load");
  return load == recipe.end() ? Recipe() : Recipe{*load};
}

Duration EpisodeCoverage::election_time() const {
  if (elections_ms_.empty()) return {};
  std::vector<std::uint64_t> sorted = elections_ms_;
  std::ranges::sort(sorted);
  return std::chrono::milliseconds(sorted[sorted.size() / 2]);
}

EpisodeCoverage::Pairs EpisodeCoverage::main_pairs() const {
  std::vector<Recipe::value_type> words;
  for (const auto& [part, choices] : space_) {
    if (std::ranges::count(main_parts, part) == 0) continue;
    for (const auto& choice : choices) words.emplace_back(part, choice.first);
  }
  Pairs pairs;
  for (const auto& first : words) {
    for (const auto& second : words) {
      if (first.first >= second.first || first.second == "none" || second.second == "none") continue;
      ++pairs.possible;
      if (std::string pair = to_text(Recipe{first, second}); !runs_by_pair_.contains(pair))
        pairs.missing.push_back(std::move(pair));
    }
  }
  return pairs;
}

Value EpisodeCoverage::to_value() const {
  const auto counts = [](const std::map<std::string, std::uint64_t>& by_name) {
    std::vector<Value::Entry> entries;
    for (const auto& [name, count] : by_name) entries.emplace_back(name, count_value(count));
    return Value::map(std::move(entries));
  };
  std::vector<Value::Entry> parts;
  for (const auto& [part, words] : space_) parts.emplace_back(part, counts(words));
  std::vector<Value> elections;
  for (const std::uint64_t time : elections_ms_) elections.push_back(count_value(time));
  return Value::map({{"parts", Value::map(std::move(parts))},
                     {"pairs", counts(runs_by_pair_)},
                     {"elections_ms", Value::list(std::move(elections))}});
}

EpisodeCoverage EpisodeCoverage::from_value(const Value& value) {
  EpisodeCoverage coverage;
  coverage.add_parts(value.get("parts"));
  coverage.add_elections(value.get("elections_ms"));
  for (const auto& [pair, runs] : entries_in(value.get("pairs")))
    coverage.runs_by_pair_[as_string(pair)] = as_count(runs);
  return coverage;
}

}  // namespace faultline::campaign
