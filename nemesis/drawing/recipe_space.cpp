// Which words a cluster can take in its composed episodes, how likely each is, and which of them a run has.
#include <algorithm>

#include "composed.hpp"

namespace faultline {
namespace {

// The commands of an operator. Those that change the leader or the members matter most.
std::map<std::string, std::uint64_t> commands_of(const EpisodeOptions& options) {
  std::map<std::string, std::uint64_t> commands{{"none", 7}};
  const auto add = [&](const std::string& name) { commands[name] = name == "transfer" ? 5 : 2; };
  for (const char* group : {"compact", "defragment", "transfer"}) {
    if (can_aim(options, group)) add(group);
  }
  for (const NamedAction& action : options.drawing.actions) {
    if (can_aim(options, actions_package) && !action.is_delicate) add(action.name);
  }
  if (can_aim(options, "membership") && options.nodes.size() >= 3) {
    commands["remove-member"] = 3;
    if (options.adds_without_vote) commands["add-member"] = 8;
  }
  return commands;
}

}  // namespace

bool can_aim(const EpisodeOptions& options, std::string_view group) {
  const auto own = options.weights.find(group);
  const auto is_set = [&](const char* question) { return own->second.contains(question); };
  return std::ranges::count(options.groups, group) > 0 &&
         (own == options.weights.end() || !(is_set("target") || is_set("shape") || is_set("links")));
}

bool allows_disk_fault(const EpisodeOptions& options, std::string_view kind) {
  if (!can_aim(options, "disk")) return false;
  const auto own = options.weights.find("disk");
  if (own == options.weights.end() || !own->second.contains("kind")) return true;
  const auto kinds = find_package("disk").value()->questions.front().choices;
  const auto position = std::ranges::find(kinds, kind, &Choice::word) - kinds.begin();
  return own->second.at("kind")[static_cast<std::size_t>(position)] > 0;
}

RecipeSpace recipe_space(const EpisodeOptions& options) {
  if (options.election_time == Duration() || options.nodes.size() < 2) return {};
  RecipeSpace space{{"condition", {{"none", 9}}},
                    {"condition-on", {{"leader", 3}, {"follower", 3}, {"followers", 3}, {"all", 3}}},
                    {"disruption", {{"none", 3}}},
                    {"disruption-on", {{"leader", 16}, {"follower", 6}}},
                    {"length", {{"short", 1}, {"election", 3}, {"long", 14}}},
                    {"sequel", {{"none", 6}, {"next-leader", 1}}},
                    {"command", commands_of(options)},
                    {"load", {{"steady", 6}}}};
  const auto add = [&](bool is_possible, const char* part, const char* word, std::uint64_t weight) {
    if (is_possible) space[part][word] = weight;
  };
  add(allows_disk_fault(options, "slow_disk"), "condition", "slow-disk", 6);
  add(allows_disk_fault(options, "io_error"), "condition", "failing-writes", 24);
  add(allows_disk_fault(options, "fsync_error"), "condition", "failing-sync", 2);
  add(can_aim(options, "packet"), "condition", "delay-in", 3);
  add(can_aim(options, "packet"), "condition", "delay-out", 1);
  add(can_aim(options, "partition"), "disruption", "partition", 8);
  add(can_aim(options, "pause"), "disruption", "pause", 3);
  add(can_aim(options, "kill"), "disruption", "kill", 6);
  add(can_aim(options, "power"), "disruption", "power", 1);
  add(options.sees_elections && options.nodes.size() >= 3, "disruption-on", "each-leader", 1);
  add(can_aim(options, "kill"), "sequel", "leader-restart", 3);
  add(can_aim(options, "kill"), "sequel", "crash-on-return", 8);
  add(can_aim(options, "load"), "load", "burst", 3);
  add(can_aim(options, "load"), "load", "trickle", 1);
  add(can_aim(options, "load"), "load", "silence", 5);
  return space;
}

// A restart cures what the episodes before it have caused, and a failing disk stops many a system for good. So a bug may
// show only in a run that has none of them (Groce et al., "Swarm Testing", ISSTA 2012).
RecipeSpace sample_subspace(const EpisodeOptions& options, Rng& rng) {
  RecipeSpace space = recipe_space(options);
  const auto leave_out = [&](const char* part, std::initializer_list<const char*> words) {
    const auto pin = options.recipe.find(part);
    for (const char* word : words) {
      if (pin == options.recipe.end() || pin->second != word) space[part].erase(word);
    }
  };
  if (space.empty()) return space;
  const bool has_other_disruptions = can_aim(options, "partition") || can_aim(options, "pause");
  if (rng.chance(0.4) && has_other_disruptions) {
    leave_out("disruption", {"kill", "power"});
    leave_out("sequel", {"leader-restart", "crash-on-return"});
  }
  if (rng.chance(0.5) && has_other_disruptions) leave_out("condition", {"failing-writes", "failing-sync"});
  if (rng.chance(0.3) && has_other_disruptions) leave_out("command", {"add-member", "remove-member"});
  return space;
}

}  // namespace faultline
