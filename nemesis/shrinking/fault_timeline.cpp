

#include <fmt/ranges.h>

#include <algorithm>

#include "nemesis/action.hpp"
#include "nemesis/episode_records.hpp"
#include "nemesis/episode_words.hpp"
#include "nemesis/fault_timeline.hpp"
#include "nemesis/story.hpp"
#include "victims.hpp"

namespace faultline {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr Duration longest_gap = seconds(1), same_burst = milliseconds(200);

Duration in_milliseconds(Duration time) { return std::chrono::ceil<milliseconds>(std::max(time, Duration())); }
Duration start_of(const Decision& timed) { return std::get<Duration>(timed.when); }
Duration end_of(const Decision& timed) { return start_of(timed) + timed.lasts.value_or(Duration()); }

// The number of an election depends on the faults before it, so that trigger does not carry over to a subset.
bool waits_for_a_node(const Decision& decision) {
  return trigger_of<CallTrigger>(decision) || trigger_of<LogTrigger>(decision) || trigger_of<FrameTrigger>(decision);
}

// The nodes that a fault is about, if it means the same on any others. An action or a member change may be allowed only
// on its node, and a partition may be more than a cut around some nodes.
Nodes movable_victims(const Fault& fault) {
  if (fault.kind == "action" || fault.kind == "membership" || !fault.parameters.get("links").is_null()) return {};
  if (fault.kind != "partition") return fault.nodes;
  Nodes all;
  for (const auto& [node, dropped] : fault.grudge) all.push_back(node);
  Nodes hit = nodes_hit_by(fault);
  const bool is_plain_cut = all.size() > 1 && aimed_at_nodes(fault, hit, all).grudge == fault.grudge;
  return is_plain_cut && fault.parameters.get("clients").is_null() ? hit : Nodes();
}

Fault aimed_at_role(const Fault& fault, const std::string& selector) {
  if (fault.kind == "partition") return {.kind = fault.kind, .parameters = Value::map({{"shape", selector}})};
  const Value rest = aimed_at_nodes(fault, {}, {}).parameters;
  std::vector<Value::Entry> parameters{{"target", selector}};
  if (rest.is_map()) std::ranges::copy(rest.as_map(), std::back_inserter(parameters));
  return {.kind = fault.kind, .parameters = Value::map(std::move(parameters))};
}

// The decision in a later round. `opening` is the first decision of the schedule that has a time.
Decision in_round(Decision decision, const Decision* opening, std::size_t round, std::uint64_t id_offset) {
  if (auto* event = std::get_if<EventTrigger>(&decision.when)) {
    std::visit(
        [&](auto& trigger) {
          if constexpr (requires { trigger.nth; }) trigger.nth += round * std::max<std::uint64_t>(1, trigger.nth / 2);
          if constexpr (requires { trigger.decision; }) trigger.decision += id_offset;
        },
        event->what);
  } else if (decision.id == opening->id) {
    // A round must not cure a stall that the one before has caused. The pauses differ, so that the rounds do not all meet the system's timers in the same phase.
    const Duration pause = milliseconds(300 + round * 173 % 500);
    decision.when = EventTrigger{RecoveryTrigger{std::chrono::minutes(1)}, pause};
  } else {
    const Duration delay = in_milliseconds(start_of(decision) - start_of(*opening));
    decision.when = EventTrigger{HealTrigger{.decision = opening->id + id_offset, .at_start = true}, delay};
  }
  decision.id += id_offset;
  return decision;
}

std::string fault_text(const Decision& decision) {
  constexpr std::array<const char*, 4> relative{"", "the same node", "every other node", "another node"};
  const auto victims = static_cast<std::size_t>(victims_in(decision));
  Fault fault = decision.fault;
  std::string who = victims < relative.size() ? relative[victims] : "";
  if (victims_in(decision) == HealTrigger::Victims::same && nodes_hit_by(fault).size() > 1) who = "each of these nodes";
  if (who.empty() && fault.grudge.empty()) {
    const Value& shape = fault.parameters.get("shape");
    if (shape == Value("primaries") || shape == Value("leader")) who = "the leader";
    if (fault.parameters.get("shape") == Value("follower")) who = "a follower";
  }
  if (who.empty()) return sentence(fault);
  fault.nodes = {who};
  return fault.kind == "partition" ? who + " is cut off" : sentence(fault);
}

}  // namespace

