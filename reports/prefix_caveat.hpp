// The sentence above the table of a longest legal prefix. Private to reports/.
//
// The prefix is an order of the shrunk counterexample. A counter may be at 0 in it, and at 500 in the recorded history.
#pragma once

#include <algorithm>

#include "checker/explain.hpp"
#include "words.hpp"

namespace faultline::reports {

inline std::string prefix_caveat(const History& history, const Anomaly& anomaly) {
  const auto relaxed = static_cast<std::uint64_t>(std::ranges::count_if(anomaly.context, [&](OperationIndex o) {
    return o < history.operation_count() && history.outcome(o) == Outcome::ok;
  }));
  std::string text = "These states follow from the operations of the counterexample alone";
  if (relaxed > 0) text += ", with " + counted(relaxed, "acknowledged operation") + " taken as optional";
  return text + ". The system may never have been in them.";
}

inline std::string prefix_title(const Anomaly& anomaly) {
  return anomaly.is_prefix_longest ? "Longest legal prefix" : "Legal prefix";
}

}  // namespace faultline::reports
