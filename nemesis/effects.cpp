#include "effects.hpp"

#include <algorithm>
#include <array>
#include <set>

#include "history/notes/faults/fault_evidence.hpp"
#include "history/notes/faults/leaders.hpp"
#include "strict.hpp"

namespace faultline {

namespace {

// "2 daemons killed", "1 daemon killed". The noun is the first word of `text` that ends in "s".
std::string counted_evidence(std::uint64_t count, std::string_view text) {
  std::string words = fmt::format("{} {} ", count, text);
  if (const std::size_t last = words.find("s "); count == 1 && last != std::string::npos)
    words.find("ies ") + 2 == last ? words.replace(last - 2, 3, "y") : words.erase(last, 1);
  words.pop_back();
  return words;
}

void describe_effect(KindEffect& mine) {
  const auto append = [&](std::string_view text) { mine.text += (mine.text.empty() ? "" : ", ") + std::string(text); };
  const auto counters = evidence_of(mine.kind == "power" ? "kill" : mine.kind);
  if (counters.empty()) {
    for (const auto& [name, n] : mine.counters) append(fmt::format("{} {}", n, name));
    mine.bit = mine.bit || !mine.text.empty();
  }
  for (const Evidence& evidence : counters) {
    const auto found = mine.counters.find(std::string(evidence.counter));
    if (found != mine.counters.end()) append(counted_evidence(found->second, evidence.text));
  }
  if (mine.kind == "power" && !mine.bit && mine.count > 0) mine.text = "no effect: its nodes had written no data";
  if (mine.bit && mine.leader_changes > 0)
    append(fmt::format("{} leader change{} meanwhile", mine.leader_changes, mine.leader_changes == 1 ? "" : "s"));
  // An action that returned an error may have done a part of its work.
  if (const auto errors = mine.counters.find("action_errors"); errors != mine.counters.end())
    append(counted_evidence(errors->second, "actions returned an error"));
  if (mine.text.empty()) mine.text = mine.count == 0 && mine.failed > 0 ? "never applied: " + mine.error : "no effect";
  if (const auto missed = mine.counters.find("without_leader"); missed != mine.counters.end())
    append(counted_evidence(missed->second, "faults meant for the leader found none"));
}

// The events that show a new leader, in their order.
std::vector<EventIndex> changes_of_leader(const History& history) {
  std::vector<EventIndex> changes;
  for (const Leadership& leadership : leaderships(history)) changes.push_back(leadership.seen);
  if (!changes.empty()) changes.erase(changes.begin());
  std::ranges::sort(changes);
  return changes;
}

void add_to_effect(KindEffect& effect, const FaultRecord& fault) {
  for (const auto& [name, count] : fault.counters()) effect.counters[name] += count;
  ++(fault.was_injected() ? effect.count : effect.failed);
  if (fault.kind == FaultKind::action && !fault.refusal().empty()) ++effect.counters["action_errors"];
  effect.bit = effect.bit || fault.took_effect();
  if (lacked_leader(fault)) ++effect.counters["without_leader"];
  if (effect.error.empty()) effect.error = fault.start.error;
}

std::vector<FaultRecord> faults_of_nemesis(const History& history) {
  std::vector<FaultRecord> faults = fault_records(history);
  std::erase_if(faults, [](const FaultRecord& fault) { return fault.kind == FaultKind::mark; });
  return faults;
}

}  // namespace

bool is_counted_for(std::string_view name, const Package& group) {
  if (group.name == "power" || group.name == "slow-sync") return name == "power";
  const Kind* kind = find_kind(name);
  return group.name == sequences_package || group.kind == name || (group.kind == "action" && group.name == name) ||
         (kind != nullptr && kind->package == group.name);
}

bool lacked_leader(const FaultRecord& fault) {
  const Value& one_way_shape = fault.parameter("of");
  const bool aims = fault.aims_at_leader() || one_way_shape == Value("primaries") || one_way_shape == Value("leader");
  return aims && fault.was_injected() && !fault.parameter("fallback").is_null();
}

std::vector<KindEffect> fault_effects(const History& history) {
  const std::vector<EventIndex> changes = changes_of_leader(history);
  std::vector<KindEffect> effects;
  std::map<std::string, EventIndex> counted_until;  // by kind, since its faults may overlap
  for (const FaultRecord& fault : faults_of_nemesis(history)) {
    if (!fault.start.is_complete()) continue;
    auto effect = std::ranges::find(effects, fault.name(), &KindEffect::kind);
    if (effect == effects.end()) effect = effects.insert(effect, KindEffect{.kind = fault.name()});
    add_to_effect(*effect, fault);
    // An election is not the effect of a fault that failed.
    if (!fault.was_injected() && !fault.works_while_starting()) continue;
    EventIndex& until = counted_until[fault.name()];
    const EventIndex from = std::max(until, fault.start.invoked);
    until = std::max(from, fault.stop.completed);
    const auto meanwhile = std::ranges::lower_bound(changes, until) - std::ranges::lower_bound(changes, from);
    effect->leader_changes += static_cast<std::size_t>(meanwhile);
    // An election may be the work of another fault, so it counts only where the fault's own effect is not known.
    effect->bit = effect->bit || (meanwhile > 0 && !fault.was_measured());
  }
  std::ranges::for_each(effects, describe_effect);
  return effects;
}

std::size_t leader_changes(const History& history) { return changes_of_leader(history).size(); }

std::vector<std::string> never_came(const History& history, std::span<const std::string> requested) {
  std::set<std::string, std::less<>> begun;
  for (const FaultRecord& fault : faults_of_nemesis(history)) {
    // Each built-in action has a package of its name.
    const Value& action = fault.parameter("name");
    begun.insert(action.is_string() ? std::string(action.as_text()) : fault.name());
    if (fault.kind == FaultKind::action) begun.emplace(actions_package);
    // That is how an episode kills a node at a file call.
    if (fault.kind == FaultKind::crash_point && fault.parameter("call") == Value("any"))
      begun.emplace(fault.cuts_power() ? "power" : "kill");
  }
  std::vector<std::string> missing;
  for (const std::string& name : requested) {
    const auto package = find_package(name);
    const bool came = package
                          ? std::any_of(begun.begin(), begun.end(),
                                        [&](const std::string& kind) { return is_counted_for(kind, *package.value()); })
                          : begun.contains(name);
    if (!came) missing.push_back(name);
  }
  return missing;
}

// A lock that somebody holds is refused: that is an answer, and says nothing of the others. Nor does the poll of a watch,
// which succeeds on a member that serves nothing.
std::string hardly_answered(const History& history) {
  constexpr std::size_t enough = 100, one_of = 20;
  std::size_t all = 0, succeeded = 0;
  for (OperationIndex o = 0; o < history.operation_count() && succeeded < enough; ++o) {
    const Outcome outcome = history.outcome(o);
    const std::string& f = history.functions()[history.function(history.invoked(o))];
    if (f == "watch") continue;
    const bool refused = outcome == Outcome::fail && f == "acquire";
    succeeded += outcome == Outcome::ok ? 1 : 0;
    all += refused ? 0 : 1;
  }
  if (succeeded >= enough || succeeded * one_of >= all) return {};
  return fmt::format("{} of {} operations succeeded", succeeded == 0 ? "none" : std::to_string(succeeded), all);
}

std::string vacuous(const History& history, std::span<const std::string> requested) {
  if (requested.empty()) return {};
  const std::vector<KindEffect> effects = fault_effects(history);
  if (effects.empty()) return "the run ended before the first fault";
  // A change of the load always works, so it is no evidence for the faults beside it.
  const auto is_evidence = [&](const KindEffect& e) { return e.bit && (e.kind != "load" || requested.size() == 1); };
  if (std::ranges::none_of(effects, is_evidence)) {
    std::string reason;
    for (const KindEffect& e : effects) reason += fmt::format("{}{}: {}", reason.empty() ? "" : "; ", e.kind, e.text);
    return reason;
  }
  for (EventIndex i = faults_of_nemesis(history).front().start.invoked; i < history.size(); ++i) {
    const bool is_success = history.process(i) != nemesis_process && history.type(i) == EventType::ok;
    if (is_success && history.functions()[history.function(i)] != "watch") return {};
  }
  return "no operation succeeded after the first fault began";
}

}  // namespace faultline
