// Goals as data: their words, their sum, and those that the operations of a history give.
#include <faultline/goals.hpp>

#include <faultline/formats.hpp>
#include <faultline/text.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "goal_list.hpp"
#include "history/value_parts.hpp"
#include "stored/fields.hpp"
#include "stored/verdict.hpp"
#include "words.hpp"

namespace faultline {

namespace {

// A compare-and-set succeeds about one time in five, so fewer failures in a row can be chance.
constexpr std::uint64_t attempts_beyond_chance = 50;

// Counts texts, of which it keeps a bounded number, to find the most frequent.
class ErrorCounts {
 public:
  void add(const Value& error) {
    constexpr std::size_t most_kept = 100, longest = 160;
    if (error.is_null()) return;
    std::string text = clip(bare_text(error), longest);
    if (counts_.size() < most_kept || counts_.contains(text)) ++counts_[std::move(text)];
  }
  [[nodiscard]] std::string most_frequent(const std::string& otherwise) const {
    const auto most = std::ranges::max_element(counts_, {}, [](const auto& entry) { return entry.second; });
    return most == counts_.end() ? otherwise : most->first;
  }

 private:
  std::map<std::string, std::size_t> counts_;
};

// The poll of a watch succeeds whatever became of its stream, so the error is in its value.
std::string most_frequent_error(const History& history, std::size_t function, bool is_watch) {
  ErrorCounts errors;
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    const EventIndex completed = history.completed(o);
    if (history.operation_function(o) != function || completed == none) continue;
    errors.add(history.extra(completed).get("error"));
    if (is_watch) errors.add(history.value(completed).get("closed"));
  }
  return errors.most_frequent(is_watch ? "their streams stayed silent" : "no reason was given");
}

}  // namespace

std::string Remedy::text() const {
  if (option.empty()) return reports::outside(edit);
  const bool is_dotted = option.contains('.');
  std::string words = condition.empty() ? "" : condition + ", ";
  if (is_key) {
    const std::string assigned = value.empty() ? "" : " = " + to_json(Value(value));
    words += fmt::format("set `{}{}{}` in the target's table", is_dotted ? "set." : "", option, assigned);
  } else if (is_dotted) {
    words += fmt::format("add --set {}={}", option, value);
  } else {
    words += "add --" + option + (value.empty() ? "" : " " + value);
  }
  return reports::outside(words);
}

std::string remedy_text(const Remedy& remedy) { return remedy.exists() ? "; " + remedy.text() : ""; }

std::string gap_text(const TestGoal& goal) {
  const std::string scope = goal.scope.empty() ? "" : " in " + reports::outside(goal.scope);
  return fmt::format("{} ({}){}", reports::outside(goal.name, 120),
                     reports::outside(goal.reason, 500) + remedy_text(goal.remedy), scope);
}

std::vector<TestGoal> operation_goals(const History& history, const Verdict& verdict) {
  std::vector<TestGoal> goals(history.functions().size());
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    TestGoal& goal = goals[history.operation_function(o)];
    ++goal.attempts;
    goal.count += history.outcome(o) == Outcome::ok ? 1 : 0;
  }
  constexpr std::size_t most_kinds = 50;
  std::vector<TestGoal> tried;
  for (std::size_t f = 0; f < goals.size() && tried.size() < most_kinds; ++f) {
    if (goals[f].attempts == 0) continue;
    TestGoal& goal = tried.emplace_back(std::move(goals[f]));
    goal.area = TestGoal::Area::operation;
    goal.name = history.functions()[f];
    const bool is_watch = verdict.mvcc && goal.name == "watch";
    if (is_watch) goal.count = reports::watch_events(verdict);
    if (!is_watch && goal.attempts < attempts_beyond_chance) goal.need = TestGoal::Need::listed;
    if (goal.count > 0) continue;
    const std::string error = most_frequent_error(history, f, is_watch);
    goal.reason = is_watch ? "no watch delivered an event: " + error
                           : fmt::format("none of {} succeeded: {}", reports::grouped(goal.attempts), error);
  }
  return tried;
}

void add_goal(std::vector<TestGoal>& sum, const TestGoal& goal) {
  const auto same = std::ranges::find_if(
      sum, [&](const TestGoal& earlier) { return earlier.area == goal.area && earlier.name == goal.name; });
  if (same == sum.end()) return sum.push_back(goal);
  // An attempt that failed explains more than a run that made none.
  const bool explains_better = !same->is_met() && same->attempts == 0 && goal.attempts > 0;
  const bool names_cause = !same->is_met() && same->count == 0 && goal.is_missing_fault;
  if (goal.is_met() || explains_better || names_cause) {
    same->reason = goal.reason;
    same->remedy = goal.remedy;
    same->is_missing_fault = goal.is_missing_fault;
  }
  same->attempts += goal.attempts;
  same->count += goal.count;
  same->need = std::max(same->need, goal.need);
}

std::vector<TestGoal> stored::goals_in(const Value& verdict) {
  return stored_fields::read_stored<std::vector<TestGoal>>(verdict.get("tested"));
}

}  // namespace faultline
