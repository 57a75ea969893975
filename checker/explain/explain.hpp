// explain: from an invalid key to what a person needs to believe it: a small core, the class, the longest legal prefix
// and why it ends.
//
// Pure; deterministic as far as the budget's `stop` is. Driven by any engine, trusting none: the prefix and the
// refusals come from exhaustive search over the core and its context, a class from premises about the recorded
// operations.
#pragma once

#include "checker/explain.hpp"
#include "registers/key_excerpt.hpp"

namespace faultline {

// `items` are those of the key, `found` the engine's answer for them. REQUIRES: found.kind == invalid.
// An exhausted budget makes the core larger, never the explanation wrong. Once `is_overdue`, a prefix that is hard to
// find is left out too.
Anomaly explain(const History& history, const ModelView& model, const Items& items, const SearchResult& found,
                const Engine& engine, const Budget& budget, const Stop& is_overdue = {});
// The same from an excerpt of a long key. Nullopt if its core is too hard to confirm, and there is time for another.
std::optional<Anomaly> explain(const History& history, const ModelView& model, const KeyExcerpt& excerpt,
                               const Engine& engine, const Budget& budget, const Stop& is_overdue = {});
// The same for a core that has been chosen already. REQUIRES: it is a relaxation of `items` without a legal order.
Anomaly explain_core(const History& history, const ModelView& model, const Items& items, const Core& core,
                     const Engine& engine, const Budget& budget);

}  // namespace faultline
