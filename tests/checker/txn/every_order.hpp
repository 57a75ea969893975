// The dumb twin of checker/txn: it tries every choice of unknown outcomes, every order of commits and every snapshot. No edges, no graph.
#pragma once

#include <set>

#include <faultline/history.hpp>

namespace faultline::test {

// The names of the levels that hold. REQUIRES: a handful of transactions on the keys 0 to 2, whose values are numbers.
std::set<std::string_view> levels_by_every_order(const History& history);

}  // namespace faultline::test
