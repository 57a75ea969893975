// The built-in targets. A new one is a folder below adapters/ with a row.hpp, and its row in this list.
#pragma once

#include <array>

#include "adapters/etcd/row.hpp"
#include "adapters/features/maelstrom/row.hpp"
#include "adapters/features/redis/row.hpp"
#include "adapters/raft/control/row.hpp"

namespace faultline::cli {

// The first is the default.
inline constexpr std::array target_rows{raft::row, etcd::row, redis::row, maelstrom::row};

// A program that uses these alone need not link the targets.
inline constexpr auto target_facts = [] {
  std::array<live::TargetFacts, target_rows.size()> all{};
  for (std::size_t i = 0; i < all.size(); ++i) all[i] = target_rows[i].facts;
  return all;
}();

}  // namespace faultline::cli
