// An episode is first planned as faults at times on roles, and then written as decisions that follow the same nodes.
#include "composed.hpp"

#include <algorithm>
#include <array>

#include "draw.hpp"

namespace faultline {
namespace composed {
namespace {

using Entries = std::vector<Value::Entry>;
using Victims = HealTrigger::Victims;

// The first three are as they were when the episode began; `current_leader` is looked up when its fault begins.
enum class Who : std::uint8_t { leader, follower, followers, all, current_leader };

struct Planned {
  Duration at{}, lasts{};
  Who who = Who::leader;
  std::string kind;
  Entries parameters = {};
  bool after_disruption = false;  // `at` counts from the moment when the disruption has been healed
  bool is_disruption = false;
};

Who who_named(std::string_view word) {
  constexpr std::array<std::string_view, 4> words{"leader", "follower", "followers", "all"};
  const auto found = std::ranges::find(words, word);
  return found == words.end() ? Who::leader : static_cast<Who>(found - words.begin());
}

Fault fault_of(const Planned& planned) {
  constexpr std::array<const char*, 5> selectors{"leader", "follower", "followers", "all", "leader"};
  Entries parameters = planned.parameters;
  parameters.emplace_back(planned.kind == "partition" ? "shape" : "target",
                          selectors[static_cast<std::size_t>(planned.who)]);
  return {.kind = planned.kind, .nodes = {}, .grudge = {}, .parameters = Value::map(std::move(parameters))};
}

// How the nodes `wanted` follow from the victims of an earlier fault on `known`; `own` if they do not.
Victims relation(Who known, Who wanted) {
  if (known == Who::all || known == Who::current_leader) return Victims::own;
  if (known == wanted) return Victims::same;
  if (known == Who::leader && wanted == Who::follower) return Victims::another;
  const bool is_complement =
      (known == Who::leader && wanted == Who::followers) || (known == Who::followers && wanted == Who::leader);
  return is_complement ? Victims::others : Victims::own;
}

// Samples the times and sizes of one episode. Times are in hundredths of the election time.
class Planner {
 public:
  Planner(const EpisodeOptions& options, const Recipe& recipe, Rng& rng)
      : options_(options), recipe_(recipe), rng_(rng) {}

  std::vector<Planned> episode();
  // Each new leader is lost at once. Only then may it get writes.
  std::vector<Planned> short_reign();
  // Another node becomes the leader.
  std::vector<Planned> handover();

 private:
  [[nodiscard]] std::string_view word(std::string_view part) const {
    const auto found = recipe_.find(part);
    return found == recipe_.end() ? std::string_view("none") : found->second;
  }
  Duration time(std::uint64_t low, std::uint64_t high) {
    const Duration unit = options_.election_time / 100;
    return rounded(log_uniform(unit * static_cast<Duration::rep>(low), unit * static_cast<Duration::rep>(high), rng_));
  }
  // A moment between these percentages of the disruption.
  Duration inside(std::int64_t low, std::int64_t high) {
    return disruption_->at + disruption_->lasts * rng_.between(low, high) / 100;
  }
  [[nodiscard]] Duration end() const;
  Planned disruption(Duration at, Who who, std::string_view length);
  Planned crash(std::string kind);
  Planned crash_at_rename(std::uint64_t nth, bool is_before, bool aims_at_snapshot);
  Planned burst(Duration at, std::uint64_t least_writes, std::uint64_t most_writes);
  [[nodiscard]] Who addressee(const std::string& action, Who preferred) const;
  [[nodiscard]] bool can_perform(const std::string& action) const;
  void add_commands(Duration at, Who who);
  void add_disruption_and_commands();
  void add_compaction();
  void add_sequel();
  void add_crash_on_return();
  void add_condition();
  void add_load();

