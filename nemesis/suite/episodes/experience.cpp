#include "experience.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "history/notes/stored_fields.hpp"
#include "words.hpp"

namespace faultline::composed {
namespace {

using namespace stored_fields;

std::vector<std::string> items_of(const ComposedEpisode& episode) {
  std::vector<std::string> items;
  for (const auto& [part, word] : recipe_of(episode)) {
    if (!is_numeric_part(part) && word != "none") items.push_back(fmt::format("{}={}", part, word));
  }
  return items;
}

void add_counts(Experience::Counts& sum, const Experience::Counts& more) {
  for (const auto& [name, count] : more) sum[name] += count;
}

}  // namespace

std::vector<std::string> pairs_of(const ComposedEpisode& episode) {
  const std::vector<std::string> items = items_of(episode);
  std::vector<std::string> pairs;
  for (std::size_t second = 1; second < items.size(); ++second) {
    for (std::size_t first = 0; first < second; ++first) pairs.push_back(items[first] + "," + items[second]);
  }
  return pairs;
}

std::string try_name(ComposedEpisode::Strike strike, std::uint64_t call) {
  // A power loss may undo the call before, and so hide what a kill shows.
  const char* crash = strike == ComposedEpisode::Strike::power ? "power" : "kill";
  return fmt::format("{} {}", strike == ComposedEpisode::Strike::error ? "error" : crash, call);
}

void Experience::plan(const ComposedEpisode& episode) {
  for (const std::string& pair : pairs_of(episode)) ++pairs[pair];
  if (episode.call > 0) ++sweeps[name_of(struck_situation(episode))].tries[try_name(episode.strike, episode.call)];
}

void Experience::add(const EpisodeRecord& record, Duration cost) {
  const auto in_milliseconds = [](Duration time) {
    return static_cast<std::uint64_t>(time / std::chrono::milliseconds(1));
  };
  ++episodes;
  milliseconds += in_milliseconds(cost);
  for (const std::string& item : items_of(record.episode)) {
    ++uses[item];
    costs[item] += in_milliseconds(cost);
  }
  for (const std::string& pair : pairs_of(record.episode)) ++pairs[pair];
  for (const std::string& name : record.situations) ++situations[name];
  std::ranges::transform(record.elections, std::back_inserter(elections_ms), in_milliseconds);
  if (!record.strike) return;
  Sweep& sweep = sweeps[record.strike->situation];
  sweep.calls = std::max(sweep.calls, record.strike->calls);
  sweep.has_end = sweep.has_end || (!record.strike->has_hit && record.strike->calls > 0);
  ++sweep.tries[try_name(record.episode.strike, record.episode.call)];
  if (record.strike->has_hit) sweep.hit.insert(std::to_string(record.strike->calls));
}

void Experience::merge(const Experience& other) {
  constexpr std::size_t most_elections = 200;
  episodes += other.episodes;
  milliseconds += other.milliseconds;
  for (const auto& [part, words] : other.space) space[part].insert(words.begin(), words.end());
  add_counts(pairs, other.pairs);
  add_counts(uses, other.uses);
  add_counts(costs, other.costs);
  add_counts(situations, other.situations);
  for (const auto& [name, theirs] : other.sweeps) {
    Sweep& sweep = sweeps[name];
    sweep.calls = std::max(sweep.calls, theirs.calls);
    sweep.has_end = sweep.has_end || theirs.has_end;
    add_counts(sweep.tries, theirs.tries);
    sweep.hit.insert(theirs.hit.begin(), theirs.hit.end());
  }
  for (const auto& [name, reason] : other.lacks) {
    if (reason.empty() || !lacks.contains(name) || lacks.at(name) == lack_of_peers) lacks[name] = reason;
  }
  elections_ms.insert(elections_ms.end(), other.elections_ms.begin(), other.elections_ms.end());
  elections_ms.resize(std::min(elections_ms.size(), most_elections));
  if (unseen_writes.empty()) unseen_writes = other.unseen_writes;
}

Duration Experience::election_time() const {
  if (elections_ms.empty()) return {};
  std::vector<std::uint64_t> sorted = elections_ms;
  std::ranges::sort(sorted);
  return std::chrono::milliseconds(sorted[sorted.size() / 2]);
}

void list_fields(auto& io, Experience::Sweep& sweep) {
  io("calls", sweep.calls);
  io("has_end", sweep.has_end);
  io("tries", sweep.tries);
  io("hit", sweep.hit);
}

void list_fields(auto& io, Experience& experience) {
  io("count", experience.episodes);
  io("ms", experience.milliseconds);
  io("parts", experience.space);
  io("pairs", experience.pairs);
  io("uses", experience.uses);
  io("costs_ms", experience.costs);
  io("situations", experience.situations);
  io("sweeps", experience.sweeps);
  io("lacks", experience.lacks);
  io("elections_ms", experience.elections_ms);
  io("unseen_writes", experience.unseen_writes);
}

Value Experience::to_value() const { return stored_value(*this); }

Experience Experience::from_value(const Value& value) { return read_stored<Experience>(value); }

}  // namespace faultline::composed
