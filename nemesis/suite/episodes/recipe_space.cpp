// Which words a cluster can take in its composed episodes, and how likely each is.
#include <algorithm>

#include "drawing/composed.hpp"

namespace faultline {
namespace {

// The user may have fixed a parameter of the group, such as `nemesis.disk.kind`.
bool allows_choice(const EpisodeOptions& options, std::string_view group, const char* parameter,
                   std::string_view word) {
  if (!can_aim(options, group)) return false;
  const auto own = options.weights.find(group);
  if (own == options.weights.end() || !own->second.contains(parameter)) return true;
  const auto choices = std::ranges::find(find_package(group).value()->questions, parameter, &Question::name)->choices;
  const auto position = static_cast<std::size_t>(std::ranges::find(choices, word, &Choice::word) - choices.begin());
  return position < choices.size() && own->second.at(parameter)[position] > 0;
}

class SpaceBuilder {
 public:
  explicit SpaceBuilder(const EpisodeOptions& options) : options_(options) {
    add_conditions();
    if (has_peers_) add_absences();
    add_commands();
    add_strikes();
    add(true, "load", {{"steady", 5}});
    add(has("load"), "load", {{"trickle", 2}, {"silence", 4}, {"burst", 1}});
    add(options.takes_large_values, "preload", {{"none", 1}, {"rollover", 0}});
    if (!options.drawing.has_leader) leave_out_leaders();
  }

  RecipeSpace space;

 private:
  void add(bool is_possible, const char* part, RecipeSpace::mapped_type words) {
    if (is_possible) space[part].merge(words);
  }
  [[nodiscard]] bool has(std::string_view group) const { return can_aim(options_, group); }
  [[nodiscard]] bool has_disk(std::string_view kind) const { return allows_choice(options_, "disk", "kind", kind); }
  [[nodiscard]] bool has_loss(std::string_view loss) const { return allows_choice(options_, "power", "disk", loss); }
  [[nodiscard]] bool can_grow() const { return has("membership") && has_majority_ && options_.has_spare; }

  // Every node is then a follower.
  void leave_out_leaders() {
    space["condition-on"] = {{"follower", 3}, {"all", 1}};
    if (!has_peers_) return;
    space["disruption-on"] = {{"follower", 1}};
    space["strike-at"].erase("vote");
    for (const char* word : {"next-leader", "leader-restart"}) space["sequel"].erase(word);
  }

  void add_conditions() {
    add(true, "condition", {{"none", 18}});
    add(has_disk("slow_disk"), "condition", {{"slow-disk", 5}});
    add(has_disk("io_error"), "condition", {{"failing-writes", 4}});
    add(has_disk("io_error") && has_disk("slow_disk"), "condition", {{"slow-failing-writes", 1}});
    add(has_disk("fsync_error"), "condition", {{"failing-sync", 1}});
    add(has("packet") && has_peers_, "condition", {{"delay-in", 3}, {"delay-out", 1}, {"loss", 1}});
    add(true, "condition-on", {{"leader", 2}});
    add(has_peers_, "condition-on", {{"follower", 1}, {"followers", 1}, {"all", 1}});
  }

  void add_absences() {
    add(true, "disruption", {{"none", 3}});
    add(has("partition"), "disruption", {{"partition", 6}});
    add(has("clog"), "disruption", {{"hold", 1}, {"deaf", 2}, {"mute", 2}});
    add(has("pause"), "disruption", {{"pause", 3}});
    add(has("kill"), "disruption", {{"kill", 4}});
    add(has("power"), "disruption", {{"power", 1}});
    add(true, "disruption-on", {{"leader", 9}, {"follower", 5}});
    add(options_.sees_elections && has_majority_, "disruption-on", {{"each-leader", 1}});
    add(true, "length", {{"short", 2}, {"election", 1}, {"changes", 3}, {"long", 5}});
    add(has_majority_, "length", {{"failover", 0}});
    add(true, "backlog", {{"none", 1}, {"few", 3}});
    add(has("load"), "backlog", {{"burst", 2}});
    add(true, "sequel", {{"none", 10}});
    add(has_majority_, "sequel", {{"next-leader", 1}});
    add(has("kill"), "sequel", {{"leader-restart", 2}, {"victim-restart", 1}});
    add(has("power") && has("partition") && has_majority_, "sequel", {{"thin-quorum", 3}});
    add(true, "wake", {{"connected", 2}});
    add(has("partition"), "wake", {{"cut-off", 1}});
  }

