// What a file says plainly, but not in the words of its model, is rewritten in those before it is checked: a dequeue that
// fails with "empty", a lock that answers 1 or 0, a sum of 3.0. `check` and `verify` must do that alike.
#pragma once

#include <faultline/checker.hpp>

#include "history/read/mapping/layout.hpp"
#include "history/read/rewriting/rewritten.hpp"

namespace faultline::cli {

// Whether the keys of a register or kv have a time to live. Only the model kv knows that.
bool has_expiring_keys(const History& history, const mapped::Layout& layout, std::string_view model);

// Nullopt if there is nothing to rewrite. The copy has the same events and operations, by the same numbers.
std::optional<Rewritten> in_words_of_model(const History& history, const mapped::Layout& layout, std::string_view model,
                                           const CheckOptions& options);

// Whether the answers of a lock, as far as they are numbers, are its tokens and not its arguments or 1 and 0.
bool has_tokens(const History& history);

}  // namespace faultline::cli
