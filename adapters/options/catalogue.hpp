// The built-in targets. Those of features have their facts here, so that help and errors are the same in every program.
#pragma once

#include <array>

#include "adapters/etcd/row.hpp"
#include "adapters/raft/control/row.hpp"

namespace faultline::cli {

inline constexpr live::TargetRow redis_row{.facts = {.name = "redis",
                                                     .feature = "redis",
                                                     .program = "redis-server",
                                                     .package = "redis-server",
                                                     .fsync = "always|everysec|no",
                                                     .models = "register|cas-register|set",
                                                     .is_one_server = true,
                                                     .reads_gomaxprocs = false,
                                                     .scheme = "redis://",
                                                     .password_variable = "REDISCLI_AUTH",
                                                     .has_password_without_user = true}};

// The user names the program.
inline constexpr live::TargetRow maelstrom_row{.facts = {.name = "maelstrom",
                                                         .feature = "maelstrom",
                                                         .models = "register|cas-register",
                                                         .infers_status = true,
                                                         .may_lack_leader = true}};

// What the command line knows of every described system.
inline constexpr live::TargetRow described_row{
    .facts = {.name = "described", .feature = "stores", .password_variable = "FAULTLINE_PASSWORD"}};

// The choices of --target beside the catalogue. The first is the default.
inline constexpr std::array target_rows{raft::row, etcd::row, redis_row, maelstrom_row};

// A program that uses these alone need not link the targets.
inline constexpr auto target_facts = [] {
  std::array<live::TargetFacts, target_rows.size()> all{};
  for (std::size_t i = 0; i < all.size(); ++i) all[i] = target_rows[i].facts;
  return all;
}();

}  // namespace faultline::cli
