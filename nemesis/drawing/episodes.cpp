
#include <algorithm>
#include <array>

#include "composed.hpp"
#include "draw.hpp"
#include "nemesis/episodes.hpp"
#include "strict.hpp"

namespace faultline {
namespace {

using Victims = HealTrigger::Victims;

constexpr std::size_t most_decisions = 5000;

// How often a group is enabled; the others have weight 1. Failing disks mostly cause correct refusals.
constexpr std::array<Choice, 14> group_weights{{{"partition", 8},
                                                {"kill", 8},
                                                {"pause", 6},
                                                {actions_package, 8},
                                                {"compact", 6},
                                                {"defragment", 4},
                                                {"transfer", 4},
                                                {"power", 5},
                                                {"slow-sync", 4},
                                                {"crash", 4},
                                                {"membership", 3},
                                                {"upgrade", 4},
                                                {"packet", 2},
                                                {"clock", 2}}};

bool changes_the_members(std::string_view group) {
  return group == "membership" || group == "wipe" || group == "learner" || group == "force-new-cluster";
}

// Appends one episode to a schedule.
class Episode {
 public:
  struct Pattern {
    std::string_view name;  // of the fault group, if it has no sequence
    std::uint64_t weight = 1;
    void (Episode::*sequence)() = nullptr;
    std::array<std::string_view, 2> needs = {};
    std::size_t least_nodes = 1;
  };
  // A seed's own.
  struct Swarm {
    std::vector<Pattern> patterns;
    double nesting = 0;
    std::uint64_t longest = 0;  // fault, in hundredths of the scale
  };

  Episode(const EpisodeOptions& options, const Swarm& swarm, Rng rng, Schedule& schedule)
      : options_(options), swarm_(swarm), rng_(std::move(rng)), schedule_(schedule) {}

  static std::vector<Pattern> possible_patterns(const EpisodeOptions& options);

  // Returns the least time that it takes.
  Duration add() {
    const Pattern& pattern = rng_.pick(swarm_.patterns);
    pattern.sequence != nullptr ? (this->*pattern.sequence)() : of_group(pattern.name);
    return takes_;
  }

 private:
  [[nodiscard]] bool can_aim(std::string_view group) const { return faultline::can_aim(options_, group); }

  // Log-uniform, in hundredths of the scale.
  Duration time(std::uint64_t low, std::uint64_t high) {
    const Duration unit = options_.drawing.scale / 100;
    return rounded(log_uniform(unit * static_cast<Duration::rep>(low), unit * static_cast<Duration::rep>(high), rng_));
  }
  Duration soon() { return rounded(log_uniform(options_.drawing.scale / 500, options_.drawing.scale, rng_)); }

  std::uint64_t add_decision(EventTrigger trigger, std::optional<Duration> lasts, Fault fault) {
    const std::uint64_t id = schedule_.decisions.size() + 1;
    schedule_.decisions.push_back({.id = id, .when = std::move(trigger), .lasts = lasts, .fault = std::move(fault)});
    return id;
  }
  std::uint64_t first(std::optional<Duration> lasts, Fault fault, bool may_hurry = true) {
    const bool hurries = may_hurry && !schedule_.decisions.empty() && rng_.chance(0.15);
    const Duration gap = time(2, std::min<std::uint64_t>(swarm_.longest, 150));
    takes_ += gap + lasts.value_or(Duration());
    // A live cluster that does not recover gets no further fault, since that could cure it.
    const Duration patience = options_.is_live ? options_.duration : 4 * options_.drawing.scale;
    return add_decision({RecoveryTrigger{hurries ? Duration() : patience}, gap}, lasts, std::move(fault));
  }
  std::uint64_t during(std::uint64_t earlier, Duration after, Victims victims, Duration lasts, Fault fault) {
    return add_decision({HealTrigger{earlier, true, victims}, after}, lasts, std::move(fault));
  }
  std::uint64_t behind(std::uint64_t earlier, Duration after, Victims victims, Duration lasts, Fault fault) {
    return add_decision({HealTrigger{earlier, false, victims}, after}, lasts, std::move(fault));
  }

