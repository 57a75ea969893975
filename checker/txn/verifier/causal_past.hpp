// Checks an order of commits for causal consistency, given the version that each read saw. Pure.
//
// Only a stale read can miss a write. Its causal past is summed up by the last commit of each session, and only as far
// back as the first write that it may have missed.
#pragma once

#include <functional>
#include <optional>
#include <vector>

#include <faultline/event.hpp>

namespace faultline::txn::verifier {

using Commit = std::uint32_t;  // a place in the order, from 1; 0 is the beginning

struct Access {
  std::uint32_t cell;
  Commit version;  // that was read; its own: it wrote
};

struct CausalOrder {
  const std::vector<std::vector<Access>>& accesses;  // by commit, as the next two
  const std::vector<Commit>& predecessors;           // in its session; 0 for the first
  const std::vector<Commit>& sessions;               // equal for commits of which each knows all earlier ones
};

// The first commit that read behind a write in its causal past; 0 if there is none. Nullopt if it was stopped.
std::optional<Commit> first_causality_violation(const CausalOrder& order, const std::function<bool()>& stop);

}  // namespace faultline::txn::verifier
