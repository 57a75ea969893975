// The anomaly `alternating-values`: a register would have to change to some values more often than they can have been
// stored, as in a split brain.
#pragma once

#include <optional>
#include <utility>
#include <vector>

#include "explain/shrink.hpp"

namespace faultline {

// A core that is refuted by prices (register/prices/refutation.hpp), since a search could neither shrink nor confirm it.
struct PricedCore {
  Core core;
  std::vector<std::pair<OperationIndex, std::uint32_t>> prices;  // as in KeyProof
  std::vector<Value> values;                                     // those that the changes with a price store
  std::size_t timeouts = 0;                                      // the changes with a price whose outcome is unknown
  OperationIndex culprit = none;
};

// With the prices of `found`, or else with those that a short search finds. Nullopt if it finds none, or the items are
// not those of a register whose values repeat. REQUIRES: the items have no legal order.
std::optional<PricedCore> priced_core(const History& history, const ModelView& model, const Items& items,
                                      const SearchResult& found, const Budget& budget);
Anomaly explain_priced(const History& history, const PricedCore& priced);

// Gives the class to an anomaly whose minimal core sees one value three times, and is legal with more writes of it.
Anomaly with_alternation_named(const History& history, const ModelView& model, const Core& core, const Engine& engine,
                               const Budget& budget, Anomaly anomaly);

}  // namespace faultline
