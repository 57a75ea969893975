// Compiles every operation of a history about one object.
#pragma once

#include <numeric>

#include "checker/register/register.hpp"

namespace faultline {

inline RegisterProblem compile(const History& history, const RegisterRules& rules) {
  std::vector<OperationIndex> operations(history.operation_count());
  std::iota(operations.begin(), operations.end(), 0);
  return compile(history, operations, rules);
}

}  // namespace faultline
