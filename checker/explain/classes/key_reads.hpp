// The wrong reads of one key: each model's operations in terms of a RegisterTrace and an ElementTrace.
#pragma once

#include "checker/wrong_reads.hpp"
#include "problem.hpp"

namespace faultline::read_analysis {

struct KeyOperations {
  Items items;
  std::vector<Value> failed;  // the values and elements that failed operations would have written
  Value initial;
};

// The lists are in no particular order. They are empty if the answers cannot be traced to single writes, as with
// appends of the same text.
ReadAnalysis analyse_key(std::string_view model, const KeyOperations& key);

}  // namespace faultline::read_analysis
