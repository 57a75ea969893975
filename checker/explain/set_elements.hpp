// The few elements of a large set that a violation is about.
//
// A read of 100,000 elements needs 100,000 additions, so no counterexample with that read is small. But a legal order
// stays legal if the operations on some elements are left out, and the reads no longer show them. So a history is
// invalid if it is so for a few elements alone.
#pragma once

#include <optional>
#include <span>
#include <vector>

#include "shrink.hpp"

namespace faultline {

struct FewElements {
  std::vector<Value> elements;  // sorted; they include the initial ones
  Items items;                  // those of the key, as far as they are about these elements
};

// Nullopt if the model is no set, if the set is small anyway, or if no few elements were found within the budget.
// REQUIRES: the items have no legal order.
std::optional<FewElements> few_elements(const ModelView& model, const Items& items, const Engine& engine,
                                        const Budget& budget);

// The result of a read, without the other elements. REQUIRES: `elements` is sorted.
Value only_elements(const Value& result, std::span<const Value> elements);

}  // namespace faultline
