// Decisions that wait for a landmark.

#include "draw.hpp"
#include "nemesis/episodes.hpp"
#include "strict.hpp"
#include "victims.hpp"

namespace faultline {
namespace {

constexpr std::array<std::string_view, 5> aimed_faults{"kill", "power", "pause", "partition", "slow-disk"};
constexpr std::array<std::string_view, 4> aimed_victims{"node", "leader", "another", "all"};

Result<EventTrigger> trigger_at(const Aim& aim, const NodeName& node, std::uint64_t nth) {
  if (!aim.on.is_map()) return Error::bad_input("'on' of an aim is not an object: " + found(aim.on));
  std::vector<Value::Entry> fields(aim.on.as_map().begin(), aim.on.as_map().end());
  fields.insert(fields.end(), {{"node", node}, {"nth", static_cast<std::int64_t>(nth)}});
  return trigger_from_value(Value::map(std::move(fields)), {});
}

// For the leader or for all; other victims replace its target.
Fault fault_of(const Aim& aim, const EpisodeOptions& options) {
  const Nodes& nodes = options.nodes;
  std::vector<Value::Entry> parameters{{aim.fault == "partition" ? "shape" : "target", "primaries"}};
  std::string kind = aim.fault;
  if (aim.fault == "power") {
    kind = "kill";
    parameters.emplace_back("disk", "lose_unsynced");
  } else if (aim.fault == "slow-disk") {
    kind = "slow_disk";
    parameters.emplace_back("latency", exact(rounded(options.drawing.scale / 4)));
  }
  Fault fault{.kind = std::move(kind), .nodes = {}, .grudge = {}, .parameters = Value::map(std::move(parameters))};
  return aim.victim == "all" ? aimed_at_nodes(std::move(fault), nodes, nodes) : fault;
}

Result<std::string> word_in(const Value& aim, std::string_view field, std::span<const std::string_view> known) {
  const Value& word = aim.get(field);
  if (word.is_null()) return std::string(known.front());
  if (word.is_string() && std::ranges::count(known, word.as_text()) > 0) return std::string(word.as_text());
  return unknown_word(field, word.is_string() ? std::string(word.as_text()) : found(word), known);
}

}  // namespace

Value to_value(const Aim& aim) {
  return Value::map({{"on", aim.on},
                     {"fault", aim.fault},
                     {"victim", aim.victim},
                     {"delay", exact(aim.delay)},
                     {"times", static_cast<std::int64_t>(aim.times)}});
}

Result<Aim> aim_from_value(const Value& value) {
  constexpr std::array<std::string_view, 5> fields{"on", "fault", "victim", "delay", "times"};
  if (const auto checked = only_fields(value, "an aim", fields); !checked) return checked.error();
  const auto fault = word_in(value, "fault", aimed_faults), victim = word_in(value, "victim", aimed_victims);
  if (!fault || !victim) return (fault ? victim : fault).error();
  Aim aim{.on = value.get("on"), .fault = fault.value(), .victim = victim.value()};
  if (const Value& delay = value.get("delay"); !delay.is_null()) {
    const auto parsed = parse_duration(delay.is_string() ? std::string(delay.as_text()) : found(delay));
    if (!parsed) return parsed.error();
    aim.delay = parsed.value();
  }
  if (const Value& times = value.get("times"); !times.is_null()) {
    if (!times.is_integer() || times.as_integer() < 1)
      return Error::bad_input("'times' of an aim is not a whole number of at least 1: " + found(times));
    aim.times = static_cast<std::uint64_t>(times.as_integer());
  }
  if (aim.on.get("action").is_string()) return aim;
  const auto trigger = trigger_at(aim, "n1", 1);
  return trigger ? Result<Aim>(aim) : trigger.error();
}

Schedule with_aim(Schedule schedule, const Aim& aim, const EpisodeOptions& options) {
  Rng rng = Rng(options.seed).fork("aim").fork(to_json(to_value(aim)));
  const Nodes& nodes = options.nodes;
  const Duration scale = options.drawing.scale;
  std::vector<Decision> aimed;
  const auto add = [&](EventTrigger trigger, Fault fault) {
    if (aim.delay > Duration())
      trigger.after = rounded(log_uniform(std::max(aim.delay / 10, Duration(1)), aim.delay, rng));
    // A restart shows what a crash left; the others have to outlast an election.
    const Duration lasts =
        fault.kind == "kill" ? log_uniform(scale / 20, scale / 2, rng) : log_uniform(scale, 3 * scale, rng);
    aimed.push_back({first_aimed_decision + aimed.size(), std::move(trigger), rounded(lasts), std::move(fault)});
  };
  if (const Value& action = aim.on.get("action"); action.is_string()) {
    using enum HealTrigger::Victims;
    const auto victims = aim.victim == "node" ? same : aim.victim == "another" ? another : own;
    for (const Decision& decision : schedule.decisions) {
      if (decision.fault.parameters.get("name") == action)
        add({HealTrigger{decision.id, true, victims}}, fault_of(aim, options));
    }
  } else {
    for (std::size_t n = 0; n < nodes.size(); ++n) {
      Fault fault = fault_of(aim, options);
      if (aim.victim == "node" || aim.victim == "another")
        fault = aimed_at_nodes(std::move(fault), {nodes[(n + (aim.victim == "node" ? 0 : 1)) % nodes.size()]}, nodes);
      const std::uint64_t nth = log_uniform(1, aim.times, rng), later = nth + log_uniform(1, aim.times, rng);
      add(trigger_at(aim, nodes[n], nth).value(), fault);
      add(trigger_at(aim, nodes[n], later).value(), fault);
    }
  }
  schedule.decisions.insert(schedule.decisions.end(), aimed.begin(), aimed.end());
  return schedule;
}

}  // namespace faultline
