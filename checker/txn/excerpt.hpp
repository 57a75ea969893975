// A part of a history of transactions, as a history. Leaving transactions out, with what was read of them, keeps every level that held.
#pragma once

#include <set>

#include "index.hpp"

namespace faultline::txn {

// The events of these transactions, with their steps on these keys. `hidden`: keys and values whose writers are left out.
std::vector<Event> excerpt(const StepReader& reader, const std::set<Id>& transactions, const std::set<Token>& keys,
                           const std::set<std::pair<Token, Token>>& hidden);
History history_of(const std::vector<Event>& events);

}  // namespace faultline::txn
