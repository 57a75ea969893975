// The model `txn`: every isolation level of a history of transactions at once. Pure. docs/checking/consistency.md has the definitions.
#pragma once

#include <faultline/checker.hpp>

#include "index.hpp"

namespace faultline::txn {

// The remedy for a history in which a read does not name its write.
inline constexpr std::string_view write_each_value_once =
    "write each value to a key once, or use --model multi-register";

// See check().
Result<Verdict> judge(const History& history, const CheckOptions& options);
// One level alone. Nothing: undecided. A refutation may be of a weaker level.
std::optional<LevelProof> decide(const Index& index, const Level& level, const std::function<bool()>& stop);
// Whether it is proved that the history breaks the level.
bool breaks(
    const History& history, const Level& level, const Value& initial,
    const std::function<bool()>& stop = [] { return false; });

}  // namespace faultline::txn
