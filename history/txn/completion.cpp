#include "completion.hpp"

#include <algorithm>
#include <map>

#include "steps.hpp"

namespace faultline::txn {
namespace {

std::optional<Step> take_write(std::string_view& steps) {
  while (!steps.empty()) {
    if (const Step step = take_step(steps); step.kind != Step::read) return step;
  }
  return std::nullopt;
}

// The usual case, decided without unpacking.
bool have_same_packed_writes(std::string_view asked, std::string_view answered) {
  if (asked.empty() || answered.empty()) return false;
  for (;;) {
    const std::optional<Step> a = take_write(asked), b = take_write(answered);
    if (!a || !b) return !a && !b;
    if (a->kind != b->kind || a->key != b->key || a->form != b->form || a->value != b->value) return false;
  }
}

struct ListedWrite {
  bool appends = false;
  Value key, value;
  Value step;

  [[nodiscard]] bool is_repeated_by(const ListedWrite& other) const {
    return appends == other.appends && key == other.key && (value.is_null() || value == other.value);
  }
};
using ListedWrites = std::vector<ListedWrite>;

// Empty for a value that is no list of steps, such as an error.
ListedWrites listed_writes(const Value& steps) {
  ListedWrites writes;
  for (const Value& step : steps.is_list() ? steps.as_list() : std::span<const Value>()) {
    const auto parts = step.is_list() ? step.as_list() : std::span<const Value>();
    if (parts.size() < 2 || (!parts[0].is_string() && !parts[0].is_keyword())) continue;
    const std::string_view kind = parts[0].as_text();
    if (kind == "w" || kind == "write" || kind == "append")
      writes.push_back({kind == "append", parts[1], parts.size() > 2 ? parts[2] : Value(), step});
  }
  return writes;
}

// The first step of `part` that `whole` does not repeat in the order of its key; null if there is none.
Value first_dropped(const ListedWrites& part, const ListedWrites& whole) {
  if (std::ranges::equal(part, whole, &ListedWrite::is_repeated_by)) return {};
  std::map<Value, std::vector<const ListedWrite*>> unmatched;  // by key, the earliest last
  for (auto write = whole.rbegin(); write != whole.rend(); ++write) unmatched[write->key].push_back(&*write);
  for (const ListedWrite& write : part) {
    auto& candidates = unmatched[write.key];
    while (!candidates.empty() && !write.is_repeated_by(*candidates.back())) candidates.pop_back();
    if (candidates.empty()) return write.step;
    candidates.pop_back();
  }
  return {};
}

}  // namespace

Comparison compare_with_invocation(const History& history, OperationIndex operation) {
  const EventIndex invoked = history.invoked(operation), completed = history.completed(operation);
  if (completed == none) return {invoked};
  const EventType type = history.type(completed);
  if (have_same_packed_writes(history.packed(invoked), history.packed(completed)))
    return {type == EventType::ok ? completed : invoked};
  const Value answer = history.copy_of_value(completed);
  if (!answer.is_list()) return {type == EventType::ok ? completed : invoked};
  const ListedWrites asked = listed_writes(history.copy_of_value(invoked)), answered = listed_writes(answer);
  if (type == EventType::ok) return {completed, first_dropped(asked, answered)};
  if (first_dropped(answered, asked).is_null()) return {invoked};
  Value dropped = first_dropped(asked, answered);
  if (type == EventType::fail && !dropped.is_null()) return {invoked};  // none of either's writes happened
  return {completed, std::move(dropped)};
}

}  // namespace faultline::txn