  const EpisodeOptions& options_;
  const Recipe& recipe_;
  Rng& rng_;
  std::vector<Planned> faults_;
  std::optional<Planned> disruption_;
  std::optional<Duration> first_command_;
};

Duration Planner::end() const {
  Duration last{};
  for (const Planned& fault : faults_) {
    const Duration origin = fault.after_disruption ? disruption_->at + disruption_->lasts : Duration();
    last = std::max(last, origin + fault.at + fault.lasts);
  }
  return last;
}

Planned Planner::disruption(Duration at, Who who, std::string_view length) {
  Planned fault{.at = at, .lasts = time(70, 180), .who = who, .kind = std::string(word("disruption"))};
  if (length == "short") fault.lasts = time(10, 60);
  // Without a command for it, only many writes make the leader drop the entries that the victim lacks.
  const bool can_compact = can_perform("compact") || can_perform("snapshot");
  if (length == "long") fault.lasts = time(250, can_compact ? 550 : 800);
  if (length == "long")
    fault.lasts = std::min(fault.lasts, std::max<Duration>(time(250, 300), std::chrono::seconds(4)));
  if (fault.kind == "power") {
    fault.kind = "kill";
    fault.parameters = {{"disk", "lose_unsynced"}};
  }
  return fault;
}

Planned Planner::burst(Duration at, std::uint64_t least_writes, std::uint64_t most_writes) {
  const std::uint64_t writes = std::min(log_uniform(least_writes, most_writes, rng_), options_.most_burst_writes);
  Entries parameters{{"pattern", "burst"}, {"writes", static_cast<std::int64_t>(writes)}};
  if (rng_.chance(0.2)) parameters.emplace_back("bytes", fmt::format("{}KiB", log_uniform(1, 16, rng_)));
  return {.at = at, .lasts = time(5, 5), .who = Who::leader, .kind = "load", .parameters = std::move(parameters)};
}

// The description says which nodes can take an action. A cluster performs it on the first of the fault's nodes that can.
Who Planner::addressee(const std::string& action, Who preferred) const {
  const auto& actions = options_.drawing.actions;
  const auto described = std::ranges::find(actions, action, &NamedAction::name);
  const bool is_for_leader = described == actions.end() ? action == "transfer" : described->on == "leader";
  if (is_for_leader) return preferred == Who::follower ? Who::leader : preferred;
  return described == actions.end() || described->on == "any" ? preferred : Who::all;
}

bool Planner::can_perform(const std::string& action) const {
  const bool is_described = std::ranges::count(options_.drawing.actions, action, &NamedAction::name) > 0;
  return can_aim(options_, action) || (is_described && can_aim(options_, actions_package));
}

void Planner::add_commands(Duration at, Who who) {
  const std::string name(word("command"));
  if (name == "none") return;
  first_command_ = at;
  if (name == "add-member" || name == "remove-member") {
    faults_.push_back({.at = at,
                       .lasts = time(5, 5),
                       .who = who == Who::follower ? Who::leader : who,
                       .kind = "membership",
                       .parameters = {{"change", name == "add-member" ? "grow" : "shrink"}, {"once", true}}});
    return;
  }
  const Duration gap = time(20, 100);
  for (std::int64_t left = rng_.chance(0.35) ? 1 : rng_.between(2, 5); left > 0; --left, at += gap)
    faults_.push_back(
        {.at = at, .lasts = time(5, 5), .who = addressee(name, who), .kind = "action", .parameters = {{"name", name}}});
}

void Planner::add_disruption_and_commands() {
  const Duration lead_in = time(10, 50);
  const Who anyone = rng_.chance(0.75) ? Who::leader : Who::follower;
  if (word("disruption") == "none") return add_commands(lead_in, anyone);
  const Who victim = who_named(word("disruption-on"));
  // A member change takes effect when it is appended, so one that can never be committed is the hardest to undo.
  const bool is_doomed_change = word("command").ends_with("-member") && word("disruption") == "partition" &&
                                victim == Who::leader && rng_.chance(0.8);
  const bool commands_come_first = !is_doomed_change && rng_.chance(0.4);
  if (commands_come_first) add_commands(lead_in, anyone);
  disruption_ = disruption(faults_.empty() ? lead_in : faults_.back().at + time(1, 100), victim, word("length"));
  disruption_->is_disruption = true;
  faults_.push_back(*disruption_);
  if (commands_come_first) return;
  if (is_doomed_change) return add_commands(disruption_->at, victim);
  // A node that is cut off still takes commands, and a leader does until it notices.
  if (disruption_->kind == "partition" && rng_.chance(0.6)) {
    add_commands(disruption_->at + (rng_.chance(0.6) ? Duration() : inside(0, 80) - disruption_->at), victim);
  } else {
    add_commands(inside(40, 80), Who::current_leader);
  }
}

// A long absence is meant to end with a snapshot, and under a light load the log would not grow enough for one.
void Planner::add_compaction() {
  if (!disruption_ || word("length") != "long" || !rng_.chance(0.85)) return;
  for (const char* name : {"compact", "snapshot"}) {
    if (!can_perform(name)) continue;
    faults_.push_back({.at = inside(62, 72),
                       .lasts = time(5, 5),
                       .who = Who::current_leader,
                       .kind = "action",
                       .parameters = {{"name", name}}});
    return;
  }
}

void Planner::add_sequel() {
  const std::string_view sequel = word("sequel");
  if (sequel == "next-leader") {
    faults_.push_back(disruption(disruption_->at + time(100, 200), Who::current_leader, "election"));
  } else if (word("length") == "short") {
    return;  // The victim has missed next to nothing, and a kill would only cure what the episode has caused.
  } else if (sequel == "leader-restart") {
    faults_.push_back({.at = inside(75, 95), .lasts = time(3, 20), .who = Who::current_leader, .kind = "kill"});
  } else if (sequel == "crash-on-return") {
    add_crash_on_return();
  }
}

Planned Planner::crash(std::string kind) {
  const bool loses_power = can_aim(options_, "power") && rng_.chance(0.6);
  return {.lasts = time(5, 50),
          .who = disruption_->who,
          .kind = std::move(kind),
          .parameters = {{"disk", loses_power ? "lose_unsynced" : "keep"}},
          .after_disruption = true};
}

// The snapshot may come at once, or seconds later, when TCP sends again.
Planned Planner::crash_at_rename(std::uint64_t nth, bool is_before, bool aims_at_snapshot) {
  Planned point = crash("crash_point");
  point.parameters.insert(point.parameters.end(), {{"call", "rename"},
                                                   {"edge", is_before ? "before" : "after"},
                                                   {"nth", static_cast<std::int64_t>(nth)},
                                                   {"until_caught_up", true}});
  // A node also renames the files of its vote and its log, but most systems have this word in the path of a snapshot.
  if (aims_at_snapshot) point.parameters.emplace_back("file", "*snap*");
  // Meanwhile another thread may do what ought to wait for the rename, such as dropping the log.
  if (is_before && rng_.chance(0.8)) point.parameters.emplace_back("hold", exact(time(10, 40)));
  return point;
}

// A node that catches up by a snapshot replaces files.
void Planner::add_crash_on_return() {
  if (!can_aim(options_, "crash") || rng_.chance(0.2)) {
    faults_.push_back(crash("kill"));
    faults_.back().at = time(1, 100);
    return;
  }
  const bool aims_at_snapshot = !options_.drawing.only_files && rng_.chance(0.75), is_before = rng_.chance(0.75);
  const std::uint64_t nth = aims_at_snapshot ? 1 : log_uniform(1, 3, rng_);
  // It is armed before the node returns, and prolongs the disruption.
  Planned first = crash_at_rename(nth, is_before, aims_at_snapshot);
  first.at = inside(97, 97);
  first.lasts = time(70, 140);
  first.after_disruption = false;
  first.is_disruption = true;
  for (Planned& fault : faults_) fault.is_disruption = false;
  faults_.push_back(std::move(first));
  // The node needs the snapshot again, which gives another try, one step further.
  if (is_before) faults_.push_back(crash_at_rename(nth + 1, /*is_before=*/true, aims_at_snapshot));
}

void Planner::add_condition() {
  const std::string_view condition = word("condition");
  if (condition == "none") return;
  Planned fault{.lasts = end() + time(30, 120), .who = who_named(word("condition-on"))};
  if (condition == "slow-disk") {
    fault.kind = "slow_disk";
    fault.parameters = {{"latency", exact(time(2, 200))}};
  } else if (condition.starts_with("delay-")) {
    fault.kind = "packet";
    fault.parameters = {{"delay", exact(time(5, 100))}, {"direction", condition == "delay-in" ? "in" : "out"}};
  } else {
    // A disk fails only for a moment, which begins just before the next thing happens.
    const Duration moment = first_command_.value_or(disruption_ ? inside(0, 100) : Duration());
    fault.at = std::max(Duration(), moment - time(1, 10));
    fault.lasts = time(20, 100);
    fault.kind = condition == "failing-sync" ? "fsync_error" : "io_error";
    fault.parameters = {{"errno", rng_.chance(0.5) ? "EIO" : "ENOSPC"}};
    if (fault.kind == "fsync_error") {
      fault.parameters.emplace_back("pages", "keep");
    } else {
      fault.parameters.insert(
          fault.parameters.end(),
          {{"call", "write"}, {"probability", rng_.chance(first_command_ ? 0.3 : 0.8) ? 0.2 : 1.0}});
    }
    if (options_.drawing.only_files) fault.parameters.emplace_back("file", rng_.pick(options_.drawing.files));
    // A disk that fails is mostly slow too, so that further requests are queued behind the one that fails.
    if (allows_disk_fault(options_, "slow_disk") && rng_.chance(0.7)) {
      Planned slow{.at = fault.at, .lasts = fault.lasts, .who = fault.who, .kind = "slow_disk"};
      slow.parameters = {{"latency", exact(time(1, 6))}};
      faults_.insert(faults_.begin(), std::move(slow));
    }
  }
  faults_.insert(faults_.begin(), std::move(fault));
}

// A silence or a trickle lasts to the end, so that no write cures a follower before the replicas are checked.
void Planner::add_load() {
  const std::string_view load = word("load");
  if (load == "none" || load == "steady") return;
  Planned quiet{.who = Who::all, .kind = "load", .parameters = {{"pattern", "silence"}}};
  if (load != "silence") quiet.parameters = {{"pattern", "trickle"}, {"every", exact(time(8, 60))}};
  // A leader that is cut off is interesting for the entries that it appends and cannot commit.
  const bool is_leader_cut_off = disruption_ && disruption_->kind == "partition" && disruption_->who == Who::leader;
  // Its log should end up longer than its successor's.
  if (load == "burst" || (is_leader_cut_off && rng_.chance(0.7)))
    faults_.push_back(is_leader_cut_off ? burst(disruption_->at, 80, 250) : burst(rng_.pick(faults_).at, 40, 200));
  const bool is_long = word("length") == "long";
  if (disruption_ && rng_.chance(load == "silence" ? (is_long ? 1 : 0.6) : 0.4)) {
    quiet.at = inside(45, 60);  // the victim has fallen behind by then
  }
  quiet.lasts = end() - quiet.at + time(20, 20);
  // The trickle has added a few entries behind the snapshot. More of them could free a follower that is stuck on those.
  if (load != "silence" && is_long) {
    const Duration at = inside(88, 98);
    faults_.push_back({at, quiet.at + quiet.lasts - at, Who::all, "load", {{"pattern", "silence"}}});
  }
  faults_.insert(faults_.begin(), std::move(quiet));
}

std::vector<Planned> Planner::episode() {
  add_disruption_and_commands();
  add_compaction();
  add_sequel();
  add_condition();
  add_load();
  // A member change is undone only after the replicas have been checked.
  for (Planned& fault : faults_) {
    if (fault.kind == "membership") fault.lasts = end() - fault.at;
  }
  return faults_;
}

std::vector<Planned> Planner::short_reign() {
  faults_ = {disruption({}, Who::leader, rng_.chance(0.7) ? "long" : "election")};
  if (word("load") != "steady") faults_.push_back(burst({}, 1, 4));
  return faults_;
}

std::vector<Planned> Planner::handover() {
  if (can_perform("transfer")) return {{.lasts = time(20, 20), .kind = "action", .parameters = {{"name", "transfer"}}}};
  if (!can_aim(options_, "pause")) return {};
  return {{.lasts = time(150, 200), .kind = "pause"}};
}

// Appends the faults as decisions; the first waits for `opening`. Returns the time that they take.
Duration write_episode(std::vector<Planned> faults, EventTrigger opening, Schedule& schedule) {
  if (faults.empty()) return {};
  std::ranges::stable_sort(faults, {},
                           [](const Planned& fault) { return std::pair(fault.after_disruption, fault.at); });
  const std::uint64_t first_id = schedule.decisions.size() + 1;
  schedule.decisions.push_back({first_id, opening, faults[0].lasts, fault_of(faults[0])});
  Duration takes = faults[0].lasts;
  for (std::size_t i = 1; i < faults.size(); ++i) {
    const Planned& fault = faults[i];
    // It follows the fault that tells most about its victims. A command may hang, so it is followed only if it is first.
    const auto rank = [&](const Planned& earlier) {
      const bool may_hang = (earlier.kind == "action" || earlier.kind == "membership") && &earlier != faults.data();
      const Victims victims = relation(earlier.who, fault.who);
      return std::tuple(fault.after_disruption && earlier.is_disruption, !may_hang, victims == Victims::same,
                        victims != Victims::own);
    };
    const auto earlier =
        std::ranges::max_element(faults.begin(), faults.begin() + static_cast<std::ptrdiff_t>(i), {}, rank);
    const HealTrigger follows{first_id + static_cast<std::uint64_t>(earlier - faults.begin()), !fault.after_disruption,
                              relation(earlier->who, fault.who)};
    const Duration delay = fault.after_disruption ? fault.at : fault.at - earlier->at;
    schedule.decisions.push_back({first_id + i, EventTrigger{follows, delay}, fault.lasts, fault_of(fault)});
    takes = std::max(takes, fault.at - faults[0].at + fault.lasts);
  }
  return opening.after + takes;
}

void write_short_reigns(const EpisodeOptions& options, const Recipe& recipe, std::size_t most, Rng& rng,
                        Schedule& schedule) {
  const Duration first_writes = 2 * options.election_time;
  if (const auto load = recipe.find("load"); load != recipe.end() && load->second != "steady") {
    const Planned quiet{.who = Who::all,
                        .kind = "load",
                        .parameters = {{"pattern", load->second == "trickle" ? "trickle" : "silence"}}};
    schedule.decisions.push_back({1, first_writes, options.duration, fault_of(quiet)});
  }
  const std::size_t first_loss = schedule.decisions.size();
  const auto elections = static_cast<std::uint64_t>(options.duration / options.election_time) + 1;
  for (std::uint64_t nth = 1; nth <= elections && schedule.decisions.size() < most; ++nth)
    write_episode(Planner(options, recipe, rng).short_reign(), {RoleTrigger{"leader", {}, nth}}, schedule);
  schedule.decisions[first_loss].when = first_writes;
}

// A cluster that does not recover gets no further fault, since that could cure it.
EventTrigger after_recovery(const EpisodeOptions& options, Rng& rng) {
  const Duration gap = log_uniform(options.election_time / 10, options.election_time / 2, rng);
  return {RecoveryTrigger{options.duration}, rounded(gap)};
}

// A race needs many tries, and its episodes are short. A long episode reaches its bug at once or not at all, and the time is
// better spent on another recipe. Returns the time that the episodes take.
Duration write_recipe(const EpisodeOptions& options, const Recipe& recipe, Rng& rng, Schedule& schedule) {
  Duration takes{};
  while (takes < 4 * options.election_time) {
    const EventTrigger opening = after_recovery(options, rng);
    takes += write_episode(Planner(options, recipe, rng).episode(), opening, schedule);
  }
  return takes;
}

}  // namespace
}  // namespace composed

Composition compose_episodes(const EpisodeOptions& options, std::size_t most) {
  Composition all{.schedule = {.seed = options.seed, .decisions = {}}, .recipes = {}};
  const std::vector<Decision>& decisions = all.schedule.decisions;
  Rng rng = Rng(options.seed).fork("composed episodes");
  if (rng.chance(0.5) && options.recipe.empty()) return all;
  RecipeSpace space = sample_subspace(options, rng);
  Recipe recipe = sample_recipe(space, options.recipe, rng);
  if (recipe.empty()) return all;
  // Elections are counted from the start of the run, so such a recipe has the run to itself.
  if (const auto victim = recipe.find("disruption-on"); victim != recipe.end() && victim->second == "each-leader") {
    composed::write_short_reigns(options, recipe, most, rng, all.schedule);
    all.recipes.push_back({recipe, 1, decisions.size()});
    return all;
  }
  space["disruption-on"].erase("each-leader");
  // A non-voter hears both sides of a partition, which shows a leader that counts it. It takes the spare node.
  const bool can_add = space["command"].contains("add-member") && !options.recipe.contains("command");
  if (can_add && !recipe["command"].ends_with("-member") && rng.chance(0.15)) {
    std::erase_if(space["command"], [](const auto& word) { return word.first.ends_with("-member"); });
    const Fault join{.kind = "membership",
                     .nodes = {},
                     .grudge = {},
                     .parameters = Value::map({{"change", "grow"}, {"non_voter", true}})};
    all.schedule.decisions.push_back({1, composed::after_recovery(options, rng), options.election_time / 20, join});
  }
  // What an episode has done to a node may show only once that node leads. Without a transfer, that costs an election.
  const bool rotates_leaders = rng.chance(space["command"].contains("transfer") ? 0.5 : 0.25);
  for (Duration filled{}; filled < options.duration && decisions.size() < most && !recipe.empty();) {
    const std::uint64_t first_id = decisions.size() + 1;
    filled += composed::write_recipe(options, recipe, rng, all.schedule);
    all.recipes.push_back({recipe, first_id, decisions.size()});
    if (rotates_leaders) {
      const EventTrigger opening = composed::after_recovery(options, rng);
      filled += composed::write_episode(composed::Planner(options, recipe, rng).handover(), opening, all.schedule);
    }
    recipe = sample_recipe(space, options.recipe, rng);
  }
  return all;
}

}  // namespace faultline
