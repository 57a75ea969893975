// Analyses: pure functions from a history, with its notes, to findings. A workload lists those that apply to it.
//
// The analysis `model` is check_and_verify() in verified.hpp. The others read notes: see observed_findings() in
// finding.hpp.
#pragma once

#include <cstdint>

namespace faultline {

enum class Analysis : std::uint8_t {
  model,       // whether the model explains the operations, at the consistency level that was asked for
  durability,  // acknowledged writes that are in no final read
  nodes,       // exits, fatal log lines, assertions, recovery and the comparison of replicas
  raft,        // Raft's invariants, on the samples of the status probe
};

}  // namespace faultline
