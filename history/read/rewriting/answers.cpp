#include "answers.hpp"

#include <algorithm>

#include "copier.hpp"

namespace faultline {
namespace {

bool is_zero_or_one(const Value& answer) { return answer == Value(0) || answer == Value(1); }

// A 0 alone may be a status, and beside a nil or another number these may be the values that were deleted.
bool do_deletes_count_keys(const History& history) {
  bool has_one = false;
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    if (history.outcome(o) != Outcome::ok || history.functions()[history.operation_function(o)] != "delete") continue;
    const Value& answer = history.value(history.completed(o));
    if (!is_zero_or_one(answer) || answer == history.value(history.invoked(o))) return false;
    has_one |= answer == Value(1);
  }
  return has_one;
}

// A false that repeats the value which was expected is no refusal.
bool is_refused_comparison(const Value& asked, const Value& answer) {
  return answer == Value(false) && (asked.is_pair() ? asked.as_list()[0] : asked) != answer;
}

}  // namespace

std::optional<History> with_plain_answers(const History& history, DeleteCounts counts) {
  enum class Kind : std::uint8_t { other, comparison, flag };
  std::vector<Kind> kinds;
  for (const std::string& f : history.functions()) {
    const bool is_counted = f == "delete" && counts == DeleteCounts::rewritten && do_deletes_count_keys(history);
    kinds.push_back(f == "contains" || is_counted ? Kind::flag : Kind::other);
    if (f == "cas" || f == "cad") kinds.back() = Kind::comparison;
  }
  if (std::ranges::all_of(kinds, [](Kind kind) { return kind == Kind::other; })) return std::nullopt;
  std::vector<EventIndex> changed;
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    const Kind kind = kinds[history.operation_function(o)];
    if (kind == Kind::other || history.outcome(o) != Outcome::ok) continue;
    const Value& answer = history.value(history.completed(o));
    if (answer.is_list()) continue;  // the usual cas, which repeats its argument
    if (kind == Kind::flag ? is_zero_or_one(answer) : is_refused_comparison(history.value(history.invoked(o)), answer))
      changed.push_back(history.completed(o));
  }
  if (changed.empty()) return std::nullopt;
  std::ranges::sort(changed);
  Copier copy(history);
  for (EventIndex i = 0; i < history.size(); ++i) {
    if (!std::ranges::binary_search(changed, i)) {
      copy.copy(i);
      continue;
    }
    Event event = history.event(i);
    if (kinds[history.function(i)] == Kind::flag) {
      event.value = event.value == Value(1);
    } else {
      event = event.with("error", "precondition-failed");
      event.type = EventType::fail;
      event.value = history.value(history.invoked(history.operation_of(i)));
    }
    copy.add(std::move(event));
  }
  return copy.take();
}

}  // namespace faultline