  void add_action(const std::string& name) {
    const auto says = [&](const char* word) { return name.find(word) != std::string::npos; };
    add(true, "command", {{name, name == "transfer" ? 5 : 1}});
    add(name == "transfer", "restart", {{"transfer", 1}});
    add(says("snap") || says("compact") || says("checkpoint"), "compaction", {{name, 4}});
  }

  void add_commands() {
    add(true, "command", {{"none", 10}});
    add(true, "command-at", {{"meanwhile", 3}, {"before", 2}, {"victim", 1}});
    add(true, "compaction", {{"none", 1}});
    for (const char* group : {"compact", "defragment", "transfer"}) {
      if (has(group)) add_action(group);
    }
    for (const NamedAction& action : options_.drawing.actions) {
      if (has(actions_package) && !action.is_delicate) add_action(action.name);
    }
    add(has("membership") && has_majority_, "command", {{"remove-member", 3}});
    add(can_grow(), "command", {{"voter-joins", 2}, {"voter-leaves", 1}});
    add(can_grow() && options_.adds_without_vote, "command", {{"add-member", 3}, {"non-voter", 4}});
  }

  void add_strikes() {
    add(true, "strike", {{"none", 20}});
    add(has("kill"), "strike", {{"kill", 3}});
    add(has("power"), "strike", {{"power", 3}});
    add(has_disk("io_error"), "strike", {{"error", 3}});
    add(has("partition") && has_peers_, "strike", {{"partition", 1}});
    add(has("crash"), "call", {{"any", 1}});
    add(true, "strike-at", {{"write", 2}, {"snapshot", 3}});
    add(has_peers_, "strike-at", {{"return", 8}});
    add(has("pause") && has_majority_, "strike-at", {{"vote", 1}});
    add(can_grow(), "strike-at", {{"member-change", 1}});
    add(has("kill"), "strike-at", {{"start", 1}});
    add(true, "restart", {{"none", 3}});
    add(has("kill"), "restart", {{"kill", 3}});
    add(has("power"), "restart", {{"power", 3}});
    add(has("corruption") && has_majority_, "restart", {{"bit-flip", 2}, {"truncate", 2}});
    add(true, "restart-on", {{"victim", 2}, {"all", 1}});
    add(has_loss("lose_unsynced"), "power-loss", {{"unsynced", 3}});
    add(has_loss("torn"), "power-loss", {{"torn", 2}});
    add(has_loss("reordered"), "power-loss", {{"reordered", 1}});
    add(has_loss("lose_unsynced") && has("slow-sync"), "power-loss", {{"held-syncs", 2}});
  }

  const EpisodeOptions& options_;
  const bool has_peers_ = options_.nodes.size() >= 2;
  const bool has_majority_ = options_.nodes.size() >= 3;  // without one node
};

}  // namespace

bool can_aim(const EpisodeOptions& options, std::string_view group) {
  const auto own = options.weights.find(group);
  const auto is_set = [&](const char* question) { return own->second.contains(question); };
  return std::ranges::count(options.groups, group) > 0 &&
         (own == options.weights.end() || !(is_set("target") || is_set("shape") || is_set("links")));
}

RecipeSpace recipe_space(const EpisodeOptions& options) {
  return options.election_time == Duration() ? RecipeSpace() : SpaceBuilder(options).space;
}

}  // namespace faultline
