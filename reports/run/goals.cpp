// Goals as data: their words, their sum, and those that the operations of a history give.
#include <faultline/goals.hpp>

#include <faultline/formats.hpp>
#include <faultline/text.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <map>

#include "goal_list.hpp"
#include "history/notes/stored_fields.hpp"
#include "history/value_parts.hpp"
#include "stored/verdict.hpp"
#include "words.hpp"

namespace faultline {

using stored_fields::as_string;

namespace {

constexpr std::array<std::string_view, 4> goal_area_words{"analysis", "operation", "fault", "probe"};
constexpr std::array<std::string_view, 3> goal_need_words{"listed", "noted", "required"};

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

std::uint64_t stored_count(const Value& number) {
  return number.is_integer() && number.as_integer() > 0 ? static_cast<std::uint64_t>(number.as_integer()) : 0;
}

}  // namespace

std::string_view to_string(TestGoal::Area area) { return goal_area_words.at(static_cast<std::size_t>(area)); }
std::string_view to_string(TestGoal::Need need) { return goal_need_words.at(static_cast<std::size_t>(need)); }

std::string gap_text(const TestGoal& goal) {
  const std::string scope = goal.scope.empty() ? "" : " in " + reports::outside(goal.scope);
  return fmt::format("{} ({}){}", reports::outside(goal.name, 120), reports::outside(goal.reason, 500), scope);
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
    same->is_missing_fault = goal.is_missing_fault;
  }
  same->attempts += goal.attempts;
  same->count += goal.count;
  same->need = std::max(same->need, goal.need);
}

std::vector<TestGoal> read_goals(std::string_view json) { return stored::goals_in(stored::parse_verdict(json)); }

std::vector<TestGoal> stored::goals_in(const Value& verdict) {
  std::vector<TestGoal> goals;
  for (const Value& entry : items_in(verdict.get("tested"))) {
    const auto* const area = std::ranges::find(goal_area_words, as_string(entry.get("area")));
    const auto* const need = std::ranges::find(goal_need_words, as_string(entry.get("need")));
    if (area == goal_area_words.end() || need == goal_need_words.end()) continue;
    goals.push_back({.area = static_cast<TestGoal::Area>(area - goal_area_words.begin()),
                     .name = as_string(entry.get("name")),
                     .attempts = stored_count(entry.get("attempts")),
                     .count = stored_count(entry.get("count")),
                     .reason = as_string(entry.get("reason")),
                     .need = static_cast<TestGoal::Need>(need - goal_need_words.begin()),
                     .check = as_string(entry.get("check")),
                     .is_missing_fault = entry.get("missing") == Value(true)});
  }
  return goals;
}

}  // namespace faultline
