#include "mark_effects.hpp"

#include <fmt/format.h>

#include <faultline/text.hpp>

#include "history/base/phrases.hpp"
#include "history/notes/fault_record.hpp"
#include "history/notes/stored_fields.hpp"
#include "member_changes.hpp"
#include "reports/run/member_notes.hpp"

namespace faultline::runner {
namespace {

// What the answers of one stretch of time showed.
struct Answers {
  std::uint64_t term = 0;
  std::set<NodeName> broken, unavailable;
  std::map<NodeName, Duration> slowest;

  void add(const History& history, OperationIndex o) {
    const NodeName node = stored_fields::as_string(history.operation_extra(o, "node"));
    term = std::max(term, stored_fields::as_count(history.operation_extra(o, "raft_term")));
    const auto trouble = reports::trouble_in(history.type(history.completed(o)), history.operation_extra(o, "error"));
    if (trouble == reports::NodeTrouble::broken_connection) broken.insert(node);
    if (trouble == reports::NodeTrouble::unavailable) unavailable.insert(node);
    if (history.functions()[history.operation_function(o)] != "watch")
      slowest[node] = std::max(slowest[node], history.time(history.completed(o)) - history.time(history.invoked(o)));
  }
};

std::vector<std::string> effects_in(const Answers& now, const Answers& calm, std::uint64_t term_before) {
  Duration slow = std::chrono::milliseconds(500);
  for (const auto& [node, time] : calm.slowest) slow = std::max(slow, 5 * time);
  std::vector<NodeName> broken, behind;
  std::ranges::set_difference(now.broken, calm.broken, std::back_inserter(broken));
  for (const auto& [node, time] : now.slowest) {
    const bool fails = now.unavailable.contains(node) && !calm.unavailable.contains(node);
    if (!now.broken.contains(node) && (fails || time > slow)) behind.push_back(node);
  }
  std::vector<std::string> seen;
  if (term_before > 0 && now.term > term_before) seen.emplace_back("a new term");
  if (!broken.empty()) seen.push_back("broken connections to " + join(broken, " "));
  if (!behind.empty()) seen.push_back(join(behind, " ") + " behind");
  return seen;
}

}  // namespace

std::vector<MarkEffect> mark_effects(const History& history) {
  constexpr Duration late_mark = std::chrono::milliseconds(500);
  std::vector<MarkEffect> effects;
  std::vector<Instant> beginnings;
  for (const FaultRecord& fault : fault_records(history)) {
    if (fault.kind != FaultKind::mark) continue;
    effects.push_back({stored_fields::as_string(fault.asked), {}});
    beginnings.push_back(fault.start.invoked_at - late_mark);
  }
  std::vector<Answers> stretches(effects.size() + 1);
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    if (history.completed(o) == none) continue;
    const auto later = std::ranges::upper_bound(beginnings, history.time(history.invoked(o)));
    stretches[static_cast<std::size_t>(later - beginnings.begin())].add(history, o);
  }
  std::uint64_t term = 0;
  for (std::size_t n = 0; n < effects.size(); ++n) {
    term = std::max(term, stretches[n].term);
    effects[n].seen = effects_in(stretches[n + 1], stretches.front(), term);
  }
  for (const reports::MemberNote& note : reports::member_notes(history)) {
    const auto marks_before =
        static_cast<std::size_t>(std::ranges::upper_bound(beginnings, note.time) - beginnings.begin());
    if (note.change.empty() || marks_before == 0) continue;
    std::vector<std::string>& seen = effects[marks_before - 1].seen;
    if (std::ranges::count(seen, note.change) == 0) seen.push_back(note.change);
  }
  // Every join begins so, and the member may have started since.
  for (MarkEffect& effect : effects) {
    if (effect.seen.size() > 1) std::erase(effect.seen, unstarted_member_change);
  }
  return effects;
}

EffectEvidence effect_evidence(const DeploymentConfig& deployment, bool allows_no_effect,
                               const std::vector<MarkEffect>& effects) {
  constexpr std::size_t most_told = 6;
  const TestGoal::Need need = allows_no_effect ? TestGoal::Need::noted : TestGoal::Need::required;
  const auto goal_of = [&](std::string name, const std::string& prefix) {
    TestGoal goal{.area = TestGoal::Area::fault, .name = std::move(name), .need = need, .check = "effect"};
    for (const MarkEffect& effect : effects) {
      if (!effect.mark.starts_with(prefix)) continue;
      ++goal.attempts;
      if (!effect.seen.empty()) ++goal.count;
    }
    // The first action without an effect ends the run.
    const bool are_actions = !deployment.actions.actions.empty();
    if (goal.count == 0 || (are_actions && goal.count < goal.attempts))
      goal.reason = goal.attempts == 0 ? "nothing was marked"
                                       : "no effect was seen: no new term, broken connection or member behind";
    if (goal.makes_unknown() && are_actions) goal.reason += "; check that it strikes the cluster behind --endpoints";
    if (goal.makes_unknown() && !are_actions) goal.remedy = {"allow-no-effect", "", "if it is meant to have none"};
    if (goal.makes_unknown() && goal.attempts > 0 && !deployment.command.empty())
      goal.sentence =
          "There is no finding, but the command may have done nothing: " + goal.reason + remedy_text(goal.remedy) + ".";
    return goal;
  };
  EffectEvidence evidence;
  for (const ClusterAction& action : deployment.actions.actions)
    evidence.goals.push_back(goal_of("an effect of " + action.name, action.name + " on "));
  if (evidence.goals.empty())
    evidence.goals.push_back(goal_of(deployment.acts() ? "an effect of the command" : "a fault of your own", ""));
  // What was not performed has a goal of its own.
  if (deployment.acts()) std::erase_if(evidence.goals, [](const TestGoal& goal) { return goal.attempts == 0; });
  std::vector<std::string> told;
  for (const MarkEffect& effect : std::span(effects).first(std::min(effects.size(), most_told))) {
    const std::string seen = effect.seen.empty() ? "none on the clients" : join(effect.seen, ", ");
    told.push_back(effects.size() == 1 ? seen : clip(effect.mark, 60) + ": " + seen);
  }
  if (effects.size() > most_told) told.push_back(fmt::format("and {} more", effects.size() - most_told));
  evidence.text = join(told, "; ");
  return evidence;
}

}  // namespace faultline::runner
