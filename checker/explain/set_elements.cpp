#include "set_elements.hpp"

#include <algorithm>
#include <iterator>

#include "models/words.hpp"
#include "monitors/value_index.hpp"

namespace faultline {
namespace {

// The reads of so small a set are easier to follow as they were recorded.
constexpr std::size_t most_few_elements = 32;

template <class IsKept>
Value read_restricted(const Value& result, const IsKept& is_kept) {
  std::vector<Value> shown;
  std::ranges::copy_if(models::elements_of(result), std::back_inserter(shown), is_kept);
  return Value::list(std::move(shown));
}

Items restricted(const Items& items, std::span<const Value> initial, std::span<const Value> elements) {
  ValueIndex kept(initial.size() + elements.size());
  for (const auto values : {initial, elements}) {
    for (const Value& value : values) kept.add(value);
  }
  const auto is_kept = [&](const Value& value) { return kept.find(value) != none; };
  Items some;
  for (const Item& item : items) {
    const bool is_read = item.call.f == "read";
    if (is_read || is_kept(item.call.input)) some.push_back(item);
    if (is_read && item.call.result_known) some.back().call.output = read_restricted(item.call.output, is_kept);
  }
  return some;
}

// In the order of their first mention.
std::vector<Value> later_elements(const Items& items, std::span<const Value> initial) {
  ValueIndex known(items.size());
  for (const Value& value : initial) known.add(value);
  std::vector<Value> elements;
  const auto note = [&](const Value& value) {
    const std::uint32_t next = known.size();
    if (known.add(value) == next) elements.push_back(value);
  };
  for (const Item& item : items) {
    if (item.call.f != "read") {
      note(item.call.input);
    } else if (item.call.result_known) {
      std::ranges::for_each(models::elements_of(item.call.output), note);
    }
  }
  return elements;
}

}  // namespace

std::optional<FewElements> few_elements(const ModelView& model, const Items& items, const Engine& engine,
                                        const Budget& budget) {
  if (model.name != "set") return std::nullopt;
  const auto initial = model.initial.is_null() ? std::span<const Value>() : models::elements_of(model.initial);
  FewElements few{.elements = later_elements(items, initial), .items = {}};
  if (few.elements.size() <= most_few_elements) return std::nullopt;
  const Budget asking{.stop = budget.stop, .memory_limit = budget.memory_limit, .kind_only = true};
  bool has_shrunk = false;
  // Each round halves what is left, so all of them together cost a few times as much as the first.
  for (std::size_t chunk = few.elements.size(); chunk > 1;) {
    chunk = (chunk + 1) / 2;
    if (few.elements.size() / chunk > most_few_elements) return std::nullopt;
    // The last elements go first, which leaves the earliest violation.
    for (std::size_t end = few.elements.size(); end > 0 && !budget.stopped(); end -= std::min(end, chunk)) {
      std::vector<Value> others = few.elements;
      const auto last = others.begin() + static_cast<std::ptrdiff_t>(end);
      others.erase(last - static_cast<std::ptrdiff_t>(std::min(end, chunk)), last);
      Items some = restricted(has_shrunk ? few.items : items, initial, others);
      if (some.empty() || engine(some, asking).kind != VerdictKind::invalid) continue;
      few = {.elements = std::move(others), .items = std::move(some)};
      has_shrunk = true;
    }
  }
  if (few.elements.size() > most_few_elements) return std::nullopt;
  few.elements.insert(few.elements.end(), initial.begin(), initial.end());
  std::ranges::sort(few.elements);
  return few;
}

Value only_elements(const Value& result, std::span<const Value> elements) {
  return read_restricted(result, [&](const Value& value) { return std::ranges::binary_search(elements, value); });
}

}  // namespace faultline
