#include "words.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <faultline/nemesis.hpp>
#include <set>

#include "history/base/parse_number.hpp"
#include "history/base/phrases.hpp"
#include "nemesis/suite/walks/walk.hpp"
#include "strict.hpp"

namespace faultline {
namespace composed {
namespace {

using Parts = ComposedEpisode;
using Words = std::initializer_list<std::string_view>;

bool loses_power(const Parts& e) {
  return e.disruption == Parts::Disruption::power || e.strike == Parts::Strike::power ||
         e.restart == Parts::Restart::power || e.sequel == Parts::Sequel::thin_quorum;
}

// A walk or a test of the Raft suite has its steps instead of most parts.
template <class Fields, class Visit>
void visit_parts_of_test(Fields& e, Visit visit) {
  visit("test", true, e.test, {});
  visit("variant", !e.test.empty(), e.variant, {});
  visit("walk", true, e.walk, {});
  visit("restart", true, e.restart, {"none", "kill", "power"});
  visit("compaction", true, e.compaction, {});
  visit("writes", true, e.writes, {});
  visit("seed", true, e.seed, {});
}

// Calls `visit(name, has_effect, field, words)` for each part. Whether a part has an effect depends only on earlier ones.
template <class Fields, class Visit>
void visit_parts(Fields& e, Visit visit) {
  if (e.is_scripted()) return visit_parts_of_test(e, visit);
  visit("preload", true, e.preload, {"none", "rollover"});
  visit(
      "condition", true, e.condition,
      {"none", "slow-disk", "failing-writes", "slow-failing-writes", "failing-sync", "delay-in", "delay-out", "loss"});
  visit("condition-on", e.condition != Parts::Condition::absent, e.condition_on,
        {"leader", "follower", "followers", "all"});
  visit("disruption", true, e.disruption, {"none", "partition", "hold", "deaf", "mute", "pause", "kill", "power"});
  const bool goes_away = e.disruption != Parts::Disruption::absent;
  visit("disruption-on", goes_away, e.victim, {"follower", "leader", "each-leader"});
  visit("length", goes_away, e.length, {"election", "short", "changes", "long", "failover"});
  visit("backlog", e.cuts_links() || e.disruption == Parts::Disruption::pause, e.backlog, {"none", "few", "burst"});
  visit("command", true, e.command,
        {"none", "add-member", "remove-member", "voter-joins", "voter-leaves", "non-voter"});
  visit("command-at", goes_away && e.command == Parts::Command::action, e.command_at,
        {"meanwhile", "before", "victim"});
  visit("sequel", goes_away && e.length != Parts::Length::race, e.sequel,
        {"none", "next-leader", "leader-restart", "victim-restart", "thin-quorum"});
  visit("wake", goes_away && !e.cuts_links(), e.wake, {"connected", "cut-off"});
  visit("strike", true, e.strike, {"none", "kill", "power", "error", "partition"});
  const bool strikes = e.strike != Parts::Strike::absent;
  visit("strike-at", strikes, e.strike_at, {"write", "return", "snapshot", "vote", "member-change", "start"});
  visit("call", strikes && e.strike != Parts::Strike::partition, e.call, {});
  visit("restart", true, e.restart, {"none", "kill", "power", "transfer", "bit-flip", "truncate"});
  visit("restart-on", e.restart == Parts::Restart::kill || e.restart == Parts::Restart::power, e.restart_on,
        {"victim", "all"});
  visit("power-loss", loses_power(e), e.loss, {"unsynced", "torn", "reordered", "held-syncs"});
  visit("load", true, e.load, {"steady", "trickle", "silence", "burst"});
  const bool takes_snapshot = e.length == Parts::Length::snapshot || e.strikes_at(Parts::Transition::snapshot);
  visit("compaction", takes_snapshot, e.compaction, {});
  visit("writes", takes_snapshot, e.writes, {});
  visit("seed", true, e.seed, {});
}

std::string word_of(const std::string& name, Words) { return name.empty() ? "none" : name; }
std::string word_of(const std::vector<std::string>& steps, Words) { return steps.empty() ? "none" : join(steps, "+"); }
std::string word_of(std::uint64_t number, Words) { return std::to_string(number); }
template <class Enum>
std::string word_of(Enum choice, Words words) {
  const auto position = static_cast<std::size_t>(choice);
  return position < words.size() ? std::string(std::data(words)[position]) : "";
}

template <class Field>
Result<Field> field_of(std::string_view part, const std::string& word, Words words) {
  if constexpr (std::is_enum_v<Field>) {
    // Any other command is an action, whose enumerator follows those with a word.
    const auto* const known = std::ranges::find(words, word);
    if (known == words.end() && part != "command") return unknown_word(part, word, {words.begin(), words.size()});
    return static_cast<Field>(known - words.begin());
  } else if constexpr (std::is_integral_v<Field>) {
    const Field most = part == "seed" ? UINT64_MAX : most_writes_for_a_snapshot;
    if (const auto number = parse_number<Field>(word); number && *number <= most) return *number;
    return Error::bad_input(fmt::format("{} is not a whole number up to {}: {}", part, most, in_quotes(word)));
  } else if constexpr (!std::is_same_v<Field, std::string>) {
    if (word.empty()) return Error::bad_input("the walk has no steps", "`faultline reference walks` lists them");
    return word == "none" ? Field() : split(word, '+');
  } else {
    return word == "none" ? std::string() : word;
  }
}

std::string group_of_action(const std::string& name) {
  return is_built_in_action(name) ? name : std::string(actions_package);
}

}  // namespace

std::vector<std::string_view> part_names() {
  std::vector<std::string_view> names{"test", "variant", "walk"};
  const Parts any;
  visit_parts(any, [&](std::string_view name, bool, const auto&, Words) { names.push_back(name); });
  return names;
}

Recipe recipe_of(const ComposedEpisode& episode) {
  Recipe recipe;
  visit_parts(episode, [&](const char* name, bool has_effect, const auto& field, Words words) {
    if (has_effect) recipe[name] = word_of(field, words);
  });
  if (episode.command == Parts::Command::action) recipe["command"] = episode.action;
  return recipe;
}

Result<ComposedEpisode> episode_of(const Recipe& recipe) {
  ComposedEpisode episode;
  if (recipe.contains("test")) episode.test = recipe.at("test");
  if (recipe.contains("walk")) episode.walk = {recipe.at("walk")};
  std::optional<Error> error;
  visit_parts(episode, [&]<class Field>(const char* name, bool has_effect, Field& field, Words words) {
    if (!has_effect || !recipe.contains(name)) return;
    const auto read = field_of<Field>(name, recipe.at(name), words);
    if (read) field = read.value();
    if (!read && !error) error = read.error();
  });
  if (error) return *error;
  if (const auto needs = episode.is_scripted() ? suite::needs_of(episode) : suite::Needs(); !needs)
    return needs.error();
  if (episode.command == Parts::Command::action) episode.action = recipe.at("command");
  if (episode.strike == Parts::Strike::error) episode.call = std::max<std::uint64_t>(episode.call, 1);
  if (episode.disruption == Parts::Disruption::absent && episode.strikes_at(Parts::Transition::comeback))
    episode.strike_at = Parts::Transition::write;
  return episode;
}

}  // namespace composed

std::string to_text(const ComposedEpisode& episode) {
  const Recipe recipe = composed::recipe_of(episode);
  std::vector<std::string> items;
  for (const std::string_view part : composed::part_names()) {
    const auto word = recipe.find(part);
    if (word != recipe.end() && word->second != "none" && word->second != "0")
      items.push_back(word->first + "=" + word->second);
  }
  return join(items, ",");
}

Result<ComposedEpisode> parse_episode(std::string_view text) {
  const auto recipe = parse_recipe(text);
  auto episode = recipe ? composed::episode_of(recipe.value()) : recipe.error();
  if (!episode) return episode;
  Recipe effective = composed::recipe_of(episode.value());
  for (const auto& [part, word] : recipe.value()) {
    if (effective[part] != word && word != "none")
      return Error::bad_input(in_quotes(fmt::format("{}={}", part, word)) + " has no effect beside the other parts",
                              "remove it");
  }
  return episode;
}

std::vector<std::string> groups_of(const ComposedEpisode& episode) {
  using Parts = ComposedEpisode;
  std::set<std::string> groups;
  // The groups are in the order of the part's words.
  const auto add = [&](auto choice, composed::Words by_word) { groups.insert(composed::word_of(choice, by_word)); };
  add(episode.condition, {"", "disk", "disk", "disk", "disk", "packet", "packet", "packet"});
  add(episode.disruption, {"", "partition", "clog", "clog", "clog", "pause", "kill", "power"});
  add(episode.sequel, {"", "", "kill", "kill", "partition"});
  add(episode.wake, {"", "partition"});
  add(episode.strike, {"", "kill", "power", "disk", "partition"});
  add(episode.strike_at, {"", "", "", "pause", "membership", "kill"});
  add(episode.restart, {"", "kill", "power", "transfer", "corruption", "corruption"});
  add(episode.loss, {"", "", "", "slow-sync"});
  if (composed::loses_power(episode)) groups.insert("power");
  if (episode.call > 0 && episode.strike != Parts::Strike::error) groups.insert("crash");
  if (episode.changes_members()) groups.insert("membership");
  if (episode.command == Parts::Command::action) groups.insert(composed::group_of_action(episode.action));
  if (!episode.compaction.empty()) groups.insert(composed::group_of_action(episode.compaction));
  if (episode.is_scripted()) {
    if (auto needs = suite::needs_of(episode)) groups.merge(needs.value().groups);
  }
  groups.erase("");
  return {groups.begin(), groups.end()};
}

std::vector<ComposedEpisode> plainer_episodes(const ComposedEpisode& episode) {
  std::vector<ComposedEpisode> all;
  for (const char* part : {"condition", "disruption", "command", "sequel", "strike", "restart", "backlog", "length",
                           "wake", "restart-on", "power-loss", "load", "preload"}) {
    Recipe recipe = composed::recipe_of(episode);
    recipe.erase(part);
    ComposedEpisode plainer = composed::episode_of(recipe).value();
    if (plainer != episode && !groups_of(plainer).empty()) all.push_back(std::move(plainer));
  }
  return all;
}

}  // namespace faultline
