// The checker of the model `mvcc`. Pure.
#pragma once

#include <faultline/checker.hpp>

namespace faultline::mvcc {

// See check().
Result<Verdict> verdict_of(const History& history, const CheckOptions& options);

}  // namespace faultline::mvcc
