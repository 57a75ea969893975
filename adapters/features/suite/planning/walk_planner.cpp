#include "walk_planner.hpp"

#include <algorithm>
#include <array>

#include "history/base/amounts.hpp"
#include "history/base/parse_number.hpp"

namespace faultline::campaign {

namespace {

std::vector<std::size_t> weighted_sizes(const SuiteOffer& offer) {
  constexpr std::size_t most_nodes = 9;
  std::vector<std::size_t> sizes(12, 3);
  sizes.insert(sizes.end(), {5, 5, 4, 1});
  std::erase_if(sizes, [&](std::size_t nodes) { return offer.size_lacks.contains(nodes); });
  for (std::size_t nodes = 1; sizes.empty() && nodes <= most_nodes; ++nodes) {
    if (!offer.size_lacks.contains(nodes)) sizes.push_back(nodes);
  }
  return sizes;
}

constexpr std::array<const char*, 7> avoidable_groups{"kill",     "power", "disk",     "membership",
                                                      "transfer", "reads", "snapshots"};

std::set<std::string> groups_of_step(const suite::StepKind& kind) {
  suite::Needs needs = suite::needs_of(kind);
  if (needs.reads) needs.groups.insert("reads");
  if (needs.snapshot || needs.compaction) needs.groups.insert("snapshots");
  return needs.groups;
}

// With the final restart, if it has come to that.
std::set<std::string> groups_taken(const composed::EpisodeRecord& record, Instant until) {
  std::set<std::string> groups;
  for (const auto& [index, time] : record.walk_steps)
    groups.merge(groups_of_step(*suite::parse_step(record.episode.walk[index]).value().kind));
  if (record.phase_at(until) == composed::TestPhase::restart)
    groups.insert(record.episode.restart == ComposedEpisode::Restart::power ? "power" : "kill");
  // What follows from any restart follows from a power loss too.
  if (groups.contains("power")) groups.insert("kill");
  return groups;
}

ComposedEpisode::Restart sample_final_restart(const suite::WalkSpace& space, Rng& rng) {
  using Restart = ComposedEpisode::Restart;
  if (!space.steps.contains("restart-all") || !rng.chance(0.25)) return Restart::absent;
  return space.steps.contains("power-cycle-all") && rng.chance(0.5) ? Restart::power : Restart::kill;
}

// A walk that steps a clock must be the last on its cluster, and a single node has walks of its own.
bool can_be_varied(const RareWalks::Walk& walk) {
  return walk.settings.at("nodes") != "1" && !suite::needs_of(walk.episode).value().groups.contains("clock");
}

bool has_steps_of(const suite::WalkSpace& space, const ComposedEpisode& episode) {
  return std::ranges::all_of(episode.walk, [&space](const std::string& step) {
    return space.steps.contains(suite::parse_step(step).value().kind->name);
  });
}

}  // namespace

void WalkTally::merge(const WalkTally& other) {
  walks += other.walks;
  for (const auto& [name, count] : other.taken) taken[name] += count;
  lacks.insert(other.lacks.begin(), other.lacks.end());
}

WalkPlanner::WalkPlanner(SuiteOffer offer, WalkTally& tally)
    : offer_(std::move(offer)), tally_(tally), sizes_(weighted_sizes(offer_)) {
  if (!has_next()) return;
  tally_.lacks.clear();
  for (const suite::StepKind& kind : suite::step_kinds()) {
    suite::Needs needs = suite::needs_of(kind);
    needs.nodes = sizes_.front();
    if (const std::string lack = lack_for(needs, offer_); !lack.empty()) tally_.lacks[std::string(kind.name)] = lack;
  }
  scripts_ = choose_variants({}).value();
  std::erase_if(scripts_, [this](const ChosenVariant& one) {
    // An inserted step could leave a script that changes members without a majority for good.
    const bool may_harm_later_walks = one.needs.groups.contains("membership") || one.needs.groups.contains("clock");
    return !lack_for(one.needs, offer_).empty() || one.needs.stories > 1 || may_harm_later_walks;
  });
}

bool WalkPlanner::has_next() const {
  return offer_.lack.empty() && !sizes_.empty() && (tally_.walks > 0 || futile_runs_ < 2);
}

double WalkPlanner::share_of_failed_runs() const {
  return static_cast<double>(failed_runs_) / static_cast<double>(runs_ + 2);
}

// Small batches and thresholds give a short story the most messages and snapshots, and a shallow bug the most chances.
Options WalkPlanner::sample_settings(Rng& rng) const {
  // A rare situation may have needed the settings as much as the steps.
  if (const RareWalks::Walk* rare = rare_.sample(rng, can_be_varied); rare != nullptr && rng.chance(0.33))
    return rare->settings;
  const double chance_of_default = std::max(0.2, 0.6 * share_of_failed_runs());
  Options settings{{"nodes", std::to_string(rng.pick(sizes_))}, {"require-faults", "none"}};
  for (const auto& [name, values] : offer_.parameters) {
    const bool is_number = smallest_amount({values.begin() + 1, values.end()}).has_value();
    settings["parameters." + name] =
        is_number ? value_at_turn(values, rng.chance(chance_of_default) ? 1 : 0) : rng.pick(values);
  }
  if (!offer_.read_paths.empty()) settings["reads"] = rng.pick(offer_.read_paths);
  return settings;
}

// A shallow bug must not end every run. So most clusters do without a group of steps that a repeated finding has always
// needed. And the more runs fail, the more groups are left out at random, since a finding may have several causes.
std::set<std::string> WalkPlanner::sample_avoided_groups(Rng& rng) const {
  std::set<std::string> avoided;
  for (const char* group : avoidable_groups) {
    if (rng.chance(0.5 * share_of_failed_runs())) avoided.insert(group);
  }
  for (const auto& [id, harmed] : harmed_) {
    const std::vector<std::string> groups(harmed.groups.begin(), harmed.groups.end());
    if (harmed.walks > 1 && !groups.empty() && rng.chance(0.75)) avoided.insert(rng.pick(groups));
  }
  if (avoided.contains("kill") || avoided.contains("power")) avoided.insert({"power", "slow-sync"});
  return avoided;
}

suite::WalkSpace WalkPlanner::sample_space(const Options& settings, Rng& rng) const {
  constexpr int largest_threshold = 130;
  const std::set<std::string> avoided = sample_avoided_groups(rng);
  suite::WalkSpace space{.steps = {}, .is_single_node = settings.at("nodes") == "1"};
  for (const suite::StepKind& kind : suite::step_kinds()) {
    const std::set<std::string> groups = groups_of_step(kind);
    if (!tally_.lacks.contains(std::string(kind.name)) && std::ranges::find_first_of(groups, avoided) == groups.end())
      space.steps.insert(kind.name);
  }
  for (const auto& [name, text] : settings) {
    const int number = parse_number<int>(text).value_or(0);
    if (name != "nodes" && number > 0 && number <= largest_threshold) space.thresholds.push_back(number);
  }
  return space;
}

ComposedEpisode WalkPlanner::with_compaction(ComposedEpisode episode) const {
  if (const suite::Needs needs = suite::needs_of(episode).value(); needs.snapshot || needs.compaction)
    episode.compaction = offer_.compaction;
  return episode;
}

ComposedEpisode WalkPlanner::sample_episode(const suite::WalkSpace& space, std::size_t nodes, Rng& rng) {
  ComposedEpisode episode{.seed = 1 + rng.below(9999)};
  const ChosenVariant* script = scripts_.empty() || rng.chance(0.8) ? nullptr : &rng.pick(scripts_);
  if (script != nullptr && script->needs.nodes == nodes) {
    episode.test = script->test;
    episode.variant = script->variant;
    episode.walk = sampler_.sample_insertion(suite::script_of(episode).size());
  } else {
    episode.walk = sampler_.sample_walk();
  }
  episode.restart = sample_final_restart(space, rng);
  return with_compaction(std::move(episode));
}

std::optional<ComposedEpisode> WalkPlanner::vary_rare_walk(const suite::WalkSpace& space, const Options& settings,
                                                           Rng& rng) {
  const RareWalks::Walk* rare = rare_.sample(rng, [&](const RareWalks::Walk& walk) {
    return walk.settings.at("nodes") == settings.at("nodes") && can_be_varied(walk) &&
           has_steps_of(space, walk.episode);
  });
  if (rare == nullptr) return std::nullopt;
  rare_.note_variation_of(*rare);
  ComposedEpisode episode{.seed = 1 + rng.below(9999)};
  episode.test = rare->episode.test;
  episode.variant = rare->episode.variant;
  episode.walk = sampler_.sample_variation(rare->episode.walk);
  if (episode.walk.size() > suite::longest_walk) return std::nullopt;
  episode.restart = sample_final_restart(space, rng);
  return with_compaction(std::move(episode));
}

SuiteBatch WalkPlanner::next(std::uint64_t seed) {
  constexpr int walks_of_a_cluster = 8, most_variations = 3, elections_for_a_walk = 60;
  Rng rng = Rng(seed).fork("walks");
  SuiteBatch batch{.cases = {}, .schedule = {.seed = seed, .decisions = {}}, .options = sample_settings(rng)};
  const suite::WalkSpace space = sample_space(batch.options, rng);
  sampler_.use(space, seed);
  std::vector<ComposedEpisode>& walks = batch.schedule.episodes;
  for (int tries = 0; tries < most_variations; ++tries) {
    if (auto variation = vary_rare_walk(space, batch.options, rng)) walks.push_back(std::move(*variation));
  }
  while (walks.size() < walks_of_a_cluster)
    walks.push_back(sample_episode(space, std::stoul(batch.options.at("nodes")), rng));
  // A member change suspends some rules of messages, and one that goes wrong ends the run.
  std::ranges::stable_partition(
      walks, [](const ComposedEpisode& walk) { return !suite::needs_of(walk).value().groups.contains("membership"); });
  // Timers can stay stuck after a clock has stepped, so no other walk follows on that cluster.
  if (space.steps.contains("clock-back") && !space.is_single_node && rng.chance(0.5))
    walks.push_back(with_compaction({.seed = 1 + rng.below(9999), .walk = sampler_.sample_clock_walk()}));
  batch.schedule.election_time = elections_[batch.options];
  batch.time_limit = std::ssize(walks) *
                     std::max<Duration>(elections_for_a_walk * batch.schedule.election_time, std::chrono::seconds(30));
  return batch;
}

void WalkPlanner::learn_finding(const SuiteRun& run) {
  ++failed_runs_;
  if (run.episodes.empty()) return;
  const Sighting& seen = first_sighting(run.sightings);
  const Instant time = evident_at(seen.finding);
  const std::set<std::string> taken = groups_taken(run.episodes[episode_at(run.episodes, time)], time);
  Harmed& harmed = harmed_[seen.id];
  if (harmed.walks++ == 0) harmed.groups.insert(avoidable_groups.begin(), avoidable_groups.end());
  std::erase_if(harmed.groups, [&](const std::string& group) { return !taken.contains(group); });
}

void WalkPlanner::learn(const SuiteBatch& batch, const SuiteRun& run) {
  ++runs_;
  rare_.learn(batch, run);
  if (!run.sightings.empty()) learn_finding(run);
  const std::uint64_t before = tally_.walks;
  for (const composed::EpisodeRecord& record : run.episodes) {
    if (!record.elections.empty()) elections_[batch.options] = record.elections.back();
    if (!record.walk_steps.empty()) ++tally_.walks;
    for (const auto& [index, time] : record.walk_steps)
      ++tally_.taken[std::string(suite::parse_step(record.episode.walk[index]).value().kind->name)];
  }
  if (tally_.walks == before && !give_up_single_node(batch)) ++futile_runs_;
}

bool WalkPlanner::give_up_single_node(const SuiteBatch& batch) {
  if (batch.options.at("nodes") != "1" || sizes_.front() == 1) return false;
  std::erase(sizes_, 1);
  return true;
}

}  // namespace faultline::campaign
