#include "reply_goals.hpp"

#include <fmt/format.h>

#include <optional>

#include "history/unreadable_reply.hpp"

namespace faultline::runner {

std::vector<TestGoal> goals_of_replies(const History& history) {
  TestGoal goal{.area = TestGoal::Area::probe, .name = "unreadable replies", .need = TestGoal::Need::required};
  std::optional<OperationIndex> first;
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    if (history.outcome(o) == Outcome::ok || !history.operation_extra(o, unclear_reply_field).is_string()) continue;
    ++goal.attempts;
    if (!first) first = o;
  }
  if (!first) return {};
  goal.reason = fmt::format("{} had no value, and may be refusals or damaged data, such as {}; {}", goal.attempts,
                            history.operation_extra(*first, "error").to_string(),
                            history.operation_extra(*first, unclear_reply_field).as_text());
  return {goal};
}

}  // namespace faultline::runner
