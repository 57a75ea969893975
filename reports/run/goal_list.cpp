#include "goal_list.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "checker/verdict_worth.hpp"
#include "json_text.hpp"
#include "stored/fields.hpp"
#include "story.hpp"
#include "words.hpp"

namespace faultline::reports {
namespace {

TestGoal requirement(TestGoal::Id id, TestGoal::Area area, std::string name, std::string reason, std::string sentence) {
  const std::uint64_t count = reason.empty() ? 1 : 0;
  TestGoal goal{area, std::move(name), 1, count, std::move(reason), TestGoal::Need::required, std::move(sentence)};
  goal.id = id;
  return goal;
}

// Its evidence is the keys that were decided. The report has its own words for a search that did not finish.
TestGoal model_goal(const ReportInput& input) {
  const Verdict& verdict = *input.verdict;
  TestGoal goal = requirement(TestGoal::Id::model, TestGoal::Area::analysis, "model", "", "");
  goal.check = "consistency";
  if (is_empty(input)) {
    goal.reason = "the history holds no client operations";
    goal.sentence = "Nothing to check: " + goal.reason + ".";
  } else if (verdict.kind == VerdictKind::unknown) {
    goal.reason = verdict.reason.empty() ? "the search did not finish" : without_full_stop(verdict.reason);
    if (untested(verdict)) goal.sentence = spoken(verdict.reason);
  }
  const KeyCounts keys = key_counts(input);
  goal.attempts = keys.total;
  goal.count = keys.valid + keys.invalid;
  return goal;
}

// The goals of the run as a whole, in the order in which they explain an unknown verdict.
std::vector<TestGoal> overall_goals(const ReportInput& input) {
  using enum TestGoal::Area;
  using Id = TestGoal::Id;
  if (!input.verdict) return {};
  std::vector<TestGoal> goals{model_goal(input)};
  for (const SystemEvent& event : system_events(*input.history, SystemEvent::Kind::inconclusive)) {
    const std::string sentence = event.what.empty() ? "The run is inconclusive." : spoken(event.what);
    if (goals.size() == 1)
      goals.push_back(requirement(Id::other, probe, "final state", without_full_stop(sentence), sentence));
  }
  if (input.run || !input.hardly_answered.empty()) {
    const std::string reason = without_full_stop(spoken(input.hardly_answered));
    goals.push_back(
        requirement(Id::answers, operation, "enough answers", reason, "Hardly anything was tested: " + reason + "."));
  }
  if ((input.run && !input.run->nemesis.empty()) || !input.vacuous.empty()) {
    const std::string reason = without_full_stop(spoken(input.vacuous));
    const std::string operations = counted(input.history->operation_count(), "valid operation");
    goals.push_back(requirement(
        Id::any_fault, fault, "any fault", reason,
        fmt::format("No requested fault had an effect ({}); {} prove nothing about it.", reason, operations)));
  }
  return goals;
}

// The simulator and programs that use the library describe their faults only in RunInfo.
std::vector<TestGoal> goals_of_effects(const RunInfo& run) {
  std::vector<TestGoal> goals;
  for (const FaultEffect& fault : run.faults) {
    TestGoal& goal = goals.emplace_back(TestGoal{TestGoal::Area::fault, fault.kind, fault.count, fault.count});
    goal.id = TestGoal::Id::fault;
    if (fault.bit) continue;
    goal.count = 0;
    goal.reason = fault.returned_error ? "every action returned an error" : "it had no effect";
    if (!fault.came) goal.reason = "it was never injected";
  }
  return goals;
}

void add_missing_goals(std::vector<TestGoal>& goals, const std::vector<TestGoal>& more) {
  for (const TestGoal& goal : more) {
    const auto is_same = [&](const TestGoal& known) { return known.area == goal.area && known.name == goal.name; };
    if (std::ranges::none_of(goals, is_same)) goals.push_back(goal);
  }
}

std::vector<TestGoal> stated_goals(const ReportInput& input) {
  std::vector<TestGoal> goals = overall_goals(input);
  add_missing_goals(goals, input.goals);
  return goals;
}

// The goals that the sentence of an unknown verdict names: one with words of its own, or else all that are required.
std::vector<TestGoal> goals_in_sentence(const ReportInput& input) {
  std::vector<TestGoal> unmet = unmet_requirements(input);
  const bool is_model_met = model_goal(input).is_met();
  if (!unmet.empty() && (!is_model_met || !unmet.front().sentence.empty())) unmet.resize(1);
  return unmet;
}

}  // namespace

std::uint64_t watch_events(const Verdict& verdict) {
  const auto events = std::ranges::find(verdict.counters, "watch events", &Exercised::what);
  return events == verdict.counters.end() ? 0 : events->count;
}

std::vector<TestGoal> test_goals(const ReportInput& input) {
  std::vector<TestGoal> goals = stated_goals(input);
  if (!input.verdict || !input.goals.empty()) return goals;
  add_missing_goals(goals, operation_goals(*input.history, *input.verdict));
  if (input.run) add_missing_goals(goals, goals_of_effects(*input.run));
  return goals;
}

std::vector<TestGoal> unmet_requirements(const ReportInput& input) {
  std::vector<TestGoal> goals = stated_goals(input);
  std::erase_if(goals, [](const TestGoal& goal) { return !goal.makes_unknown(); });
  return goals;
}

std::string unmet_sentence(const ReportInput& input) {
  const std::vector<TestGoal> named = goals_in_sentence(input);
  if (named.empty()) return {};
  if (!named.front().sentence.empty() || !model_goal(input).is_met()) return named.front().sentence;
  std::vector<std::string> gaps;
  std::ranges::transform(named, std::back_inserter(gaps), gap_text);
  return fmt::format("There is no finding, but this was not tested: {}.", fmt::join(gaps, "; "));
}

std::vector<std::string> gap_lines(const ReportInput& input) {
  constexpr std::size_t most_gap_lines = 12;
  if (input.ending != Ending::judged || !input.verdict || effective_verdict(input) == VerdictKind::invalid) return {};
  const std::vector<TestGoal> named = goals_in_sentence(input);
  // A sentence with words of its own already says that all operations, or all faults, came to nothing.
  const auto is_in_sentence = [&](const TestGoal& goal) {
    return std::ranges::any_of(named, [&](const TestGoal& one) {
      const bool covers_operations = one.check == "consistency" && goal.area == TestGoal::Area::operation;
      return covers_operations || (one.area == goal.area && (one.name == goal.name || !one.sentence.empty()));
    });
  };
  std::vector<std::string> lines;
  for (const TestGoal& goal : test_goals(input)) {
    if (goal.is_shown() && !is_in_sentence(goal)) lines.push_back(gap_text(goal));
  }
  if (const std::size_t all = lines.size(); all > most_gap_lines) {
    lines.resize(most_gap_lines - 1);
    lines.push_back(fmt::format("and {} more, in verdict.json", all - lines.size()));
  }
  return lines;
}

std::vector<std::string> gap_lines_without_properties(const ReportInput& input) {
  return input.properties.empty() ? gap_lines(input) : std::vector<std::string>();
}

Json goals_json(const ReportInput& input) {
  return json_list(test_goals(input), [](TestGoal goal) {
    goal.name = outside(goal.name, 120);
    goal.reason = spoken(goal.reason);
    return stored_fields::FieldWriter<Json>::write(goal);
  });
}

}  // namespace faultline::reports
