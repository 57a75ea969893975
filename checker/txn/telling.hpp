// A refutation for people: one sentence, the edges in words, and the few transactions that show it.
#pragma once

#include <faultline/checker.hpp>

#include "index.hpp"

namespace faultline::txn {

// REQUIRES: the proof is a refutation.
Anomaly tell(const Index& index, const LevelProof& proof, const CheckOptions& options);

}  // namespace faultline::txn
