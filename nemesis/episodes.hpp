// Episodes: dense schedules for live and simulated runs, sampled from a seed.
//
// A seed enables two to four patterns (swarm testing): single fault groups, and sequences that name nodes by role. An
// episode is one pattern, often with further faults inside it or right after it. The next episode begins when the
// cluster serves again, and sometimes before. Durations are in units of the system's recovery time, Drawing::scale.
// A live run may instead compose its episodes from parts; see recipe.hpp. nemesis/drawing/episodes.cpp has the
// sequences, and docs/internals/episodes.md lists the parts. Pure.
#pragma once

#include <faultline/nemesis.hpp>
#include <faultline/schedule.hpp>

#include "nemesis/recipe.hpp"

namespace faultline {

struct EpisodeOptions {
  std::uint64_t seed = 0;
  Duration duration = std::chrono::seconds(30);  // the schedule fills at least this time
  Nodes nodes = {};
  std::vector<std::string> groups = {};  // of faults, that the cluster can take
  Drawing drawing = {};
  // By group. One with weights for its target or shape keeps them, and takes no part in sequences.
  std::map<std::string, Weights, std::less<>> weights = {};
  bool is_live = true;  // the simulator has no lasting clock steps, and stops a removed member at once

  // The rest is for composed episodes.
  Duration election_time{};  // their unit, from the loss of a leader to the next one; zero: none is composed
  Recipe recipe = {};        // parts that all of them have. Without any, half of the seeds compose episodes
  bool sees_elections = false;
  bool adds_without_vote = false;  // so that a member which is added and never started costs no majority
  bool has_spare = true;           // a node that can join
  bool takes_large_values = false;
};

// The words that composed episodes can have with these options.
RecipeSpace recipe_space(const EpisodeOptions& options);

// The patterns for a seed. Composed episodes are sampled by sample_composed().
// Bad input: an unknown group, or a duration or scale out of range.
Result<Schedule> sample_episodes(const EpisodeOptions& options);

// A fault at a landmark, which is something that a node visibly does.
struct Aim {
  // A trigger without node and count: {"log":PATTERN}, {"call":"rename","file":"snap/*","edge":"after"} or
  // {"role":"leader"}. Or {"action":NAME}, the moment when that action has been performed.
  Value on;
  std::string fault = "kill";   // or power, pause, partition, slow-disk
  std::string victim = "node";  // that reached the landmark; or leader, another, all
  Duration delay{};             // at most
  std::uint64_t times = 1;      // about how often a node reaches the landmark in one run
};

// {"on":{"log":"sent snapshot"},"fault":"kill","victim":"leader","delay":"100ms","times":2}
Value to_value(const Aim& aim);
Result<Aim> aim_from_value(const Value& value);

// Aimed decisions have ids from here on.
inline constexpr std::uint64_t first_aimed_decision = 100'001;
// The schedule with decisions for the aim added, for each node. REQUIRES: aim_from_value() accepts the aim.
Schedule with_aim(Schedule schedule, const Aim& aim, const EpisodeOptions& options);

}  // namespace faultline
