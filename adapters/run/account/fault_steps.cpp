#include "fault_steps.hpp"

#include <faultline/text.hpp>

#include <fmt/format.h>

#include <ranges>

#include "history/base/phrases.hpp"
#include "history/notes/fault_record.hpp"
#include "history/notes/stored_fields.hpp"
#include "nemesis/episode_records.hpp"
#include "nemesis/fault_timeline.hpp"
#include "nemesis/story.hpp"
#include "reports/run/faults.hpp"

namespace faultline::runner {
namespace {

std::string reported_text(const FaultRecord& fault, const char* field) {
  return stored_fields::as_string(fault.start.done.get(field)) + stored_fields::as_string(fault.stop.done.get(field));
}

std::string undone_text(const FaultRecord& fault) {
  const std::string calls = reported_text(fault, "undone");
  if (calls.empty()) return {};
  return "; the power loss undoes " +
         (calls.size() > reports::longest_call_list ? "changes that were not synced" : calls);
}

bool cuts_power(const FaultRecord& fault) {
  return fault.parameter("disk").is_string() && fault.parameter("disk") != Value("keep");
}

std::string lane_label(const FaultRecord& fault) {
  using enum FaultKind;
  if (cuts_power(fault)) return "power loss";
  if (fault.kind == action) return stored_fields::as_string(fault.parameter("name"));
  if (fault.kind == FaultKind::clock) return "clock skewed";
  if (fault.kind == partition) return reports::cut_label(reports::cut_of(fault));
  static const std::map<FaultKind, const char*> labels{
      {kill, "killed"},         {crash_point, "killed"},     {pause, "paused"},        {clog, "held"},
      {io_error, "disk error"}, {fsync_error, "disk error"}, {slow_disk, "slow disk"}, {membership, "members"}};
  return labels.contains(fault.kind) ? labels.at(fault.kind) : fault.kind_name;
}

std::string start_text(const InjectedFault& injected, Instant end) {
  const Decision& decision = injected.decision;
  const Fault& fault = decision.fault;
  const FaultRecord& record = injected.record;
  if (const std::string refusal = clip(record.refusal(), 120); !refusal.empty()) {
    if (record.kind != FaultKind::membership)
      return fmt::format("{}, which returns an error: {}", sentence(fault), refusal);
    if (fault.parameters.get("change") == Value("grow")) return "the cluster refuses a new member: " + refusal;
    return fmt::format("the cluster refuses to remove {}: {}", join(fault.nodes, ", "), refusal);
  }
  if (const std::string call = reported_text(record, "call"); !call.empty()) {
    const char* crash = cuts_power(record) ? "loses power before" : "is killed before";
    const std::string earlier = reported_text(record, "earlier_calls");
    return fmt::format("{} {} “{}”{}", join(fault.nodes, ", "),
                       record.kind == FaultKind::crash_point ? crash : "gets an error from", call,
                       earlier.empty() || earlier.size() > reports::longest_call_list ? "" : ", after " + earlier);
  }
  std::string text = sentence(fault);
  if (const Value& files = record.start.done.get("files"); files.is_map() && files.as_map().size() == 1)
    text += fmt::format(" ({})", stored_fields::as_string(files.as_map().front().second));
  const bool has_ended = decision.lasts && record.stop.invoked_at <= end;
  if (has_ended && record.parameter("lasting") != Value(true) && !record.works_while_starting())
    text += ", for " + to_text(*decision.lasts);
  const auto* trigger = std::get_if<EventTrigger>(&decision.when);
  return trigger != nullptr && needs_watching(*trigger) ? text + ", " + sentence_when(decision) : text;
}

// Counts the writes that were sent while the victims were away.
std::string writes_meanwhile(const History& history, const FaultRecord& fault) {
  std::size_t acknowledged = 0, unanswered = 0;
  for (EventIndex event = fault.start.completed; event < fault.stop.invoked; ++event) {
    const OperationIndex o = history.operation_of(event);
    if (o == none || history.invoked(o) != event || !shows_recovery(history.functions()[history.function(event)]))
      continue;
    const bool has_ended = history.completed(o) < fault.stop.invoked && !history.operation(o).is_open();
    if (has_ended && history.outcome(o) == Outcome::ok) ++acknowledged;
    if (!has_ended && fault.victims.contains(stored_fields::as_string(history.operation_extra(o, "node"))))
      ++unanswered;
  }
  std::vector<std::string> counts;
  if (acknowledged > 0) counts.push_back(fmt::format("{} acknowledged", acknowledged));
  if (unanswered > 0) counts.push_back(fmt::format("{} sent there and not answered", unanswered));
  return counts.empty() ? "" : "; writes meanwhile: " + join(counts, ", ");
}

// Empty if its end is no step.
std::string end_label(const FaultRecord& fault) {
  if (fault.stop.invoked == none || fault.victims.empty()) return {};
  if (fault.is_one_of({FaultKind::partition, FaultKind::clog})) return "back";
  if (fault.kind == FaultKind::pause) return "resumed";
  return fault.count("restarted") > 0 && !fault.works_while_starting() ? "restarted" : "";
}

// A fault that waits for a file call reports only at its end that the call came. The exit that it caused is later.
Instant time_of_call(const History& history, const FaultRecord& fault, const Nodes& victims, Instant end) {
  Instant time = std::min(fault.stop.invoked_at, end);
  for (const SystemEvent& exit : system_events(history, SystemEvent::Kind::exited)) {
    if (exit.nodes == victims && exit.time > fault.start.invoked_at) time = std::min(time, exit.time);
  }
  return time;
}

bool waits_for_calls(const FaultRecord& fault) {
  using enum FaultKind;
  return fault.is_one_of({crash_point, io_error, fsync_error, enospc});
}

// A crash point has no time of its own, but it had not fired while its victim still answered.
bool crashed_only_after(const History& history, const FaultRecord& fault, Instant time) {
  if (fault.kind != FaultKind::crash_point || fault.victims.size() != 1 || fault.stop.invoked == none) return false;
  for (EventIndex event = fault.stop.invoked; event > fault.start.invoked && history.time(event) >= time; --event) {
    const OperationIndex o = history.operation_of(event);
    if (o == none || history.completed(o) != event || history.outcome(o) != Outcome::ok) continue;
    if (fault.victims.contains(stored_fields::as_string(history.operation_extra(o, "node")))) return true;
  }
  return false;
}

// Returns nothing if the fault had done nothing by `end`.
std::optional<FindingAccount::Step> start_step(const History& history, const InjectedFault& injected, Instant end) {
  const FaultRecord& fault = injected.record;
  const bool was_idle = waits_for_calls(fault) && fault.stop.done.is_map() && !fault.took_effect();
  if (Instant(injected.asked) > end || was_idle || crashed_only_after(history, fault, end)) return std::nullopt;

  Nodes victims = injected.decision.fault.nodes;
  if (victims.empty()) std::ranges::copy(std::views::keys(fault.victims), std::back_inserter(victims));
  const bool names_call = !reported_text(fault, "call").empty();
  const Instant time = names_call ? time_of_call(history, fault, victims, end) : Instant(injected.asked);
  using Kind = FindingAccount::Step::Kind;
  return {{time, victims, lane_label(fault), start_text(injected, end) + undone_text(fault),
           fault.kind == FaultKind::clock ? Kind::clock_skew : Kind::other}};
}

}  // namespace

std::vector<FindingAccount::Step> power_loss_steps(const History& history, const Nodes& nodes, Instant end) {
  constexpr std::size_t most_steps = 6;
  std::multimap<std::pair<bool, bool>, FindingAccount::Step> by_harm;
  for (const InjectedFault& injected : injected_faults(history)) {
    const FaultRecord& fault = injected.record;
    const auto step = cuts_power(fault) ? start_step(history, injected, end) : std::nullopt;
    if (!step || std::ranges::find_first_of(nodes, step->nodes) == nodes.end()) continue;
    by_harm.emplace(std::pair(fault.count("undone_entries") > 0, !reported_text(fault, "undone").empty()), *step);
    if (by_harm.size() > most_steps) by_harm.erase(by_harm.begin());
  }
  std::vector<FindingAccount::Step> steps;
  std::ranges::copy(std::views::values(by_harm), std::back_inserter(steps));
  std::ranges::stable_sort(steps, {}, &FindingAccount::Step::time);
  return steps;
}

std::vector<FindingAccount::Step> pending_crash_steps(const History& history, Instant begin, Instant end) {
  std::vector<FindingAccount::Step> steps;
  for (const InjectedFault& injected : injected_faults(history)) {
    const FaultRecord& fault = injected.record;
    if (fault.kind != FaultKind::crash_point || Instant(injected.asked) >= begin || fault.stop.completed_at < begin)
      continue;
    if (const auto step = start_step(history, injected, end))
      steps.emplace_back(*step).time = std::max(step->time, begin);
  }
  return steps;
}

LastEpisode last_episode_before(const History& history, Instant end) {
  Instant last_fault = Instant::min();
  for (const FaultRecord& fault : fault_records(history)) {
    if (fault.start.invoked_at <= end) last_fault = fault.start.invoked_at;
  }
  auto episodes = composed::episode_records(history);
  std::erase_if(episodes, [&](const auto& episode) { return episode.began > last_fault; });
  if (episodes.empty()) return {};
  return {episodes.back().began, fmt::format("episode {}: {}", episodes.size(), to_text(episodes.back().episode))};
}

std::vector<FindingAccount::Step> fault_steps(const History& history, Instant begin, Instant end) {
  using enum FaultKind;
  std::vector<FindingAccount::Step> steps;
  for (const InjectedFault& injected : injected_faults(history)) {
    const auto start = Instant(injected.asked) < begin ? std::nullopt : start_step(history, injected, end);
    if (!start) continue;
    steps.push_back(*start);

    const FaultRecord& fault = injected.record;
    const Nodes& victims = start->nodes;
    if (fault.kind == membership && fault.count("left") > 0)
      steps.push_back({fault.stop.invoked_at, victims, "members", "the new member is removed"});
    if (fault.kind == membership && fault.count("returned") > 0)
      steps.push_back({fault.stop.completed_at, victims, "rejoins",
                       join(victims, ", ") + " has joined again as a new member, with empty data"});
    const std::string label = end_label(fault);
    if (label.empty()) continue;
    const Instant ended = waits_for_calls(fault) ? fault.stop.completed_at : fault.stop.invoked_at;
    steps.push_back({ended, victims, label,
                     fmt::format("{} {} {}{}", join(victims, ", "), victims.size() > 1 ? "are" : "is", label,
                                 waits_for_calls(fault) ? "" : writes_meanwhile(history, fault))});
  }
  return steps;
}

}  // namespace faultline::runner