  Fault sampled(std::string_view group, Duration lasts, bool is_alone = false);
  Fault removal(std::string_view target);
  // One of the ways to take a node away.
  Fault loss(std::string_view target);
  Fault crash();
  [[nodiscard]] bool is_delicate(const Fault& fault) const;

  void of_group(std::string_view group);
  void nest_in(std::uint64_t outer, Duration outer_lasts, bool only_behind);
  void restart_behind_partition();
  void cold_start();
  void lagging_follower();
  void leader_churn();
  void slow_thaw();
  void removal_under_fault();
  void clock_step();

  const EpisodeOptions& options_;
  const Swarm& swarm_;
  Rng rng_;
  Schedule& schedule_;
  Duration takes_{};
};

std::vector<Episode::Pattern> Episode::possible_patterns(const EpisodeOptions& options) {
  std::vector<Pattern> patterns{
      {"restart behind a partition", 8, &Episode::restart_behind_partition, {"partition", "kill"}, 2},
      {"cold start", 4, &Episode::cold_start, {"kill", "kill"}, 3},
      {"lagging follower", 8, &Episode::lagging_follower, {"kill", "kill"}, 2},
      {"leader churn", 5, &Episode::leader_churn, {"pause", "pause"}, 3},
      {"slow thaw", 4, &Episode::slow_thaw, {"packet", "pause"}, 3},
      {"removal under a fault", 3, &Episode::removal_under_fault, {"membership", "kill"}, 3},
      {"clock step", 2, &Episode::clock_step, {"clock", "clock"}, 1}};
  std::erase_if(patterns, [&](const Pattern& pattern) {
    return options.nodes.size() < pattern.least_nodes || !faultline::can_aim(options, pattern.needs[0]) ||
           !faultline::can_aim(options, pattern.needs[1]);
  });
  for (const std::string& group : options.groups) {
    if (group == "load" && options.groups.size() > 1) continue;  // it shows little by itself
    const auto listed = std::ranges::find(group_weights, group, &Choice::word);
    patterns.push_back({group, listed == group_weights.end() ? 1 : listed->weight});
  }
  return patterns;
}

Fault Episode::sampled(std::string_view group, Duration lasts, bool is_alone) {
  const Package& package = *find_package(group).value();
  if (group == "membership" && rng_.chance(0.6)) return removal(rng_.chance(0.3) ? "primaries" : "follower");
  const auto own = options_.weights.find(group);
  Weights weights = own == options_.weights.end() ? Weights() : own->second;
  Drawing drawing = options_.drawing;
  drawing.lasts = lasts;
  drawing.taste = &weights;
  if (group == actions_package && !drawing.actions.empty()) {
    if (!is_alone) std::erase_if(drawing.actions, [](const NamedAction& action) { return action.is_delicate; });
    drawing.actions = {rng_.pick(drawing.actions)};
    if (!drawing.actions[0].is_delicate && rng_.chance(0.4))
      weights.try_emplace("interrupt", only_choice(package, "interrupt", "yes"));
  }
  return package.draw(drawing, rng_);
}

Fault Episode::removal(std::string_view target) {
  std::vector<Value::Entry> parameters{{"change", "shrink"}, {"target", target}};
  if (options_.is_live && rng_.chance(0.5)) parameters.emplace_back("keeps_running", true);
  return fault_with("membership", std::move(parameters));
}

Fault Episode::loss(std::string_view target) {
  std::vector<std::string_view> kinds{"partition", "pause", "kill"};
  std::erase_if(kinds, [&](std::string_view kind) { return !can_aim(kind); });
  const std::string_view kind = rng_.pick(kinds);
  return fault_with(kind, {{kind == "partition" ? "shape" : "target", target}});
}

Fault Episode::crash() { return sampled(can_aim("power") && rng_.chance(0.25) ? "power" : "kill", {}); }

bool Episode::is_delicate(const Fault& fault) const {
  return std::ranges::any_of(options_.drawing.actions, [&](const NamedAction& action) {
    return action.is_delicate && fault.parameters.get("name") == Value(action.name);
  });
}

void Episode::of_group(std::string_view group) {
  const Duration lasts = time(5, swarm_.longest);
  Fault fault = sampled(group, lasts, /*is_alone=*/true);
  const bool stays_alone = is_delicate(fault);
  // A member can only come back while the others serve.
  const bool changes_members = changes_the_members(group);
  const std::uint64_t outer = first(lasts, std::move(fault), !stays_alone && !changes_members);
  for (int depth = 0; depth < 2 && !stays_alone && rng_.chance(swarm_.nesting); ++depth)
    nest_in(outer, lasts, changes_members);
}

void Episode::nest_in(std::uint64_t outer, Duration outer_lasts, bool only_behind) {
  std::vector<std::string_view> groups;
  for (const Pattern& pattern : swarm_.patterns) {
    pattern.sequence == nullptr ? groups.push_back(pattern.name) : groups.push_back(pattern.needs[0]);
  }
  const bool has_safe_action = !std::ranges::all_of(options_.drawing.actions, &NamedAction::is_delicate);
  std::erase_if(groups, [&](std::string_view group) {
    return changes_the_members(group) || (group == actions_package && !has_safe_action);
  });
  if (groups.empty()) return;
  const std::string_view group = rng_.pick(groups);
  const Duration lasts = time(5, swarm_.longest);
  Fault fault = sampled(group, lasts);
  constexpr std::array relative{Victims::own, Victims::same, Victims::others, Victims::another};
  // Corruption is kept to one node, and an action goes where its description says.
  const bool is_movable = can_aim(group) && group != "disk" && group != "clog" && fault.kind != "action";
  const Victims victims = is_movable ? rng_.pick(relative) : Victims::own;
  // A node that is down or paused cannot take another fault, but it can while it recovers.
  if (only_behind || victims == Victims::same || rng_.chance(0.2)) {
    behind(outer, soon(), victims, lasts, std::move(fault));
  } else {
    during(outer, rounded(outer_lasts * rng_.between(0, 90) / 100), victims, lasts, std::move(fault));
  }
}

// The majority restarts and continues alone, while the minority keeps what it had in memory.
void Episode::restart_behind_partition() {
  const Duration restart_at = time(20, 250), lasts = restart_at + time(250, 500), down = time(5, 30);
  const std::uint64_t cut =
      first(lasts, fault_with("partition", {{"shape", rng_.chance(0.5) ? "primaries" : "follower"}}));
  during(cut, restart_at, Victims::others, down, crash());
}

// All nodes stop; a majority starts and loses its first leader; then the last node starts.
void Episode::cold_start() {
  const Duration late = time(250, 500), down = time(5, 30), elected = time(100, 250), lost = time(100, 300);
  const std::uint64_t last = first(late, fault_with("kill", {{"target", rng_.chance(0.5) ? "primaries" : "one"}}));
  const std::uint64_t majority = during(last, {}, Victims::others, down, crash());
  behind(majority, elected, Victims::own, lost, loss("primaries"));
}

// A follower falls behind while the others compact their logs, and crashes while it catches up.
void Episode::lagging_follower() {
  const Duration away = time(100, 500);
  const std::uint64_t lag = first(away, loss("follower"));
  const bool has_safe_action = !std::ranges::all_of(options_.drawing.actions, &NamedAction::is_delicate);
  if (can_aim(actions_package) && has_safe_action && rng_.chance(0.7))
    during(lag, rounded(away * 3 / 4), Victims::own, time(5, 10), sampled(actions_package, {}));
  if (rng_.chance(0.3)) return;
  const bool at_a_call = can_aim("crash") && rng_.chance(0.4);
  const Duration after = at_a_call ? Duration() : soon(), lasts = at_a_call ? time(50, 150) : time(5, 50);
  behind(lag, after, Victims::same, lasts, at_a_call ? sampled("crash", lasts) : crash());
}

// Each leader is lost soon after its election, and returns about when its successor is lost.
void Episode::leader_churn() {
  Duration lasts = time(120, 300);
  std::uint64_t earlier = first(lasts, loss("primaries"));
  for (std::int64_t left = rng_.between(1, 3); left > 0; --left) {
    const Duration after = time(100, 200);
    lasts = time(120, 300);
    earlier = during(earlier, after, Victims::own, lasts, loss("primaries"));
  }
}

// The leader is paused with answers in flight. After it resumes, they trickle in ahead of the news that it was deposed.
void Episode::slow_thaw() {
  using std::chrono::milliseconds;
  const Duration lag = milliseconds(rng_.between(20, 60)), before = time(30, 60), paused = time(200, 400);
  const Duration held = paused + milliseconds(rng_.between(20, 150));
  const std::uint64_t slow =
      first(before + held + time(50, 100), fault_with("packet", {{"target", "primaries"}, {"delay", exact(lag)}}));
  during(slow, before, Victims::inbound, held + time(50, 100),
         fault_with("packet", {{"target", "primaries"}, {"delay", exact(held)}, {"jitter", "200ms"}}));
  during(slow, before + 2 * lag, Victims::same, paused - 2 * lag, fault_with("pause", {{"target", "primaries"}}));
}

// A member is removed while another is cut off or down, and comes back when that one has.
void Episode::removal_under_fault() {
  const Duration away = time(150, 400), after = soon(), longer = time(150, 300);
  const std::uint64_t lost = first(away, loss(rng_.chance(0.6) ? "primaries" : "follower"), /*may_hurry=*/false);
  const Victims victims = rng_.chance(0.5) ? Victims::same : Victims::another;
  during(lost, after, victims, away + longer, removal("one"));
}

void Episode::clock_step() {
  constexpr std::array<std::string_view, 3> targets{"primaries", "one", "all"};
  const std::string by = exact(rounded(log_uniform(std::chrono::seconds(1), std::chrono::hours(48), rng_)));
  std::vector<Value::Entry> parameters{
      {"target", rng_.pick(targets)}, {"clock", "wall"}, {"change", "jump"}, {"by", rng_.chance(0.5) ? "-" + by : by}};
  if (options_.is_live) parameters.emplace_back("stays", true);
  const std::uint64_t step = first(std::nullopt, fault_with("clock", std::move(parameters)));
  const Duration after = time(20, 100), lasts = time(50, 250);
  if (can_aim("kill")) during(step, after, Victims::own, lasts, loss("primaries"));
  takes_ += after;
}

Episode::Swarm sample_swarm(const EpisodeOptions& options, Rng rng) {
  constexpr std::array nesting{0.0, 0.3, 0.6};
  constexpr std::array<std::uint64_t, 4> longest{30, 150, 500, 500};
  Episode::Swarm swarm{.patterns = {}, .nesting = rng.pick(nesting), .longest = rng.pick(longest)};
  std::vector<Episode::Pattern> left = Episode::possible_patterns(options);
  for (std::int64_t wanted = rng.between(2, 4); wanted > 0 && !left.empty(); --wanted) {
    std::vector<Choice> choices;
    for (const Episode::Pattern& pattern : left) choices.push_back({pattern.name, pattern.weight});
    const auto chosen = std::ranges::find(left, pick(choices, rng), &Episode::Pattern::name);
    swarm.patterns.push_back(*chosen);
    left.erase(chosen);
  }
  return swarm;
}

}  // namespace

Result<Schedule> sample_episodes(const EpisodeOptions& options) {
  for (const std::string& group : options.groups) {
    if (const auto known = find_package(group); !known) return known.error();
  }
  const Duration scale = options.drawing.scale;
  if (scale < std::chrono::milliseconds(100) || scale > std::chrono::hours(1))
    return Error::bad_input(fmt::format("a recovery time of {} is out of range", to_text(scale)), "choose 100ms to 1h");
  const Rng rng = Rng(options.seed).fork("episodes");
  const Episode::Swarm swarm = sample_swarm(options, rng.fork("swarm"));
  Schedule schedule{.seed = options.seed, .decisions = {}};
  const Error too_long = Error::bad_input(
      fmt::format("a run of {} would have more than {} faults", to_text(options.duration), most_decisions),
      "shorten the time limit; `faultline hunt` makes many short runs");
  Duration filled{};
  for (std::uint64_t number = 0; filled < options.duration && !swarm.patterns.empty(); ++number) {
    if (schedule.decisions.size() >= most_decisions) return too_long;
    filled += Episode(options, swarm, rng.fork(number), schedule).add();
  }
  return schedule;
}

}  // namespace faultline
