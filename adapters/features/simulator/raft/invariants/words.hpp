// How the findings of invariants name nodes and entries.
#pragma once

#include <fmt/format.h>

#include <string>

#include <faultline/raft/types.hpp>

namespace faultline::raft::sim {

inline std::string name(NodeId id) { return fmt::format("n{}", id.value); }
inline std::string at(LogIndex index, Term term) { return fmt::format("{}/{}", index.value, term.value); }

}  // namespace faultline::raft::sim