FaultTimeline::FaultTimeline(const History& history, Instant until)
    : samples_(system_events(history, SystemEvent::Kind::status)) {
  for (const Decision& decision : schedule_to_repeat(history, 0).decisions) asked_for_[decision.id] = decision.fault;
  for (InjectedFault& one : injected_faults(history)) {
    one.decision.fault = action::with_defaults(std::move(one.decision.fault));
    injected_[one.decision.id] = one;
    asked_for_.emplace(one.decision.id, one.decision.fault);
    if (Instant(one.asked) > until) continue;
    // A fault without an end lasted until the run healed everything. It need not last much longer than to the finding.
    const Duration healed = history.time(last_fault_note(history)).time_since_epoch();
    const Duration needed = std::min(healed, until.time_since_epoch()) + seconds(1) - one.asked;
    const Duration lasts = in_milliseconds(one.decision.lasts.value_or(needed));
    faults_.push_back({.id = one.decision.id, .when = one.asked, .lasts = lasts, .fault = one.decision.fault});
  }
  for (const composed::EpisodeRecord& record : composed::episode_records(history))
    episodes_ += record.began <= until ? 1 : 0;
  // A slow action completes after faults that began later.
  std::ranges::stable_sort(faults_, {}, start_of);
}

// Faults belong together if they overlap, follow closely, or one waited for the other.
std::vector<FaultTimeline::Faults> FaultTimeline::bursts() const {
  std::vector<Faults> bursts;
  Duration end{};
  for (const Decision& fault : faults_) {
    const Decision& recorded = injected_.at(fault.id).decision;
    const bool is_near = start_of(fault) < end + same_burst && !trigger_of<RecoveryTrigger>(recorded);
    if (bursts.empty() || !(is_near || trigger_of<HealTrigger>(recorded))) bursts.emplace_back();
    bursts.back().push_back(fault);
    end = std::max(end, end_of(fault));
  }
  return bursts;
}

std::vector<FaultTimeline::Faults> FaultTimeline::suspects(const Nodes& nodes) const {
  if (faults_.empty()) return {{}};
  const std::vector<Faults> all = bursts();
  const Faults& last = all.back();
  Faults last_two = all.size() > 1 ? all[all.size() - 2] : Faults();
  last_two.insert(last_two.end(), last.begin(), last.end());
  Faults of_nodes = faults_;
  std::erase_if(of_nodes, [&](const Decision& one) {
    const Nodes hit = nodes_hit_by(one.fault);
    return std::ranges::find_first_of(hit, nodes) == hit.end();
  });
  const Faults likeliest{of_nodes.empty() ? last.back() : of_nodes.back()};

  std::vector<Faults> suspects;
  for (const Faults& some : {likeliest, Faults(), last, Faults{last.front()}, of_nodes, last_two}) {
    if (std::ranges::count(suspects, some) == 0) suspects.push_back(some);
  }
  return suspects;
}

Schedule FaultTimeline::cut(Schedule recorded) const {
  recorded.episodes.resize(std::min(recorded.episodes.size(), episodes_));
  std::erase_if(recorded.decisions, [&](const Decision& decision) {
    return injected_.contains(decision.id) && std::ranges::count(faults_, decision.id, &Decision::id) == 0;
  });
  return recorded;
}

std::string FaultTimeline::role_of(const NodeName& node, Duration time) const {
  // A node that is down reports nothing, so the latest leader counts and not the node's own last sample.
  const SystemEvent* leader = nullptr;
  for (const SystemEvent& sample : samples_) {
    const bool is_newer = leader == nullptr || sample.status.term >= leader->status.term;
    if (sample.time <= Instant(time) && sample.status.leads() && is_newer) leader = &sample;
  }
  if (leader == nullptr) return {};
  return leader->nodes == Nodes{node} ? "primaries" : "follower";
}

