#include "original.hpp"

#include <algorithm>

namespace faultline {
namespace {

bool may_change(const ModelView& model, const Item& item) { return !item.call.failed && !model.observer(item.call); }

}  // namespace

Items begun_before(const ModelView& model, const Items& items, EventIndex last) {
  Items begun;
  EventIndex end = last;
  for (const Item& item : items) {
    if (item.invoked > end) break;
    if (item.invoked <= last) {
      begun.push_back(item);
      if (item.completed != none) end = std::max(end, item.completed);
    } else if (may_change(model, item)) {
      const Call open{.f = item.call.f, .input = item.call.input, .output = {}, .result_known = false};
      begun.push_back({.operation = item.operation, .invoked = item.invoked, .call = open});
    }
  }
  return begun;
}

bool was_right_before(const ModelView& model, const Items& items, const Core& core, OperationIndex read, EventIndex by,
                      const Engine& engine, const Budget& budget) {
  // The positions 0 and by + 1 become free for the read.
  const auto shifted = [by](EventIndex event) { return event + (event < by ? 1 : 2); };
  const Call& call = std::ranges::find(core.items, read, &Item::operation)->call;
  Items moved{{.operation = read, .invoked = 0, .completed = by + 1, .call = call}};
  for (Item& item : begun_before(model, items, core.last_completion())) {
    const bool is_in_core = std::ranges::binary_search(core.items, item.invoked, {}, &Item::invoked);
    if (item.operation == read || !(is_in_core || may_change(model, item))) continue;
    item.invoked = shifted(item.invoked);
    if (item.completed != none) item.completed = shifted(item.completed);
    item.version = unversioned;
    moved.push_back(std::move(item));
  }
  std::uint64_t polls = 0;
  const Budget step{.stop = [&] { return ++polls > 1'000 + moved.size() / 10 || budget.stopped(); },
                    .memory_limit = budget.memory_limit,
                    .kind_only = true};
  return engine(moved, step).kind == VerdictKind::valid;
}

std::optional<Items> forced_changes(const ModelView& model, const Items& items, const Item& observer) {
  constexpr std::size_t most_changes = 1'000;
  Items changes;
  bool is_forced = true;
  EventIndex busy_until = 0;
  for (const Item& item : items) {
    if (item.invoked > observer.completed) break;
    if (item.operation == observer.operation || !may_change(model, item)) continue;
    if (item.completed > observer.invoked) return std::nullopt;
    const bool overlaps = item.invoked < busy_until;
    if (!overlaps && is_blind(model, item.call)) {
      changes.clear();
      is_forced = true;
    }
    is_forced = is_forced && !overlaps && changes.size() < most_changes;
    if (is_forced) changes.push_back(item);
    busy_until = std::max(busy_until, item.completed);
  }
  if (!is_forced) return std::nullopt;
  if (!changes.empty() && model.search(changes, 10 * most_changes).kind != VerdictKind::valid) return std::nullopt;
  return changes;
}

}  // namespace faultline
