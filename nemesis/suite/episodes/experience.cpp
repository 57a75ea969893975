#include "experience.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "fields.hpp"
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

template <class Map, class Convert>
Value map_value(const Map& map, Convert convert) {
  std::vector<Value::Entry> entries;
  entries.reserve(map.size());
  for (const auto& [name, item] : map) entries.emplace_back(name, convert(item));
  return Value::map(std::move(entries));
}

Value counts_value(const Experience::Counts& counts) { return map_value(counts, count_value); }

Experience::Counts counts_in(const Value& value) {
  Experience::Counts counts;
  for (const auto& [name, count] : entries_in(value)) counts[as_string(name)] = as_count(count);
  return counts;
}

Value sweep_value(const Experience::Sweep& sweep) {
  return Value::map({{"calls", count_value(sweep.calls)},
                     {"has_end", sweep.has_end},
                     {"tries", counts_value(sweep.tries)},
                     {"hit", list_of_strings(sweep.hit)}});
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

Value Experience::to_value() const {
  std::vector<Value> elections;
  std::ranges::transform(elections_ms, std::back_inserter(elections), count_value);
  return Value::map({{"count", count_value(episodes)},
                     {"ms", count_value(milliseconds)},
                     {"parts", map_value(space, counts_value)},
                     {"pairs", counts_value(pairs)},
                     {"uses", counts_value(uses)},
                     {"costs_ms", counts_value(costs)},
                     {"situations", counts_value(situations)},
                     {"sweeps", map_value(sweeps, sweep_value)},
                     {"lacks", map_value(lacks, std::identity())},
                     {"elections_ms", Value::list(std::move(elections))},
                     {"unseen_writes", unseen_writes}});
}

Experience Experience::from_value(const Value& value) {
  Experience read{.episodes = as_count(value.get("count")),
                  .milliseconds = as_count(value.get("ms")),
                  .pairs = counts_in(value.get("pairs")),
                  .uses = counts_in(value.get("uses")),
                  .costs = counts_in(value.get("costs_ms")),
                  .situations = counts_in(value.get("situations")),
                  .unseen_writes = as_string(value.get("unseen_writes"))};
  for (const auto& [part, words] : entries_in(value.get("parts"))) read.space[as_string(part)] = counts_in(words);
  for (const auto& [name, sweep] : entries_in(value.get("sweeps"))) {
    read.sweeps[as_string(name)] = {.calls = as_count(sweep.get("calls")),
                                    .has_end = sweep.get("has_end") == Value(true),
                                    .tries = counts_in(sweep.get("tries")),
                                    .hit = strings_in<std::set<std::string>>(sweep.get("hit"))};
  }
  for (const auto& [name, reason] : entries_in(value.get("lacks"))) read.lacks[as_string(name)] = as_string(reason);
  std::ranges::transform(items_in(value.get("elections_ms")), std::back_inserter(read.elections_ms), as_count);
  return read;
}

}  // namespace faultline::composed