// Another node leads in the next run, so a victim is named by an earlier fault that hit it, or else by its role.
Decision FaultTimeline::aimed(Decision decision, std::span<const Decision> earlier) const {
  const InjectedFault& recorded = injected_.at(decision.id);
  const Duration start = start_of(decision);
  const bool is_unchanged = decision.fault == recorded.decision.fault;
  const auto* awaited = trigger_of<HealTrigger>(recorded.decision);
  if (awaited != nullptr && is_unchanged && std::ranges::count(earlier, awaited->decision, &Decision::id) > 0) {
    decision.when = recorded.decision.when;
    if (awaited->victims != HealTrigger::Victims::own) return decision;
  }
  if (is_unchanged && needs_primaries(asked_for_.at(decision.id))) {
    decision.fault = asked_for_.at(decision.id);
    return decision;
  }
  // A fault that followed the victims of another means the same on any nodes, whatever its kind.
  const bool was_relative = victims_in(recorded.decision) != HealTrigger::Victims::own;
  const Nodes victims =
      was_relative && !decision.fault.nodes.empty() ? decision.fault.nodes : movable_victims(decision.fault);
  if (victims.empty()) return decision;
  for (const Decision& other : earlier) {
    const bool was_in_flight = injected_.at(other.id).applied > recorded.asked + punctuality;
    if (nodes_hit_by(other.fault) != victims || was_in_flight) continue;
    // The trigger counts from when the other fault has been applied.
    const InjectedFault& anchor = injected_.at(other.id);
    const Duration delay = in_milliseconds(start - start_of(other) - (anchor.applied - anchor.asked));
    decision.when = EventTrigger{HealTrigger{other.id, true, HealTrigger::Victims::same}, delay};
    return decision;
  }
  // Damage to disks must stay on one node, since a system need not survive it on a majority.
  const std::string& kind = decision.fault.kind;
  const bool is_damage = kind == "bit_flip" || kind == "truncate" || kind == "fsync_error";
  const bool may_move = (was_relative && !is_damage) || kind == "kill" || kind == "pause" || kind == "partition";
  const std::string role = may_move && victims.size() == 1 ? role_of(victims.front(), recorded.asked) : "";
  if (!role.empty()) decision.fault = aimed_at_role(decision.fault, role);
  return decision;
}

FaultTimeline::Episode FaultTimeline::episode(const Faults& some) const {
  const auto is_watched = [&](const Decision& one) { return waits_for_a_node(injected_.at(one.id).decision); };
  // A trigger names its node, so the other faults must then stay on theirs.
  const bool keeps_nodes = std::ranges::any_of(some, is_watched);
  Episode episode;
  Faults moved;
  Duration shift{};
  for (Decision decision : some) {
    shift = std::max(shift, start_of(decision) - episode.length - longest_gap);
    decision.when = in_milliseconds(start_of(decision) - shift);
    episode.length = std::max(episode.length, end_of(decision));
    episode.decisions.push_back(keeps_nodes ? decision : aimed(decision, moved));
    if (is_watched(decision)) episode.decisions.back().when = injected_.at(decision.id).decision.when;
    moved.push_back(std::move(decision));
  }
  return episode;
}

Schedule repeated(const Schedule& schedule, std::size_t rounds) {
  const Decision* opening = nullptr;
  std::uint64_t last_id = 0;
  for (const Decision& decision : schedule.decisions) {
    if (opening == nullptr && std::holds_alternative<Duration>(decision.when)) opening = &decision;
    last_id = std::max(last_id, decision.id);
  }
  Schedule all = schedule;
  for (std::size_t round = 1; round < rounds; ++round) {
    for (const Decision& decision : schedule.decisions)
      all.decisions.push_back(in_round(decision, opening, round, round * last_id));
    // Every other round samples other times.
    for (const ComposedEpisode& episode : schedule.episodes)
      all.episodes.emplace_back(episode).seed += round % 2 * round;
  }
  return all;
}

std::string schedule_text(const Schedule& schedule) {
  if (const std::size_t count = schedule.episodes.size(); count > 0)
    return (count == 1 ? "" : fmt::format("{} sequences; in the last, ", count)) +
           composed::episode_sentence(schedule.episodes.back());
  constexpr std::size_t most = 4;
  std::span<const Decision> shown = schedule.decisions;
  if (shown.empty()) return "no fault";
  std::vector<std::string> parts;
  if (shown.size() > most) {
    parts.push_back(fmt::format("{} other faults", shown.size() - most + 1));
    shown = shown.last(most - 1);
  }
  for (const Decision& decision : shown) {
    std::string& text = parts.emplace_back(fault_text(decision));
    // Its own clauses must not read like further faults.
    for (std::size_t at = 0; (at = text.find("; ")) != std::string::npos;) text.replace(at, 2, " and ");
    if (waits_for_a_node(decision)) text += " " + sentence_when(decision);
    if (decision.lasts) text += fmt::format(" ({})", to_text(*decision.lasts));
  }
  return fmt::to_string(fmt::join(parts, ", then "));
}

}  // namespace faultline
